package dev.vertxmesh.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;

@DisplayName("a proc with the Logback file of an application")
class LogSetupTest {

  private static LoggerContext configured(String xml) throws Exception {
    LoggerContext logback = new LoggerContext();
    logback.setMDCAdapter(MDC.getMDCAdapter());
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(logback);
    String file = "<configuration>" + xml + "</configuration>";
    configurator.doConfigure(new ByteArrayInputStream(file.getBytes(StandardCharsets.UTF_8)));
    return logback;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<appender name='a' class='ch.qos.logback.core.helpers.NOPAppender'/>"
            + "<root level='INFO'><appender-ref ref='a'/></root>",
        "<appender name='a' class='ch.qos.logback.core.ConsoleAppender'><encoder><pattern>%m%n</pattern></encoder></appender>"
            + "<root level='INFO'><appender-ref ref='a'/></root>",
        "<appender name='a' class='ch.qos.logback.core.ConsoleAppender'><encoder><pattern>%m%n</pattern></encoder></appender>"
            + "<appender name='b' class='ch.qos.logback.classic.AsyncAppender'><appender-ref ref='a'/></appender>"
            + "<root level='INFO'><appender-ref ref='b'/></root>"
      })
  @DisplayName("a proc has exactly one console appender, whatever its configuration")
  void output(String xml) throws Exception {
    LoggerContext logback = configured(xml);
    LogSetup.Logback.prepareProc(logback);
    assertThat(
            logback.getLoggerList().stream()
                .flatMap(LogSetup.Logback::appenders)
                .filter(ConsoleAppender.class::isInstance))
        .hasSize(1);
  }

  @Test
  @DisplayName(
      "log lines can include an actor's mesh and rank, even after the configuration is reloaded")
  void rank() throws Exception {
    LoggerContext logback = configured("");
    LogSetup.Logback.prepareProc(logback);
    logback.reset();
    Logger logger = logback.getLogger("com.acme.Score");
    ListAppender<ILoggingEvent> heard =
        new ListAppender<>() {
          @Override
          protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing();
            super.append(event);
          }
        };
    heard.start();
    logger.addAppender(heard);
    Vertx vertx = Vertx.vertx();
    VerticleBase actor =
        new VerticleBase() {
          @Override
          public Future<?> start() {
            logger.info("started");
            return Future.succeededFuture();
          }
        };
    JsonObject config = new JsonObject().put("mesh", "mesh.inbox/scores/3/1/hosts=4");
    vertx
        .deployVerticle(actor, new DeploymentOptions().setConfig(config))
        .toCompletionStage()
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS);
    vertx.close();
    logger.info("somebody else");
    assertThat(heard.list)
        .extracting(ILoggingEvent::getMDCPropertyMap)
        .containsExactly(Map.of("mesh", "scores", "rank", "3"), Map.of());
  }
}
