package dev.vertxmesh;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.ThreadDump;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Spawns and finds supervised meshes, from any node of the cluster.
 *
 * <pre>{@code
 * Mesh mesh = Mesh.create(vertx);
 * mesh.hosts(2)
 *     .compose(hosts -> hosts.spawn(ProcSpec.named("workers").perHost(Extent.of("procs", 2))))
 *     .compose(procs -> procs.spawn(ActorSpec.of("scores", ScoreVerticle.class)))
 *     .compose(scores -> scores.ask("how are you?"))
 *     .onSuccess(answers -> answers.forEach(answer -> System.out.println(answer.orThrow())));
 * }</pre>
 *
 * <p>This JVM owns what it spawns: the mesh ends when the JVM does, unless it is {@linkplain
 * MeshSpec#resident resident}. Safe from any thread. Futures complete on the caller's context, and
 * fail with a {@link MeshException} that says why, or an IllegalArgumentException for a wrong
 * argument.
 */
public final class Mesh implements Shareable {

  private static final Duration THREADS_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration DRILL_TIMEOUT = Duration.ofSeconds(10);

  /** How much longer than a stop, TERM and KILL the answer of a host may take. */
  private static final Duration DRAIN_GRACE = Duration.ofSeconds(20);

  private final MeshClient client;

  Mesh(MeshClient client) {
    this.client = client;
  }

  /**
   * The meshes of the cluster that {@code vertx} has joined, with the settings that were last given
   * for this {@code vertx} by {@link #create(Vertx, MeshOptions)}, or else those of the process.
   * The same object each time: call it wherever it is needed.
   *
   * @throws IllegalStateException if the Vertx is not clustered by Hazelcast, saying what to do
   */
  public static Mesh create(Vertx vertx) {
    return known(vertx).computeIfAbsent("", first -> separate(vertx, new MeshOptions()));
  }

  /**
   * As {@link #create(Vertx)}, with settings. They are given once: they hold for later calls
   * without settings too.
   *
   * @throws IllegalArgumentException if a setting is unknown or has a bad value, naming each
   */
  public static Mesh create(Vertx vertx, MeshOptions options) {
    Mesh mesh = separate(vertx, options);
    known(vertx).put("", mesh);
    return mesh;
  }

  /** As {@link #create(Vertx, MeshOptions)}; but the settings hold for this object alone. */
  public static Mesh separate(Vertx vertx, MeshOptions options) {
    return new Mesh(new MeshClient(vertx, options.resolve()));
  }

  private static LocalMap<String, Mesh> known(Vertx vertx) {
    return vertx.sharedData().getLocalMap(Mesh.class.getName());
  }

  MeshClient client() {
    return client;
  }

  /** All hosts of the cluster, as a mesh of the dimension {@code hosts}. */
  public Future<HostMesh> hosts() {
    return hosts(HostSpec.all());
  }

  /** This number of hosts, as {@link #hosts(HostSpec)}. */
  public Future<HostMesh> hosts(int count) {
    return client.call(() -> attach(HostSpec.count(count)));
  }

  /** The hosts of these names, as {@link #hosts(HostSpec)}; all of them if none are given. */
  public Future<HostMesh> hosts(String... names) {
    return hosts(names.length == 0 ? HostSpec.all() : HostSpec.of(names));
  }

  /**
   * Attaches to running hosts: watches them, and never ends them.
   *
   * @return failed if there are fewer, saying how many there are, or none of a name
   */
  public Future<HostMesh> hosts(HostSpec spec) {
    return client.call(() -> attach(spec));
  }

  private Future<HostMesh> attach(HostSpec spec) {
    return client
        .spawn(spec, Optional.empty())
        .map(mesh -> new HostMesh(mesh, mesh.whole(), !spec.isResident()));
  }

  /**
   * Starts procs on any running hosts, without a mesh of hosts. Their shape is that of the hosts
   * (the dimension {@code hosts}), then that on each host. Otherwise as {@link HostMesh#spawn}.
   *
   * @param hosts how many; 0 for all that there are
   * @return failed if there are fewer, saying how many there are
   */
  public Future<ProcMesh> spawn(int hosts, ProcSpec spec) {
    return client.call(
        () -> {
          spec.hosts = hosts;
          return ProcMesh.spawn(client, spec, Optional.empty());
        });
  }

  /**
   * As {@link #spawn(int, ProcSpec)}, for applications that start several equal instances: the
   * first one spawns, the others get the mesh that runs. It is {@link MeshSpec#resident resident}.
   *
   * @return failed if a mesh of that name was spawned by another specification, saying what differs
   */
  public Future<ProcMesh> spawnOrFind(int hosts, ProcSpec spec) {
    return client.call(
        () -> {
          spec.hosts = hosts;
          return client
              .spawnOrFind(spec, Optional.empty())
              .map(mesh -> new ProcMesh(mesh, mesh.whole(), false));
        });
  }

  /**
   * One verticle in the whole cluster: every instance of an application calls this at its start,
   * and one runs. It outlives the application and its host, and starts again whenever it ends, on a
   * proc of its own, {@code NAME-proc}.
   *
   * <p>Two never run at once, except behind the back of a frozen machine: for what it writes there
   * is {@link MeshContext#incarnation}.
   *
   * <pre>{@code
   * mesh.singleton("billing", BillingVerticle.class)
   *     .compose(billing -> billing.ask(0, "how much?", Integer.class));
   * }</pre>
   */
  public Future<ActorMesh> singleton(String name, Class<? extends Deployable> type) {
    return singleton(ActorSpec.of(name, type));
  }

  /** As {@link #singleton(String, Class)}, with a configuration, for example. */
  public Future<ActorMesh> singleton(ActorSpec spec) {
    return singleton(spec, ProcSpec.named(spec.name + "-proc"));
  }

  /**
   * As {@link #singleton(ActorSpec)}, on a proc with a class path or JVM options of its own. Both
   * restart always. If the actor does not start, a proc that this call started is stopped again.
   */
  public Future<ActorMesh> singleton(ActorSpec actor, ProcSpec proc) {
    return client.call(
        () -> {
          Singleton singleton = new Singleton(client, actor, proc);
          return singleton
              .spawnOrFind()
              .compose(
                  mesh ->
                      SingletonKeeper.keep(singleton, mesh)
                          .map(new ActorMesh(mesh, mesh.whole(), false)));
        });
  }

  /**
   * Attaches to procs that run already: JVMs in which an application has deployed a {@code
   * ProcAgent}.
   *
   * @param procIds which procs, in the order of their ranks
   * @return failed if one is not there, or the name is taken
   */
  public Future<ProcMesh> procs(String name, String... procIds) {
    return client.call(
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
   * Ends the procs of a host, whoever owns them; meanwhile it starts none. The actors there answer
   * first what they were asked before, as in {@link MeshHandle#stop(String, Duration)}. Afterwards
   * the host takes procs again.
   *
   * @param deadline how long each proc may take before it gets TERM and then KILL; the host's own
   *     {@code mesh.process.exit-timeout} if that is less
   */
  public Future<HostStopped> drain(String host, String reason, Duration deadline) {
    Duration terminate = client.settings().get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    return client.call(
        () ->
            client.askHost(
                "host '" + host + "' was not drained",
                host,
                Action.STOP_HOST,
                new StopAll(reason, deadline),
                HostStopped.class,
                deadline.plus(terminate).plus(DRAIN_GRACE)));
  }

  /**
   * Deploys an unmodified verticle as a persistent service, or updates it without downtime.
   * Deploying the same specification again changes nothing.
   *
   * <pre>{@code
   * mesh.deploy(ServiceSpec.of(Path.of("target/shop-fat.jar")).replicas(3));
   * }</pre>
   *
   * @return completed once all replicas run this version; failed with the cause if it was refused
   *     or rolled back
   */
  public Future<Deployed> deploy(ServiceSpec spec) {
    return client.call(() -> new ServiceClient(client).deploy(spec));
  }

  /** Stops a service gracefully, and removes it from the cluster. */
  public Future<Void> undeploy(String service, String reason) {
    return client
        .call(() -> record(service))
        .compose(
            actors -> {
              if (!actors.isService()) {
                throw new MeshException(
                    "mesh '" + service + "' is not a service: stop it through its handle");
              }
              return handle(actors)
                  .stop(reason)
                  .compose(stopped -> findProcs(actors.on()))
                  .compose(procs -> procs.stop(reason));
            })
        .compose(
            procs ->
                procs.left().isEmpty()
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        new MeshException(
                            procs.left().named()
                                + " of "
                                + procs.mesh()
                                + " did not stop in time")));
  }

  /** The mesh of that name, whatever its kind and its owner. */
  public Future<MeshHandle<?>> find(String name) {
    return client.call(() -> record(name).map(this::handle));
  }

  /** The actor mesh of that name, whoever owns it. */
  public Future<ActorMesh> findActors(String name) {
    return find(name, MeshKind.ACTORS, ActorMesh.class);
  }

  /** The proc mesh of that name, whoever owns it. */
  public Future<ProcMesh> findProcs(String name) {
    return find(name, MeshKind.PROCS, ProcMesh.class);
  }

  /** The host mesh of that name, whoever owns it. */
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

  private Future<MeshRecord> record(String name) {
    return client
        .registry()
        .meshes()
        .get(name)
        .compose(found -> found.map(Future::succeededFuture).orElseGet(() -> noSuchMesh(name)));
  }

  private Future<MeshRecord> noSuchMesh(String name) {
    return client
        .registry()
        .meshes()
        .list()
        .map(
            all -> {
              String names = all.stream().map(MeshRecord::name).collect(Collectors.joining(", "));
              throw new MeshException(
                  "no mesh is called '"
                      + name
                      + (names.isEmpty() ? "'; there is none at all" : "'; there are: " + names));
            });
  }

  private MeshHandle<?> handle(MeshRecord record) {
    MeshClientState mesh = client.open(record);
    return switch (mesh.kind()) {
      case HOSTS -> new HostMesh(mesh, mesh.whole(), false);
      case PROCS -> new ProcMesh(mesh, mesh.whole(), false);
      case ACTORS -> new ActorMesh(mesh, mesh.whole(), false);
    };
  }

  /** All meshes of the cluster, by name, with those that ended a short while ago. */
  public Future<List<MeshRecord>> list() {
    return client.call(() -> client.registry().meshes().list());
  }

  /** All hosts of the cluster, by name. */
  public Future<List<HostRecord>> hostList() {
    return client.call(() -> client.registry().hosts().list());
  }

  /** All procs of the cluster, by id. */
  public Future<List<ProcRecord>> procList() {
    return client.call(() -> client.registry().procs().list());
  }

  /**
   * The log of a proc, also of one whose mesh is gone. Whether there is one is known when it is
   * read.
   *
   * @param procId as lists and events name it
   * @throws IllegalArgumentException if that is no id
   */
  public LogReader logs(String procId) {
    return new LogReader(client, NameRules.require("proc id", procId));
  }

  /** The name of the cluster. */
  public String clusterName() {
    return client.registry().membership().clusterName();
  }

  /** The id of this node of the cluster, as {@link HostRecord#node} has it. */
  public String nodeId() {
    return client.registry().membership().localNode();
  }

  /**
   * The stacks of the threads of a proc, as lines for people. The host of a proc reads them also
   * while every event loop of the proc is blocked.
   *
   * @return failed if no such proc runs, or it does not answer
   */
  public Future<List<String>> threads(String procId) {
    NameRules.require("proc id", procId);
    String what = "the threads of proc '" + procId + "'";
    DumpThreads request = new DumpThreads(procId);
    return client
        .call(
            () ->
                proc(procId, what)
                    .compose(
                        proc ->
                            proc.host().isEmpty()
                                ? client.ask(
                                    what,
                                    Addresses.proc(procId),
                                    Future.succeededFuture(proc.node()),
                                    Action.DUMP_THREADS,
                                    request,
                                    ThreadDump.class,
                                    THREADS_TIMEOUT)
                                : client.askHost(
                                    what,
                                    proc.host(),
                                    Action.DUMP_THREADS,
                                    request,
                                    ThreadDump.class,
                                    THREADS_TIMEOUT)))
        .map(ThreadDump::lines);
  }

  /**
   * Kills or freezes the process under a rank, with all that runs there, to test how that is
   * noticed. The host of the proc must allow it: {@code mesh.host.drills}.
   *
   * @param mesh a mesh of procs or actors
   * @param duration how long a freeze lasts; ignored for a kill
   * @return failed if no signal was sent, saying why
   */
  public Future<Drill.Started> drill(String mesh, int rank, Drill.Fault fault, Duration duration) {
    return find(mesh)
        .compose(
            found -> {
              String id = found.agent(rank);
              return proc(id, "drill")
                  .compose(
                      proc ->
                          client.askHost(
                              "drill",
                              proc.host(),
                              Action.DRILL,
                              new Drill(id, fault, duration),
                              Drill.Started.class,
                              DRILL_TIMEOUT));
            });
  }

  private Future<ProcRecord> proc(String id, String what) {
    return client
        .registry()
        .procs()
        .get(id)
        .map(
            found ->
                found.orElseThrow(
                    () -> {
                      String message = what + ": no proc '" + id + "' runs";
                      return new MeshException(message, ErrorCode.NOT_FOUND.because(message));
                    }));
  }
}
