package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The messages to and from controllers, except {@link MeshState}. */
public final class ControllerMessages {

  private ControllerMessages() {}

  public enum Form {
    /**
     * The subscription hub of a node. It receives each notice as one encoded buffer; see {@link
     * Receipt}.
     */
    HUB,
    /**
     * Any event-bus consumer. It receives JSON objects, with only the ranks that it subscribed to.
     */
    PLAIN
  }

  /** Anyone → controller: a request that needs only the name of the mesh. */
  public record MeshQuery(String mesh) {

    public MeshQuery {
      NameRules.require("mesh", mesh);
    }
  }

  /**
   * Anyone → controller: locate these ranks. If they are restarting, the answer waits until some of
   * them run.
   *
   * @param after an incarnation that the sender knows to have terminated, so that only later ones
   *     count; 0 for none
   * @param gone an agent that the sender cannot reach, whose ranks count only once it has reported
   *     to the controller again; "" for none
   * @param patience how long the sender waits for ranks that are restarting
   */
  public record FindRanks(
      String mesh,
      Ranks ranks,
      Long after,
      String gone,
      @JsonProperty("patience-ms") Duration patience) {

    public FindRanks {
      NameRules.require("mesh", mesh);
      ranks = Checks.someRanks(ranks);
      after = Checks.orElse(after, 0L);
      gone = Checks.orElse(gone, "");
      patience = Checks.orElse(patience, Duration.ZERO);
    }
  }

  /**
   * Controller → sender of {@link FindRanks}: the state of at least one of the ranks, unless the
   * wait has timed out.
   *
   * @param ended the termination events of the ranks that do not run, including what happens next
   * @param coming the ranks that will run in a new incarnation
   * @param noQuorum why the controller cannot restart ranks now; absent if it can
   * @param epoch of the mesh
   * @param stopping the instances that are still working through their inboxes; absent if none is
   */
  public record FoundRanks(
      List<Running> running,
      List<MeshEvent> ended,
      Ranks coming,
      Optional<String> noQuorum,
      Optional<Long> epoch,
      Optional<List<Running>> stopping) {

    /** Ranks that an agent runs, in that incarnation. */
    public record Running(String agent, Ranks ranks, long incarnation) {}

    public FoundRanks {
      running = List.copyOf(Checks.orElse(running, List.of()));
      ended = List.copyOf(Checks.orElse(ended, List.of()));
      coming = Checks.orElse(coming, Ranks.none());
    }

    /** Creates an answer that states neither an epoch nor a lack of quorum. */
    public FoundRanks(List<Running> running, List<MeshEvent> ended, Ranks coming) {
      this(running, ended, coming, Optional.empty(), Optional.empty());
    }

    /** Creates an answer without stopping instances. */
    public FoundRanks(
        List<Running> running,
        List<MeshEvent> ended,
        Ranks coming,
        Optional<String> noQuorum,
        Optional<Long> epoch) {
      this(running, ended, coming, noQuorum, epoch, Optional.empty());
    }
  }

  /**
   * Anyone → controller: fetch a page of the mesh's events, starting with the latest page.
   *
   * @param before the end of the page, as {@link EventPage#earlier} of the page after it; absent
   *     for the latest events
   * @param limit the maximum number of events; 100 by default
   */
  public record EventsQuery(String mesh, Optional<Long> before, Integer limit) {

    public EventsQuery {
      NameRules.require("mesh", mesh);
      limit = Checks.atLeast(1, "limit", Checks.orElse(limit, 100));
    }
  }

  /**
   * Controller → sender of an {@link EventsQuery}.
   *
   * @param events terminations, restarts and ranks that were given up, oldest first
   * @param earlier where the page before this one ends; absent if this is the first
   * @param outage the latest one that has ended under this controller
   */
  public record EventPage(
      List<MeshEvent> events, Optional<Long> earlier, Optional<PastOutage> outage) {

    public EventPage(List<MeshEvent> events, Optional<Long> earlier) {
      this(events, earlier, Optional.empty());
    }

    public EventPage {
      events = List.copyOf(Checks.orElse(events, List.of()));
    }
  }

  /**
   * A time in which many ranks were down together.
   *
   * @param peak the most that were down at once
   * @param cause the message of the example
   * @param example one of the most frequent cause
   */
  public record PastOutage(
      Instant since, Instant until, int peak, String cause, Optional<Cause> example) {}

  /**
   * The reply to {@code get-incidents}.
   *
   * @param events the latest failures and interrupted stops of a service's instances
   * @param warnings absent for the mesh of an application
   */
  public record Incidents(List<MeshEvent> events, Optional<Warnings> warnings) {

    public Incidents {
      events = List.copyOf(Checks.orElse(events, List.of()));
    }
  }

  /**
   * The latest events that no {@link EventPage} has: those of ranks that keep running, and the
   * failures of replacements.
   *
   * @param events oldest first
   * @param throwing the latest uncaught exception of each proc that had one within a minute
   */
  public record Warnings(List<Warning> events, Map<String, String> throwing) {

    /** An event, and the proc in which it has happened. */
    public record Warning(MeshEvent event, Optional<String> proc) {}

    public Warnings {
      events = List.copyOf(Checks.orElse(events, List.of()));
      throwing = Map.copyOf(Checks.orElse(throwing, Map.of()));
    }
  }

  /**
   * Anyone → controller: restart these ranks, whether they run, have failed, were given up or
   * stopped. Answered with the {@link MeshState} once they run.
   *
   * @param ranks the ranks to restart; empty means all
   */
  public record RestartRanks(
      String mesh, Ranks ranks, String reason, @JsonProperty("deadline-ms") Duration deadline)
      implements Order {

    public RestartRanks {
      NameRules.require("mesh", mesh);
      ranks = Checks.orElse(ranks, Ranks.none());
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
    }
  }

  /**
   * Anyone → controller: perform a rolling update, in which the given fields replace those of the
   * mesh's specification. Answered with the {@link MeshState} once all ranks are updated, or at the
   * deadline while the update continues. If a rank fails to start, the request fails with the
   * cause, and no further rank is updated.
   *
   * @param classPath as {@link SpawnMesh#classPath}; absent for the same entries, read again
   * @param jar an {@linkplain InternalNames#uploadedJar uploaded} jar, which replaces the previous
   *     one and leaves the other entries
   * @param config replaces the whole configuration
   * @param atMost how many ranks may be unavailable at once; 1 by default
   * @param back whether to roll back to the previous version; cannot be combined with other changes
   * @param service replaces the whole definition
   * @param minHealthy as {@link SpawnMesh#minHealthy}, for this and later updates
   * @param stopDeadline how long each old instance may take to finish its requests
   * @param accept the routes, event-bus addresses and ports that this update does not compare with
   *     the old version: "GET /items/:id", "/items/:id" for all methods, "orders", "8081"
   * @param watch how long the new version is watched after this update; zero for not at all
   * @param version the number of a good version to roll back to; it implies {@code back}
   */
  public record RollMesh(
      String mesh,
      Optional<List<String>> classPath,
      Optional<String> jar,
      Optional<String> jvmOptions,
      Optional<String> type,
      Optional<JsonObject> config,
      Integer atMost,
      Boolean back,
      String reason,
      @JsonProperty("deadline-ms") Duration deadline,
      Optional<ServiceDefinition> service,
      @JsonProperty("min-healthy-ms") Optional<Duration> minHealthy,
      @JsonProperty("stop-deadline-ms") Optional<Duration> stopDeadline,
      Optional<List<String>> accept,
      @JsonProperty("watch-ms") Optional<Duration> watch,
      Optional<Integer> version)
      implements Order {

    /** A value of {@code version} that selects the last good version before the current one. */
    public static final int EARLIER = 0;

    public RollMesh {
      version.ifPresent(number -> Checks.atLeast(EARLIER, "version", number));
      accept = accept.map(OptionTable.ACCEPT::checked).filter(all -> !all.isEmpty());
      NameRules.require("mesh", mesh);
      atMost = Checks.atLeast(1, "at-most", Checks.orElse(atMost, 1));
      back = Checks.orElse(back, false) || version.isPresent();
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
      deadline = Checks.orElse(deadline, Duration.ofHours(1));
      if (jar.filter(name -> !InternalNames.isUploadedJar(name)).isPresent()) {
        throw new IllegalArgumentException(
            "field 'jar' is '"
                + jar.get()
                + "': use the name that the host returned for the upload");
      }
      boolean changes =
          Stream.of(classPath, jar, jvmOptions, type, config, service)
              .anyMatch(Optional::isPresent);
      if (back && changes) {
        throw new IllegalArgumentException(
            "field 'back' rolls back to the previous version, and cannot be combined with"
                + " other changes");
      }
    }

    /** Whether it changes a field that applies only to procs. */
    public boolean ofProcs() {
      return classPath.isPresent()
          || jar.isPresent()
          || jvmOptions.isPresent()
          || service.isPresent();
    }

    private List<String> entries(List<String> present) {
      Stream<String> entries =
          classPath.orElse(present).stream()
              .filter(entry -> jar.isEmpty() || !InternalNames.isUploadedJar(entry));
      return Stream.concat(jar.stream(), entries).toList();
    }

    /** Sets the components by name. One that is not set has the default of an absent JSON field. */
    public static final class Builder {
      private final String mesh;
      public Optional<List<String>> classPath = Optional.empty();
      public Optional<String> jar = Optional.empty();
      public Optional<String> jvmOptions = Optional.empty();
      public Optional<String> type = Optional.empty();
      public Optional<JsonObject> config = Optional.empty();
      public Integer atMost;
      public Boolean back;
      public String reason;
      public Duration deadline;
      public Optional<ServiceDefinition> service = Optional.empty();
      public Optional<Duration> minHealthy = Optional.empty();
      public Optional<Duration> stopDeadline = Optional.empty();
      public Optional<List<String>> accept = Optional.empty();
      public Optional<Duration> watch = Optional.empty();
      public Optional<Integer> version = Optional.empty();

      public Builder(String mesh) {
        this.mesh = mesh;
      }

      public RollMesh build() {
        return new RollMesh(
            mesh,
            classPath,
            jar,
            jvmOptions,
            type,
            config,
            atMost,
            back,
            reason,
            deadline,
            service,
            minHealthy,
            stopDeadline,
            accept,
            watch,
            version);
      }
    }
  }

  /**
   * Anyone → controller: scale the mesh. Answered with the {@link MeshState} once the new ranks run
   * or the surplus ranks have stopped. If a rank fails to start, the request fails and the mesh
   * returns to its previous size.
   *
   * @param dimension the dimension to resize; by default the first that is larger than 1. All
   *     earlier dimensions must have size 1, so that ranks keep their numbers
   */
  public record ScaleMesh(
      String mesh,
      Optional<String> dimension,
      int size,
      String reason,
      @JsonProperty("deadline-ms") Duration deadline)
      implements Order {

    public ScaleMesh {
      NameRules.require("mesh", mesh);
      size = Checks.atLeast(0, "size", size);
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
    }
  }

  /** Controller → subscriber: several notices in order. */
  public record Notices(List<Notice> notices) {

    public Notices {
      notices = List.copyOf(Checks.orElse(notices, List.of()));
    }
  }

  /**
   * Subscriber → controller: send the notices that I missed.
   *
   * @param since the number of the last notice that it has
   */
  public record ReplayQuery(String mesh, long since) {

    public ReplayQuery {
      NameRules.require("mesh", mesh);
    }
  }

  /**
   * Anyone → controller: stop the mesh, or some of its ranks. Answered when they have stopped, and
   * refused if any may still run at the deadline.
   *
   * @param byOwner whether the owner sends it, which then gets no notice; false unless given
   */
  public record StopMesh(
      String mesh,
      Ranks ranks,
      String reason,
      @JsonProperty("deadline-ms") Duration deadline,
      Boolean byOwner)
      implements Order {

    /** The reason that a controller gives when it stops its mesh because its node shuts down. */
    public static final String NODE_SHUTDOWN = "controller cleanup";

    public StopMesh {
      NameRules.require("mesh", mesh);
      ranks = Checks.orElse(ranks, Ranks.none());
      byOwner = Checks.orElse(byOwner, false);
      reason = Checks.line("reason", Checks.orElse(reason, "no reason given"));
    }

    /** The failure of this stop; {@code remaining} says which ranks of that mesh may still run. */
    public RuntimeException unfinished(String title, String remaining, List<MeshEvent> causes) {
      return ErrorCode.FAILED.because(
          "the stop of %s has not completed: %s. It stays in force: repeat it, or check the state of the mesh"
              .formatted(title, remaining),
          causes);
    }
  }

  /**
   * Subscriber → controller: send events. Answered with a summary of what has happened. A plain
   * subscriber must acknowledge each notice with any reply.
   *
   * @param node the cluster node of the subscriber, so that it is removed when that leaves;
   *     optional
   */
  public record Subscribe(
      String mesh, String address, String node, Form form, Ranks ranks, Integer handlers) {

    public Subscribe {
      NameRules.require("mesh", mesh);
      address = Checks.line("address", address);
      node = Checks.line("node", Checks.orElse(node, ""));
      form = Checks.orElse(form, Form.PLAIN);
      ranks = Checks.orElse(ranks, Ranks.none());
      handlers = Checks.atLeast(1, "handlers", Checks.orElse(handlers, 1));
    }
  }

  /**
   * Hub → controller: the acknowledgement of a notice.
   *
   * @param routesOnly whether its node only sends to the mesh, and has no subscriber for the other
   *     events
   */
  public record Receipt(Boolean routesOnly) {

    public Receipt {
      routesOnly = Checks.orElse(routesOnly, false);
    }

    /**
     * Whether a sender needs the event. If only an actor terminates, its proc still answers the
     * messages, so an outage need not be reported to each JVM that calls the mesh.
     */
    public static boolean concernsRoutes(MeshEvent event) {
      return event.kind() != MeshEvent.Kind.RESTARTING
          && !(event.isEnd() && event.subject().kind() == MeshEvent.Subject.Kind.ACTOR);
    }

    /** The part that senders need. One event always stays, or the notice would be a heartbeat. */
    public static Notice routesOf(Notice notice) {
      List<MeshEvent> needed = notice.failures().stream().filter(Receipt::concernsRoutes).toList();
      List<MeshEvent> sent =
          needed.isEmpty() ? notice.failures().stream().limit(1).toList() : needed;
      return new Notice(notice.mesh(), notice.epoch(), notice.sequence(), notice.replay(), sent);
    }
  }

  /** Controller → anyone: how many handlers subscribe. */
  public record SubscriberCount(int count) {}

  /** Subscriber → controller: end the subscription. Nothing happens if it did not subscribe. */
  public record Unsubscribe(String mesh, String address) {

    public Unsubscribe {
      NameRules.require("mesh", mesh);
      address = Checks.require("address", address);
    }
  }

  /**
   * Anyone → spawn service, and the {@code config()} of a controller: spawn this mesh and watch it.
   * Answered with its {@link MeshState} once every rank runs.
   *
   * @param on the underlying mesh: a host mesh for procs, or a proc mesh for actors. Absent for a
   *     host mesh, and for procs that may use any host
   * @param members for a host mesh the names of hosts; for procs the ids of procs that run already,
   *     to watch them without starting or stopping any
   * @param hosts how many hosts, when no mesh and no member is named; 0 or absent for all that
   *     there are
   * @param lease how long ranks run without a message from the controller; zero for no limit; the
   *     controller's setting if absent
   * @param owner receives the failures; absent for a resident mesh
   * @param backoff the back-off of {@code restart}, which is a field of its own in JSON
   * @param onEscape what an uncaught exception does to its actor; the setting of the procs if
   *     absent
   * @param isolate is only read, and then empty; see {@link IsolateField}
   * @param inbox the capacity of each actor's inbox
   * @param updateOrder stop-first if absent; start-first suits procs only if all their actors are
   *     start-first
   * @param minHealthy how long an updated rank must stay healthy before a rolling update continues
   * @param replicas how many procs to spread over any hosts, instead of an extent per host
   * @param service what the procs deploy as {@link ServiceDefinition#ACTOR_TYPE}
   * @param persistent whether the mesh is restored after a restart of the whole cluster
   * @param fastFailover whether a host without quorum kills the procs, so that they can be replaced
   *     before their lease expires
   * @param keyMapping how keys select ranks; modulo if absent
   * @param maxWorkerExecuteTime how long a handler on a worker or virtual thread may run
   * @param actorType the class of an actor that the procs are for; they start on hosts that have it
   * @param owned whether a host mesh shuts its hosts down when it is stopped; absent if not
   */
  public record SpawnMesh(
      String mesh,
      MeshKind kind,
      Optional<String> on,
      List<String> members,
      Integer hosts,
      Optional<Region> slice,
      Extent extent,
      String type,
      JsonObject config,
      SpawnActors.Threading threading,
      List<String> classPath,
      String jvmOptions,
      @JsonProperty("lease-ms") Optional<Duration> lease,
      @JsonProperty("poll-ms") Optional<Duration> poll,
      Optional<Owner> owner,
      Map<String, String> settings,
      Optional<Restart> restart,
      Optional<Restart.Backoff> backoff,
      Optional<EscapeAction> onEscape,
      Optional<Boolean> isolate,
      Optional<Integer> inbox,
      Optional<UpdateOrder> updateOrder,
      @JsonProperty("min-healthy-ms") Optional<Duration> minHealthy,
      Optional<Integer> replicas,
      Optional<ServiceDefinition> service,
      Optional<Boolean> persistent,
      Optional<Boolean> fastFailover,
      Optional<KeyMapping> keyMapping,
      @JsonProperty("max-worker-execute-time-ms") Optional<Duration> maxWorkerExecuteTime,
      Optional<String> actorType,
      Optional<Boolean> owned)
      implements Order {

    /**
     * The owner of a mesh.
     *
     * @param lease how long the mesh runs without a renewal by the owner; zero if its controller
     *     stops with the owner anyway
     */
    public record Owner(String address, @JsonProperty("lease-ms") Duration lease) {

      public Owner {
        address = Checks.line("address", address);
        lease = Checks.require("lease-ms", lease);
      }
    }

    public SpawnMesh {
      NameRules.require("mesh", mesh);
      kind = Checks.require("kind", kind);
      members = List.copyOf(Checks.orElse(members, List.of()));
      hosts = Checks.atLeast(0, "hosts", Checks.orElse(hosts, 0));
      extent = Checks.orElse(extent, Extent.unity());
      type = Checks.line("type", Checks.orElse(type, ""));
      config = Checks.orElse(config, new JsonObject());
      threading = Checks.orElse(threading, SpawnActors.Threading.EVENT_LOOP);
      onEscape = IsolateField.action(onEscape, isolate);
      isolate = Optional.empty();
      classPath = List.copyOf(Checks.orElse(classPath, List.of()));
      jvmOptions = Checks.line("jvm-options", Checks.orElse(jvmOptions, ""));
      settings = Map.copyOf(Checks.orElse(settings, Map.of()));
      owned = owned.filter(Boolean::booleanValue);
      requireApplicable(kind == MeshKind.HOSTS, "hosts", Map.of("owned", owned.isPresent()));
      boolean actors = kind == MeshKind.ACTORS;
      Optional<OfferKind> offered = OfferKind.of(type);
      boolean supervised = offered.equals(Optional.of(OfferKind.SUPERVISED));
      requireApplicable(offered.isEmpty(), "actors of a class", Map.of("on", on.isPresent()));
      if (actors && on.isEmpty() && offered.isEmpty()) {
        throw new IllegalArgumentException("field 'on' is missing: the proc mesh for the actors");
      }
      if (actors && supervised && members.isEmpty()) {
        throw new IllegalArgumentException("field 'members' is missing: the supervising proc");
      }
      if (actors && type.isEmpty()) {
        throw new IllegalArgumentException("field 'type' is missing: the class of the verticle");
      }
      boolean startsRanks = actors || (kind == MeshKind.PROCS && members.isEmpty());
      requireApplicable(
          actors,
          "actors",
          Map.of(
              "type",
              !type.isEmpty(),
              "key-mapping",
              keyMapping.isPresent(),
              "config",
              !config.isEmpty(),
              "threading",
              threading != SpawnActors.Threading.EVENT_LOOP));
      requireApplicable(
          startsRanks && !actors,
          "procs that the mesh starts",
          Map.of(
              "class-path",
              !classPath.isEmpty(),
              "replicas",
              replicas.isPresent(),
              "service",
              service.isPresent(),
              "actor-type",
              actorType.isPresent(),
              "fast-failover",
              fastFailover.isPresent(),
              "jvm-options",
              !jvmOptions.isEmpty(),
              "settings",
              !settings.isEmpty()));
      requireApplicable(
          startsRanks,
          "procs and actors that the mesh starts",
          Map.of(
              "on", on.isPresent(),
              "extent", !extent.labels().isEmpty(),
              "update-order", updateOrder.isPresent(),
              "min-healthy-ms", minHealthy.isPresent()));
      replicas.ifPresent(count -> Checks.atLeast(0, "replicas", count));
      requireApplicable(
          replicas.isEmpty(),
          "a mesh without 'replicas'",
          Map.of("extent", !extent.labels().isEmpty()));
      requireApplicable(
          on.isPresent(), "a mesh that runs 'on' another", Map.of("slice", slice.isPresent()));
      requireApplicable(
          owner.isEmpty(),
          "a mesh without an 'owner'",
          Map.of("persistent", persistent.orElse(false)));
      requireApplicable(
          !actors || supervised, "hosts and procs", Map.of("members", !members.isEmpty()));
      requireApplicable(
          on.isEmpty() && members.isEmpty(),
          "a mesh without 'on' and 'members'",
          Map.of("hosts", hosts > 0 && hosts != members.size()));
      if (restart.isPresent()) {
        restart = Optional.of(RestartJson.merge(restart.get(), backoff));
        backoff = restart.get().backoff();
      }
      requireApplicable(
          restart.filter(Restart::isEnabled).isPresent(),
          "a mesh with a restart policy",
          Map.of("backoff", backoff.isPresent()));
      if (restart.filter(Restart::isEnabled).isPresent() && !startsRanks) {
        throw new IllegalArgumentException(
            "field 'restart': this mesh did not start its ranks, and so cannot restart them");
      }
      if (onEscape.isPresent() && !actors) {
        throw new IllegalArgumentException(
            "field 'on-escape' is only for actors; procs have the setting "
                + MeshSettings.ON_ESCAPE);
      }
      requireApplicable(
          threading != SpawnActors.Threading.EVENT_LOOP,
          "actors on worker or virtual threads",
          Map.of("max-worker-execute-time-ms", maxWorkerExecuteTime.isPresent()));
      if (maxWorkerExecuteTime.filter(time -> time.toMillis() < 1).isPresent()) {
        throw new IllegalArgumentException("field 'max-worker-execute-time-ms' must be 1 or more");
      }
      if (inbox.isPresent() && (!actors || inbox.get() < 1)) {
        throw new IllegalArgumentException(
            "field 'inbox' is the maximum queue depth of an actor: 1 or more, for actors only");
      }
    }

    /** Whether a new instance of a rank becomes ready before the old one stops. */
    public boolean startsFirst() {
      return updateOrder.equals(Optional.of(UpdateOrder.START_FIRST));
    }

    /** Present if applications offer the verticles of this mesh in their own JVMs. */
    public Optional<OfferKind> offerKind() {
      return OfferKind.of(type);
    }

    /** The name without the suffix that a supervised mesh has for its JVM. */
    public String givenName() {
      return OfferKind.givenName(type, mesh);
    }

    /** Whether the mesh has a verticle for each key. */
    public boolean isKeyed() {
      return OfferKind.isKeyed(type, extent);
    }

    /** Whether the mesh starts a verticle for each id. */
    public boolean isOnDemand() {
      return OfferKind.isOnDemand(type, extent);
    }

    /**
     * The type in an offer, which tells {@code perKey} and {@code onDemand} from {@code spread}.
     */
    public String offerType() {
      return isKeyed() || isOnDemand() ? type + ":" + extent.labels().get(0) : type;
    }

    /** The name of the service, if this is the stored record of one. */
    public Optional<String> serviceName() {
      return service.isPresent() && persistent.orElse(false)
          ? Optional.of(ServiceMessages.serviceOf(mesh)).filter(name -> !name.equals(mesh))
          : Optional.empty();
    }

    /** The arguments with which a service's program runs before this version starts. */
    public Optional<List<String>> beforeUpdate() {
      return service.flatMap(OptionTable.BEFORE_UPDATE::of);
    }

    /** Whether the procs run an application's own {@code main}. */
    public boolean isStandalone() {
      return service.flatMap(ServiceDefinition::standalone).isPresent();
    }

    /** Creates the request that starts {@code ranks} of this actor mesh. */
    public SpawnActors spawnActors(
        long epoch,
        String controller,
        Duration agentLease,
        Extent wholeMesh,
        Ranks ranks,
        long incarnation,
        Optional<Duration> stopDeadline) {
      return new SpawnActors(
          mesh,
          epoch,
          controller,
          agentLease,
          wholeMesh,
          ranks,
          incarnation,
          type,
          config,
          threading,
          onEscape,
          inbox,
          updateOrder,
          stopDeadline,
          maxWorkerExecuteTime,
          describesSingleton(wholeMesh) ? Optional.of(true) : Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    /**
     * Whether this specifies a cluster singleton. That is inferred rather than stored in a field,
     * so that the singletons that earlier releases have stored count too.
     */
    private boolean describesSingleton(Extent wholeMesh) {
      return wholeMesh.ranks() == 1
          && !startsFirst()
          && !type.equals(ServiceDefinition.ACTOR_TYPE)
          && restart
              .filter(policy -> policy.when() == Restart.When.ALWAYS && policy.isForever())
              .isPresent();
    }

    /** Whether no instance is ever abandoned, as {@link SpawnActors#runsSingleton} says. */
    public boolean runsSingletons(Extent wholeMesh) {
      return OfferKind.of(type).map(OfferKind::failsOver).orElse(describesSingleton(wholeMesh));
    }

    /** The same mesh with another update order. */
    public SpawnMesh with(UpdateOrder order) {
      return edit(copy -> copy.updateOrder = Optional.of(order));
    }

    /** Returns the specification after a deployment, which sets all options of a version. */
    public SpawnMesh deployed(RollMesh version, UpdateOrder order) {
      return edit(copy -> copy.minHealthy = Optional.empty()).with(order).with(version);
    }

    /**
     * The same mesh with the changes of {@code roll}; rejects changes that do not apply to its
     * kind.
     */
    public SpawnMesh with(RollMesh roll) {
      return edit(
          copy -> {
            copy.type = roll.type().orElse(type);
            copy.config = roll.config().orElse(config);
            copy.classPath = roll.entries(classPath);
            copy.jvmOptions = roll.jvmOptions().orElse(jvmOptions);
            copy.minHealthy = roll.minHealthy().or(() -> minHealthy);
            copy.service = roll.service().or(() -> service);
          });
    }

    /** Returns a copy with the given extent per member and number of hosts. */
    public SpawnMesh resized(Extent perMember, int hostCount) {
      return edit(
          copy -> {
            copy.extent = perMember;
            copy.hosts = hostCount;
          });
    }

    /** The same mesh with another number of replicas. */
    public SpawnMesh withReplicas(int count) {
      return edit(copy -> copy.replicas = Optional.of(count));
    }

    /**
     * Returns the copy that is stored, without the actor type. Only the first placement needs that
     * field.
     */
    public SpawnMesh withoutActorType() {
      return edit(copy -> copy.actorType = Optional.empty());
    }

    /** Refuses fields that were given, and would be ignored. */
    private static void requireApplicable(
        boolean applicable, String appliesTo, Map<String, Boolean> given) {
      if (applicable || !given.containsValue(true)) {
        return;
      }
      String givenFields =
          given.entrySet().stream()
              .filter(Map.Entry::getValue)
              .map(field -> "'" + field.getKey() + "'")
              .sorted()
              .collect(Collectors.joining(", "));
      throw new IllegalArgumentException(
          givenFields + " would have no effect: only for " + appliesTo);
    }

    private SpawnMesh edit(Consumer<Builder> change) {
      Builder copy = new Builder(mesh, kind);
      copy.on = on;
      copy.members = members;
      copy.hosts = hosts;
      copy.slice = slice;
      copy.extent = extent;
      copy.type = type;
      copy.config = config;
      copy.threading = threading;
      copy.classPath = classPath;
      copy.jvmOptions = jvmOptions;
      copy.lease = lease;
      copy.poll = poll;
      copy.owner = owner;
      copy.settings = settings;
      copy.restart = restart;
      copy.backoff = backoff;
      copy.onEscape = onEscape;
      copy.isolate = isolate;
      copy.inbox = inbox;
      copy.maxWorkerExecuteTime = maxWorkerExecuteTime;
      copy.updateOrder = updateOrder;
      copy.minHealthy = minHealthy;
      copy.replicas = replicas;
      copy.service = service;
      copy.persistent = persistent;
      copy.fastFailover = fastFailover;
      copy.keyMapping = keyMapping;
      copy.actorType = actorType;
      copy.owned = owned;
      change.accept(copy);
      return copy.build();
    }

    /** Sets the components by name. One that is not set has the default of an absent JSON field. */
    public static final class Builder {
      private final String mesh;
      private final MeshKind kind;
      public Optional<String> on = Optional.empty();
      public List<String> members;
      public Integer hosts;
      public Optional<Region> slice = Optional.empty();
      public Extent extent;
      public String type;
      public JsonObject config;
      public SpawnActors.Threading threading;
      public List<String> classPath;
      public String jvmOptions;
      public Optional<Duration> lease = Optional.empty();
      public Optional<Duration> poll = Optional.empty();
      public Optional<Owner> owner = Optional.empty();
      public Map<String, String> settings;
      public Optional<Restart> restart = Optional.empty();
      private Optional<Restart.Backoff> backoff = Optional.empty();
      public Optional<EscapeAction> onEscape = Optional.empty();
      private Optional<Boolean> isolate = Optional.empty();
      public Optional<Duration> maxWorkerExecuteTime = Optional.empty();
      public Optional<Integer> inbox = Optional.empty();
      public Optional<UpdateOrder> updateOrder = Optional.empty();
      public Optional<Duration> minHealthy = Optional.empty();
      public Optional<Integer> replicas = Optional.empty();
      public Optional<ServiceDefinition> service = Optional.empty();
      public Optional<Boolean> persistent = Optional.empty();
      public Optional<Boolean> fastFailover = Optional.empty();
      public Optional<KeyMapping> keyMapping = Optional.empty();
      public Optional<String> actorType = Optional.empty();
      public Optional<Boolean> owned = Optional.empty();

      public Builder(String mesh, MeshKind kind) {
        this.mesh = mesh;
        this.kind = kind;
      }

      public SpawnMesh build() {
        return new SpawnMesh(
            mesh,
            kind,
            on,
            members,
            hosts,
            slice,
            extent,
            type,
            config,
            threading,
            classPath,
            jvmOptions,
            lease,
            poll,
            owner,
            settings,
            restart,
            backoff,
            onEscape,
            isolate,
            inbox,
            updateOrder,
            minHealthy,
            replicas,
            service,
            persistent,
            fastFailover,
            keyMapping,
            maxWorkerExecuteTime,
            actorType,
            owned);
      }
    }
  }
}
