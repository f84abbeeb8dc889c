package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.bench.PekkoMessage.Echo;
import dev.vertxmesh.bench.PekkoMessage.GetPid;
import dev.vertxmesh.bench.PekkoMessage.Purchase;
import dev.vertxmesh.bench.PekkoMessage.Stop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.RecipientRef;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.ShardRegion.ClusterShardingStats;
import org.apache.pekko.cluster.sharding.typed.GetClusterShardingStats;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.SingletonActor;

/** A JVM of an {@link Application} on Pekko, with a cluster singleton or with cluster sharding. */
public final class PekkoApplicationMain {

  /** As {@link Application#ASK_KEYS}, with replies to an actor, which need no timer. */
  static final String TELL_KEYS = "tell-keys";

  private static final EntityTypeKey<PekkoMessage> FEEDS =
      EntityTypeKey.create(PekkoMessage.class, "feeds");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The entities are remembered in memory, as our keys are, and no start is dropped. */
  private static final String REMEMBERED =
      """

      pekko.cluster.sharding.remember-entities = on
      pekko.cluster.sharding.distributed-data.durable.keys = []
      pekko.remote.artery.advanced.outbound-message-queue-size = 30000
      """;

  private final ManyKeys manyKeys = new ManyKeys();
  private final EntityCaller caller = new EntityCaller(this::through);
  private final ActorSystem<Void> system;
  private ActorRef<PekkoMessage> singleton;
  private ClusterSharding sharding;
  private ActorRef<Runnable> callerActor;
  private GapProbe probe;
  private int senders;

  private PekkoApplicationMain(ActorSystem<Void> system, Program program) {
    this.system = system;
    if (program == Program.PEKKO_SINGLETON) {
      // With a stop message, the singleton empties its mailbox before it moves.
      singleton =
          ClusterSingleton.get(system)
              .init(SingletonActor.of(echo(), "billing").withStopMessage(new Stop()));
    } else {
      sharding = ClusterSharding.get(system);
      sharding.init(
          Entity.of(
              FEEDS,
              entity ->
                  program == Program.PEKKO_REMEMBERED ? device(entity.getEntityId()) : echo()));
      if (program == Program.PEKKO_ENTITIES) {
        callerActor = system.systemActorOf(executor(), "caller", Props.empty());
      }
    }
  }

  /** The arguments are the program, the name of the cluster, and the addresses of its members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    // The name of the system is a part of each actor path on the wire, so a long one would slow it.
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "bench",
            PekkoMain.config(
                "pekko.cluster.sharding.number-of-shards = "
                    + ShardKeys.SHARDS
                    + (Program.valueOf(arguments[0]) == Program.PEKKO_REMEMBERED
                        ? REMEMBERED
                        : "")));
    Cluster cluster = Cluster.get(system);
    String own = cluster.selfMember().address().toString();
    cluster
        .manager()
        .tell(Join.create(AddressFromURIString.parse(arguments.length > 2 ? arguments[2] : own)));
    PekkoApplicationMain jvm = new PekkoApplicationMain(system, Program.valueOf(arguments[0]));
    orders.isUp(List.of(own));
    orders.obey(jvm::execute);
    Runtime.getRuntime().halt(0);
  }

  private Behavior<PekkoMessage> device(String key) {
    return Behaviors.setup(
        context -> {
          manyKeys.onStart(key);
          return Behaviors.receive(PekkoMessage.class)
              .onAnyMessage(any -> Behaviors.same())
              .onSignal(
                  PostStop.class,
                  stopped -> {
                    manyKeys.onStop();
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private static Behavior<PekkoMessage> echo() {
    return Behaviors.receive(PekkoMessage.class)
        .onMessage(
            Echo.class,
            echo -> {
              echo.from().tell(new Echo(echo.sentAt(), echo.text(), null, null));
              return Behaviors.same();
            })
        .onMessage(
            Purchase.class,
            purchase -> {
              purchase.from().tell(new Purchase(purchase.order(), null));
              return Behaviors.same();
            })
        .onMessage(
            GetPid.class,
            request -> {
              request.from().tell(ProcessHandle.current().pid());
              return Behaviors.same();
            })
        .onMessage(Stop.class, stop -> Behaviors.stopped())
        .build();
  }

  private Future<JsonObject> execute(String name, JsonObject args) {
    return switch (name) {
      case Application.MEMBERS ->
          (sharding == null ? members() : regions(system, FEEDS))
              .map(count -> JsonObject.of("count", count));
      case Application.HOLDER ->
          askForPid(singleton, Application.LIMIT).map(pid -> JsonObject.of("pid", pid));
      case Application.LOCAL_KEYS ->
          ShardKeys.countLocal(key -> askForPid(sharding.entityRefFor(FEEDS, key), TIMEOUT));
      case Application.ASK_KEYS -> load(args, true);
      case ManyKeys.DEFINE -> manyKeys.define(args);
      case ManyKeys.START -> {
        manyKeys
            .names()
            .forEach(key -> sharding.entityRefFor(FEEDS, key).tell(new Echo(0, "", null, null)));
        yield Future.succeededFuture(Application.NOTHING);
      }
      case ManyKeys.LEDGER -> manyKeys.ledger();
      case ManyKeys.STARTS -> manyKeys.starts();
      case TELL_KEYS -> load(args, false);
      case GapProbe.START -> {
        probe = new GapProbe(() -> askForPid(singleton, GapProbe.TIMEOUT));
        yield probe.start(args);
      }
      case GapProbe.FINISH -> probe.finish();
      default ->
          callerActor == null
              ? Future.failedFuture("unknown command " + name)
              : Future.future(
                  answer -> callerActor.tell(() -> caller.execute(name, args).onComplete(answer)));
    };
  }

  static Behavior<Runnable> executor() {
    return Behaviors.receiveMessage(
        task -> {
          task.run();
          return Behaviors.same();
        });
  }

  private BiFunction<String, String, Future<?>> through(JsonObject args) {
    if (args.containsKey("lines")) {
      Purchases.Order order = Purchases.order(args.getInteger("lines"));
      return (id, text) -> callEntity(id, from -> new Purchase(order, from));
    }
    return (id, text) -> callEntity(id, from -> new Echo(0, text, null, from));
  }

  /** The reply goes to one actor, as ours goes to the context of its caller. */
  private Future<?> callEntity(String id, Function<ActorRef<PekkoMessage>, PekkoMessage> message) {
    Promise<PekkoMessage> promise = Promise.promise();
    sharding
        .entityRefFor(FEEDS, id)
        .<PekkoMessage>ask(message::apply, TIMEOUT)
        .whenCompleteAsync(promise::complete, callerActor::tell);
    return promise.future();
  }

  private Future<Long> members() {
    return Future.succeededFuture(
        StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
            .filter(member -> member.status().equals(MemberStatus.up()))
            .count());
  }

  /** A JVM gets shards only once its region has registered with the coordinator. */
  static Future<Integer> regions(ActorSystem<Void> system, EntityTypeKey<PekkoMessage> type) {
    CompletionStage<ClusterShardingStats> stats =
        AskPattern.ask(
            ClusterSharding.get(system).shardState(),
            from -> new GetClusterShardingStats(type, Duration.ofSeconds(1), from),
            TIMEOUT,
            system.scheduler());
    return future(stats).map(all -> all.getRegions().size());
  }

  private Future<Long> askForPid(RecipientRef<PekkoMessage> actor, Duration timeout) {
    return future(
        AskPattern.<PekkoMessage, Long>ask(actor, GetPid::new, timeout, system.scheduler()));
  }

  /** Without an executor, each callback of Pekko's stages would get a new thread on two cores. */
  static <T> Future<T> future(CompletionStage<T> stage) {
    Promise<T> promise = Promise.promise();
    stage.whenCompleteAsync(promise::complete, Runnable::run);
    return promise.future();
  }

  private Future<JsonObject> load(JsonObject args, boolean ask) {
    ClosedLoop loop = new ClosedLoop(args);
    ShardKeys keys = new ShardKeys();
    Behavior<PekkoMessage> sender =
        Behaviors.setup(
            context -> {
              IntStream.range(0, loop.inFlight())
                  .forEach(lane -> send(context.getSelf(), keys.next(), ask, loop));
              return Behaviors.receive(PekkoMessage.class)
                  .onMessage(
                      Echo.class,
                      reply -> {
                        if (loop.onReply(reply.sentAt())) {
                          send(context.getSelf(), keys.next(), ask, loop);
                        }
                        return loop.result().isComplete() ? Behaviors.stopped() : Behaviors.same();
                      })
                  .build();
            });
    system.systemActorOf(sender, "sender-" + ++senders, Props.empty());
    return loop.result();
  }

  private void send(ActorRef<PekkoMessage> sender, String key, boolean ask, ClosedLoop loop) {
    long now = System.nanoTime();
    EntityRef<PekkoMessage> entity = sharding.entityRefFor(FEEDS, key);
    if (ask) {
      future(entity.<PekkoMessage>ask(from -> new Echo(now, AskRole.TEXT, null, from), TIMEOUT))
          .onComplete(sender::tell, loop::fail);
    } else {
      entity.tell(new Echo(now, AskRole.TEXT, null, sender));
    }
  }
}
