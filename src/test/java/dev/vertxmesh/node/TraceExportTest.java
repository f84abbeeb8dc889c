package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class TraceExportTest {

  private static final String ENDPOINT = "otel.exporter.otlp.endpoint";

  private final Vertx vertx = Vertx.vertx();
  private final HttpServer collector =
      vertx.createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false));
  private final Promise<Buffer> traces = Promise.promise();

  @AfterEach
  void close() throws TimeoutException {
    GlobalOpenTelemetry.resetForTest();
    List.of(ENDPOINT, "otel.exporter.otlp.protocol").forEach(System::clearProperty);
    collector.shutdown().await(60, TimeUnit.SECONDS);
    vertx.close().await(60, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName("spans are exported without a configured protocol, also to a collector that hangs")
  void hangingCollector() throws TimeoutException {
    flushToHangingCollector();

    assertThat(traces.future().await(60, TimeUnit.SECONDS).toString(StandardCharsets.ISO_8859_1))
        .contains("the last span");
  }

  @Test
  @Tag("timed")
  @DisplayName("a collector that hangs barely delays the exit")
  void exitInTime() throws TimeoutException {
    assertThat(flushToHangingCollector())
        .isLessThan(Settings.defaults().get(MeshSettings.PROCESS_EXIT_TIMEOUT).minusSeconds(3));
  }

  /** Returns how long the flush took. */
  private Duration flushToHangingCollector() throws TimeoutException {
    Promise<Void> resumed = Promise.promise();
    collector
        .requestHandler(
            request -> {
              if (request.path().equals("/v1/traces")) {
                request.body().onSuccess(traces::tryComplete);
              }
              resumed.future().onSuccess(late -> request.response().end());
            })
        .listen(0, "127.0.0.1")
        .await(60, TimeUnit.SECONDS);
    System.setProperty(ENDPOINT, "http://127.0.0.1:" + collector.actualPort());
    GlobalOpenTelemetry.resetForTest();
    Tracing.preferHttp();
    Runnable flush = Tracing.OwnSdk.start().orElseThrow();
    GlobalOpenTelemetry.getTracer("test").spanBuilder("the last span").startSpan().end();

    long begin = System.nanoTime();
    flush.run();
    Duration took = Duration.ofNanos(System.nanoTime() - begin);
    resumed.complete();
    return took;
  }
}
