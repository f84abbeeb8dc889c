package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.availability.OwnVertx;
import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.io.IOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Typed calls between two JVMs of an application, each with its own OpenTelemetry SDK. */
class TracedCallsIT {

  private static final Duration GENEROUS = Duration.ofMinutes(2);

  record Span(String title, String id, String parent) {

    static List<Span> allOf(RecordedSpans spans) {
      return spans.all().stream()
          .map(
              span -> new Span(RecordedSpans.title(span), span.getSpanId(), span.getParentSpanId()))
          .toList();
    }
  }

  static final class NoCredit extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final long missing;

    NoCredit(long missing) {
      super(missing + " cents are missing");
      this.missing = missing;
    }
  }

  interface Billing {
    Future<Void> book(String customer) throws NoCredit;

    Future<List<Span>> spans();
  }

  interface Audit {
    Future<Void> note(String customer);
  }

  /** The other JVM. It queries a database, and then calls the JVM of the test. */
  static final class BackEnd extends VerticleBase implements Billing {

    private static final RecordedSpans SPANS = new RecordedSpans();

    private final PgConnectOptions database;
    private Pool pool;
    private Audit audit;

    BackEnd(PgConnectOptions database) {
      this.database = database;
    }

    public static void main(String[] arguments) throws IOException {
      Vertx vertx =
          OwnVertx.join(
              SPANS.tracedVertx(),
              arguments[0],
              Integer.parseInt(arguments[1]),
              Integer.parseInt(arguments[2]));
      PgConnectOptions database = new PgConnectOptions(new JsonObject(arguments[3]));
      Mesh.create(vertx).singleton("billing", () -> new BackEnd(database)).await();
      // Its input ends even if the JVM of the test is killed.
      System.in.readAllBytes();
      Runtime.getRuntime().halt(0);
    }

    @Override
    public Future<?> start() {
      pool = Pool.pool(vertx, database, new PoolOptions().setMaxSize(1));
      return Mesh.create(vertx)
          .findActors("audit")
          .onSuccess(found -> audit = found.proxy(Audit.class))
          .compose(found -> MeshContext.of(context).serve(Billing.class, this));
    }

    @Override
    public Future<Void> book(String customer) {
      return pool.query("SELECT 1")
          .execute()
          .compose(
              rows ->
                  customer.equals("bob")
                      ? Future.failedFuture(new NoCredit(1200))
                      : audit.note(customer));
    }

    @Override
    public Future<List<Span>> spans() {
      return Future.succeededFuture(Span.allOf(SPANS));
    }
  }

  @Test
  void requestIsOneTraceAndFailuresKeepTheirCauses(@TempDir Path folder) throws IOException {
    RecordedSpans spans = new RecordedSpans();
    String cluster = "traced-" + UUID.randomUUID();
    int port = FreePorts.firstOf(2);
    try (Postgres postgres = Postgres.start()) {
      Vertx vertx = OwnVertx.join(spans.tracedVertx(), cluster, port, port);
      Process backEnd = null;
      try {
        Mesh mesh = Mesh.create(vertx);
        Audit audit = customer -> Future.succeededFuture();
        mesh.singleton("audit", () -> own -> MeshContext.of(own).serve(Audit.class, audit)).await();
        backEnd = launch(folder, cluster, port + 1, port, postgres.options().toJson());
        ActorMesh singleton =
            await()
                .atMost(GENEROUS)
                .ignoreExceptions()
                .until(() -> mesh.findActors("billing").await(), found -> true);
        Billing billing = singleton.proxy(Billing.class);
        await().atMost(GENEROUS).ignoreExceptions().until(() -> billing.spans().await() != null);

        assertOneTrace(vertx, billing, spans);
        assertCauses(billing);
      } finally {
        vertx.close().await();
        if (backEnd != null) {
          backEnd.destroyForcibly().onExit().join();
        }
      }
    }
  }

  private static Process launch(Path folder, Object... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of("@launcher/jvm.options", "-cp", System.getProperty("java.class.path")));
    command.add(BackEnd.class.getName());
    Stream.of(arguments).map(String::valueOf).forEach(command::add);
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("back-end.log").toFile())
        .start();
  }

  private static void assertOneTrace(Vertx vertx, Billing billing, RecordedSpans spans)
      throws IOException {
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(
                request ->
                    billing
                        .book("ada")
                        .onComplete(done -> request.response().end("" + done.succeeded())))
            .listen(0, "127.0.0.1")
            .await();
    URLConnection get =
        URI.create("http://127.0.0.1:" + server.actualPort()).toURL().openConnection();
    assertThat(get.getInputStream()).asString(StandardCharsets.UTF_8).isEqualTo("true");
    spans.finished("SERVER GET");

    Map<String, Span> byId =
        Stream.concat(Span.allOf(spans).stream(), billing.spans().await().stream())
            .collect(Collectors.toMap(Span::id, span -> span));

    assertThat(pathTo("CLIENT Query", byId))
        .containsExactly(
            "SERVER GET", "CLIENT Billing.book", "SERVER Billing.book", "CLIENT Query");
    assertThat(pathTo("SERVER Audit.note", byId))
        .containsExactly(
            "SERVER GET",
            "CLIENT Billing.book",
            "SERVER Billing.book",
            "CLIENT Audit.note",
            "SERVER Audit.note");
  }

  /** The titles of the spans from the root of a trace to the one with that title. */
  private static List<String> pathTo(String title, Map<String, Span> byId) {
    List<String> path = new ArrayList<>();
    Span span =
        byId.values().stream().filter(one -> one.title().equals(title)).findAny().orElse(null);
    for (; span != null; span = byId.get(span.parent())) {
      path.add(0, span.title());
    }
    return path;
  }

  private static void assertCauses(Billing billing) {
    assertThat(catchThrowable(billing.book("bob")::await).getCause())
        .isInstanceOfSatisfying(
            NoCredit.class, refusal -> assertThat(refusal.missing).isEqualTo(1200));
    assertThat(catchThrowable(billing.book(null)::await))
        .hasStackTraceContaining("java.lang.NullPointerException")
        .hasStackTraceContaining("at " + BackEnd.class.getName() + ".lambda$book");
  }
}
