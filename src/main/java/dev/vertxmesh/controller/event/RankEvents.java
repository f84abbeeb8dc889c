package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.LifecycleMessages.Incident;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Traces;
import dev.vertxmesh.service.Advice;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.slf4j.event.Level;

/** Turns state changes of ranks into events for the subscribers and the owner, and log lines. */
public final class RankEvents {

  private static final int MAX_INCIDENTS = 20;

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final EventPublisher publisher;
  private final OwnerNotifier owner;
  private final ControllerContext scope;
  private final MeshMeters meters;
  private final Outage outage;
  private final RestartSummary summary;

  /** When restarts were decided recently. */
  private final Deque<Duration> restarts = new ArrayDeque<>();

  private Ranks unreachable = Ranks.none();
  private Ranks forced = Ranks.none();
  private long droppedCasts;

  /** The trace of the latest termination of a rank. */
  private Optional<String> trace = Optional.empty();

  private final Map<Placed, MeshEvent> incidents = new LinkedHashMap<>();

  private final Map<Ranks, Cause> restartCauses = new HashMap<>();

  public RankEvents(
      MeshView mesh,
      PlanLoop loop,
      MeshLifecycle lifecycle,
      EventPublisher publisher,
      OwnerNotifier owner) {
    this.mesh = mesh;
    this.loop = loop;
    this.lifecycle = lifecycle;
    this.publisher = publisher;
    this.owner = owner;
    this.scope = mesh.scope();
    this.meters = new MeshMeters(mesh, publisher.log(), () -> unreachable.size());
    this.outage = new Outage(mesh, publisher);
    this.summary = new RestartSummary(scope.scheduler(), publisher.log(), this::onSummary);
  }

  private void onSummary(MeshEvent summarized) {
    if (mesh.phase() == Phase.RUNNING) {
      owner.send(publisher.publish(summarized));
    }
  }

  public void close() {
    summary.close();
  }

  public Outage outage() {
    return outage;
  }

  public MeshMeters meters() {
    return meters;
  }

  public Ranks unreachable() {
    return unreachable;
  }

  /** The ranks that did not stop on request, and were killed or abandoned. */
  public Ranks forced() {
    return forced;
  }

  /** The latest failures and interrupted stops, also of instances that subscribers never saw. */
  List<MeshEvent> incidents() {
    return List.copyOf(incidents.values());
  }

  /** Notes the termination of a service's instance. Agents may also repeat old terminations. */
  public void onTerminated(Placed placed, MeshEvent end) {
    if (scope.service().isPresent()
        && Advice.isIncident(end)
        && mesh.assignments().instancesOf(placed.ranks()).stream()
            .anyMatch(one -> one.instance().incarnation() == placed.instance().incarnation())) {
      boolean isNew =
          incidents.putIfAbsent(placed, new MeshEvent(scope.mesh(), placed.ranks(), end)) == null;
      if (isNew && Advice.wasKilled(end)) {
        announceKilled(placed);
      }
      if (isNew && end.isFailure() && !isCurrent(placed)) {
        publisher.keepWarning(incidents.get(placed), Optional.of(procOf(placed)));
      }
      if (incidents.size() > MAX_INCIDENTS) {
        incidents.remove(incidents.keySet().iterator().next());
      }
    }
  }

  /** Whether the instance is that of its rank. The termination of any other is not published. */
  private boolean isCurrent(Placed placed) {
    return mesh.slots()
        .get(placed.ranks().first())
        .filter(slot -> slot.current().incarnation() == placed.instance().incarnation())
        .isPresent();
  }

  private String procOf(Placed placed) {
    return scope.kind() == Policy.Kind.ACTORS
        ? placed.instance().member().name()
        : scope.procId(placed.ranks().first(), placed.instance().incarnation());
  }

  /**
   * Announces that a replaced instance was killed. Such an instance gets no termination event,
   * because its rank keeps running.
   */
  private void announceKilled(Placed old) {
    if (mesh.phase() != Phase.RUNNING) {
      return;
    }
    long killed = old.instance().incarnation();
    String message = "the old JVM was killed, because it had not exited within its stop timeout";
    mesh.slots()
        .get(old.ranks().first())
        .flatMap(slot -> replacement(slot, killed))
        .map(kind -> new Plan.Announcement(kind, old.ranks(), message, -1, false))
        .ifPresent(one -> announce(one, new NoticeBatch(publisher, owner, 1)));
  }

  /** The stage of the replacement of incarnation {@code old}; empty if it is not replaced. */
  private static Optional<Kind> replacement(Slot slot, long old) {
    long current = slot.current().incarnation();
    if (current == old && (slot.is(Reason.UPDATE) || slot.is(Reason.MIGRATE))) {
      return Optional.of(Kind.MOVING);
    }
    boolean done = current > old && slot.current().isServing() && slot.change().isEmpty();
    return done ? Optional.of(Kind.MOVED) : Optional.empty();
  }

  /** How many restarts there were within the window of the restart policy. */
  public int recentRestarts() {
    Duration window = mesh.policy().restart().window();
    while (!restarts.isEmpty() && scope.now().minus(restarts.getFirst()).compareTo(window) > 0) {
      restarts.removeFirst();
    }
    return restarts.size();
  }

  public void publish(Plan plan, Assignments before, Rollout rollout) {
    outage.beforeEvents();
    NoticeBatch notices =
        new NoticeBatch(publisher, owner, plan.ends().size() + plan.announcements().size());
    plan.ends().forEach(end -> onEnd(end, notices));
    notices.flush();
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    for (Plan.Announcement announcement : plan.announcements()) {
      if (announcement.kind() == Kind.RESIZED) {
        notices.flush();
        onResized(announcement, before.announced().ranks());
      } else {
        announce(announcement, notices);
      }
    }
    notices.flush();
    outage.afterEvents();
    if (!plan.assignments().extent().equals(before.extent())) {
      Ranks removed = before.ranks().minus(plan.assignments().ranks());
      forced = forced.minus(removed);
      publisher.log().forget(removed);
    }
    logProgress(rollout, plan.desired().rollout());
  }

  /**
   * Notifies the subscribers of a termination, and the owner unless it requested the stop. While
   * the whole mesh is stopping, only failures are published; while it is starting, nothing is.
   */
  private void onEnd(Plan.End end, NoticeBatch notices) {
    MeshEvent event = new MeshEvent(scope.mesh(), end.event().ranks(), end.event());
    boolean stopping = publisher.log().stop().isPresent();
    if (end.published() && mesh.phase() != Phase.ENDED && (!stopping || event.isFailure())) {
      if (!mesh.isUp()) {
        publisher.log().record(event, scope.now());
      } else if (!summary.omits(event)) {
        Desired desired = mesh.desired();
        notices.add(
            event,
            !stopping
                && !desired.isStoppedByOwner(event.ranks().intersect(desired.shape().ranks())));
      }
    }
    trace = event.cause().trace();
    unreachable = unreachable.minus(event.ranks());
    forced = event.isForced() ? forced.union(event.ranks()) : forced;
    if (event.isFailure()) {
      meters.count(series -> series.failed(event.cause().learned(), event.ranks().size()));
    }
    publisher.logEnd(event, end.instance().status(), stopping);
  }

  private void announce(Plan.Announcement announcement, NoticeBatch notices) {
    Kind kind = announcement.kind();
    Ranks ranks = announcement.ranks();
    String message = announcement.message();
    if (announcement.away() >= 0) {
      DowntimeLog downtime = publisher.log().downtime();
      Duration away = downtime.of(ranks, Duration.ofMillis(announcement.away()), Instant.now());
      message =
          (downtime.isLowerBound(ranks) ? "down for at least " : "down for ")
              + DurationText.formatForDisplay(away);
      meters.count(series -> series.restarted(away));
      Traces.restarted(scope.mesh(), ranks.toString(), away, trace);
    }
    Optional<Slot> slot = mesh.slots().get(ranks.first());
    if (kind == Kind.RESTARTING && slot.filter(one -> one.is(Reason.FAILURE)).isPresent()) {
      recentRestarts();
      restarts.addLast(scope.now());
    }
    boolean back = kind == Kind.RESTARTED || kind == Kind.MOVED;
    if (back) {
      unreachable = unreachable.minus(ranks);
      forced = forced.minus(ranks);
    }
    Status status =
        back ? Status.RUNNING : kind == Kind.GAVE_UP ? Status.FAILED : Status.INITIALIZING;
    long incarnation = kind == Kind.MOVED ? latestIncarnation(ranks) : 0;
    String what = kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    Optional<Cause> found =
        Optional.ofNullable(kind == Kind.RESTARTING ? restartCauses.remove(ranks) : null);
    Cause announced = Cause.of(DetectedBy.POLL, message);
    Cause cause = found.orElse(announcement.abandoned() ? announced.abandoning() : announced);
    Level level =
        switch (kind) {
          case GAVE_UP -> Level.WARN;
          case RESTARTING, RESTARTED -> publisher.unlessFrequent(Level.INFO);
          default -> Level.INFO;
        };
    publisher.logRanks(level, ranks, () -> what + ": " + cause.message());
    Ranks published = summary.published(kind, ranks);
    if (!published.isEmpty() || ranks.isEmpty()) {
      notices.add(
          publisher.announcement(kind, status, published, cause).ofIncarnation(incarnation),
          !mesh.desired().isStoppedByOwner(ranks));
    }
  }

  /**
   * Sets the cause with which the next restart of {@code ranks} is announced. An empty value clears
   * it.
   */
  public void explainRestart(Ranks ranks, Optional<Cause> cause) {
    restartCauses.compute(ranks, (same, before) -> cause.orElse(null));
  }

  private long latestIncarnation(Ranks ranks) {
    return mesh.slots().of(ranks).stream()
        .mapToLong(one -> one.slot().current().incarnation())
        .max()
        .orElse(0);
  }

  /**
   * Publishes a new shape. Clients read it from the registry, so the loop waits until it is written
   * and announced before surplus ranks stop.
   */
  private void onResized(Plan.Announcement resized, Ranks before) {
    publisher.log().forget(mesh.ranks(slot -> slot.current().isServing()).minus(before));
    publisher.logLater(Level.INFO, "resized to " + resized.message());
    loop.hold(
        lifecycle
            .register()
            .compose(
                written -> {
                  publisher.announce(
                      Kind.RESIZED, Status.RUNNING, resized.ranks(), resized.message());
                  return publisher.delivered();
                }));
  }

  private void logProgress(Rollout before, Rollout after) {
    if (!after.failure().equals(before.failure()) && !after.failure().isEmpty()) {
      publisher.logLater(Level.WARN, "the rolling update has failed: " + after.failure());
    }
    if (before.isRunning() && after.state() == Rollout.State.COMPLETE) {
      publisher.logLater(Level.INFO, "all ranks have version " + after.target());
    }
  }

  /** Publishes an agent's warning about ranks that keep running. */
  public void warn(Member agent, MeshEvent event, Ranks reported) {
    // An instance may report on its own work after it has terminated.
    boolean ownReport = event.kind() == Kind.THREW && event.cause().learned() == DetectedBy.SELF;
    Ranks ranks = ownReport ? reported.intersect(mesh.desired().wanted()) : live(reported);
    MeshEvent warning = new MeshEvent(scope.mesh(), ranks, event);
    // Nothing is published while the mesh starts, but its first exceptions matter too.
    if (event.kind() == Kind.THREW && !ranks.isEmpty()) {
      String proc = scope.kind() == Policy.Kind.ACTORS ? agent.name() : event.subject().procId();
      publisher.keepWarning(warning, Optional.of(proc));
    }
    if (mesh.isUp() && mesh.phase() != Phase.ENDED && !ranks.isEmpty()) {
      Notice notice = publisher.publish(warning);
      if (warning.kind() == Kind.THREW) {
        meters.count(series -> series.escaped(ranks.size()));
        owner.send(notice);
      }
      publisher.logRanks(publisher.levelOf(event), ranks, event::toString);
    }
  }

  /**
   * Publishes an incident of this mesh. For an incident of an actor mesh on these procs, only the
   * dropped casts are counted.
   */
  Future<Ack> onIncident(Incident incident) {
    MeshEvent event = incident.event();
    droppedCasts += event.cause().dropped().orElse(0);
    boolean own = event.mesh().equals(scope.mesh()) && incident.epoch() == scope.epoch();
    if (own && mesh.isUp() && mesh.phase() != Phase.ENDED) {
      owner.send(publisher.publish(event));
      publisher.logRanks(Level.WARN, event.ranks(), event.event()::toString);
    }
    return Future.succeededFuture(Ack.YES);
  }

  /** How many dropped casts were reported to this controller. */
  public long droppedCasts() {
    return droppedCasts;
  }

  private Ranks live(Ranks ranks) {
    return mesh.slots().ranks(ranks, slot -> slot.current().isAlive());
  }

  /**
   * Reports an unreachable agent. The log names all {@code polled} ranks, but only the {@code
   * served} ranks become unreachable.
   */
  public void onUnreachable(String agent, Ranks polled, Ranks served, Throwable failure) {
    String message = "cannot reach " + agent + ": " + ReplyFailures.describe(failure);
    publisher.logLater(Level.WARN, publisher.named(polled) + ": " + message);
    Ranks lost = live(served).minus(unreachable);
    if (!lost.isEmpty() && mesh.phase() != Phase.ENDED) {
      unreachable = unreachable.union(lost);
      meters.measure();
      publisher.announce(Kind.OUT_OF_REACH, Status.UNKNOWN, lost, message);
    }
  }

  public void onReachable(String agent, Ranks served) {
    Ranks found = live(served).intersect(unreachable);
    if (!found.isEmpty() && mesh.phase() != Phase.ENDED) {
      String message = agent + " answers again";
      unreachable = unreachable.minus(found);
      meters.measure();
      publisher.logLater(Level.INFO, publisher.named(found) + ": " + message);
      publisher.announce(Kind.BACK_IN_REACH, Status.RUNNING, found, message);
    }
  }
}
