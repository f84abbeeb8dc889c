package dev.vertxmesh.proc;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.metrics.ProcMetrics;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.EscalatedFailure;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.proc.delivery.InboundLinks;
import dev.vertxmesh.proc.delivery.JsonDelivery;
import dev.vertxmesh.proc.entity.StoreMonitors;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.SupervisedVertx;
import dev.vertxmesh.proc.intercept.Units;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.watchdog.EventLoopMonitor;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.AgentMessages.ThreadDump;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LifecycleMessages.PassPublished;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ProcMessages.ResizeActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.StoreMessages.ListFailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.runtime.AgentVerticle;
import dev.vertxmesh.runtime.ClusterSettings;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.LeaseMonitor;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.EntityRelays;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.service.serving.Examiner;
import dev.vertxmesh.service.serving.ThreadDumper;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.HangAction;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * The agent of one JVM that runs actors: starts and stops them when a controller asks for that,
 * reports their states, and stops them when their lease is not renewed.
 *
 * <p>Deployed by class name and {@link Options#from configuration} in an application, it makes that
 * JVM an <em>external</em> proc. In a proc that a host started, {@link ProcMain} deploys it with
 * the proc's {@link ProcBootstrap}. Deploy one for each JVM.
 */
public final class ProcAgent extends AgentVerticle {

  private static final Logger LOG = StderrLogging.logger(ProcAgent.class);

  private static final long INTERCEPTOR_CHECK_MS = 1000;
  private static final long FAILED_CHILDREN_CHECK_MS = 1000;

  private final Function<JsonObject, Options> optionsOf;
  private final Function<Vertx, ProcRegistration> directories;
  private final Ticker ticker;
  private final Optional<Consumer<HangReport>> controlSocket;
  private final Promise<Integer> ended = Promise.promise();
  private Options options;
  private ProcRegistration directory = ProcRegistration.none();
  private EventLoopMonitor loops;
  private LeaseMonitor leases;
  private ActorLogger log;
  private ActorHost actors;
  private InboundLinks links;
  private Registration departures = () -> {};
  private ActionConsumer consumer;
  private Runnable removeFailureListener = () -> {};
  private Optional<RegistrationKeeper> registration = Optional.empty();
  private volatile Optional<Cause> exitCause = Optional.empty();
  private volatile Optional<Function<Cause, Stop>> lastStop = Optional.empty();
  private boolean stopping;

  /**
   * The startup options of a proc agent.
   *
   * @param proc its id, unique in the cluster
   * @param bootstrap the launch parameters from its host; empty for an external proc
   * @param offers if present, the only verticles that it runs
   */
  record Options(
      String proc,
      Settings settings,
      Optional<ProcBootstrap> bootstrap,
      Optional<OfferedVerticles> offers) {

    private static final int MAX_HOST_NAME_LENGTH = 60;

    Options {
      NameRules.require("proc id", proc);
    }

    Options(String proc, Settings settings, Optional<ProcBootstrap> bootstrap) {
      this(proc, settings, bootstrap, Optional.empty());
    }

    /**
     * Reads the options of an external proc from a verticle's {@code config()}: settings, as flat
     * keys ({@code "mesh.proc.name"}) or as nested objects ({@code {"mesh": {"proc": {"name":
     * …}}}}); a list is an array, or one text with commas.
     *
     * @throws IllegalArgumentException naming each key that is unknown or has a bad value
     */
    static Options from(JsonObject config) {
      Settings settings = Settings.ofVerticle(Json.flatten(config));
      String name = settings.get(MeshSettings.PROC_NAME);
      return new Options(name.isEmpty() ? defaultId() : name, settings, Optional.empty());
    }

    private static String defaultId() {
      ProcessHandle process = ProcessHandle.current();
      long start = process.info().startInstant().orElse(Instant.EPOCH).getEpochSecond();
      try {
        return defaultId(InetAddress.getLocalHost().getHostName(), process.pid(), start);
      } catch (UnknownHostException unnamed) {
        return defaultId("proc", process.pid(), start);
      }
    }

    /** Builds an id from the host name, pid and start time, as in {@code alpha-4711-1700000000}. */
    static String defaultId(String host, long pid, long startSeconds) {
      String legal = host.replaceAll("[^A-Za-z0-9._-]", "-").replaceFirst("^[^A-Za-z0-9]+", "");
      String truncated = legal.substring(0, Math.min(legal.length(), MAX_HOST_NAME_LENGTH));
      return (truncated.isEmpty() ? "proc" : truncated) + "-" + pid + "-" + startSeconds;
    }
  }

  public ProcAgent() {
    this(Options::from, ProcRegistration::of, Ticker.system(), Optional.empty());
  }

  /**
   * Creates a proc agent.
   *
   * @param controlSocket sends, from any thread, reports that must reach controllers while event
   *     loops are blocked; without it they go over the event bus
   */
  ProcAgent(
      Function<JsonObject, Options> optionsOf,
      Function<Vertx, ProcRegistration> directories,
      Ticker ticker,
      Optional<Consumer<HangReport>> controlSocket) {
    this.optionsOf = optionsOf;
    this.directories = directories;
    this.ticker = ticker;
    this.controlSocket = controlSocket;
  }

  /**
   * Creates the agent of the verticles that an application offers. This is not a part of the API.
   */
  public static ProcAgent of(String proc, Settings settings, OfferedVerticles offers) {
    Options options = new Options(proc, settings, Optional.empty(), Optional.of(offers));
    return new ProcAgent(
        config -> options,
        offers.needQuorum() ? ProcRegistration::ofApplication : ProcRegistration::local,
        Ticker.system(),
        Optional.empty());
  }

  /**
   * Creates the agent of {@code Mesh.deployVerticle}, which can {@linkplain #startAhead start
   * actors} before it is deployed. It leaves blocked threads to Vert.x. This is not a part of the
   * API.
   *
   * @param context on the event loop of the agents
   */
  public static ProcAgent forDeployments(String proc, Settings settings, Context context) {
    Settings patient =
        settings.with(SettingsLayer.commandLine(Map.of(MeshSettings.HANG_TIMEOUT.name(), "0s")));
    ProcAgent agent = of(proc, patient, new OfferedVerticles(Optional.empty()));
    agent.vertx = context.owner();
    agent.context = context;
    agent.options = agent.optionsOf.apply(JsonObject.of());
    agent.assemble(true);
    return agent;
  }

  /**
   * Starts the verticles of a deployment before their controller. From any thread. This is not a
   * part of the API.
   */
  public void startAhead(OfferedVerticle offer, long epoch) {
    actors.startAhead(offer, epoch);
  }

  /** Forgets an undeployed mesh. From any thread. This is not a part of the API. */
  public void forget(String mesh) {
    context.runOnContext(turn -> actors.forget(mesh));
  }

  /** Creates the parts that run actors, which need neither the registry nor an address. */
  private void assemble(boolean forDeployments) {
    Settings settings = options.settings();
    settings.warnings().forEach(LOG::warn);
    if (!forDeployments && Contexts.isOnlyLoop(vertx)) {
      LOG.warn(
          "proc {}: this Vertx has one event loop: an actor that blocks it blocks the whole proc;"
              + " give VertxOptions an event loop pool of 2 or more",
          proc());
    }
    EventBusClient client = new EventBusClient(vertx);
    loops =
        new EventLoopMonitor(
            vertx,
            ticker,
            settings,
            proc(),
            (controller, hang) -> report(client, controller, hang),
            actor -> SupervisedActor.recorderOf(actor, context));
    log = new ActorLogger(context);
    Promise<String> fatalError = Promise.promise();
    AgentContext agent =
        new AgentContext(
            vertx,
            new SupervisedVertx(vertx, forDeployments),
            context,
            new AgentQueue(context),
            settings,
            proc(),
            client,
            loops,
            log,
            fatalError,
            new ControllerCalls(
                client,
                settings.get(MeshSettings.NOTICE_TIMEOUT),
                proc(),
                options.bootstrap().map(ProcBootstrap::controller),
                LineLimiter.of(vertx)),
            new AtomicLong(),
            new AtomicLong(System.nanoTime()),
            options
                .bootstrap()
                .filter(launch -> launch.fastFailover().orElse(false))
                .map(launch -> this::kill));
    leases =
        new LeaseMonitor(
            Scheduler.of(vertx, Ticker.sinceBootCached()), settings, proc(), this::onLeaseExpired);
    actors =
        new ActorHost(
            agent,
            leases,
            directory.isExposed(),
            options.bootstrap().flatMap(ProcBootstrap::service),
            options.offers());
    if (options.bootstrap().isPresent()
        && settings.get(MeshSettings.HANG_ACTION) == HangAction.END_PROC) {
      Duration limit = settings.get(MeshSettings.ACTOR_STOP_TIMEOUT);
      fatalError.future().onSuccess(error -> shutDownWithoutReports(error, limit));
    }
    removeFailureListener = ActorFailures.of(vertx).listen(this::onReportedFailure);
  }

  @Override
  protected Future<?> start() {
    options = optionsOf.apply(config());
    directory = directories.apply(vertx);
    Settings settings = options.settings();
    if (!config().isEmpty()) {
      // An external proc has joined its cluster before it reads this configuration.
      Settings own = Settings.of(SettingsLayer.verticle(Json.flatten(config())));
      try {
        ClusterSettings.requireApplied(vertx, own, ClusterSettings.in(own));
      } catch (IllegalStateException ignoredSetting) {
        LOG.error("proc {} does not start: {}", proc(), ignoredSetting.getMessage());
        throw ignoredSetting;
      }
    }
    if (actors == null) {
      assemble(false);
    }
    // An idle proc sends nothing, so it would not notice an interceptor on an injected event bus.
    vertx.setPeriodic(INTERCEPTOR_CHECK_MS, tick -> InternalMessages.filterInterceptors(vertx));
    vertx.setPeriodic(FAILED_CHILDREN_CHECK_MS, tick -> Deployments.forgetFailedChildren(context));
    Contexts.onClose(vertx, this::onClose);
    links = new InboundLinks(vertx, actors.router());
    Duration askTimeout = settings.get(MeshSettings.ASK_TIMEOUT);
    consumer =
        ActionConsumer.at(vertx, address())
            .auditLevel(this::auditLevel)
            .logRefusalsIf(action -> LineLimiter.of(vertx).admits("refused " + action.text()))
            .maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT))
            .on(
                Action.SPAWN_ACTORS,
                SpawnActors.class,
                spawn -> actors.spawn(requireOtherMesh(spawn)))
            .on(
                Action.REPLACE_ACTORS,
                SpawnActors.class,
                spawn -> actors.replace(requireOtherMesh(spawn)))
            .on(Action.STOP_ACTORS, StopRanks.class, stop -> acknowledge(() -> actors.stop(stop)))
            .on(Action.KILL_ACTORS, StopRanks.class, kill -> acknowledge(() -> actors.kill(kill)))
            .on(
                Action.RESIZE_ACTORS,
                ResizeActors.class,
                resize -> ResizeHandlers.of(vertx).call(resize).map(Ack.YES))
            .on(
                Action.FETCH_CASTS,
                FetchCasts.class,
                fetch -> Future.succeededFuture(actors.onFetch(fetch)))
            .on(
                Action.PASS_PUBLISHED,
                PassPublished.class,
                held -> acknowledge(() -> actors.passOn(held)))
            .on(Action.STOP_ALL, StopAll.class, stop -> acknowledge(() -> onStopAll(stop)))
            .on(Action.DUMP_THREADS, DumpThreads.class, this::onDumpThreads)
            .on(Action.DESCRIBE_PROC, DescribeProc.class, this::describe)
            .on(Action.DESCRIBE_JVM, DescribeJvm.class, query -> Journal.of(vertx).describe(query))
            .on(
                Action.LIST_FAILING_CALLS,
                ListFailingCalls.class,
                query -> StoreMonitors.of(vertx).failing(query))
            .on(
                Action.RESOLVE_CALL,
                ResolveCall.class,
                call -> StoreMonitors.of(vertx).resolve(call).map(Ack.YES))
            .on(Action.ASK_KEY, AskKey.class, ask -> entities(ask.mesh()).ask(ask))
            .on(Action.GET_KEYS, KeyQuery.class, query -> entities(query.mesh()).state(query))
            .on(Action.RESTART_KEY, RestartKey.class, stop -> entities(stop.mesh()).restart(stop))
            .on(Action.EXAMINE_PROC, ExamineProc.class, this::examine)
            .on(Action.SCRAPE_REPLICA, ApplicationMetrics.Query.class, this::scrape)
            .on(Action.GET_STATES, GetStates.class, this::onGetStates)
            .on(Action.STREAM_STATES, StreamStates.class, this::onStreamStates)
            .on(Action.WAIT_STATUS, WaitStatus.class, this::onWaitStatus)
            .onMessage(Action.CAST, message -> JsonDelivery.cast(actors.router(), message))
            .onMessage(
                Action.ASK, message -> JsonDelivery.ask(actors.router(), message, askTimeout))
            .onRaw(Action.OPEN_LINK, links::open)
            .onRaw(Action.DELIVER, links::deliver);
    options
        .bootstrap()
        .ifPresent(
            launch ->
                leases.grant(launch.mesh(), launch.controller(), launch.epoch(), launch.lease()));
    return directory
        .requireFree(proc())
        .compose(free -> consumer.open())
        .compose(opened -> directory.register(proc()))
        .onFailure(refused -> removeFailureListener.run())
        .onSuccess(
            done -> {
              loops.start();
              directory.registry().ifPresent(external -> OrphanCleaner.of(vertx, settings));
              registration = Optional.of(registrationKeeper());
              registration.get().start();
              departures = directory.watch(this::onMembershipChange);
              LOG.atLevel(routineLevel())
                  .log("proc {}: starting → running: takes actors at {}", proc(), address());
            });
  }

  /**
   * Handles a failure on the reporting thread. If the actor reports its own failure, its gate
   * closes immediately, so that its next task is refused.
   */
  private void onReportedFailure(String address, Throwable failure) {
    ActorAddress actor = ActorAddress.parse(address);
    if (Caller.current().orElse(null) instanceof SupervisedActor caller
        && caller.address().equals(address)
        && !caller.staysAvailable()) {
      caller.gate().close();
    }
    // An escalation arrives in a message of the mesh, which is not the actor's input.
    boolean byInput = Units.isInput() && !(failure instanceof EscalatedFailure);
    context.runOnContext(turn -> actors.onReportedFailure(actor, failure, byInput));
  }

  /** The log of an application is about its verticles, not about this agent. */
  private Level routineLevel() {
    return options.offers().isPresent() ? Level.DEBUG : Level.INFO;
  }

  /** In an outage, each restart is a command, and so is the stop of each restarted actor. */
  private Level auditLevel(Action action) {
    boolean perRank = action == Action.SPAWN_ACTORS || action == Action.STOP_ACTORS;
    return perRank && log.isInOutage() ? Level.DEBUG : routineLevel();
  }

  private void onMembershipChange(MembershipChange change) {
    if (change.kind() == MembershipChange.Kind.LEFT) {
      links.onNodeLeft(change.node());
    }
  }

  private RegistrationKeeper registrationKeeper() {
    return new RegistrationKeeper(
        vertx,
        options.settings(),
        "proc " + proc(),
        consumer,
        () -> directory.reconcile(proc()),
        directory::watch);
  }

  /** Reports a blocked event loop to the controller of actors there; from any thread. */
  private void report(EventBusClient client, String controller, HangReport report) {
    if (controlSocket.isPresent()) {
      controlSocket.get().accept(report);
      return;
    }
    Duration noticeTimeout = options.settings().get(MeshSettings.NOTICE_TIMEOUT);
    context.runOnContext(
        turn ->
            client
                .tell(controller, Action.REPORT, report.report(), noticeTimeout)
                .onFailure(
                    failure ->
                        LOG.warn(
                            "{} did not get the report of a blocked event loop",
                            controller,
                            failure)));
  }

  /** The id of this proc; known once the agent is deployed. */
  public String proc() {
    return options.proc();
  }

  /** The address of this agent; known once it is deployed. */
  public String address() {
    return Addresses.proc(options.proc());
  }

  /** The state of the actors, for health checks. From any thread, once the agent is deployed. */
  public Future<ProcHealth> health() {
    return Contexts.on(
        context,
        () ->
            Future.succeededFuture(
                new ProcHealth(actors.failures(), actors.stuckMeshes(), actors.fatalError())));
  }

  /**
   * Stops the actors of one mesh, and completes once they have terminated. From any thread. This is
   * not a part of the API.
   */
  public Future<?> stopMesh(String mesh, String reason) {
    Duration deadline = options.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT);
    return Contexts.on(
        context,
        () -> {
          actors.stop(mesh, Stop.paced(Stop.requested(reason), deadline));
          return onWaitStatus(new WaitStatus(mesh, Status.STOPPED, DurationText.MAX_DURATION));
        });
  }

  /** See {@link ActorHost#busyRanks}. From any thread. This is not a part of the API. */
  public Future<Map<String, Ranks>> busyRanks() {
    return Contexts.on(context, () -> Future.succeededFuture(actors.busyRanks()));
  }

  /**
   * Sets the deadline of the actors that remain when this agent is undeployed, and for how long the
   * casts and plain messages of moving ranks may still wait for their successors. From any thread.
   * This is not a part of the API.
   */
  public void limitStop(Duration deadline, Duration forMoves) {
    lastStop = Optional.of(cause -> Stop.last(cause, deadline, forMoves));
  }

  // Messages

  private static Future<Ack> acknowledge(Runnable command) {
    command.run();
    return Future.succeededFuture(Ack.YES);
  }

  private SpawnActors requireOtherMesh(SpawnActors spawn) {
    if (isOwnProcMesh(spawn.mesh())) {
      throw ErrorCode.CONFLICT.because(
          spawn.mesh() + " is the proc mesh of this proc; give the actor mesh another name");
    }
    return spawn;
  }

  private void onStopAll(StopAll stop) {
    if (stop.moving().orElse(false)) {
      actors.migrate();
    }
    stopActors(Stop.graceful(Stop.requested(stop.reason()), stop.deadline()));
  }

  private EntityRelays.Relay entities(String name) {
    return EntityRelays.require(vertx, name);
  }

  private Future<ThreadDump> onDumpThreads(DumpThreads request) {
    if (!request.proc().equals(proc())) {
      throw ErrorCode.NOT_FOUND.because(
          "this is proc '" + proc() + "', not '" + request.proc() + "'");
    }
    return Blocking.run(vertx, () -> new ThreadDump(proc(), ThreadDumper.lines()));
  }

  /**
   * Describes this proc. Uses the worker pool only for metrics, because actors may have exhausted
   * it.
   */
  private Future<ProcState> describe(DescribeProc question) {
    List<ProcState.Backlog> backlogs = actors.router().backlogs();
    List<Traffic> traffic = actors.traffic(question);
    Future<Optional<String>> metrics =
        question.metrics()
            ? Blocking.run(vertx, () -> ProcMetrics.scrape(vertx))
            : Future.succeededFuture(Optional.empty());
    return metrics.map(text -> new ProcState(proc(), backlogs, text, traffic));
  }

  private Future<ApplicationMetrics> scrape(ApplicationMetrics.Query query) {
    return actors
        .find(query.service())
        .flatMap(ActorGroup::scrape)
        .orElseThrow(
            () ->
                ErrorCode.UNAVAILABLE.because(
                    proc() + " runs no verticle with a metrics path yet"));
  }

  private Future<Examination> examine(ExamineProc request) {
    Promise<Examination> examined = Contexts.promise(vertx);
    Examiner.examine(
        (threads, histogram) -> examined.complete(new Examination(threads, histogram)));
    return examined
        .future()
        .andThen(
            done -> {
              if (request.withdraw()) {
                LOG.info("proc {}: takes no more traffic, as requested", proc());
                actors.withdraw();
              }
            });
  }

  private Future<StateReport> onGetStates(GetStates query) {
    String mesh = query.mesh();
    if (isOwnProcMesh(mesh)) {
      query
          .renewal()
          .ifPresent(
              renewal ->
                  leases.grant(
                      mesh, renewal.holder(mesh), renewal.epoch(), renewal.effectiveLease()));
      return Future.succeededFuture(ownState());
    }
    query.renewal().ifPresent(renewal -> actors.renew(mesh, renewal));
    Ranks known = query.ended().orElseGet(Ranks::none);
    // A controller that has taken over must learn of everything that its predecessor has started.
    return actors
        .spawnsSettled(mesh)
        .map(
            settled ->
                query
                    .renewal()
                    .map(poll -> actors.report(mesh, known, poll.holder(mesh)))
                    .orElseGet(() -> actors.report(mesh, known)));
  }

  private Future<StateReport> onStreamStates(StreamStates stream) {
    if (isOwnProcMesh(stream.mesh())) {
      return Future.succeededFuture(ownState());
    }
    actors.find(stream.mesh()).ifPresent(group -> group.reportTo(stream.receiver()));
    return Future.succeededFuture(actors.report(stream.mesh(), Ranks.none(), stream.receiver()));
  }

  private Future<StateReport> onWaitStatus(WaitStatus wait) {
    if (isOwnProcMesh(wait.mesh())) {
      if (ownStatus().reaches(wait.status())) {
        return Future.succeededFuture(ownState());
      }
      throw ErrorCode.UNAVAILABLE.because(
          "a proc cannot report its own exit; ask its host agent about " + wait.mesh());
    }
    return actors
        .find(wait.mesh())
        .map(group -> group.await(wait))
        .orElseGet(() -> Future.succeededFuture(actors.report(wait.mesh(), Ranks.none())));
  }

  // The proc itself, as a rank of its proc mesh

  private boolean isOwnProcMesh(String mesh) {
    return options.bootstrap().filter(launch -> launch.mesh().equals(mesh)).isPresent();
  }

  private Status ownStatus() {
    return stopping ? Status.STOPPING : Status.RUNNING;
  }

  private StateReport ownState() {
    ProcBootstrap launch = options.bootstrap().orElseThrow();
    long generation = stopping ? 2 : 1;
    ResourceState state = ResourceState.of(ownStatus(), launch.incarnation(), generation);
    RankReport report = new RankReport(Ranks.of(launch.rank()), state);
    return new StateReport(launch.mesh(), proc(), true, List.of(report));
  }

  // Stopping

  private void onLeaseExpired(Lease lease) {
    Cause cause = LeaseMonitor.expiryCause(lease);
    LOG.warn(
        "lease of {} on proc {}: held by epoch {} → expired: {}",
        lease.mesh(),
        proc(),
        lease.epoch(),
        cause.message());
    Stop stop = Stop.atOnce(cause, options.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT));
    if (isOwnProcMesh(lease.mesh())) {
      // The exit of this JVM is one event, which its host reports.
      actors.stopReports();
      stopActors(stop);
    } else {
      actors.stop(lease.mesh(), stop);
    }
  }

  /**
   * Stops all actors and then, if a host started this JVM, exits. An external proc accepts actors
   * again afterwards: its JVM belongs to an application.
   */
  private void stopActors(Stop stop) {
    String why = stop.cause().message();
    boolean external = options.bootstrap().isEmpty();
    LOG.atLevel(routineLevel()).log("proc {}: running → stopping all actors: {}", proc(), why);
    actors.close("it is stopping (" + why + ")");
    exitCause = exitCause.or(() -> Optional.of(stop.cause()));
    stopping |= !external;
    Future<Void> stopped = external ? actors.stopAll(stop) : stopPermanently(stop);
    stopped.onComplete(
        done -> {
          if (!external) {
            boolean wasRequested = stop.cause().learned() == DetectedBy.REQUEST;
            ended.tryComplete(wasRequested && !actors.isAnyFailed() ? 0 : 1);
          } else if (!stopping) {
            actors.reopen();
          }
        });
  }

  /** Exits without waiting for any actor, after reporting the discarded messages. */
  private void kill(String reason) {
    LOG.error("proc {} exits: {}", proc(), reason);
    Duration timeout = options.settings().get(MeshSettings.NOTICE_TIMEOUT);
    exitCause = Optional.of(Cause.of(DetectedBy.SELF, reason));
    actors.close(reason);
    Future<?> reported = actors.discardInboxes().eventually(() -> links.close(timeout));
    Deadlines.within(vertx, Lifecycle.GRACE, "the last reports", reported)
        .onComplete(done -> ended.tryComplete(1));
  }

  /** Stops all actors, and completes once their last replies have been delivered. */
  private Future<Void> stopPermanently(Stop stop) {
    Duration timeout = options.settings().get(MeshSettings.NOTICE_TIMEOUT);
    consumer.confirmAnswers(timeout);
    return actors
        .stopAll(stop)
        .eventually(() -> links.close(timeout))
        .eventually(consumer::answersConfirmed);
  }

  /**
   * Fails the actors when code on this thread, possibly an actor, closes the Vertx instance.
   * Otherwise they would appear to have undeployed themselves.
   */
  private void onClose(Completable<Void> completion) {
    Optional<String> caller = ActorAddress.of(Vertx.currentContext());
    Duration limit = options.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT);
    if (caller.isPresent() && Caller.current().filter(Caller::staysAvailable).isEmpty()) {
      ActorAddress actor = ActorAddress.parse(caller.get());
      String message = actor.mesh() + "[" + actor.rank() + "] has closed the Vertx of its proc";
      exitCause = Optional.of(Cause.of(DetectedBy.PROCESS_EXIT, message));
    }
    if (options.bootstrap().isPresent()) {
      shutDownWithoutReports("its Vertx was closed", limit);
    } else {
      exitCause.ifPresent(
          cause -> context.runOnContext(turn -> stopActors(Stop.atOnce(cause, limit))));
    }
    completion.succeed();
  }

  /**
   * Stops all actors, and unregisters the proc. In a JVM launched by a host, only user code can
   * undeploy the agent, and the JVM then exits.
   */
  @Override
  protected Future<?> stop() {
    registration.ifPresent(RegistrationKeeper::stop);
    String reason =
        options.offers().isPresent() ? "its JVM is leaving" : "its proc agent is stopping";
    Cause cause = exitCause.orElse(Cause.of(DetectedBy.REQUEST, reason));
    exitCause = Optional.of(cause);
    stopping = true;
    actors.close(cause.message());
    Duration cleanupTimeout = options.settings().get(MeshSettings.CLEANUP_TIMEOUT);
    return stopPermanently(
            lastStop
                .map(last -> last.apply(cause))
                .orElseGet(() -> Stop.graceful(cause, cleanupTimeout)))
        .onComplete(done -> leases.stop())
        .eventually(() -> directory.unregister(proc()))
        .eventually(() -> consumer.close())
        .onComplete(
            closed -> {
              removeFailureListener.run();
              departures.close();
              loops.close();
              options.bootstrap().ifPresent(launch -> ended.tryComplete(1));
            });
  }

  /**
   * The exit code of this JVM, once it must exit: 1 if an actor failed or its lease expired, else
   * 0. Never completed on an external proc.
   */
  Future<Integer> ended() {
    return ended.future();
  }

  /** Why this JVM must exit; called on the agent's context. */
  String exitReason() {
    return exitCause.map(Cause::message).orElse("no reason was given");
  }

  /** Whether its exit was requested; called on the agent's context. */
  boolean wasExitRequested() {
    return exitCause.filter(cause -> cause.learned() == DetectedBy.REQUEST).isPresent();
  }

  /** Renews the leases of meshes whose controllers are failing over. Thread-safe. */
  void renewLeases(List<String> meshes) {
    context.runOnContext(turn -> meshes.forEach(leases::renew));
  }

  /** Stops all actors; a JVM that a host started then exits. Thread-safe. */
  void shutDown(String reason, Duration deadline) {
    context.runOnContext(turn -> stopActors(Stop.graceful(Stop.requested(reason), deadline)));
  }

  /**
   * As {@link #shutDown}, without reports: the exit of this JVM is a failure, which its host
   * reports. Thread-safe.
   */
  void shutDownWithoutReports(String reason, Duration deadline) {
    context.runOnContext(
        turn -> {
          actors.stopReports();
          registration.ifPresent(RegistrationKeeper::stop);
          consumer.close().onFailure(failure -> LOG.debug("{} was not closed", address(), failure));
          stopActors(Stop.atOnce(Cause.of(DetectedBy.SELF, reason), deadline));
        });
  }
}
