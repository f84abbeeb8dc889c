package dev.vertxmesh;

import dev.vertxmesh.MeshClient.Request;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Platform;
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
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.RecordMap;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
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

  Mesh(MeshClient client) {
    this.client = client;
  }

  /**
   * Returns the shared instance for {@code vertx}. It has the settings last passed to {@link
   * #create(Vertx, MeshOptions)}, or else those of the process.
   *
   * @throws IllegalStateException if the Vertx is not clustered by Hazelcast, or its version is not
   *     supported
   */
  public static Mesh create(Vertx vertx) {
    return known(vertx).computeIfAbsent("", first -> separate(vertx, new MeshOptions()));
  }

  /**
   * As {@link #create(Vertx)}, with settings that also apply to later calls without any.
   *
   * @throws IllegalArgumentException if a setting is unknown or invalid
   */
  public static Mesh create(Vertx vertx, MeshOptions options) {
    Mesh mesh = separate(vertx, options);
    known(vertx).put("", mesh);
    return mesh;
  }

  /** Creates an instance that is not shared, so that the settings apply only to it. */
  public static Mesh separate(Vertx vertx, MeshOptions options) {
    Platform.requireVertx();
    return new Mesh(new MeshClient(vertx, options.resolve()));
  }

  private static LocalMap<String, Mesh> known(Vertx vertx) {
    return vertx.sharedData().getLocalMap(Mesh.class.getName());
  }

  MeshClient client() {
    return client;
  }

  /** Creates a mesh of all hosts, with the dimension {@code hosts}. */
  public Future<HostMesh> hosts() {
    return hosts(HostSpec.all());
  }

  /** As {@link #hosts(HostSpec)}, for any {@code count} hosts. */
  public Future<HostMesh> hosts(int count) {
    return client.call(() -> attach(HostSpec.count(count)));
  }

  /** As {@link #hosts(HostSpec)}, for the named hosts, or for all if none is named. */
  public Future<HostMesh> hosts(String... names) {
    return hosts(names.length == 0 ? HostSpec.all() : HostSpec.of(names));
  }

  /**
   * Creates a mesh of running hosts. It monitors them, and never stops them.
   *
   * @return failed if there are too few hosts, or a named one does not exist
   */
  public Future<HostMesh> hosts(HostSpec spec) {
    return client.call(() -> attach(spec));
  }

  private Future<HostMesh> attach(HostSpec spec) {
    return client
        .spawn(spec, Optional.empty())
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
    return client.call(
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
    return client.call(
        () -> {
          spec.hosts = hosts;
          return client
              .spawnOrFind(spec, Optional.empty())
              .map(mesh -> new ProcMesh(mesh, mesh.whole(), false));
        });
  }

  /**
   * Creates or finds a cluster singleton. Every instance of an application calls this at its start,
   * and one verticle runs, on its own proc {@code NAME-proc}. It outlives the application, is
   * always restarted, and fails over if its host is lost.
   *
   * <p>Two instances never run at once, except briefly when a frozen process resumes. Protect
   * external writes with {@link MeshContext#fencingToken}.
   *
   * <pre>{@code
   * mesh.singleton("billing", BillingVerticle.class)
   *     .compose(billing -> billing.ask(0, "how much?", Integer.class));
   * }</pre>
   */
  public Future<ActorMesh> singleton(String name, Class<? extends Deployable> type) {
    return singleton(ActorSpec.of(name, type));
  }

  /** As {@link #singleton(String, Class)}, with a full specification. */
  public Future<ActorMesh> singleton(ActorSpec spec) {
    return singleton(spec, ProcSpec.named(spec.name + "-proc"));
  }

  /**
   * As {@link #singleton(ActorSpec)}, on a proc with a class path or JVM options of its own. Both
   * are always restarted. If the actor does not start, a proc that this call started is stopped
   * again.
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
   * Creates a mesh of external procs: running JVMs in which an application has deployed a {@code
   * ProcAgent}.
   *
   * @param procIds the procs, in rank order
   * @return failed if one does not exist, or the name is taken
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
   * Drains a host: procs with a restart policy migrate to other hosts, and the rest shut down
   * gracefully, as in {@link MeshHandle#stop(String, Duration)}, whoever owns them. The host keeps
   * running, but starts no procs during the drain.
   *
   * @param deadline how long each proc may take before it receives SIGTERM and then SIGKILL; at
   *     most the host's {@code mesh.process.exit-timeout}
   */
  public Future<HostStopped> drain(String host, String reason, Duration deadline) {
    Duration terminate = client.settings().get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    String what = "host '" + host + "' was not drained";
    return client.call(
        () -> {
          StopAll stop = new StopAll(reason, deadline);
          Duration stops = deadline.multipliedBy(2).plus(LeaveHost.START_ALLOWANCE);
          Duration timeout = stops.plus(terminate).plus(DRAIN_GRACE);
          return client.askHost(
              host, new Request<>(what, Action.STOP_HOST, stop, HostStopped.class, timeout));
        });
  }

  /**
   * Drains a host, as {@link #drain(String, String, Duration)}. The replicas of services get their
   * own stop timeouts, and other procs {@code mesh.process.exit-timeout}.
   */
  public Future<HostStopped> drain(String host, String reason) {
    Duration deadline = client.settings().get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    String what = "host '" + host + "' was not drained";
    return client.call(
        () -> {
          StopAll stop = new StopAll(reason, deadline, Optional.empty(), Optional.of(true));
          return client.askHost(
              host,
              new Request<>(what, Action.STOP_HOST, stop, HostStopped.class, Services.LONGEST));
        });
  }

  /**
   * Deploys an unmodified application as a persistent service, or updates it without downtime.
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
        .call(() -> service(service).compose(found -> stop(found, reason)))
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

  private Future<Service> service(String name) {
    String other = "mesh '" + name + "' is not a service: stop it through its handle";
    return client
        .services()
        .find(name)
        .compose(
            found ->
                found.isPresent()
                    ? Future.succeededFuture(found.get())
                    : record(name).compose(mesh -> Future.failedFuture(new MeshException(other))));
  }

  private Future<MeshState> stop(Service service, String reason) {
    String what = "service '" + service.name() + "' was not stopped: ";
    return client
        .services()
        .stop(service, Ranks.none(), reason, Optional.empty())
        .recover(
            failure ->
                Future.failedFuture(
                    new MeshException(what + ReplyFailures.describe(failure), failure)));
  }

  /**
   * Finds a mesh of any kind and owner by name. The name of a service finds the mesh of its
   * replicas: the actors of a clustered one, or the procs of a standalone one. Commands to it apply
   * to the service.
   */
  public Future<MeshHandle<?>> find(String name) {
    return client.call(() -> record(name).map(found -> client.open(found).handle()));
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

  private Future<MeshRecord> record(String name) {
    RecordMap<MeshRecord> meshes = client.registry().meshes();
    return meshes
        .get(Set.of(name, ServiceMessages.procMesh(name)))
        .map(named -> Service.resolve(name, named))
        .compose(
            found ->
                found.isPresent()
                    ? Future.succeededFuture(found.get())
                    : meshes.list().compose(all -> Future.failedFuture(noSuchMesh(name, all))));
  }

  private static MeshException noSuchMesh(String name, List<MeshRecord> all) {
    String names = all.stream().map(MeshRecord::name).collect(Collectors.joining(", "));
    String others = names.isEmpty() ? "the cluster has no meshes" : "there are: " + names;
    return new MeshException("no mesh is called '" + name + "'; " + others);
  }

  /** Lists all meshes, sorted by name, including recently stopped ones. */
  public Future<List<MeshRecord>> list() {
    return client.call(() -> client.registry().meshes().list());
  }

  /** Lists all hosts, sorted by name. */
  public Future<List<HostRecord>> hostList() {
    return client.call(() -> client.registry().hosts().list());
  }

  /** Lists all procs, sorted by id. */
  public Future<List<ProcRecord>> procList() {
    return client.call(() -> client.registry().procs().list());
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

  /** The name of the cluster. */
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
    String what = "the threads of proc '" + procId + "'";
    DumpThreads dump = new DumpThreads(procId);
    Request<ThreadDump> request =
        new Request<>(what, Action.DUMP_THREADS, dump, ThreadDump.class, THREADS_TIMEOUT);
    return client
        .call(() -> proc(procId, what).compose(proc -> askAbout(proc, request)))
        .map(ThreadDump::lines);
  }

  /** Asks the host of a proc, or an external proc itself. */
  private <T> Future<T> askAbout(ProcRecord proc, Request<T> request) {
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

  private Future<ProcRecord> proc(String id, String what) {
    String message = what + ": no proc '" + id + "' runs";
    Supplier<MeshException> missing =
        () -> new MeshException(message, ErrorCode.NOT_FOUND.because(message));
    return client.registry().procs().get(id).map(found -> found.orElseThrow(missing));
  }
}
