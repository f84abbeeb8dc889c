package dev.vertxmesh.bench;

import static dev.vertxmesh.bench.PekkoApplicationMain.future;

import dev.vertxmesh.bench.PekkoMessage.Balance;
import dev.vertxmesh.bench.PekkoMessage.Deposit;
import dev.vertxmesh.bench.PekkoMessage.GetPid;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;

/** A JVM of an {@link Application} with wallets in Pekko's durable state, on R2DBC. */
public final class PekkoDurableMain {

  /** Its columns. Without the optional indexes, an update need not change any index. */
  static final String TABLE =
      """
      CREATE TABLE durable_state (slice int NOT NULL, entity_type varchar(255) NOT NULL,
        persistence_id varchar(255) PRIMARY KEY, revision bigint NOT NULL,
        db_timestamp timestamptz NOT NULL, state_ser_id int NOT NULL,
        state_ser_manifest varchar(255), state_payload bytea NOT NULL, tags text[])
      """;

  /** The prefix of the system properties with the {@code port} and the {@code password}. */
  static final String CONNECTION = "pekko.persistence.r2dbc.connection-factory.";

  private static final String SETTINGS =
      """

      pekko.cluster.sharding.number-of-shards = %s
      pekko.persistence.state.plugin = "pekko.persistence.r2dbc.state"
      pekko.persistence.r2dbc.log-db-calls-exceeding = off
      pekko.persistence.r2dbc.connection-factory {
        host = "127.0.0.1", max-size = %s, acquire-timeout = 30s
      }
      """
          .formatted(ShardKeys.SHARDS, DurableMain.CONNECTIONS);

  private static final EntityTypeKey<PekkoMessage> WALLETS =
      EntityTypeKey.create(PekkoMessage.class, DurableMain.NAME);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final EntityCaller caller = new EntityCaller(this::through);
  private final ActorSystem<Void> system;
  private final ClusterSharding sharding;
  private final ActorRef<Runnable> callerActor;

  private PekkoDurableMain(ActorSystem<Void> system) {
    this.system = system;
    sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(WALLETS, entity -> new Purse(entity.getEntityId())));
    callerActor = system.systemActorOf(PekkoApplicationMain.executor(), "caller", Props.empty());
  }

  /** The arguments are the program, the name of the cluster, and the addresses of its members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "bench", PekkoMain.config(SETTINGS));
    Cluster cluster = Cluster.get(system);
    String own = cluster.selfMember().address().toString();
    cluster
        .manager()
        .tell(Join.create(AddressFromURIString.parse(arguments.length > 2 ? arguments[2] : own)));
    PekkoDurableMain jvm = new PekkoDurableMain(system);
    orders.isUp(List.of(own));
    orders.obey(jvm::execute);
    Runtime.getRuntime().halt(0);
  }

  private Future<JsonObject> execute(String name, JsonObject args) {
    return switch (name) {
      case Application.MEMBERS ->
          PekkoApplicationMain.regions(system, WALLETS).map(count -> JsonObject.of("count", count));
      case Application.LOCAL_KEYS ->
          ShardKeys.countLocal(
              id -> future(sharding.entityRefFor(WALLETS, id).<Long>ask(GetPid::new, TIMEOUT)));
      default ->
          Future.future(
              answer -> callerActor.tell(() -> caller.execute(name, args).onComplete(answer)));
    };
  }

  /** The reply goes to one actor, as ours goes to the context of its caller. */
  private BiFunction<String, String, Future<?>> through(JsonObject args) {
    long least = args.getLong("least", 1L);
    return (id, text) -> {
      Promise<Long> promise = Promise.promise();
      sharding
          .entityRefFor(WALLETS, id)
          .<Long>ask(from -> new Deposit(text.length(), from), TIMEOUT)
          .whenCompleteAsync(promise::complete, callerActor::tell);
      return promise.future().expecting(sum -> sum >= least);
    };
  }

  private static final class Purse extends DurableStateBehavior<PekkoMessage, Balance> {

    Purse(String id) {
      super(PersistenceId.of(DurableMain.NAME, id));
    }

    @Override
    public Balance emptyState() {
      return new Balance(0, "");
    }

    @Override
    public CommandHandler<PekkoMessage, Balance> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(
              Deposit.class,
              (state, deposit) ->
                  Effect()
                      .persist(
                          new Balance(
                              state.cents() + 1,
                              DurableMain.NOTES.substring(0, deposit.characters())))
                      .thenReply(deposit.from(), Balance::cents))
          .onCommand(
              GetPid.class,
              (state, request) -> Effect().reply(request.from(), ProcessHandle.current().pid()))
          .build();
    }
  }
}
