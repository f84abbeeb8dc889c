package dev.vertxmesh.http;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Answer;
import dev.vertxmesh.CastResult;
import dev.vertxmesh.LogReader;
import dev.vertxmesh.LogReader.LogFollowing;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshHandle;
import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.client.MeshLookUp;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.entity.StoreMonitors;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.Incidents;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.Exits;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.ListExits;
import dev.vertxmesh.protocol.HostMessages.ReloadHost;
import dev.vertxmesh.protocol.HostMessages.Reloading;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.StoreMessages.FailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ListFailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Query;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Leases;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.service.BeforeUpdateLog;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Looks up the parts of the cluster by the names in requests. Tests replace it. */
class Cluster {

  /** The maximum number of events per page. */
  static final int MAX_EVENTS = 1000;

  /** How long an application's page waits for one answer, before it shows that as unknown. */
  static final Duration PAGE_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration EVENTS_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RELOAD_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration PROC_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TRAFFIC_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration DETAIL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration EXITS_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

  private final Vertx vertx;
  private final Mesh mesh;
  private final EventBusClient client;
  private final Map<String, Receiver> receivers = new ConcurrentHashMap<>();

  /** A mesh whose keys were sent a message, with the record that this JVM had of it then. */
  private record Receiver(MeshRecord record, ActorMesh handle) {}

  /** A stream that a client follows; {@code ended} fails if its source was lost. */
  record Followed(Future<Void> ended, Runnable cancel) {}

  Cluster(Vertx vertx, Mesh mesh) {
    this.vertx = vertx;
    this.mesh = mesh;
    this.client = new EventBusClient(vertx);
  }

  String name() {
    return mesh.clusterName();
  }

  String node() {
    return mesh.nodeId();
  }

  /** Whether other JVMs share the registry. */
  boolean isShared() {
    return Registry.of(vertx).isShared();
  }

  /** Whether there is an application, and no host of procs. */
  final Future<Boolean> isApplicationAlone() {
    return Future.all(hosts(), meshes())
        .map(
            found ->
                found.<List<HostRecord>>resultAt(0).stream().allMatch(HostRecord::isApplication)
                    && (found.<List<MeshRecord>>resultAt(1).stream()
                            .anyMatch(one -> one.offerKind().isPresent())
                        || !found.<List<?>>resultAt(0).isEmpty()));
  }

  Future<JvmReport> describeOwnJvm(String filter) {
    return Contexts.future(
        vertx.getOrCreateContext(),
        report -> ApplicationNode.of(vertx).describe(new DescribeJvm(filter)).onComplete(report));
  }

  Future<JvmReport> describeJvm(ProcRecord agent, String filter) {
    return client.ask(
        agent.address(),
        Action.DESCRIBE_JVM,
        new DescribeJvm(filter),
        JvmReport.class,
        PAGE_TIMEOUT);
  }

  /** Asks the JVM of that agent, or else this one. */
  Future<FailingCalls> failingCalls(Optional<ProcRecord> agent, ListFailingCalls query) {
    return agent.isEmpty()
        ? StoreMonitors.of(vertx)
            .failing(query)
            .timeout(PAGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        : client.ask(
            agent.get().address(),
            Action.LIST_FAILING_CALLS,
            query,
            FailingCalls.class,
            PAGE_TIMEOUT);
  }

  /** Asks the JVM of that agent, or else this one. */
  Future<Void> resolveCall(Optional<ProcRecord> agent, ResolveCall request) {
    return agent.isEmpty()
        ? StoreMonitors.of(vertx).resolve(request)
        : client
            .ask(agent.get().address(), Action.RESOLVE_CALL, request, Ack.class, COMMAND_TIMEOUT)
            .mapEmpty();
  }

  /** Says why a part has given no answer. */
  static String unanswered(String part, Throwable failure) {

    return failure instanceof TimeoutException
            || ReplyFailures.isTimeout(failure)
            || ReplyFailures.hasNoConsumer(failure)
        ? part + " does not answer"
        : part + " does not answer: " + ReplyFailures.describe(failure);
  }

  Future<String> ownHost() {
    return hosts()
        .map(
            hosts ->
                hosts.stream()
                    .filter(host -> host.node().equals(mesh.nodeId()))
                    .map(HostRecord::name)
                    .findFirst()
                    .orElse(""));
  }

  Future<List<HostRecord>> hosts() {
    return mesh.hostList();
  }

  Future<List<ProcRecord>> procs() {
    return mesh.procList();
  }

  /**
   * The procs and their usage. One that its host has stopped is left out, because its record is
   * removed only after the stop has been answered.
   */
  Future<List<JsonObject>> describeProcs() {
    Future<List<ProcRecord>> registered = procs();
    Future<List<HostState.Proc>> hosted = hostedProcs().map(Stream::toList);
    return Future.all(registered, hosted)
        .map(
            found ->
                ClusterJson.procs(
                    withoutStopped(registered.result(), hosted.result()),
                    usageOf(hosted.result().stream())));
  }

  /** Compares the pids too, because another host may run a proc with the id of a stopped one. */
  private static List<ProcRecord> withoutStopped(
      List<ProcRecord> registered, List<HostState.Proc> hosted) {
    Set<Map.Entry<String, Optional<Long>>> stopped =
        hosted.stream()
            .filter(proc -> proc.status() == Status.STOPPED)
            .map(proc -> Map.entry(proc.id(), proc.pid()))
            .collect(Collectors.toSet());
    return registered.stream()
        .filter(proc -> !stopped.contains(Map.entry(proc.id(), Optional.of(proc.pid()))))
        .toList();
  }

  /** The resource usage by proc name, from the hosts that answer promptly. */
  Future<Map<String, Usage>> usage() {
    return hostedProcs().map(Cluster::usageOf);
  }

  private static Map<String, Usage> usageOf(Stream<HostState.Proc> procs) {
    return procs
        .filter(proc -> proc.usage().isPresent())
        .collect(Collectors.toMap(HostState.Proc::id, proc -> proc.usage().get()));
  }

  /** The memory by host name, from the hosts that answer promptly. */
  Future<Map<String, HostState.Memory>> memory() {
    return hostStates()
        .map(
            hosts ->
                hosts.stream()
                    .filter(host -> host.memory().isPresent())
                    .collect(Collectors.toMap(HostState::name, host -> host.memory().get())));
  }

  private Future<List<HostState>> hostStates() {
    return hosts()
        .compose(hosts -> answers(hosts.stream().map(host -> describe(host, SHORT_TIMEOUT))));
  }

  /** The procs of the hosts that answer promptly. */
  Future<Stream<HostState.Proc>> hostedProcs() {
    return hostStates().map(hosts -> hosts.stream().flatMap(host -> host.procs().stream()));
  }

  /** The results of the requests that succeed, once all have ended. */
  static <T> Future<List<T>> answers(Stream<Future<T>> requests) {
    List<Future<T>> asked = requests.toList();
    return Future.join(asked)
        .otherwiseEmpty()
        .map(all -> asked.stream().filter(Future::succeeded).map(Future::result).toList());
  }

  /** All meshes. Orphans have that status even where no host has marked them. */
  Future<List<MeshRecord>> meshes() {
    Members members = Registry.of(vertx).membership();
    return mesh.list()
        .map(
            all ->
                all.stream()
                    .map(one -> Orphans.isOrphan(one, members) ? Orphans.marked(one) : one)
                    .toList());
  }

  /** The time until the ranks of an orphan have stopped, if that is known. */
  Optional<Duration> timeLeft(MeshRecord orphan) {
    return orphans().timeLeft(orphan);
  }

  /** The cleaner that the {@link Mesh} has started, with its settings. */
  private OrphanCleaner orphans() {
    return OrphanCleaner.of(vertx, Settings.defaults());
  }

  List<MeshRecord> cachedMeshes() {
    return Registry.of(vertx).meshes().cached();
  }

  List<HostRecord> cachedHosts() {
    return Registry.of(vertx).hosts().cached();
  }

  List<ProcRecord> cachedProcs() {
    return Registry.of(vertx).procs().cached();
  }

  /** Finds a mesh by name, as {@link Mesh#find} does, and in the cache if the registry fails. */
  final Future<MeshRecord> mesh(String name) {
    return meshes()
        .recover(
            failure ->
                MeshLookUp.resolve(name, node(), cachedMeshes()).isPresent()
                    ? Future.succeededFuture(cachedMeshes())
                    : Future.failedFuture(failure))
        .map(
            meshes ->
                MeshLookUp.resolve(name, node(), meshes).orElseThrow(() -> unknown(name, meshes)));
  }

  private static HttpProblem unknown(String name, List<MeshRecord> meshes) {
    boolean services = meshes.stream().anyMatch(mesh -> mesh.serviceName().isPresent());
    return HttpProblem.unknown(
        services ? "service or mesh" : "mesh",
        name,
        meshes.stream().map(mesh -> mesh.serviceName().orElse(mesh.name())).distinct().toList());
  }

  /** The state according to the controller; of an orphan, according to its procs. */
  Future<MeshState> state(String name) {
    return mesh.find(name)
        .compose(MeshHandle::state)
        .recover(failure -> orphans().ifOrphan(name, failure, orphans()::describe));
  }

  /** As {@link #state}, but does not wait for a controller that is failing over. */
  Future<MeshState> stateOfController(String name) {
    return client.ask(
        Addresses.controller(name),
        Action.GET_STATE,
        new MeshQuery(name),
        MeshState.class,
        PAGE_TIMEOUT);
  }

  /** As {@link #events}, but does not wait for a controller that is failing over. */
  Future<EventPage> latestEvents(String name, int limit) {
    return client.ask(
        Addresses.controller(name),
        Action.GET_EVENTS,
        new EventsQuery(name, Optional.empty(), limit),
        EventPage.class,
        PAGE_TIMEOUT);
  }

  Future<Void> restartKey(String name, String key) {
    return askController(
            name, Action.RESTART_KEY, new RestartKey(name, key), Ack.class, COMMAND_TIMEOUT)
        .mapEmpty();
  }

  /** Completes once the run has finished, whatever its outcome. */
  Future<RunReport> trigger(String job) {
    return commandJob(job, Action.TRIGGER_JOB, RunReport.class, Parameters.MAX_DURATION);
  }

  Future<JobStatus> setPaused(String job, boolean paused) {
    Action action = paused ? Action.PAUSE_JOB : Action.RESUME_JOB;
    return commandJob(job, action, JobStatus.class, COMMAND_TIMEOUT);
  }

  private <T> Future<T> commandJob(String job, Action action, Class<T> reply, Duration timeout) {
    return client
        .ask(Addresses.job(job), action, new MeshQuery(job), reply, timeout)
        .recover(
            failure ->
                Future.failedFuture(
                    ReplyFailures.hasNoConsumer(failure)
                        ? ErrorCode.NOT_FOUND.because("no JVM has a job called '" + job + "'")
                        : failure));
  }

  Future<KeyStates> keys(KeyQuery query) {
    return client.ask(
        Addresses.controller(query.mesh()),
        Action.GET_KEYS,
        query,
        KeyStates.class,
        DETAIL_TIMEOUT);
  }

  /** Fails unless the mesh is the singleton of a scheduled job. */
  Future<JobStatus> job(String name) {
    return client.ask(
        Addresses.job(name), Action.GET_JOB, new MeshQuery(name), JobStatus.class, DETAIL_TIMEOUT);
  }

  /** Returns the time until the keepalive of an owned mesh expires, if the map answers promptly. */
  Future<Optional<Duration>> keepalive(MeshRecord of) {
    return Registry.of(vertx)
        .leases()
        .of(of)
        .timeout(PROC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .map(found -> found.map(Leases.Entry::left))
        .otherwise(Optional.empty());
  }

  /** The reports of those procs of an actor mesh or a standalone service that answer promptly. */
  Future<List<ProcState>> procStates(MeshRecord of, MeshState state) {
    if (of.kind() != MeshKind.ACTORS && !of.isStandalone()) {
      return Future.succeededFuture(List.of());
    }
    Stream<String> placed = state.agents().stream().map(MeshState.Place::agent);
    Stream<String> listed =
        of.serviceName().stream().flatMap(service -> replicas(service, knownProcs()));
    Future<Stream<String>> starting =
        of.isStandalone() && state.roll().isPresent()
            ? hostedProcs().map(all -> starting(of.name(), all))
            : Future.succeededFuture(Stream.empty());
    return starting.compose(
        more ->
            describeProcs(
                Stream.concat(Stream.concat(placed, listed), more), of.serviceName().isPresent()));
  }

  /**
   * Returns the ids of a mesh's starting procs. Until a replacement is ready, only its host knows
   * it.
   */
  private static Stream<String> starting(String mesh, Stream<HostState.Proc> procs) {
    return procs
        .filter(proc -> proc.mesh().equals(mesh) && proc.status() == Status.INITIALIZING)
        .map(HostState.Proc::id);
  }

  /**
   * The reports of a service's replicas, including those that an update runs beside the old ones.
   */
  Future<List<ProcState>> replicaStates(String service) {
    // The cache is filled some time after the first read, and then kept up to date.
    List<ProcRecord> known = knownProcs().toList();
    return (known.isEmpty() ? Registry.of(vertx).procs().list() : Future.succeededFuture(known))
        .compose(procs -> describeProcs(replicas(service, procs.stream()), true));
  }

  private static Stream<String> replicas(String service, Stream<ProcRecord> procs) {
    String mesh = ServiceMessages.procMesh(service);
    return procs.filter(proc -> proc.mesh().equals(mesh)).map(ProcRecord::id);
  }

  private Stream<ProcRecord> knownProcs() {
    return cachedProcs().stream();
  }

  private Future<List<ProcState>> describeProcs(Stream<String> procs, boolean evidence) {
    DescribeProc question = new DescribeProc(false, evidence, 0);
    return answers(
        procs
            .distinct()
            .map(Addresses::proc)
            .map(
                to ->
                    client.ask(to, Action.DESCRIBE_PROC, question, ProcState.class, PROC_TIMEOUT)));
  }

  /**
   * Returns the cached epoch of a service, which distinguishes it from an earlier service of the
   * same name.
   */
  long epochOf(String service) {
    String procs = ServiceMessages.procMesh(service);
    return Registry.of(vertx).meshes().cached().stream()
        .filter(one -> one.name().equals(procs))
        .mapToLong(MeshRecord::epoch)
        .findFirst()
        .orElse(0);
  }

  /** Asks the controller of the mesh {@code procs}. */
  Future<TrafficReport> askTraffic(String procs, Query query) {
    return client.ask(
        Addresses.controller(procs),
        Action.GET_TRAFFIC,
        query,
        TrafficReport.class,
        TRAFFIC_TIMEOUT);
  }

  Future<Optional<Warnings>> warnings(String name) {
    return client
        .ask(
            Addresses.controller(name),
            Action.GET_INCIDENTS,
            new MeshQuery(name),
            Incidents.class,
            TRAFFIC_TIMEOUT)
        .map(Incidents::warnings);
  }

  /**
   * Returns one page of a mesh's events.
   *
   * @param before as {@link EventPage#earlier} of the page after this one; empty for the latest
   */
  Future<EventPage> events(String name, Optional<Long> before, int limit) {
    EventsQuery query = new EventsQuery(name, before, limit);
    return askController(name, Action.GET_EVENTS, query, EventPage.class, EVENTS_TIMEOUT);
  }

  /** Asks the controller of a mesh, and waits for one that is failing over. */
  private <T> Future<T> askController(
      String name, Action action, Object request, Class<T> reply, Duration timeout) {
    String address = Addresses.controller(name);
    return ControllerClient.of(vertx)
        .ask(name, action, timeout, () -> client.ask(address, action, request, reply, timeout));
  }

  /**
   * Reads pages backwards until one has a matching event or none is left. Returns the events oldest
   * first.
   */
  final Future<List<MeshEvent>> history(String name, Predicate<MeshEvent> searched) {
    return history(name, Optional.empty(), searched, List.of());
  }

  private Future<List<MeshEvent>> history(
      String name, Optional<Long> before, Predicate<MeshEvent> searched, List<MeshEvent> later) {
    return events(name, before, MAX_EVENTS)
        .compose(
            page -> {
              List<MeshEvent> all = new ArrayList<>(page.events());
              all.addAll(later);
              return page.earlier().isEmpty() || page.events().stream().anyMatch(searched)
                  ? Future.succeededFuture(all)
                  : history(name, page.earlier(), searched, all);
            });
  }

  /** Calls the handler with all past and future events of a listed mesh. */
  Future<Followed> follow(String name, Handler<MeshEvent> handler) {
    Promise<Void> ended = Promise.promise();
    return mesh.find(name)
        .compose(found -> found.subscribe(event -> forwardEvent(event, handler, ended)))
        .map(
            subscription ->
                new Followed(
                    ended.future(),
                    () -> subscription.cancel().onComplete(gone -> ended.tryComplete())));
  }

  private static void forwardEvent(
      MeshEvent event, Handler<MeshEvent> handler, Promise<Void> ended) {
    handler.handle(event);
    MeshEvent.Kind kind = event.kind();
    if (kind == MeshEvent.Kind.ENDED) {
      ended.tryComplete();
    } else if (kind == MeshEvent.Kind.CONTROLLER_LOST || kind == MeshEvent.Kind.CLUSTER_LOST) {
      ended.tryFail(event.toString());
    }
  }

  /**
   * Returns the procs that hold the logs of a mesh, or of one rank. If no mesh has this name, it is
   * tried as a proc id.
   */
  Future<List<String>> logs(String name, OptionalInt rank) {
    return mesh(name)
        .compose(listed -> mesh.find(name))
        .map(found -> logs(found, rank).stream().map(LogReader::proc).toList())
        .recover(
            failure ->
                failure instanceof HttpProblem unknown && rank.isEmpty()
                    ? readLog(name, LogStream.OUT, false, 1, Optional.empty(), false)
                        .map(List.of(name))
                        .recover(noLog -> Future.failedFuture(unknown))
                    : Future.failedFuture(failure));
  }

  private static List<LogReader> logs(MeshHandle<?> found, OptionalInt rank) {
    if (rank.isPresent() && rank.getAsInt() >= found.ranks()) {
      throw HttpProblem.unknownRank(found.name(), found.ranks(), rank.getAsInt());
    }
    if (found.kind() == MeshKind.HOSTS) {
      throw new IllegalArgumentException(
          "mesh %s consists of hosts, which have no logs: name a mesh of procs or actors"
              .formatted(found.name()));
    }
    return rank.isPresent() ? List.of(found.logs(rank.getAsInt())) : found.logs();
  }

  Future<List<String>> readLog(
      String proc,
      LogStream stream,
      boolean previous,
      int lines,
      Optional<Duration> since,
      boolean masked) {
    LogReader log = log(proc, since, masked);
    return previous ? log.previous(stream, lines) : log.tail(stream, lines);
  }

  Followed followLog(
      String proc,
      LogStream stream,
      int lines,
      Optional<Duration> since,
      boolean masked,
      Handler<String> handler) {
    LogFollowing log = log(proc, since, masked).follow(stream, lines, handler);
    return new Followed(log.ended(), log::cancel);
  }

  private LogReader log(String proc, Optional<Duration> since, boolean masked) {
    LogReader log = masked ? mesh.logs(proc).masked() : mesh.logs(proc);
    return since.map(log::since).orElse(log);
  }

  /** The exits that a host remembers. */
  Future<List<ReplicaExit>> exits(HostRecord host, ListExits request) {
    if (host.isApplication()) {
      return Future.succeededFuture(List.of());
    }
    return client
        .ask(host.address(), Action.LIST_EXITS, request, Exits.class, EXITS_TIMEOUT)
        .map(Exits::exits);
  }

  Future<List<String>> threads(String proc) {
    return mesh.threads(proc);
  }

  Future<MeshState> spawn(SpawnMesh spec, Duration timeout) {
    return ControllerClient.of(vertx).spawn(spec, timeout);
  }

  /** Stops ranks, or all if none are given. The deadline is optional only for a service. */
  Future<MeshState> stop(String name, Ranks ranks, String reason, Optional<Duration> deadline) {
    return command(
        name,
        service -> services().stop(service, ranks, reason, deadline),
        found ->
            ranks.isEmpty()
                ? found.stop(reason, deadline.orElseThrow())
                : found.stop(ranks, reason, deadline.orElseThrow()));
  }

  /** Restarts ranks, or all if none are given. */
  Future<MeshState> restart(String name, Ranks ranks, String reason, Optional<Duration> deadline) {
    return command(
        name,
        service -> services().restart(service, ranks, reason, deadline),
        found -> {
          Ranks named = ranks.isEmpty() ? Ranks.range(0, found.ranks()) : ranks;
          return deadline.isEmpty()
              ? found.restart(named, reason)
              : found.restart(named, reason, deadline.get());
        });
  }

  Future<MeshState> resize(String name, Optional<String> label, int size, String reason) {
    return command(
        name,
        service -> services().scale(service, label, size, reason, Optional.empty()),
        found ->
            label.isPresent()
                ? found.resize(label.get(), size, reason)
                : found.resize(size, reason));
  }

  Future<MeshState> roll(RollMesh request) {
    return services().roll(request);
  }

  /** Runs a command on the service or the mesh of that name. */
  private Future<MeshState> command(
      String name,
      Function<Service, Future<MeshState>> ofService,
      Function<MeshHandle<?>, Future<MeshState>> ofMesh) {
    return services()
        .find(name)
        .compose(
            service -> service.map(ofService).orElseGet(() -> mesh.find(name).compose(ofMesh)));
  }

  private Services services() {
    return Services.of(vertx);
  }

  Future<JsonObject> beforeUpdate(String service, BeforeUpdateLog.Position position) {
    return new BeforeUpdateLog(services()).read(service, position);
  }

  Future<Deployed> deploy(DeployService request) {
    return hosts()
        .map(HostRecord::withoutApplications)
        .compose(this::anyOf)
        .map(any -> Addresses.host(any.name()))
        .compose(
            to -> client.ask(to, Action.DEPLOY, request, Deployed.class, DeployService.TIMEOUT));
  }

  /** The specification of a service's procs; empty once it has stopped. */
  Future<Optional<SpawnMesh>> service(String procs) {
    return Registry.of(vertx)
        .controllers()
        .get(procs)
        .map(found -> found.map(ControllerRecord::order));
  }

  /** The IP address of a proc's machine. */
  Optional<String> address(ProcRecord proc) {
    return Registry.of(vertx).membership().hostOf(proc.node());
  }

  /** Makes a host eligible for ranks again. */
  Future<Void> rebalance(HostRecord host) {
    return client.tell(
        host.address(), Action.REBALANCE, new MeshQuery(host.name()), EVENTS_TIMEOUT);
  }

  Future<MeshState> kill(String name, Ranks ranks, String reason, Duration deadline) {
    return mesh.find(name).compose(found -> found.kill(ranks, reason, deadline));
  }

  Future<List<Answer>> ask(String name, Ranks ranks, Object body, DeliveryOptions options) {
    return mesh.findActors(name)
        .compose(actors -> actors.ask(ranks, body, options))
        .map(answers -> answers.values());
  }

  Future<CastResult> cast(String name, Ranks ranks, Object body, DeliveryOptions options) {
    return mesh.findActors(name).compose(actors -> actors.cast(ranks, body, options));
  }

  Future<Answer> askKey(String name, String key, Object body, DeliveryOptions options) {
    return send(name, actors -> actors.askKey(key, body, Object.class, options));
  }

  Future<Answer> castKey(String name, String key, Object body, DeliveryOptions options) {
    return send(name, actors -> actors.castKey(key, body, options));
  }

  /** After a failure, the mesh is read again, in case this JVM has missed a change. */
  private Future<Answer> send(String name, Function<ActorMesh, Future<?>> message) {
    return handleOf(name)
        .compose(
            actors -> answerOf(message.apply(actors).onFailure(any -> receivers.remove(name))));
  }

  /** As {@link #mesh}, but a mesh with keys is only read again once its record has changed. */
  final Future<MeshRecord> receiver(String name) {
    return unchanged(name)
        .map(known -> Future.succeededFuture(known.record()))
        .orElseGet(() -> mesh(name));
  }

  private Future<ActorMesh> handleOf(String name) {
    Optional<Receiver> known = unchanged(name);
    if (known.isPresent()) {
      return Future.succeededFuture(known.get().handle());
    }
    List<MeshRecord> before = cachedMeshes();
    receivers.values().removeIf(old -> !before.contains(old.record()));
    Optional<MeshRecord> running =
        MeshLookUp.resolve(name, node(), before).filter(found -> !found.hasEnded());
    return mesh.findActors(name)
        .onSuccess(
            handle -> running.ifPresent(found -> receivers.put(name, new Receiver(found, handle))));
  }

  private Optional<Receiver> unchanged(String name) {
    return Optional.ofNullable(receivers.get(name))
        .filter(
            known ->
                MeshLookUp.resolve(name, node(), cachedMeshes())
                    .equals(Optional.of(known.record())));
  }

  private static Future<Answer> answerOf(Future<?> reply) {
    return reply
        .map(
            body -> new Answer(body, "", Outcome.NO_CODE, Optional.empty(), Optional.empty(), true))
        .recover(
            failure ->
                failure instanceof MeshException known
                    ? Future.succeededFuture(
                        new Answer(
                            null,
                            known.getMessage(),
                            known.code(),
                            Optional.empty(),
                            Optional.of(known.kind()),
                            known.mayHaveBeenProcessed()))
                    : Future.failedFuture(failure));
  }

  Future<HostStopped> drain(String host, String reason, Optional<Duration> deadline) {
    return deadline
        .map(given -> mesh.drain(host, reason, given))
        .orElseGet(() -> mesh.drain(host, reason));
  }

  /**
   * Returns the unreachable hosts and whether the others have quorum, as seen by one host of each
   * quorum.
   */
  Future<JsonObject> quorumStatus() {
    return oneHostPerQuorum()
        .compose(hosts -> meshes().map(all -> quorumStatus(hosts, all)))
        .otherwise(quorumStatus(true, List.of()));
  }

  static JsonObject quorumStatus(List<HostState> hosts, List<MeshRecord> meshes) {
    List<String> clusterIds = hosts.stream().flatMap(host -> host.clusterIds().stream()).toList();
    List<String> foreign =
        meshes.stream()
            .filter(mesh -> mesh.isForeignTo(clusterIds))
            .flatMap(mesh -> mesh.clusterId().stream())
            .distinct()
            .toList();
    JsonObject json =
        quorumStatus(
            hosts.stream().allMatch(HostState::majority),
            hosts.stream().flatMap(host -> host.silent().stream()).toList());
    return foreign.isEmpty() ? json : json.put("other-clusters", new JsonArray(foreign));
  }

  static JsonObject quorumStatus(boolean majority, List<String> unreachable) {
    return new JsonObject().put("majority", majority).put("silent", new JsonArray(unreachable));
  }

  /** The state of one host of each quorum: applications vote separately from the hosts of procs. */
  private Future<List<HostState>> oneHostPerQuorum() {
    return meshes()
        .otherwise(List.of())
        .compose(
            all ->
                all.stream().anyMatch(one -> one.application().isPresent())
                    ? oneHostPerCluster()
                    : oneHostPerKind());
  }

  /** Asks all hosts, because the registry does not show which application a JVM belongs to. */
  private Future<List<HostState>> oneHostPerCluster() {
    return hosts()
        .compose(all -> answers(all.stream().map(host -> describe(host, EVENTS_TIMEOUT))))
        .map(
            states -> {
              Map<Optional<String>, HostState> byCluster = new LinkedHashMap<>();
              states.forEach(
                  one -> byCluster.putIfAbsent(one.clusterIds().stream().findFirst(), one));
              return List.copyOf(byCluster.values());
            });
  }

  private Future<List<HostState>> oneHostPerKind() {
    return hosts()
        .map(
            all ->
                all.stream().collect(Collectors.partitioningBy(HostRecord::isApplication)).values())
        .compose(quorums -> answers(quorums.stream().map(this::anyOf)));
  }

  /** The state of the local host, or else of any of these. */
  private Future<HostState> anyOf(List<HostRecord> hosts) {
    return hosts.stream()
        .max(Comparator.comparing(host -> host.node().equals(mesh.nodeId())))
        .map(host -> describe(host, EVENTS_TIMEOUT))
        .orElseGet(() -> Future.failedFuture("no host is in the cluster"));
  }

  private Future<HostState> describe(HostRecord host, Duration timeout) {
    return client.ask(
        host.address(), Action.DESCRIBE_HOST, new JsonObject(), HostState.class, timeout);
  }

  /**
   * Reloads a host. Completes once the host has checked the installed version, and is about to
   * stop.
   */
  Future<Reloading> reload(HostRecord host, String reason) {
    return client.ask(
        host.address(),
        Action.RELOAD_HOST,
        new ReloadHost(reason),
        Reloading.class,
        RELOAD_TIMEOUT);
  }

  /** Declares an unreachable host or cluster dead, in whichever quorum knows it. */
  Future<Void> forget(String host, String reason) {
    ForgetHost request = new ForgetHost(host, reason);
    return oneHostPerQuorum()
        .compose(
            hosts -> {
              Future<Void> forgotten =
                  Future.failedFuture(
                      ErrorCode.UNAVAILABLE.because("no host of the cluster answers"));
              List<HostState> missing =
                  hosts.stream().filter(one -> one.silent().contains(host)).limit(1).toList();
              for (HostState witness : missing.isEmpty() ? hosts : missing) {
                String address = Addresses.host(witness.name());
                forgotten =
                    forgotten.recover(
                        unknown ->
                            client.tell(address, Action.FORGET_HOST, request, EVENTS_TIMEOUT));
              }
              return forgotten;
            });
  }

  Future<Drill.Started> drill(String name, int rank, Drill.Fault fault, Duration duration) {
    return mesh.drill(name, rank, fault, duration);
  }
}
