package dev.vertxmesh.bench;

import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The only JVM of an {@link Application} whose keys depend on a {@link Broker}. */
public final class BrokerMain {

  /** Starts {@code keys} clients, each of which takes {@code connectMillis} to start. */
  static final String START = "start";

  /** Refuses all keys for {@code seconds}, and answers once all run again. */
  static final String OUTAGE = "outage";

  /** Disconnects {@code count} keys in turn, and answers the {@code nanos} of each restart. */
  static final String RESTART = "restart";

  /** Refuses one key in {@code every} for good. */
  static final String REFUSE = "refuse";

  private static final int CALL_MILLIS = 100;
  private static final int KEY_CALLS_PER_TICK = 50;
  private static final int WARM_UP_CALLS = 100;

  private final BrokerClients clients;
  private Broker broker;
  private int keys;
  private int restarts;
  private int keyCalls;

  private BrokerMain(BrokerClients clients) {
    this.clients = clients;
  }

  /** The first argument is the program. Commands block the main thread until they are done. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    BrokerMain jvm = new BrokerMain(clients(Program.valueOf(arguments[0])));
    orders.isUp(List.of());
    orders.obey((name, args) -> Future.succeededFuture(jvm.execute(name, args)));
    Runtime.getRuntime().halt(0);
  }

  private static BrokerClients clients(Program program) {
    return switch (program) {
      case BROKER_KEYS -> new VertxClients.Supervised(new KeyOptions());
      case BROKER_KEYS_WITHOUT_BACKOFF ->
          new VertxClients.Supervised(
              new KeyOptions().restart(Restart.always().atMost(1, Duration.ofMillis(1)).forever()));
      case BROKER_PLAIN -> new VertxClients.Plain();
      case BROKER_PEKKO -> new PekkoClients();
      default -> throw new IllegalArgumentException(program + " has no broker");
    };
  }

  private JsonObject execute(String name, JsonObject args) {
    return switch (name) {
      case START -> start(args.getInteger("keys"), args.getInteger("connectMillis"));
      case OUTAGE -> outage(Duration.ofSeconds(args.getInteger("seconds")));
      case RESTART -> restart(args.getInteger("count"));
      case REFUSE -> {
        int every = args.getInteger("every");
        broker.refuse(key -> key % every == 0);
        yield Application.NOTHING;
      }
      default -> throw new IllegalArgumentException("unknown command " + name);
    };
  }

  private JsonObject start(int count, int connectMillis) {
    keys = count;
    broker = new Broker(count);
    clients.start(broker, connectMillis).await();
    broker.allConnected().await();
    for (int call = 0; call < WARM_UP_CALLS; call++) {
      clients.callBystander().await();
    }
    return Application.NOTHING;
  }

  /**
   * Returns the {@code failures}, the {@code attempts} a second in the second half of the outage,
   * the {@code cpu} and the {@code recovery} after the outage in seconds, and the {@code calls} of
   * the bystander, the {@code failed} and the {@code longest}.
   */
  private JsonObject outage(Duration length) {
    Queue<Future<Call>> pending = new ConcurrentLinkedQueue<>();
    ScheduledExecutorService caller = Executors.newSingleThreadScheduledExecutor();
    long pid = ProcessHandle.current().pid();
    Duration cpu = Gauge.cpu(pid);
    var ticks =
        caller.scheduleAtFixedRate(
            () -> {
              pending.add(call());
              for (int call = 0; call < KEY_CALLS_PER_TICK; call++) {
                clients.call(keyCalls++ % keys);
              }
            },
            0,
            CALL_MILLIS,
            TimeUnit.MILLISECONDS);
    broker.refuse(key -> true);
    long begin = System.nanoTime();
    broker.keys().forEach(clients::call);
    Gauge.rest(
        length.dividedBy(2).minusNanos(Math.min(length.toNanos() / 2, System.nanoTime() - begin)));
    int earlier = broker.failures();
    Gauge.rest(length.dividedBy(2));
    double attempts = (broker.failures() - earlier) * 2 * Run.SECOND / length.toNanos();
    broker.refuse(key -> false);
    long end = System.nanoTime();
    long recovered = broker.allConnected().await();
    ticks.cancel(false);
    caller.shutdown();
    List<Call> calls = pending.stream().map(call -> call.await()).toList();
    return JsonObject.of("failures", broker.failures(), "attempts", attempts)
        .put("cpu", Gauge.cpu(pid).minus(cpu).toNanos() / Run.SECOND)
        .put("recovery", (recovered - end) / Run.SECOND)
        .put("calls", calls.size())
        .put("failed", calls.stream().filter(Call::failed).count())
        .put("longest", calls.stream().mapToLong(Call::nanos).max().orElseThrow() / Run.SECOND);
  }

  private record Call(long nanos, boolean failed) {}

  private Future<Call> call() {
    long begin = System.nanoTime();
    return clients
        .callBystander()
        .transform(
            result -> Future.succeededFuture(new Call(System.nanoTime() - begin, result.failed())));
  }

  private JsonObject restart(int count) {
    Samples samples = new Samples();
    for (int round = 0; round < count; round++) {
      long begin = System.nanoTime();
      broker.disconnect(restarts++ % keys);
      samples.add(broker.allConnected().await() - begin);
    }
    return JsonObject.of("nanos", samples.json());
  }
}
