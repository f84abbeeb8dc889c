package dev.vertxmesh.controller.port;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The shared context of a controller's parts. Updates do not change {@code spec}, so read from it
 * only the fields that are the same in every version.
 */
public record ControllerContext(
    ControllerNode node,
    Transport client,
    Settings settings,
    SpawnMesh spec,
    Optional<Handler<MeshEvent>> owner,
    Term term,
    boolean resident,
    MeshQuorum quorum,
    AgentMetrics.ControllerMetrics meters) {

  /**
   * The specification and the settings of the mesh to control.
   *
   * @param resident whether the mesh outlives this node, because another host takes over
   */
  public record MeshConfig(
      SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner, boolean resident) {

    private static final String SETTING_PREFIX = "mesh.";

    /** Reads a verticle's configuration: the mesh, and settings beside it. */
    public static MeshConfig from(Optional<MeshKind> kind, JsonObject config) {
      if (config.getValue("mesh") == null) {
        throw ErrorCode.BAD_REQUEST.because(
            "the configuration of the controller has no field 'mesh': describe the mesh in -conf or DeploymentOptions.setConfig, as in "
                + example(kind));
      }
      Map<String, String> settings = new HashMap<>();
      JsonObject order = new JsonObject();
      kind.ifPresent(one -> order.put("kind", one.text()));
      config.forEach(
          entry -> {
            if (entry.getKey().startsWith(SETTING_PREFIX)) {
              settings.put(entry.getKey(), String.valueOf(entry.getValue()));
            } else {
              order.put(entry.getKey(), entry.getValue());
            }
          });
      Settings resolved = Settings.ofVerticle(settings);
      SpawnMesh spec = Json.read(SpawnMesh.class, order);
      requireNotOffered(spec);
      return new MeshConfig(spec, resolved, Optional.empty(), false);
    }

    private static JsonObject example(Optional<MeshKind> kind) {
      if (kind.isEmpty()) {
        return JsonObject.of("mesh", "pool", "kind", "procs", "extent", "procs=2");
      }
      return switch (kind.get()) {
        case HOSTS -> JsonObject.of("mesh", "machines");
        case PROCS -> JsonObject.of("mesh", "pool", "extent", "procs=2");
        case ACTORS -> JsonObject.of("mesh", "scores", "on", "pool", "type", "com.example.Scorer");
      };
    }

    /** Rejects a specification in JSON that needs a supplier. */
    public static void requireNotOffered(SpawnMesh spec) {
      if (spec.offerKind().isPresent()) {
        throw ErrorCode.BAD_REQUEST.because(
            "type '%s' is reserved: call Mesh.supervise, singleton or spread in the application"
                .formatted(spec.type()));
      }
    }
  }

  /** Creates the context of a mesh whose name is not claimed yet. */
  public static ControllerContext of(ControllerNode node, MeshConfig order, Term term) {
    return new ControllerContext(
        node,
        node.transport(term.takeovers()),
        order.settings(),
        order.spec(),
        order.owner(),
        term,
        order.resident(),
        new MeshQuorum(node.quorum()),
        AgentMetrics.ControllerMetrics.NONE);
  }

  /** Returns a copy that records metrics on this node. */
  public ControllerContext withMetrics() {
    return new ControllerContext(
        node,
        client,
        settings,
        spec,
        owner,
        term,
        resident,
        quorum,
        node.metrics().mesh(mesh(), spec.owner().isEmpty() && owner.isEmpty()));
  }

  public Scheduler scheduler() {
    return node.scheduler();
  }

  public Duration now() {
    return scheduler().now();
  }

  public MeshRegistry registry() {
    return node.registry();
  }

  /**
   * The quorum that knows whether the members of this mesh are fenced. Do not keep it, because this
   * JVM may become a voter later.
   */
  public ControllerQuorum memberQuorum() {
    return spec.offerKind().isPresent() ? node.quorum() : node.quorum().ofHosts();
  }

  public long epoch() {
    return term.epoch();
  }

  public String mesh() {
    return spec.mesh();
  }

  public String address() {
    return Addresses.controller(mesh());
  }

  /**
   * The lease of the ranks. Offered ranks have none: they depend on their own JVM, and on its
   * quorum if they fail over.
   */
  public Duration lease() {
    return isOffered()
        ? Duration.ZERO
        : spec.lease().orElseGet(() -> settings.get(MeshSettings.ORPHAN_TIMEOUT));
  }

  /** Whether the mesh has ranks in other JVMs, but no controller once this one is lost. */
  public boolean canBeOrphaned() {
    return !resident
        && (kind() == Policy.Kind.PROCS || (kind() == Policy.Kind.ACTORS && spec.on().isPresent()));
  }

  /** The time between two polls: as requested, but at most a third of the lease. */
  public Duration pollInterval() {
    return withinLease(
        spec.poll().orElseGet(() -> settings.get(MeshSettings.SUPERVISION_POLL_FREQUENCY)));
  }

  /** How long an agent may take to report the states of hosts or procs. */
  public Duration stateTimeout() {
    return withinLease(settings.get(MeshSettings.PROC_STATE_MAX_IDLE));
  }

  /** Runs {@code task} after {@code delay}, and returns the timer id. */
  public long after(Duration delay, Runnable task) {
    return scheduler().after(delay, task);
  }

  /**
   * The limits for detecting that this node is stalled. A stall delays the report of a failure by
   * at most a quarter of the lease.
   */
  public LocalHealth.Limits healthLimits() {
    LocalHealth.Limits limits = LocalHealth.Limits.of(settings);
    return lease().isZero() ? limits : limits.holdAtMost(lease().dividedBy(4));
  }

  public Renewal renewal() {
    return new Renewal(epoch(), lease());
  }

  /**
   * The given time, but at most a third of the lease, so that one lost answer does not let a lease
   * expire.
   */
  public Duration withinLease(Duration time) {
    // Called for each request, and Duration.dividedBy is slow.
    Duration third = Duration.ofNanos(lease().toNanos() / 3);
    return lease().isZero() || third.compareTo(time) > 0 ? time : third;
  }

  // Members

  /** Whether applications run the verticles of this mesh in their own JVMs. */
  public boolean isOffered() {
    return spec.kind() == MeshKind.ACTORS && spec.on().isEmpty();
  }

  /**
   * Whether applications offer this mesh, and its kind {@linkplain OfferKind#failsOver fails over}.
   */
  public boolean failsOver() {
    return spec.offerKind().filter(OfferKind::failsOver).isPresent();
  }

  /** Whether this is the proc mesh of a service. */
  public boolean isService() {
    return spec.serviceName().isPresent();
  }

  /** The service of which this is the proc mesh or the actor mesh. */
  public Optional<String> service() {
    return spec.serviceName().or(() -> followsService() ? Optional.of(mesh()) : Optional.empty());
  }

  public Vocabulary vocabulary() {
    return Vocabulary.of(service().isPresent());
  }

  /** The name by which users know the mesh: that of its service, if it has one. */
  public String displayName() {
    return service().orElseGet(this::mesh);
  }

  /** Names the mesh in a message, as in "mesh 'pool'" or "service shop". */
  public String title() {
    return service().map(name -> "service " + name).orElseGet(() -> "mesh '" + mesh() + "'");
  }

  /** Whether this is the actor mesh of a service. */
  public boolean followsService() {
    return spec.type().equals(ServiceDefinition.ACTOR_TYPE)
        && spec.on().equals(Optional.of(ServiceMessages.procMesh(mesh())));
  }

  public Policy.Kind kind() {
    return switch (spec.kind()) {
      case HOSTS -> Policy.Kind.EXTERNAL;
      case PROCS -> spec.members().isEmpty() ? Policy.Kind.PROCS : Policy.Kind.EXTERNAL;
      case ACTORS -> Policy.Kind.ACTORS;
    };
  }

  /**
   * The id of a proc of this mesh; a rank that has never started gets the id of its first
   * incarnation.
   */
  public String procId(int rank, long incarnation) {
    return InternalNames.proc(mesh(), rank, epoch(), Math.max(1, incarnation));
  }

  public String addressOf(Member member) {
    return membersAreHosts() ? Addresses.host(member.name()) : Addresses.proc(member.name());
  }

  public Subject subjectOf(Member member) {
    return membersAreHosts() ? Reports.host(member.name()) : Reports.proc(member.name());
  }

  private boolean membersAreHosts() {
    return spec.kind() == MeshKind.HOSTS || kind() == Policy.Kind.PROCS;
  }

  /**
   * Whether the host of {@code member} has left, so that any host with its name is a new process.
   */
  public boolean hasLeft(Member member) {
    return !member.host().isEmpty()
        && !member.node().isEmpty()
        && !registry().membership().isPresent(member.node());
  }

  /** The setting that limits the start of an instance. */
  public Setting<Duration> startLimit() {
    return kind() == Policy.Kind.ACTORS
        ? MeshSettings.ACTOR_SPAWN_MAX_IDLE
        : MeshSettings.PROC_SPAWN_MAX_IDLE;
  }

  /** Asks an agent for the states of this mesh, and renews no lease. */
  public Future<StateReport> probe(String agent, Duration timeout) {
    GetStates query = new GetStates(mesh(), Optional.empty());
    return client.ask(agent, Action.GET_STATES, query, StateReport.class, timeout);
  }
}
