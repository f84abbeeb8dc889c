package dev.vertxmesh;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.DeployedVerticles;
import dev.vertxmesh.application.FailoverOptions;
import dev.vertxmesh.application.FirstOptions;
import dev.vertxmesh.application.client.JobClient;
import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.application.client.NamedMesh;
import dev.vertxmesh.application.client.ServiceClient;
import dev.vertxmesh.application.client.SingletonKeeper;
import dev.vertxmesh.application.client.messaging.CallQueue;
import dev.vertxmesh.application.client.typed.StateCodec;
import dev.vertxmesh.application.durable.DurableNames;
import dev.vertxmesh.application.durable.DurableState;
import dev.vertxmesh.application.schedule.Cron;
import dev.vertxmesh.application.schedule.DeclaredJob;
import dev.vertxmesh.application.schedule.Job;
import dev.vertxmesh.application.schedule.Timetable;
import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.entity.EntityFactory;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.ThreadDump;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.BusCheck;
import dev.vertxmesh.runtime.keys.EntityRelays;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.EntityStore;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Supervises the verticles of an application. Each of its JVMs makes the same calls:
 *
 * <pre>{@code
 * Mesh mesh = Mesh.create(vertx);
 * Billing billing = mesh.proxy("billing", Billing.class);      // your own interface
 * Future.all(
 *         mesh.deployVerticle(() -> new Web(billing)),         // was vertx.deployVerticle
 *         mesh.supervise("orders", () -> new Orders(pool)),    // one in this JVM
 *         mesh.singleton("billing", () -> new Books(pool)),    // one in the cluster
 *         mesh.spread("feeds", 12, () -> new Feed(pool)),      // twelve over all JVMs
 *         mesh.perKey("devices", this::loadDevices, key -> new Device(key, pool)),
 *         mesh.schedule("purge", "0 3 * * *", run -> purge(run.plannedTime())))
 *     .onFailure(Throwable::printStackTrace);
 * }</pre>
 *
 * <p>{@link #deployVerticle(Supplier) deployVerticle} and {@link #supervise(String, Supplier)
 * supervise} work on any {@code Vertx}. {@link #singleton(String, Supplier) singleton}, {@link
 * #spread(String, int, Supplier) spread}, {@link #perKey perKey} and {@link #schedule schedule}
 * fail over between JVMs, and need a Hazelcast cluster or an {@linkplain MeshOptions#arbiter
 * arbiter}. Serve {@link #localReadiness} and {@link #liveness} as health checks.
 *
 * <p>In a cluster with hosts, this class can also launch JVMs, and spawn verticles in them:
 *
 * <pre>{@code
 * mesh.hosts(2)
 *     .compose(hosts -> hosts.spawn(ProcSpec.named("workers").perHost(Extent.of("procs", 2))))
 *     .compose(procs -> procs.spawn(ActorSpec.of("scores", ScoreVerticle.class)))
 *     .compose(scores -> scores.ask("how are you?"))
 *     .onSuccess(answers -> answers.forEach(answer -> System.out.println(answer.orThrow())));
 * }</pre>
 *
 * <p>This JVM owns what it spawns: a mesh stops when the JVM exits, unless it is {@linkplain
 * MeshSpec#resident resident}. This class is thread-safe. Futures complete on the caller's context,
 * and fail with a {@link MeshException}, or an IllegalArgumentException for an invalid argument.
 */
public final class Mesh implements Shareable {

  private static final Duration THREADS_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration DRILL_TIMEOUT = Duration.ofSeconds(10);

  /** How long to wait for a host's reply beyond the stop, SIGTERM and SIGKILL timeouts. */
  private static final Duration DRAIN_GRACE = Duration.ofSeconds(20);

  private final MeshClient client;
  private final FailoverOptions failover;
  private final Optional<EntityStore> store;

  Mesh(MeshClient client) {
    this(client, FailoverOptions.NONE, Optional.empty());
  }

  private Mesh(MeshClient client, FailoverOptions failover, Optional<EntityStore> store) {
    this.client = client;
    this.failover = failover;
    this.store = store;
  }

  /**
   * Returns the shared instance for {@code vertx}. It has the settings last passed to {@link
   * #create(Vertx, MeshOptions)}, or else those of the process.
   *
   * @throws IllegalStateException if the version of Vert.x is not supported
   */
  public static Mesh create(Vertx vertx) {
    return sharedInstances(vertx).computeIfAbsent("", first -> separate(vertx, new MeshOptions()));
  }

  /**
   * As {@link #create(Vertx)}, with settings that also apply to later calls without any. Verticles
   * in this JVM keep the options of the first call of their kind, so a later call that needs others
   * fails.
   *
   * @throws IllegalArgumentException if a setting is unknown or invalid
   * @throws IllegalStateException if this JVM already runs singletons, spread verticles, keys or
   *     jobs with another arbiter, list of nodes, application or quorum
   */
  public static Mesh create(Vertx vertx, MeshOptions options) {
    Mesh mesh = separate(vertx, options);
    FirstOptions.of(vertx).declare(mesh.client.settings(), mesh.failover);
    sharedInstances(vertx).put("", mesh);
    return mesh;
  }

  /** Creates an instance that is not shared, so that the settings apply only to it. */
  public static Mesh separate(Vertx vertx, MeshOptions options) {
    Platform.requireVertx();
    // What is created with the Vertx of a verticle would stop with that verticle.
    return on(Contexts.eventBus(vertx).owner(), options);
  }

  private static Mesh on(Vertx vertx, MeshOptions options) {
    JacksonCheck.run();
    ApplicationMeters.limitAddressLabels(vertx);
    FailoverOptions cluster = FailoverOptions.defaultOf(vertx);
    Settings settings = options.resolve(cluster);
    if (ClusterManagers.isHazelcast(vertx)) {
      BusCheck.start(vertx, settings);
    }
    return new Mesh(
        new MeshClient(vertx, settings, new MeshException.Factory()),
        options.failover(settings, cluster),
        options.store());
  }

  private static LocalMap<String, Mesh> sharedInstances(Vertx vertx) {
    return vertx.sharedData().getLocalMap(Mesh.class.getName());
  }

  MeshClient client() {
    return client;
  }

  /**
   * Deploys verticles as {@link Vertx#deployVerticle(Supplier, DeploymentOptions)} does, and keeps
   * them available. An exception fails only its request or message. A broken instance is replaced,
   * and serves until its successor runs. This needs no cluster.
   *
   * <p>Each instance is a rank of a mesh that is named after its class, as in {@code find("Web")}.
   * A second deployment of that class is called {@code Web-2}.
   *
   * @param verticle is called once for each instance, and once for each restart
   * @return the deployment id, which stays valid across restarts; failed with the verticle's own
   *     exception if its first start fails
   */
  public Future<String> deployVerticle(
      Supplier<? extends Deployable> verticle, DeploymentOptions options) {
    return deployLocally(verticle, options);
  }

  /** As {@link #deployVerticle(Supplier, DeploymentOptions)}, with the default options. */
  public Future<String> deployVerticle(Supplier<? extends Deployable> verticle) {
    return deployVerticle(verticle, new DeploymentOptions());
  }

  /**
   * As {@link #deployVerticle(Supplier, DeploymentOptions)}, for a class with a public constructor
   * without parameters.
   */
  public Future<String> deployVerticle(
      Class<? extends Deployable> type, DeploymentOptions options) {
    return deployLocally(type, options);
  }

  /** As {@link #deployVerticle(Class, DeploymentOptions)}, with the default options. */
  public Future<String> deployVerticle(Class<? extends Deployable> type) {
    return deployVerticle(type, new DeploymentOptions());
  }

  /**
   * As {@link #deployVerticle(Supplier, DeploymentOptions)}, for a class name, or a name that a
   * verticle factory resolves.
   */
  public Future<String> deployVerticle(String name, DeploymentOptions options) {
    return deployLocally(name, options);
  }

  /** As {@link #deployVerticle(String, DeploymentOptions)}, with the default options. */
  public Future<String> deployVerticle(String name) {
    return deployVerticle(name, new DeploymentOptions());
  }

  private Future<String> deployLocally(Object verticle, DeploymentOptions options) {
    try {
      OfferCheck.requireDeployable(verticle, options);
      return DeployedVerticles.deploy(client.vertx(), client.settings(), verticle, options);
    } catch (RuntimeException refused) {
      return Future.failedFuture(refused);
    }
  }

  /**
   * Runs a verticle in this JVM, and restarts it whenever it fails. It needs no other JVM and no
   * quorum, and runs until it is stopped or Vert.x closes.
   *
   * <p>Every JVM may supervise the same name, so the name of the mesh ends with an id of this JVM.
   * The events of all of them are also published at {@code mesh.events.NAME}.
   *
   * @param verticle creates a new verticle for each start
   * @return completed after the first attempt to start; a failed start is retried
   */
  public Future<ActorMesh> supervise(String name, Supplier<? extends Deployable> verticle) {
    return supervise(ActorSpec.of(name, verticle));
  }

  /** As {@link #supervise(String, Supplier)}, with options. */
  public Future<ActorMesh> supervise(ActorSpec spec) {
    return offer(OfferKind.SUPERVISED, 1, spec);
  }

  /**
   * Runs {@code count} verticles, spread evenly over the JVMs that make this call. Each is
   * restarted and fails over like a {@linkplain #singleton(String, Supplier) singleton}. With
   * {@link ActorMesh#askKey}, a key keeps its rank while JVMs come and go.
   *
   * @param count from 1 to 4,096; a new count takes effect once all JVMs agree on it
   */
  public Future<ActorMesh> spread(String name, int count, Supplier<? extends Deployable> verticle) {
    return spread(count, ActorSpec.of(name, verticle));
  }

  /** As {@link #spread(String, int, Supplier)}, with options. */
  public Future<ActorMesh> spread(int count, ActorSpec spec) {
    return offer(OfferKind.SPREAD, count, spec);
  }

  /**
   * Runs a job once in the application for each planned time, on a {@linkplain #singleton(String,
   * Supplier) singleton} of that name. Runs never overlap. Missed times collapse into one late run.
   * A run that fails is reported, and is not repeated. A second call with the same name replaces
   * the job in this JVM.
   *
   * <pre>{@code
   * mesh.schedule("purge", "0 3 * * *", run -> purge(run.plannedTime()));
   * }</pre>
   *
   * @param cron an expression as in crontab(5), in UTC; six fields begin with the seconds
   * @param job is called on an event loop; the run lasts until its future completes
   * @return completed once this JVM is registered, even without quorum
   */
  public Future<ScheduledJob> schedule(
      String name, String cron, Function<JobRun, ? extends Future<?>> job) {
    return schedule(name, cron, new ScheduleOptions(), job);
  }

  /** As {@link #schedule(String, String, Function)}, with options such as the time zone. */
  public Future<ScheduledJob> schedule(
      String name,
      String cron,
      ScheduleOptions options,
      Function<JobRun, ? extends Future<?>> job) {
    return declare(
        name, () -> ScheduleOptions.job(name, zone -> new Cron(cron, zone), options, job));
  }

  /**
   * As {@link #schedule(String, String, Function)}, at each multiple of an interval since 1970. An
   * interval of an hour runs on the hour, whenever JVMs start or stop.
   */
  public Future<ScheduledJob> schedule(
      String name, Duration interval, Function<JobRun, ? extends Future<?>> job) {
    return schedule(name, interval, new ScheduleOptions(), job);
  }

  /** As {@link #schedule(String, Duration, Function)}, with options. */
  public Future<ScheduledJob> schedule(
      String name,
      Duration interval,
      ScheduleOptions options,
      Function<JobRun, ? extends Future<?>> job) {
    return declare(
        name, () -> ScheduleOptions.job(name, zone -> new Timetable.Every(interval), options, job));
  }

  private Future<ScheduledJob> declare(String name, Supplier<Job> checked) {
    return offering(
        name,
        () -> {
          Job job = checked.get();
          return jobClient().declare(job, declared -> ScheduledJob.offer(this, declared, job));
        });
  }

  private JobClient jobClient() {
    return new JobClient(client, jobs(), failover.arbiter().isPresent());
  }

  private LocalMap<String, DeclaredJob> jobs() {
    return client.vertx().sharedData().getLocalMap("dev.vertxmesh.application.schedule");
  }

  /**
   * Runs one verticle for each key, such as a device or a tenant, spread evenly over the JVMs that
   * make this call. Each is restarted and fails over like a {@linkplain #singleton(String,
   * Supplier) singleton}, and has the value of its key as its {@code config()}.
   *
   * <p>A new key starts, a removed one stops, and a changed value restarts its key. No other key is
   * touched. A read that fails, takes more than 10 s or is invalid stops nothing.
   *
   * @param keys reads up to 20,000 keys, each any text of up to 256 characters, with their values.
   *     Every JVM calls it on a thread of its own, every 10 s and at {@link KeyedMesh#refresh}. The
   *     values stay in this JVM
   * @param verticle creates a new verticle for a key, on the event loop of that verticle; an
   *     exception counts as a failed start
   * @return completed once this JVM is registered, even without quorum or before the first read;
   *     messages through the handle wait until their key runs
   */
  public Future<KeyedMesh> perKey(
      String name,
      Supplier<Future<Map<String, JsonObject>>> keys,
      Function<String, ? extends Deployable> verticle) {
    return perKey(name, keys, new KeyOptions(), verticle);
  }

  /**
   * As {@link #perKey(String, Supplier, Function)}, with options. With {@link KeyOptions#local},
   * each JVM runs the keys that it has read, and needs neither a cluster nor an arbiter.
   */
  public Future<KeyedMesh> perKey(
      String name,
      Supplier<Future<Map<String, JsonObject>>> keys,
      KeyOptions options,
      Function<String, ? extends Deployable> verticle) {
    return offering(
        name,
        () -> {
          OfferedVerticle offer =
              OfferCheck.perKey(client.vertx(), name, keys, options, verticle, nodeId());
          KeySource source = offer.keys().orElseThrow().source();
          OfferKind kind = offer.spec().offerKind().orElseThrow();
          return offer(kind, ActorSpec.of(name, kind.type()), () -> offer)
              .map(ranks -> new KeyedMesh(ranks, source));
        });
  }

  /**
   * Runs a verticle for each id, such as a room or a cart, while it is called. Such an
   * <i>entity</i> starts at its first call, in one of the JVMs that make this call, and stops after
   * two minutes without one. It fails over like a {@linkplain #singleton(String, Supplier)
   * singleton}, and each of its instances has a higher fencing token.
   *
   * <pre>{@code
   * mesh.onDemand("rooms", id -> new Room(id, pool));
   * mesh.proxy("rooms", Chat.class, "acme/lobby").post(text);
   * }</pre>
   *
   * <p>It takes turns: its next call begins when the future of the previous one has completed. A
   * call that returns to an entity which waits for it fails at once. An exception stops only its
   * own entity, and so does a call or a start that outlasts both its caller's timeout and {@code
   * mesh.ask.timeout}. The calls that wait go to a new instance, or fail with its start.
   *
   * @param verticle creates a new verticle for an id, on the thread of that verticle; an exception
   *     counts as a failed start
   * @return completed once this JVM is registered, even without quorum; calls wait for their shard
   */
  public Future<EntityMesh> onDemand(String name, Function<String, ? extends Deployable> verticle) {
    return onDemand(name, new EntityOptions(), verticle);
  }

  /** As {@link #onDemand(String, Function)}, with options. */
  public Future<EntityMesh> onDemand(
      String name, EntityOptions options, Function<String, ? extends Deployable> verticle) {
    return offering(
        name,
        () ->
            offerEntities(
                name,
                OfferCheck.onDemand(client.vertx(), client.settings(), name, options, verticle)
                    .apply(new EntityFactory.Plain(verticle))));
  }

  /**
   * As {@link #onDemand(String, Function)}, for <i>durable</i> entities. Each gets its {@link
   * EntityState} from the {@linkplain MeshOptions#store store} before it starts, and each of its
   * turns is a transaction.
   *
   * <pre>{@code
   * mesh.onDemand("wallets", Balance.class, Purse::new);
   * }</pre>
   *
   * @param type the class of the state
   * @return failed with the cause if the store cannot be used, or if another JVM has that name in
   *     another store
   */
  public <T> Future<EntityMesh> onDemand(
      String name, Class<T> type, Function<EntityState<T>, ? extends Deployable> verticle) {
    return onDemand(name, type, new EntityOptions(), verticle);
  }

  /** As {@link #onDemand(String, Class, Function)}, with options other than {@code interleaved}. */
  public <T> Future<EntityMesh> onDemand(
      String name,
      Class<T> type,
      EntityOptions options,
      Function<EntityState<T>, ? extends Deployable> verticle) {
    return offering(
        name,
        () -> {
          Function<EntityFactory, OfferedVerticle> offer =
              OfferCheck.onDemand(client.vertx(), client.settings(), name, options, verticle);
          StateCodec<T> codec = OfferCheck.durable(name, type, options, store.isPresent());
          return DurableNames.of(client.vertx())
              .open(
                  name,
                  new DurableNames.Place(store.orElseThrow(), failover.application()),
                  MeshException::new,
                  shards ->
                      offerEntities(
                          name,
                          offer.apply(
                              new EntityFactory.Durable<>(
                                  shards,
                                  codec,
                                  state -> verticle.apply(new DurableState<>(state))))),
                  () -> withdraw(name));
        });
  }

  private Future<EntityMesh> offerEntities(String name, OfferedVerticle offer) {
    return register(OfferKind.SPREAD, ActorSpec.of(name, OfferKind.SPREAD.type()), offer)
        .map(shards -> new EntityMesh(EntityRelay.register(client.vertx(), shards)));
  }

  /**
   * Returns an object whose methods call the verticle of a name, which {@linkplain
   * MeshContext#serve serves} the same interface in any JVM of the cluster. A name that this JVM
   * supervises means its own verticle. The caller needs no vote and no arbiter.
   *
   * <pre>{@code
   * Billing billing = mesh.proxy("billing", Billing.class);
   * mesh.deployVerticle(() -> new Web(billing));
   * }</pre>
   *
   * <p>The name need not exist yet. Calls wait for it in their order, for at most {@code
   * mesh.ask.timeout}, and then fail as not processed. They also wait while it is stopped or
   * withdrawn. The proxy is thread-safe, and cheap enough to be created for one call.
   *
   * @param name of a mesh with one rank; a call to any other fails with the code 400
   * @throws IllegalArgumentException if the name is malformed, or if a method is overloaded or
   *     returns no {@link Future}
   */
  public <T> T proxy(String name, Class<T> type) {
    return proxy(name, type, null, TypedProxy.Origin.of(client));
  }

  /**
   * As {@link #proxy(String, Class)}, with the timeout, the headers and the tracing policy of each
   * call. The options are copied, and their codec is not used.
   */
  public <T> T proxy(String name, Class<T> type, DeliveryOptions options) {
    return proxy(name, type, null, proxyOrigin(options));
  }

  /**
   * As {@link #proxy(String, Class)}, for one key of {@link #perKey}, for an id of {@link
   * #onDemand}, or for the rank of a {@link #spread} mesh that is {@linkplain ActorMesh#rankOf
   * responsible} for the key. A call for a key that {@code perKey} does not have fails with the
   * {@linkplain MeshException#code code} 404.
   */
  public <T> T proxy(String name, Class<T> type, String key) {
    TypedProxy.requireKey(name, key);
    return proxy(name, type, key, TypedProxy.Origin.of(client));
  }

  /** As {@link #proxy(String, Class, String)}, with {@linkplain DeliveryOptions options}. */
  public <T> T proxy(String name, Class<T> type, String key, DeliveryOptions options) {
    TypedProxy.requireKey(name, key);
    return proxy(name, type, key, proxyOrigin(options));
  }

  private <T> T proxy(String name, Class<T> type, String key, TypedProxy.Origin origin) {
    CallQueue calls = NamedMesh.queueOf(client, NameRules.require("name", name));
    return TypedProxy.create(
        type,
        origin,
        name,
        key,
        (body, options) -> calls.sendByName(key, Action.ASK, body, options));
  }

  private TypedProxy.Origin proxyOrigin(DeliveryOptions options) {
    if (options == null) {
      throw new IllegalArgumentException("the options of a proxy are null: leave them out");
    }
    return new TypedProxy.Origin(client.outbox(), options);
  }

  private Future<ActorMesh> offer(OfferKind kind, int count, ActorSpec spec) {
    return offer(kind, spec, () -> OfferCheck.offer(kind, count, spec, nodeId()));
  }

  private Future<ActorMesh> offer(
      OfferKind kind, ActorSpec spec, Supplier<OfferedVerticle> checked) {
    return offering(spec.name, () -> register(kind, spec, checked.get()));
  }

  private Future<ActorMesh> register(OfferKind kind, ActorSpec spec, OfferedVerticle offer) {
    if (DeployedVerticles.meshName(client.vertx(), spec.name).isPresent()) {
      throw new MeshException(
          "the name '%s' is taken by a deployed verticle of this JVM: choose another name"
              .formatted(spec.name));
    }
    ApplicationNode node = ApplicationNode.of(client.vertx());
    Future<MeshRecord> registered =
        kind.failsOver()
            ? node.offer(offer, spec.isJob, client.settings(), failover)
            : node.supervise(
                offer,
                client.settings(),
                spec.onFailure.isPresent() ? client.spawns().owner(spec.onFailure) : logged -> {});
    return client
        .spawns()
        .open(spec.name, registered)
        .map(mesh -> new ActorMesh(mesh, mesh.whole(), !kind.failsOver()));
  }

  private <T> Future<T> offering(String name, Supplier<Future<T>> call) {
    return client
        .call(call)
        .andThen(
            done -> {
              if (done.failed()) {
                ApplicationNode.of(client.vertx()).onRefused(name, done.cause());
              }
            });
  }

  /**
   * Undoes this JVM's call of {@link #supervise}, {@code schedule}, {@code perKey}, {@code
   * onDemand}, {@link #spread} or {@link #singleton(String, Supplier)}, and releases the supplier.
   * The verticles move to the other JVMs that have made the call. If there is none, they stop, and
   * the name is free again. After a call that has failed, it lets this JVM become ready without it.
   *
   * @return completed once they have moved or stopped; failed if this JVM has no such name, or if
   *     the state of a job that no JVM is known to declare may remain
   */
  public Future<Void> withdraw(String name) {
    return client.call(
        () ->
            withdrawOffer(NameRules.require("name", name))
                .recover(
                    cause ->
                        Future.failedFuture(
                            new MeshException(
                                "'" + name + "' was not withdrawn: " + cause.getMessage(),
                                cause))));
  }

  private Future<Void> withdrawOffer(String name) {
    Future<Void> closed =
        jobs().containsKey(name) ? jobClient().remove(name) : Future.succeededFuture();
    return ApplicationNode.of(client.vertx())
        .withdraw(name)
        .andThen(moved -> EntityRelays.remove(client.vertx(), name))
        .andThen(moved -> EntityHosts.of(client.vertx()).forget(name))
        .andThen(moved -> DurableNames.forget(client.vertx(), name))
        .compose(moved -> closed);
  }

  /**
   * Hands this JVM's singletons and spread verticles over to the other JVMs, and gives up its vote.
   * {@code vertx.close()} and SIGTERM do so too, in any order. Call it before closing what those
   * verticles use, such as a database pool. Handles and supervised verticles keep working, but this
   * {@code Vertx} cannot run a singleton again.
   *
   * @return completed once none of them runs here; failed if one does not stop
   */
  public Future<Void> leave() {
    Promise<Void> left = Contexts.promise(client.vertx());
    ApplicationNode.leave(client.vertx())
        .onComplete(
            left::complete, cause -> left.fail(new MeshException(cause.getMessage(), cause)));
    return left.future();
  }

  /**
   * Returns a readiness check for vertx-health-check: {@code checks.register("mesh",
   * mesh.readiness())}. It fails, with the reason, while this JVM has no quorum or is leaving,
   * while a supervised verticle waits for its restart, and whenever {@link #liveness} fails. For
   * another framework, use {@code Future.future(mesh.readiness())}.
   */
  public <T> Handler<Promise<T>> readiness() {
    return check(ApplicationNode::readinessProblems);
  }

  /**
   * Returns a readiness check that fails only for what is wrong with this JVM, and is used like
   * {@link #readiness}. It fails until this JVM has voted and started its first share of the
   * verticles, while it is leaving or not {@linkplain #liveness live}, and after it has failed
   * verticles that run in another JVM. It therefore halts the rollout of a bad version, but a lost
   * quorum takes no traffic away. A standby passes.
   */
  public <T> Handler<Promise<T>> localReadiness() {
    return check(ApplicationNode::localReadinessProblems);
  }

  /**
   * Returns a liveness check, which is used like {@link #readiness}. It fails if this JVM should be
   * restarted: a verticle that must not run twice does not stop, one has run out of memory, or
   * Hazelcast has shut down.
   */
  public <T> Handler<Promise<T>> liveness() {
    return check(ApplicationNode::livenessProblems);
  }

  private <T> Handler<Promise<T>> check(Function<ApplicationNode, Future<List<String>>> problems) {
    return outcome ->
        problems
            .apply(ApplicationNode.of(client.vertx()))
            .onComplete(
                found -> {
                  if (found.isEmpty()) {
                    outcome.tryComplete();
                  } else {
                    outcome.tryFail(String.join("; ", found));
                  }
                },
                outcome::tryFail);
  }

  /** Creates a mesh of all hosts, with the dimension {@code hosts}. */
  public Future<HostMesh> hosts() {
    return hosts(HostSpec.all());
  }

  /** As {@link #hosts(HostSpec)}, for any {@code count} hosts. */
  public Future<HostMesh> hosts(int count) {
    return client.callCluster(() -> attach(HostSpec.count(count)));
  }

  /** As {@link #hosts(HostSpec)}, for the named hosts, or for all if none is named. */
  public Future<HostMesh> hosts(String... names) {
    return hosts(names.length == 0 ? HostSpec.all() : HostSpec.of(names));
  }

  /**
   * Creates a mesh of running hosts. It monitors them, and shuts them down only if they are
   * {@linkplain HostSpec#owned owned}.
   *
   * @return failed if there are too few hosts, or a named one does not exist
   */
  public Future<HostMesh> hosts(HostSpec spec) {
    return client.callCluster(() -> attach(spec));
  }

  private Future<HostMesh> attach(HostSpec spec) {
    return spec.spawn(client, Optional.empty())
        .map(mesh -> new HostMesh(mesh, mesh.whole(), !spec.resident));
  }

  /**
   * As {@link HostMesh#spawn}, on any running hosts and without a host mesh. The extent begins with
   * the dimension {@code hosts}.
   *
   * @param hosts the number of hosts; 0 for all
   * @return failed if there are too few hosts
   */
  public Future<ProcMesh> spawn(int hosts, ProcSpec spec) {
    return client.callCluster(
        () -> {
          spec.hosts = hosts;
          return ProcMesh.spawn(client, spec, Optional.empty());
        });
  }

  /**
   * As {@link #spawn(int, ProcSpec)}, for applications with several instances: the first caller
   * spawns a {@link MeshSpec#resident resident} mesh, and the others find it.
   *
   * @return failed if the mesh already exists with a different specification
   */
  public Future<ProcMesh> spawnOrFind(int hosts, ProcSpec spec) {
    return client.callCluster(
        () -> {
          spec.hosts = hosts;
          return spec.spawnOrFind(client, Optional.empty())
              .map(mesh -> new ProcMesh(mesh, mesh.whole(), false));
        });
  }

  /**
   * Runs one verticle in the cluster, in one of the JVMs that make this call. It is restarted
   * whenever it fails, and moves to another of them when its JVM leaves or is lost. That needs
   * quorum: a majority of the application's JVMs, or an {@linkplain MeshOptions#arbiter arbiter}.
   *
   * <p>Two instances never both receive messages or timers. Without an arbiter, a new cluster
   * therefore waits for all members that Hazelcast is configured to find, and the call fails in a
   * JVM that is not among them, or on a second machine if none are named. A callback that is under
   * way can still write, so protect external writes with {@link MeshContext#fencingToken}.
   *
   * @param verticle as in {@link #supervise(String, Supplier)}
   * @return completed once this JVM is registered, even without quorum; messages through the handle
   *     wait until the verticle runs
   */
  public Future<ActorMesh> singleton(String name, Supplier<? extends Deployable> verticle) {
    return offer(OfferKind.SINGLETON, 1, ActorSpec.of(name, verticle));
  }

  /**
   * Creates or finds a cluster singleton. Every instance of an application calls this at its start,
   * and one verticle runs, on its own proc {@code NAME-proc}. It outlives the application, is
   * always restarted, and fails over if its host is lost.
   *
   * <p>Two instances never run at once, except briefly when a frozen process resumes, or if the
   * hosts have formed separate clusters. Protect external writes with {@link
   * MeshContext#fencingToken}.
   *
   * <pre>{@code
   * mesh.singleton("billing", BillingVerticle.class)
   *     .compose(billing -> billing.ask(0, "how much?", Integer.class));
   * }</pre>
   */
  public Future<ActorMesh> singleton(String name, Class<? extends Deployable> type) {
    return singleton(ActorSpec.of(name, type));
  }

  /** As {@link #singleton(String, Supplier)} or {@link #singleton(String, Class)}, with options. */
  public Future<ActorMesh> singleton(ActorSpec spec) {
    return spec.supplier.isPresent()
        ? offer(OfferKind.SINGLETON, 1, spec)
        : singleton(spec, ProcSpec.named(spec.name + "-proc"));
  }

  /**
   * As {@link #singleton(ActorSpec)}, on a proc with a class path or JVM options of its own. Both
   * are always restarted. If the actor does not start, a proc that this call started is stopped
   * again.
   */
  public Future<ActorMesh> singleton(ActorSpec actor, ProcSpec proc) {
    return client.callCluster(
        () -> {
          actor.requireClass();
          Singleton singleton = new Singleton(client, actor, proc);
          return singleton
              .spawnOrFind()
              .compose(
                  mesh ->
                      (actor.persistent
                              ? Future.succeededFuture()
                              : SingletonKeeper.keep(mesh, proc.name, singleton::spawnOrFind))
                          .map(new ActorMesh(mesh, mesh.whole(), false)));
        });
  }

  /**
   * Creates a mesh of external procs: running JVMs in which an application has deployed a {@code
   * ProcAgent}.
   *
   * @param procIds the procs, in rank order
   * @return failed if one does not exist, or the name is taken
   */
  public Future<ProcMesh> procs(String name, String... procIds) {
    return client.callCluster(
        () -> {
          if (procIds.length == 0) {
            throw new IllegalArgumentException("mesh '" + name + "' needs at least one proc");
          }
          ProcSpec spec = ProcSpec.named(name);
          spec.members = List.of(procIds);
          return ProcMesh.spawn(client, spec, Optional.empty());
        });
  }

  /**
   * Drains a host: procs with a restart policy migrate to other hosts, and the rest shut down
   * gracefully, as in {@link MeshHandle#stop(String, Duration)}, whoever owns them. The host keeps
   * running, but starts no procs during the drain.
   *
   * @param deadline how long each proc may take before it receives SIGTERM and then SIGKILL; at
   *     most the host's {@code mesh.process.exit-timeout}
   */
  public Future<HostStopped> drain(String host, String reason, Duration deadline) {
    Duration terminate = client.settings().get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    String errorPrefix = "host '" + host + "' was not drained";
    return client.callCluster(
        () -> {
          StopAll stop = new StopAll(reason, deadline);
          Duration stops = deadline.multipliedBy(2).plus(LeaveHost.START_ALLOWANCE);
          Duration timeout = stops.plus(terminate).plus(DRAIN_GRACE);
          return client.askHost(
              host, new Request<>(errorPrefix, Action.STOP_HOST, stop, HostStopped.class, timeout));
        });
  }

  /**
   * Drains a host, as {@link #drain(String, String, Duration)}. The replicas of services get their
   * own stop timeouts, and other procs {@code mesh.process.exit-timeout}.
   */
  public Future<HostStopped> drain(String host, String reason) {
    Duration deadline = client.settings().get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    String errorPrefix = "host '" + host + "' was not drained";
    return client.callCluster(
        () -> {
          StopAll stop = new StopAll(reason, deadline, Optional.empty(), Optional.of(true));
          return client.askHost(
              host,
              new Request<>(
                  errorPrefix, Action.STOP_HOST, stop, HostStopped.class, Services.MAX_WAIT));
        });
  }

  /**
   * Runs a finished jar as a persistent service, in JVMs that hosts launch, or updates it without
   * downtime. Deploying the same specification again changes nothing. For a verticle in this JVM,
   * use {@link #deployVerticle(Supplier)} instead.
   *
   * <pre>{@code
   * mesh.deploy(ServiceSpec.of(Path.of("target/shop-fat.jar")).replicas(3));
   * }</pre>
   *
   * @return completed once all replicas run this version; failed with the cause if it was refused
   *     or rolled back
   */
  public Future<Deployed> deploy(ServiceSpec spec) {
    return client.callCluster(() -> new ServiceClient(client).deploy(spec.jar, spec::request));
  }

  /**
   * Stops a service of {@link #deploy(ServiceSpec)} gracefully, and removes it from the cluster. It
   * fails if a replica may still run, as on an unreachable host. To undo {@link
   * #deployVerticle(Supplier)}, pass its id to {@link Vertx#undeploy} instead; for the calls that
   * take a name, use {@link #withdraw}.
   */
  public Future<Void> undeploy(String service, String reason) {
    return client
        .callCluster(() -> service(service).compose(found -> stop(found, reason)))
        .compose(
            procs ->
                Services.notStopped(procs).isEmpty()
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        new MeshException(
                            "service '%s' is removed, but %s may still run: its host has not confirmed the stop"
                                .formatted(
                                    service,
                                    Vocabulary.SERVICE.named(Services.notStopped(procs))))));
  }

  private Future<Service> service(String name) {
    String notAService = "mesh '" + name + "' is not a service: stop it through its handle";
    return client
        .services()
        .find(name)
        .compose(
            found ->
                found.isPresent()
                    ? Future.succeededFuture(found.get())
                    : client
                        .lookUp()
                        .find(name)
                        .compose(mesh -> Future.failedFuture(new MeshException(notAService))));
  }

  private Future<MeshState> stop(Service service, String reason) {
    String errorPrefix = "service '" + service.name() + "' was not stopped: ";
    return client
        .services()
        .stop(service, Ranks.none(), reason, Optional.empty())
        .recover(
            failure ->
                Future.failedFuture(
                    new MeshException(errorPrefix + ReplyFailures.describe(failure), failure)));
  }

  /**
   * Finds a mesh of any kind and owner by name. The name of a service finds the mesh of its
   * replicas: the actors of a clustered one, or the procs of a standalone one. Commands to it apply
   * to the service. The name of a supervised verticle finds its mesh in this JVM, or else the only
   * such mesh in the cluster.
   */
  public Future<MeshHandle<?>> find(String name) {
    return client.call(
        () -> client.lookUp().find(name).map(found -> MeshHandle.of(client.open(found))));
  }

  /** Finds an actor mesh of any owner by name. */
  public Future<ActorMesh> findActors(String name) {
    return find(name, MeshKind.ACTORS, ActorMesh.class);
  }

  /** Finds a proc mesh of any owner by name. */
  public Future<ProcMesh> findProcs(String name) {
    return find(name, MeshKind.PROCS, ProcMesh.class);
  }

  /** Finds a host mesh of any owner by name. */
  public Future<HostMesh> findHosts(String name) {
    return find(name, MeshKind.HOSTS, HostMesh.class);
  }

  private <M> Future<M> find(String name, MeshKind kind, Class<M> type) {
    return find(name)
        .map(
            mesh -> {
              if (mesh.kind() != kind) {
                throw new MeshException(
                    "mesh '%s' is a mesh of %s, not of %s"
                        .formatted(name, mesh.kind().text(), kind.text()));
              }
              return type.cast(mesh);
            });
  }

  /** Lists all meshes, sorted by name, including recently stopped ones. */
  public Future<List<MeshRecord>> list() {
    return client.call(
        () ->
            DeployedVerticles.listed(client.vertx())
                .compose(listed -> client.registry().meshes().list()));
  }

  /** Lists all hosts, sorted by name. */
  public Future<List<HostRecord>> hostList() {
    return client.call(() -> client.registry().hosts().list());
  }

  /** Lists all procs, sorted by id. */
  public Future<List<ProcRecord>> procList() {
    return client.call(
        () ->
            DeployedVerticles.listed(client.vertx())
                .compose(listed -> client.registry().procs().list()));
  }

  /**
   * Returns a reader for the log of a proc, even if its mesh is gone. A missing log is reported
   * when it is read.
   *
   * @param procId the id, as in lists and events
   * @throws IllegalArgumentException if the id is malformed
   */
  public LogReader logs(String procId) {
    return new LogReader(client, NameRules.require("proc id", procId));
  }

  /** The Vert.x instance for which this instance was created. */
  public Vertx vertx() {
    return client.vertx();
  }

  /** The name of the cluster; empty without Hazelcast. */
  public String clusterName() {
    return client.registry().membership().clusterName();
  }

  /** The id of this node of the cluster, as {@link HostRecord#node} has it. */
  public String nodeId() {
    return client.registry().membership().localNode();
  }

  /**
   * Takes a thread dump of a proc. Unless the proc is external, this works even while all its event
   * loops are blocked.
   *
   * @return the lines of the dump; failed if no such proc runs, or it does not answer
   */
  public Future<List<String>> threads(String procId) {
    NameRules.require("proc id", procId);
    String errorPrefix = "the threads of proc '" + procId + "'";
    DumpThreads dump = new DumpThreads(procId);
    Request<ThreadDump> request =
        new Request<>(errorPrefix, Action.DUMP_THREADS, dump, ThreadDump.class, THREADS_TIMEOUT);
    return client
        .call(() -> proc(procId, errorPrefix).compose(proc -> askHostOrProc(proc, request)))
        .map(ThreadDump::lines);
  }

  /** Asks the host of a proc, or an external proc itself. */
  private <T> Future<T> askHostOrProc(ProcRecord proc, Request<T> request) {
    return proc.host().isEmpty()
        ? client.ask(Addresses.proc(proc.id()), Future.succeededFuture(proc.node()), request)
        : client.askHost(proc.host(), request);
  }

  /**
   * Injects a fault: kills or freezes the process of a rank, with all its actors. Its host needs
   * {@code mesh.host.drills}.
   *
   * @param mesh a mesh of procs or actors
   * @param duration how long a freeze lasts; ignored for a kill
   * @return failed if no signal was sent
   */
  public Future<Drill.Started> drill(String mesh, int rank, Drill.Fault fault, Duration duration) {
    return find(mesh)
        .compose(found -> proc(found.agent(rank), "drill"))
        .compose(proc -> drill(proc.host(), new Drill(proc.id(), fault, duration)));
  }

  private Future<Drill.Started> drill(String host, Drill drill) {
    return client.askHost(
        host, new Request<>("drill", Action.DRILL, drill, Drill.Started.class, DRILL_TIMEOUT));
  }

  private Future<ProcRecord> proc(String id, String errorPrefix) {
    String message = errorPrefix + ": no proc '" + id + "' runs";
    Supplier<MeshException> missing =
        () -> new MeshException(message, ErrorCode.NOT_FOUND.because(message));
    return client.registry().procs().get(id).map(found -> found.orElseThrow(missing));
  }
}
