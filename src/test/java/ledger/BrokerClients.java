package ledger;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ledger.Entry.Kind;

/** Runs keys, singletons or jobs that depend on a {@link Broker}, beside the {@link Bystanders}. */
public final class BrokerClients {

  private static final String KEYS = "devices";

  /** A failure is soon forgotten, so that one outage does not lengthen the back-off of the next. */
  private static final Restart POLICY = Restart.always().atMost(1, Duration.ofSeconds(5)).forever();

  private final Ledger ledger;
  private final Mesh mesh;
  private final Broker broker;
  private final Bystanders bystanders;
  private final Callers callers;
  private volatile boolean keyed;
  private final List<Future<ScheduledJob>> jobs = new ArrayList<>();

  private BrokerClients(Ledger ledger) {
    this.ledger = ledger;
    boolean alone = Boolean.getBoolean("ledger.unclustered");
    Vertx vertx = alone ? Vertx.vertx() : PlainVertx.join();
    MeshOptions options =
        new MeshOptions().application("shop").set("mesh.host.name", ledger.node());
    if (alone) {
      options.arbiter(Arbiter.alone());
    }
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .ifPresent(uri -> options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(uri))));
    mesh = Mesh.create(vertx, options);
    broker = new Broker(vertx, ledger);
    bystanders = new Bystanders(mesh, ledger);
    callers =
        new Callers(
            mesh,
            name ->
                keyed
                    ? mesh.proxy(KEYS, Broker.Device.class, name)
                    : mesh.proxy(name, Broker.Device.class));
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    BrokerClients application = new BrokerClients(new Ledger());
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(application::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    String[] words = command.split(" ", -1);
    Future<?> result =
        switch (words[0]) {
          case "ready" ->
              Future.future(mesh.localReadiness())
                  .compose(voted -> Future.future(mesh.readiness()))
                  .map("");
          case "load" -> done(bystanders::load);
          case "unload" -> done(bystanders::unload);
          case "page" -> done(bystanders::openPage);
          case "keys" -> perKey(Integer.parseInt(words[1]));
          case "singletons" -> each(words[1], this::singleton);
          case "jobs" -> each(words[1], this::schedule);
          case "subscribe" -> each(words[1], this::subscribe);
          case "trigger" ->
              Future.all(jobs.stream().map(job -> job.compose(ScheduledJob::trigger)).toList())
                  .map("");
          case "state" -> mesh.findActors(words[1]).compose(ActorMesh::state).map("");
          case "stop" -> mesh.findActors(words[1]).compose(found -> found.stop("asked")).map("");
          case "connections" -> Future.succeededFuture(broker.connections());
          case "attempts" -> Future.succeededFuture(broker.attempts());
          case "call" ->
              done(
                  () ->
                      callers.start(
                          Integer.parseInt(words[1]),
                          Integer.parseInt(words[2]),
                          Integer.parseInt(words[3])));
          case "rest" -> done(callers::stop);
          case "call-all" -> callers.callAll(Integer.parseInt(words[1])).map("");
          case "controls" -> controlsKeys();
          case "heap" -> Future.succeededFuture(liveHeap());
          default -> throw new IllegalArgumentException("unknown command: " + command);
        };
    result
        .map(String::valueOf)
        .otherwise(Throwable::toString)
        .onSuccess(text -> ledger.write(Kind.DONE, command, text));
  }

  private static Future<String> done(Runnable action) {
    action.run();
    return Future.succeededFuture("");
  }

  private static List<String> names(int count) {
    return IntStream.range(0, count).mapToObj(Broker::nameOf).toList();
  }

  private static Future<String> each(String count, Function<String, Future<?>> call) {
    return Future.all(names(Integer.parseInt(count)).stream().map(call).toList()).map("");
  }

  private Future<String> perKey(int count) {
    keyed = true;
    Map<String, JsonObject> table =
        names(count).stream().collect(Collectors.toMap(key -> key, key -> new JsonObject()));
    KeyOptions options = new KeyOptions().restart(POLICY);
    return mesh.perKey(KEYS, () -> Future.succeededFuture(table), options, broker::client).map("");
  }

  private Future<?> singleton(String name) {
    return mesh.singleton(ActorSpec.of(name, () -> broker.client(name)))
        .compose(handle -> handle.running().compose(now -> handle.onFailure(notify("owner"))));
  }

  private Future<?> schedule(String name) {
    Future<ScheduledJob> job = mesh.schedule(name, "0 0 29 2 *", run -> broker.call(name));
    jobs.add(job);
    return job.compose(
        handle -> handle.running().compose(now -> handle.subscribe(notify("owner"))));
  }

  private Future<?> subscribe(String name) {
    return mesh.findActors(name).compose(found -> found.subscribe(notify("subscriber")));
  }

  /** Records the exceptions of running clients. The starts that fail afterwards are left out. */
  private Handler<MeshEvent> notify(String receiver) {
    return event -> {
      boolean exception = event.isFailure() || event.kind() == MeshEvent.Kind.THREW;
      if (exception && event.cause().learned() != DetectedBy.START) {
        ledger.write(Kind.FAILED, receiver, event.mesh());
      }
    };
  }

  private Future<Boolean> controlsKeys() {
    return mesh.list()
        .map(
            all ->
                all.stream()
                    .anyMatch(one -> one.name().equals(KEYS) && one.node().equals(mesh.nodeId())));
  }

  private static long liveHeap() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
