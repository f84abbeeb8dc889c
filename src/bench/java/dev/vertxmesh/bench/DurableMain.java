package dev.vertxmesh.bench;

import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.SqlStore;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** A JVM of an {@link Application} with durable wallets. */
public final class DurableMain {

  /** Runs the wallets {@code name} in the database {@code uri}. */
  static final String OPEN = "open";

  /** As {@link EntityCaller#CALL} with payments, until their receivers have had them too. */
  static final String TRANSFER = "transfer";

  /** Pays at the given {@code rate} for some {@code millis}, and answers the delays. */
  static final String TRANSFER_PACED = "transfer-paced";

  /**
   * Answers the {@code nanos} by which {@code count} stored calls were late, once they have run.
   */
  static final String AWAIT = "await";

  static final String NAME = "wallets";

  /** The name of wallets without state. */
  static final String PLAIN = "plain";

  /** Pekko's default. */
  static final int CONNECTIONS = 20;

  /** Words that compress about as well as a document does. */
  static final String NOTES =
      new Random(1)
          .ints(4_000, 0, 2_000)
          .mapToObj(word -> Integer.toString(word * 7919 + 50_000, 36))
          .collect(Collectors.joining(" "));

  private static final int WALLETS = 10_000;

  private final Vertx vertx;
  private final Mesh mesh;
  private final EntityOptions options = new EntityOptions().idle(Duration.ofHours(1));
  private final EntityCaller caller = new EntityCaller(this::through);
  private final Random random = new Random(1);
  private final AtomicLong arrived = new AtomicLong();
  private Samples delays = new Samples();

  record Balance(long cents, String note) {}

  interface Wallet {
    Future<Long> balance();

    Future<Long> deposit(int characters);

    Future<Void> pay(String name, String payee);

    Future<Void> receive(long sentAt);

    Future<Void> remindIn(long millis);

    Future<Long> pid();
  }

  private DurableMain(Vertx vertx) {
    this.vertx = vertx;
    this.mesh = Mesh.create(vertx);
    mesh.onDemand(PLAIN, options, id -> new Purse(null)).await();
  }

  /** The arguments are the program, the name of the cluster, and the addresses of its members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    List<String> members = List.of(arguments).subList(2, arguments.length);
    HazelcastClusterManager manager =
        new HazelcastClusterManager(VertxApplicationMain.config(arguments[1], members));
    VertxOptions options = new VertxOptions();
    options.getEventBusOptions().setHost("127.0.0.1");
    Vertx vertx =
        Vertx.builder().with(options).withClusterManager(manager).buildClustered().await();
    DurableMain jvm = new DurableMain(vertx);
    Context context = vertx.getOrCreateContext();
    int port = manager.getHazelcastInstance().getCluster().getLocalMember().getAddress().getPort();
    orders.isUp(List.of("127.0.0.1:" + port));
    orders.obey((name, args) -> Contexts.on(context, () -> jvm.execute(name, args)));
    Runtime.getRuntime().halt(0);
  }

  private Future<JsonObject> execute(String command, JsonObject args) {
    String name = args.getString("name", NAME);
    return switch (command) {
      case Application.MEMBERS ->
          Future.succeededFuture(JsonObject.of("count", NodeQuorum.of(vertx).voters().size()));
      case Application.LOCAL_KEYS -> ShardKeys.countLocal(id -> wallet(name, id).pid());
      case OPEN -> open(name, args.getString("uri")).map(Application.NOTHING);
      case TRANSFER -> transfer(name, args);
      case TRANSFER_PACED -> transferPaced(name, args.getDouble("rate"), args.getLong("millis"));
      case AWAIT -> await(args.getLong("count"));
      default -> caller.execute(command, args);
    };
  }

  private Future<?> open(String name, String uri) {
    Pool pool =
        Pool.pool(vertx, SqlConnectOptions.fromUri(uri), new PoolOptions().setMaxSize(CONNECTIONS));
    return Mesh.create(vertx, new MeshOptions().store(new SqlStore(pool)))
        .onDemand(name, Balance.class, options, Purse::new);
  }

  private Wallet wallet(String name, String id) {
    return mesh.proxy(name, Wallet.class, id);
  }

  private BiFunction<String, String, Future<?>> through(JsonObject args) {
    String name = args.getString("name", NAME);
    if (args.containsKey("read")) {
      return (id, text) -> wallet(name, id).balance();
    }
    if (args.containsKey("remindIn")) {
      return (id, text) -> wallet(name, id).remindIn(args.getLong("remindIn"));
    }
    long least = args.getLong("least", 1L);
    return (id, text) -> wallet(name, id).deposit(text.length()).expecting(sum -> sum >= least);
  }

  private Future<Void> pay(String name) {
    return wallet(name, "w-" + random.nextInt(WALLETS)).pay(name, "w-" + random.nextInt(WALLETS));
  }

  private Future<JsonObject> transfer(String name, JsonObject args) {
    long begin = System.nanoTime();
    return new ClosedLoop(args)
        .run(() -> pay(name))
        .compose(
            paid ->
                await(paid.getLong("count"))
                    .map(received -> paid.put("took", System.nanoTime() - begin)));
  }

  private Future<JsonObject> transferPaced(String name, double rate, long millis) {
    long begin = System.nanoTime();
    long count = Math.max(1, Math.round(rate * millis / 1000));
    AtomicLong sent = new AtomicLong();
    Promise<JsonObject> result = Promise.promise();
    long timer =
        vertx.setPeriodic(
            1,
            tick -> {
              double due =
                  Math.min((double) count, rate * (System.nanoTime() - begin) / Run.SECOND);
              for (; sent.get() < due; sent.incrementAndGet()) {
                pay(name).onFailure(result::tryFail);
              }
            });
    await(count).onSuccess(result::tryComplete);
    return result.future().andThen(done -> vertx.cancelTimer(timer));
  }

  private Future<JsonObject> await(long count) {
    Promise<Void> reached = Promise.promise();
    long timer =
        vertx.setPeriodic(
            1,
            tick -> {
              if (arrived.get() >= count) {
                reached.tryComplete();
              }
            });
    return reached.future().andThen(done -> vertx.cancelTimer(timer)).map(done -> take(count));
  }

  private JsonObject take(long count) {
    arrived.addAndGet(-count);
    synchronized (this) {
      JsonObject result = JsonObject.of("nanos", delays.json());
      delays = new Samples();
      return result;
    }
  }

  private synchronized void onArrived(long delay) {
    delays.add(delay);
    arrived.incrementAndGet();
  }

  private final class Purse extends VerticleBase implements Wallet {
    /** Null in an entity without state, which is only read. */
    private final EntityState<Balance> state;

    Purse(EntityState<Balance> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Wallet.class, this);
    }

    private long cents() {
      return state == null ? 0 : state.get().map(Balance::cents).orElse(0L);
    }

    @Override
    public Future<Long> balance() {
      return Future.succeededFuture(cents());
    }

    @Override
    public Future<Long> deposit(int characters) {
      state.set(new Balance(cents() + 1, NOTES.substring(0, characters)));
      return balance();
    }

    @Override
    public Future<Void> pay(String name, String payee) {
      state.set(new Balance(cents() - 1, ""));
      return state.send(name, Wallet.class, payee).receive(System.nanoTime());
    }

    @Override
    public Future<Void> receive(long sentAt) {
      long delay = System.nanoTime() - sentAt;
      state.set(new Balance(cents() + 1, ""));
      state.afterCommit(() -> onArrived(delay));
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> remindIn(long millis) {
      long due = System.nanoTime() + Duration.ofMillis(millis).toNanos();
      return state.remind("due", Instant.now().plusMillis(millis), Wallet.class).receive(due);
    }

    @Override
    public Future<Long> pid() {
      return Future.succeededFuture(ProcessHandle.current().pid());
    }
  }
}
