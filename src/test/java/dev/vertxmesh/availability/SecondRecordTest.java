package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The jobs of an application whose arbiter was written for one record. */
@Tag("slow")
class SecondRecordTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Arbiter memory = Arbiter.alone();
  private final List<Vertx> nodes = new ArrayList<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(ArbiterQuorum.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void leaveARecentRecord() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    // The next JVM then need not wait as for a new record.
    await(schedule(memory).pause());
    await(nodes.get(0).close());
  }

  @AfterEach
  void close() {
    nodes.forEach(vertx -> await(vertx.close()));
    logger.detachAppender(log);
  }

  private ScheduledJob schedule(Arbiter arbiter) {
    Vertx vertx = Vertx.vertx();
    nodes.add(vertx);
    Mesh mesh = Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
    return await(mesh.schedule("purge", "@yearly", run -> Future.succeededFuture()));
  }

  private String text(String name) {
    return await(memory.open(name).read()).map(Arbiter.Versioned::text).orElse("");
  }

  private List<String> refusals() {
    return log.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains("second record"))
        .toList();
  }

  @Test
  void standbyReadsAPauseFromTheSecondRecord() {
    await(schedule(name -> memory.open(name)).running());
    Awaitility.await().atMost(PATIENCE).until(() -> !text("shop").contains("purge"));

    assertThat(text("shop\tjobs")).contains("purge");
    assertThat(await(schedule(name -> memory.open(name)).status()).paused()).isTrue();
    assertThat(refusals()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("full")
  void arbiterThatIgnoresOrRefusesAnotherNameKeepsOneRecord(boolean refuses) {
    ScheduledJob job =
        schedule(
            name -> {
              if (refuses && !name.equals("shop")) {
                throw new IllegalArgumentException("no such lock");
              }
              return memory.open("shop");
            });
    Awaitility.await().atMost(PATIENCE).until(() -> !refusals().isEmpty());

    assertThat(await(job.status()).paused()).isTrue();
    await(job.trigger());
    assertThat(text("shop")).contains("members", "purge");
    assertThat(refusals()).singleElement().asString().contains(refuses ? "no such lock" : "name");
  }
}
