package ledger;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.MeshEvent;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import ledger.Entry.Kind;

/**
 * Runs a verticle of each kind that throws at a negative amount, and sends them such amounts. The
 * singleton {@code idle} gets only good calls meanwhile.
 */
public final class BadCallers {

  /** How many good calls follow a burst of bad ones. */
  public static final int GOOD_CALLS = 50;

  private static final String KEY = "till";

  private final Ledger ledger;
  private final Vertx vertx = PlainVertx.join();
  private final Mesh mesh;
  private final Map<String, Route> routes = new HashMap<>();
  private final AtomicInteger events = new AtomicInteger();
  private final AtomicInteger idleEvents = new AtomicInteger();

  /** A way to a verticle. Only an ask has an answer, so good amounts always take that. */
  private record Route(IntFunction<Future<?>> ask, IntFunction<?> cast) {}

  /** The interface of the typed singleton. */
  public interface Payments {
    Future<Integer> pay(int amount);
  }

  private static final class Teller extends VerticleBase implements Payments {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Payments.class, this);
    }

    @Override
    public Future<Integer> pay(int amount) {
      return Future.succeededFuture(checked(amount));
    }
  }

  private static final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), BadCallers::pay)
          .completion();
    }
  }

  private static final class PlainBilling extends VerticleBase {
    private final String address;

    PlainBilling(String address) {
      this.address = address;
    }

    @Override
    public Future<?> start() {
      return vertx.eventBus().consumer(address, BadCallers::pay).completion();
    }
  }

  private static void pay(Message<Integer> payment) {
    payment.reply(checked(payment.body()));
  }

  private static int checked(int amount) {
    if (amount < 0) {
      throw new IllegalArgumentException("negative amount " + amount);
    }
    return amount;
  }

  private BadCallers(Ledger ledger) {
    this.ledger = ledger;
    this.mesh = Mesh.create(vertx, new MeshOptions().set("mesh.host.name", ledger.node()));
  }

  /** Executes the commands on its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    BadCallers application = new BadCallers(new Ledger());
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(application::execute);
    Runtime.getRuntime().halt(0);
  }

  private void execute(String command) {
    String[] words = command.split(" ", -1);
    Object result =
        switch (words[0]) {
          case "start" -> start();
          case "asks" -> burst(words[1], routes.get(words[1]).ask(), Integer.parseInt(words[2]));
          case "casts" -> burst(words[1], routes.get(words[1]).cast(), Integer.parseInt(words[2]));
          case "steady" -> steady(routes.get(words[1]), Integer.parseInt(words[2]));
          default -> throw new IllegalArgumentException("unknown command: " + command);
        };
    ledger.write(Kind.DONE, command, result.toString());
  }

  private String start() {
    String local = "-" + ledger.node();
    mesh.deployVerticle(() -> new PlainBilling("deployed" + local)).await();
    addAddress("deployed-plain", "deployed" + local);
    add("supervised", mesh.supervise("supervised", Billing::new));
    watch(mesh.supervise("supervised-plain", () -> new PlainBilling("supervised" + local)));
    addAddress("supervised-plain", "supervised" + local);
    add("singleton", mesh.singleton("singleton", Billing::new));
    watch(mesh.singleton("singleton-plain", () -> new PlainBilling("singleton")));
    addAddress("singleton-plain", "singleton");
    Payments teller = watch(mesh.singleton("typed", Teller::new)).proxy(Payments.class);
    routes.put("typed", new Route(teller::pay, teller::pay));
    add("spread", mesh.spread("spread", 4, Billing::new));
    watch(mesh.spread("spread-plain", 4, () -> new PlainBilling("spread")));
    addAddress("spread-plain", "spread");
    startKeys();
    startEntities();
    ActorMesh idle = mesh.singleton("idle", Billing::new).await();
    idle.running().await();
    idle.subscribe(event -> idleEvents.addAndGet(isRebalancing(event) ? 0 : 1)).await();
    routes.put("idle", new Route(amount -> idle.ask(0, amount), amount -> idle.cast(0, amount)));
    return "";
  }

  private static boolean isRebalancing(MeshEvent event) {
    return event.kind() == MeshEvent.Kind.MOVING || event.kind() == MeshEvent.Kind.MOVED;
  }

  private void startKeys() {
    Map<String, JsonObject> table = Map.of(KEY, new JsonObject(), "other", new JsonObject());
    KeyedMesh keys =
        mesh.perKey("keys", () -> Future.succeededFuture(table), key -> new Billing()).await();
    keys.running().await();
    keys.subscribe(event -> events.incrementAndGet()).await();
    routes.put(
        "key",
        new Route(
            amount -> keys.ask(KEY, amount, Integer.class), amount -> keys.cast(KEY, amount)));
  }

  private void startEntities() {
    EntityMesh entities = mesh.onDemand("entities", id -> new Billing()).await();
    entities.running().await();
    entities.subscribe(event -> events.incrementAndGet()).await();
    routes.put(
        "entity",
        new Route(
            amount -> entities.ask(KEY, amount, Integer.class),
            amount -> entities.cast(KEY, amount)));
  }

  private ActorMesh watch(Future<ActorMesh> offered) {
    ActorMesh handle = offered.await();
    handle.running().await();
    handle.subscribe(event -> events.incrementAndGet()).await();
    return handle;
  }

  private void add(String name, Future<ActorMesh> offered) {
    ActorMesh handle = watch(offered);
    routes.put(
        name,
        new Route(
            amount -> handle.askKey(KEY, amount, Integer.class),
            amount -> handle.castKey(KEY, amount)));
  }

  private void addAddress(String name, String address) {
    routes.put(
        name,
        new Route(
            amount -> vertx.eventBus().request(address, amount),
            amount -> vertx.eventBus().send(address, amount)));
  }

  private JsonObject burst(String name, IntFunction<?> sendBad, int count) {
    return measure(
        good -> {
          for (int amount = 1; amount <= count; amount++) {
            var unused = sendBad.apply(-amount);
          }
          for (int amount = 1; amount <= GOOD_CALLS; amount++) {
            good.add(routes.get(name).ask().apply(amount));
          }
        });
  }

  /** Sends a bad and a good call every 10 ms. */
  private JsonObject steady(Route route, int count) {
    return measure(
        good -> {
          long begin = System.nanoTime();
          for (int amount = 1; amount <= count; amount++) {
            var unused = route.ask().apply(-amount);
            good.add(route.ask().apply(amount));
            LockSupport.parkNanos(
                begin + TimeUnit.MILLISECONDS.toNanos(10L * amount) - System.nanoTime());
          }
        });
  }

  private JsonObject measure(Consumer<Queue<Future<?>>> load) {
    Queue<Future<?>> good = new ConcurrentLinkedQueue<>();
    Queue<Future<?>> ofIdle = new ConcurrentLinkedQueue<>();
    events.set(0);
    idleEvents.set(0);
    long timer = vertx.setPeriodic(1, 100, due -> ofIdle.add(routes.get("idle").ask().apply(1)));
    long begin = System.nanoTime();
    load.accept(good);
    List<String> failures = failuresOf(good);
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    vertx.cancelTimer(timer);
    return JsonObject.of("millis", millis, "answered", good.size() - failures.size())
        .put("failures", failures.stream().limit(3).toList())
        .put("events", events.get())
        .put("idleFailures", failuresOf(ofIdle))
        .put("idleEvents", idleEvents.get());
  }

  private static List<String> failuresOf(Queue<Future<?>> calls) {
    List<Future<?>> all = new ArrayList<>(calls);
    Future.join(all).otherwiseEmpty().await();
    return all.stream().filter(Future::failed).map(call -> call.cause().toString()).toList();
  }
}
