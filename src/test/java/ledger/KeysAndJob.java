package ledger;

import dev.vertxmesh.JobRun;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ledger.Entry.Kind;

/**
 * Runs a verticle for each key of the file {@code table}, asks the first keys, and has a job every
 * 2 s. The property {@code ledger.singletons} adds singletons, and {@code ledger.fault} lets each
 * start of a verticle {@code fail} or {@code crash} the JVM.
 */
public final class KeysAndJob {

  /** The keys {@code k0} to {@code k7} are asked, whether they exist or not. */
  private static final int ASKED_KEYS = 8;

  private static final String FAULT = System.getProperty("ledger.fault", "");

  private final Vertx vertx = PlainVertx.join();
  private final Ledger ledger;
  private final Mesh mesh;
  private final KeyedMesh devices;

  private KeysAndJob(Ledger ledger) {
    this.ledger = ledger;
    MeshOptions options =
        new MeshOptions().application("shop").set("mesh.host.name", ledger.node());
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .ifPresent(uri -> options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(uri))));
    String version = System.getProperty("ledger.version", "");
    if (!version.isEmpty()) {
      options.version(version);
    }
    mesh = Mesh.create(vertx, options);
    devices = mesh.perKey("devices", this::readTable, Device::new).await();
    mesh.schedule("purge", Duration.ofSeconds(2), this::work).await();
    IntStream.range(0, Integer.getInteger("ledger.singletons", 0))
        .mapToObj(index -> "s" + index)
        .forEach(name -> mesh.singleton(name, () -> new Device(name)).await());
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    KeysAndJob application = new KeysAndJob(new Ledger());
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(application::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    String[] words = command.split(" ", 2);
    Future<String> result =
        switch (words[0]) {
          case "schedule" ->
              mesh.schedule("report", words[1], this::work).compose(ScheduledJob::running).map("");
          case "load" -> load();
          case "ready" ->
              Future.future(mesh.localReadiness())
                  .compose(voted -> Future.future(mesh.readiness()))
                  .map("");
          case "refresh" -> devices.refresh().map("");
          case "causes" ->
              devices
                  .states()
                  .map(
                      states ->
                          states.values().stream()
                              .flatMap(
                                  state ->
                                      state
                                          .cause()
                                          .map(cause -> state.key() + ": " + cause.message())
                                          .stream())
                              .toList()
                              .toString());
          default -> throw new IllegalArgumentException("unknown command: " + command);
        };
    result.otherwise(Throwable::toString).onSuccess(text -> ledger.write(Kind.DONE, command, text));
  }

  private Future<Map<String, JsonObject>> readTable() {
    return vertx
        .fileSystem()
        .readFile(System.getProperty("ledger.directory") + "/table")
        .map(Buffer::toJsonObject)
        .map(
            table ->
                table.fieldNames().stream()
                    .collect(Collectors.toMap(key -> key, table::getJsonObject)));
  }

  private Future<String> load() {
    IntStream.range(0, ASKED_KEYS).forEach(index -> ask("k" + index));
    return Future.succeededFuture("");
  }

  private void ask(String key) {
    devices
        .ask(key, key, String.class)
        .onSuccess(answer -> ledger.write(Kind.ANSWERED, key, answer))
        .onFailure(failure -> ledger.write(Kind.FAILED, key, failure.toString()))
        .onComplete(done -> vertx.setTimer(200, timer -> ask(key)));
  }

  private Future<?> work(JobRun run) {
    ledger.write(Kind.DONE, run.name(), 0, run.fencingToken(), run.plannedTime().toString());
    return vertx
        .timer(700)
        .onSuccess(
            due ->
                ledger.write(
                    Kind.STOPPED, run.name(), 0, run.fencingToken(), run.plannedTime().toString()));
  }

  private final class Device extends VerticleBase {

    private final String key;

    Device(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      String value = config().getString("value", "");
      if (FAULT.equals("crash")) {
        Runtime.getRuntime().halt(1);
      }
      if (value.equals("broken") || FAULT.equals("fail")) {
        return Future.failedFuture("no route to the device");
      }
      write(Kind.STARTED, value);
      if (Integer.parseInt(key.substring(1)) < ASKED_KEYS) {
        this.vertx.setPeriodic(200, timer -> write(Kind.WORKED, key));
      }
      return this.vertx
          .eventBus()
          .<String>consumer(
              MeshContext.of(context).inbox(),
              message -> {
                write(Kind.WORKED, message.body());
                message.reply(key);
              })
          .completion();
    }

    @Override
    public Future<?> stop() {
      write(Kind.STOPPED, "");
      return Future.succeededFuture();
    }

    private void write(Kind kind, String text) {
      ledger.write(kind, key, 0, MeshContext.of(context).fencingToken(), text);
    }
  }
}
