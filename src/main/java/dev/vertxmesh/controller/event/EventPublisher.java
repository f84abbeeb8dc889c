package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.stored.SavedLog;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.LocalHub;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Records the events of a mesh, and sends them to its subscribers and to its topic. */
public final class EventPublisher {

  private static final Logger LOG = LoggerFactory.getLogger(EventPublisher.class);
  private static final int RESTART_LINES_PER_MINUTE = 60;
  private static final int RANK_LINES_PER_OUTAGE = 10;

  private final ControllerContext scope;
  private final LocalHealthMonitor health;
  private final Subscribers subscribers;
  private final EventLog log;
  private final Duration timeout;
  private final String topic;
  private final Consumer<EncodedMessage> topicPublisher;
  private final String localHubAddress;
  private final Level routineLevel;
  private final Predicate<Level> isRare;
  private final Supplier<Level> exceptionLevel;
  private final Optional<RecentWarnings> warnings;
  private Optional<IntFunction<String>> keys = Optional.empty();
  private IntPredicate isNamed = rank -> true;
  private Optional<String> previousHub = Optional.empty();
  private boolean quiet = true;
  private long restartMinute;
  private int restartLines;
  private long rankLinesLeft = Long.MAX_VALUE;
  private Ranks stalled = Ranks.none();
  private Future<?> lastReplies = Future.succeededFuture();

  public EventPublisher(ControllerContext scope, LocalHealthMonitor health) {
    this.scope = scope;
    this.health = health;
    this.timeout = scope.settings().get(MeshSettings.NOTICE_TIMEOUT);
    this.subscribers = new Subscribers(scope.settings().get(MeshSettings.NOTICE_MISSES), timeout);
    this.log =
        new EventLog(
            scope.mesh(),
            scope.epoch(),
            new EventLog.Limits(
                scope.settings().get(MeshSettings.NOTICE_LOG_LIMIT),
                scope.settings().get(MeshSettings.EVIDENCE_MAX),
                scope.settings().get(MeshSettings.EVIDENCE_RETENTION)));
    this.topic = Addresses.events(scope.mesh());
    this.localHubAddress = Addresses.hub(scope.registry().membership().localNode());
    this.topicPublisher = topics(scope);
    if (scope.isOffered()) {
      // The agent logs the routine events and exceptions of an application's verticles where they
      // run.
      this.routineLevel = Level.DEBUG;
      this.warnings = Optional.empty();
      this.exceptionLevel = () -> Level.DEBUG;
      // Hundreds of singletons that fail together are as many meshes, none of which has an outage.
      this.isRare = level -> scope.spec().isKeyed() || scope.node().lines().admits(level.name());
    } else {
      this.routineLevel = Level.INFO;
      this.warnings = Optional.of(new RecentWarnings());
      this.exceptionLevel = () -> unlessFrequent(Level.WARN);
      this.isRare = level -> true;
    }
  }

  /**
   * Publishes to the topic of the mesh. All JVMs that supervise a name also share the topic of that
   * name.
   */
  private static Consumer<EncodedMessage> topics(ControllerContext scope) {
    return Stream.of(scope.mesh(), scope.spec().givenName())
        .distinct()
        .map(name -> scope.client().topic(Addresses.events(name), Action.NOTICE))
        .reduce(Consumer::andThen)
        .orElseThrow();
  }

  public EventLog log() {
    return log;
  }

  /**
   * Makes events and log lines name the key of each rank.
   *
   * @param hasName false while only the id of the key is known, as right after a failover
   */
  public void nameRanks(IntFunction<String> keyOfRank, IntPredicate hasName) {
    isNamed = hasName;
    keys = Optional.of(keyOfRank);
  }

  /** Names ranks for the log, by their keys if they have any. */
  public String named(Ranks ranks) {
    if (!ranks.stream().allMatch(isNamed)) {
      return ranks.size() == 1 ? "a key" : ranks.size() + " keys";
    }
    return keys.map(
            key ->
                (ranks.size() == 1 ? "key " : "keys ")
                    + LogText.firstOf(ranks.stream().mapToObj(key), ranks.size()))
        .orElseGet(ranks::named);
  }

  private MeshEvent withKeys(MeshEvent event) {
    return keys.map(key -> event.withKeys(event.ranks().stream().mapToObj(key).toList()))
        .orElse(event);
  }

  public Subscribers subscribers() {
    return subscribers;
  }

  public void restore(List<Subscriber> known, SavedLog events, long unsaved) {
    known.forEach(subscriber -> subscribers.add(subscriber, events.sequence()));
    log.restore(
        new SavedLog(
            events.ends().stream().map(this::withKeys).toList(), events.past(), events.sequence()),
        unsaved,
        scope.now());
    scope.meters().subscribers(subscribers.count());
  }

  /** The ranks whose event loop is blocked. */
  public Ranks stalled() {
    return stalled;
  }

  // Subscribers

  /**
   * Adds a subscriber, or updates the one with the same address.
   *
   * @return a replay of the current state of the requested ranks
   * @throws dev.vertxmesh.protocol.ErrorCode.RequestRejectedException if there are too many
   *     addresses
   */
  Notice subscribe(Subscribe request) {
    int maxSubscribers = scope.settings().get(MeshSettings.NOTICE_SUBSCRIBER_LIMIT);
    if (subscribers.addresses() >= maxSubscribers
        && subscribers.find(request.address()).isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          ("mesh '%s' has %s subscribers, which is the maximum (%s): listen to the"
                  + " topic %s, which has no limit")
              .formatted(
                  scope.mesh(), maxSubscribers, MeshSettings.NOTICE_SUBSCRIBER_LIMIT, topic));
    }
    Notice replay = log.replay();
    subscribers.add(
        new Subscriber(
            request.address(), request.node(), request.form(), request.ranks(), request.handlers()),
        replay.sequence());
    scope.meters().subscribers(subscribers.count());
    return trim(replay, request.ranks());
  }

  Ack unsubscribe(String address) {
    subscribers.remove(address);
    scope.meters().subscribers(subscribers.count());
    return Ack.YES;
  }

  public void onNodeLeft(String node) {
    subscribers.nodeLeft(node).forEach(gone -> removed(gone, "its node left the cluster"));
  }

  private void removed(Subscriber gone, String why) {
    scope.meters().subscribers(subscribers.count());
    write(Level.INFO, "subscriber " + gone.address() + ": removed: " + why);
  }

  // Notices

  Notice publish(MeshEvent event) {
    return publish(List.of(event));
  }

  /** Publishes events in one notice. */
  Notice publish(List<MeshEvent> events) {
    for (MeshEvent event : events) {
      if (event.kind() == MeshEvent.Kind.STALLED) {
        stalled = stalled.union(event.ranks());
      } else if (event.isEnd() || event.kind() == MeshEvent.Kind.ANSWERS_AGAIN) {
        stalled = stalled.minus(event.ranks());
      }
      // An exception is kept by whoever knows its proc.
      if (!EventLog.retains(event) && event.kind() != MeshEvent.Kind.THREW) {
        keepWarning(event, Optional.empty());
      }
    }
    Notice notice = log.record(events.stream().map(this::withKeys).toList(), scope.now());
    quiet = false;
    send(notice);
    return notice;
  }

  /** Keeps an event for the hosts' dashboard. The JVMs of an application keep their own. */
  void keepWarning(MeshEvent event, Optional<String> proc) {
    warnings.ifPresent(kept -> kept.add(event, proc, scope.now()));
  }

  Optional<Warnings> warnings() {
    return warnings.map(kept -> kept.report(scope.now()));
  }

  public Notice announce(MeshEvent.Kind kind, Status status, Ranks ranks, String message) {
    boolean asked = kind == MeshEvent.Kind.STOPPED;
    return announce(
        kind, status, ranks, 0, Cause.of(asked ? DetectedBy.REQUEST : DetectedBy.POLL, message));
  }

  /** Publishes a controller event about the given incarnation of the ranks. */
  public Notice announce(
      MeshEvent.Kind kind, Status status, Ranks ranks, long incarnation, Cause cause) {
    return publish(announcement(kind, status, ranks, cause).ofIncarnation(incarnation));
  }

  MeshEvent announcement(MeshEvent.Kind kind, Status status, Ranks ranks, Cause cause) {
    Subject subject = new Subject(Subject.Kind.CONTROLLER, "controller of " + scope.mesh());
    return new MeshEvent(
        scope.mesh(), ranks, new MeshEvent(kind, subject, status, cause, Instant.now()));
  }

  public void logPhase(String before, String after, String reason) {
    logLater(Level.INFO, "epoch %s: %s → %s: %s".formatted(scope.epoch(), before, after, reason));
  }

  /** Logs one line for ranks that terminate together; at debug level if they stop with the mesh. */
  void logEnd(MeshEvent end, Status before, boolean stopping) {
    logRanks(
        end.isFailure() ? levelOf(end) : stopping ? Level.DEBUG : Level.INFO,
        end.ranks(),
        () ->
            "%s → %s: %s: %s"
                .formatted(
                    before.text(), end.status().text(), end.subject(), end.cause().message()));
  }

  /** Logs a line about some ranks, unless an outage has had enough of those. */
  void logRanks(Level level, Ranks ranks, Supplier<String> text) {
    Level limited = ofRankLine(level);
    if (LOG.isEnabledForLevel(effective(limited))) {
      logLater(limited, named(ranks) + ": " + text.get());
    }
  }

  /** The level of a line about some ranks. Most lines of an {@link Outage} are left to it. */
  public Level ofRankLine(Level level) {
    return effective(level) == Level.DEBUG || (rankLinesLeft-- > 0 && isRare.test(level))
        ? level
        : Level.DEBUG;
  }

  void limitRankLines(boolean limited) {
    rankLinesLeft = limited ? RANK_LINES_PER_OUTAGE : Long.MAX_VALUE;
  }

  /** Logs a line that no agent could, because it concerns all JVMs. */
  void logOutage(Level level, String line) {
    later(() -> LOG.atLevel(level).log("mesh {}, {}", scope.spec().givenName(), line));
  }

  /**
   * Defers a log line, so that the subscribers on this node are notified first. All events of the
   * mesh are logged this way, which keeps them in order.
   */
  public void logLater(Level level, String line) {
    later(() -> write(level, line));
  }

  private void write(Level level, String line) {
    LOG.atLevel(effective(level)).log("mesh {}, {}", scope.spec().givenName(), line);
  }

  private Level effective(Level level) {
    return level == Level.INFO ? routineLevel : level;
  }

  /** The level of a failure or warning. */
  Level levelOf(MeshEvent problem) {
    return problem.cause().thrown().isEmpty() ? Level.WARN : exceptionLevel.get();
  }

  /**
   * Limits the lines about exceptions and restarts, which bad input can cause many times a second.
   */
  Level unlessFrequent(Level level) {
    long minute = scope.now().toMinutes();
    restartLines = minute == restartMinute ? restartLines + 1 : 1;
    restartMinute = minute;
    if (restartLines == RESTART_LINES_PER_MINUTE + 1) {
      logLater(
          ofRankLine(Level.INFO),
          "further exceptions and restarts in this minute are logged at DEBUG");
    }
    return restartLines > RESTART_LINES_PER_MINUTE ? Level.DEBUG : level;
  }

  /**
   * Omits the next heartbeat for the hub on the node of the previous controller. That hub has
   * missed no notice, and its event bus may be closing, so that Vert.x would warn of the message.
   */
  public void onTakeover(String previousNode) {
    previousHub = Optional.of(Addresses.hub(previousNode));
  }

  /** Sends a heartbeat, unless another notice was sent since the last one. */
  public void heartbeat() {
    if (quiet) {
      send(log.heartbeat(), previousHub);
    }
    previousHub = Optional.empty();
    quiet = true;
  }

  private void send(Notice notice) {
    send(notice, Optional.empty());
  }

  private void send(Notice notice, Optional<String> omittedAddress) {
    EncodedMessage encoded = new EncodedMessage(notice);
    EncodedMessage routes = new EncodedMessage(Receipt.routesOf(notice));
    Map<Boolean, List<Subscriber>> byHub =
        subscribers.all().stream()
            .filter(subscriber -> omittedAddress.filter(subscriber.address()::equals).isEmpty())
            .collect(Collectors.partitioningBy(subscriber -> subscriber.form() == Form.HUB));
    lastReplies =
        Future.join(
            byHub.get(true).stream()
                .map(hub -> send(hub, notice, subscribers.needsOnlyRoutes(hub) ? routes : encoded))
                .map(Future::otherwiseEmpty)
                .toList());
    later(() -> sendPlain(byHub.get(false), notice, encoded));
  }

  /**
   * Defers {@code task} by two event-loop turns, so that local subscribers run first: their hub
   * uses the first turn, and their handlers the second.
   */
  private void later(Runnable task) {
    scope.scheduler().execute(() -> scope.scheduler().execute(task));
  }

  private void sendPlain(List<Subscriber> receivers, Notice notice, EncodedMessage encoded) {
    if (!receivers.isEmpty()) {
      JsonObject plain = encoded.json();
      for (Subscriber receiver : receivers) {
        bodyFor(receiver, notice, plain)
            .ifPresent(
                body ->
                    track(
                        receiver,
                        scope.client().send(receiver.address(), Action.NOTICE, body, timeout)));
      }
    }
    topicPublisher.accept(encoded);
  }

  private static Optional<JsonObject> bodyFor(
      Subscriber subscriber, Notice notice, JsonObject plain) {
    if (subscriber.ranks().isEmpty() || notice.isHeartbeat()) {
      return Optional.of(plain);
    }
    Notice trimmed = trim(notice, subscriber.ranks());
    return trimmed.failures().isEmpty() ? Optional.empty() : Optional.of(Json.toJson(trimmed));
  }

  /** The part of {@code notice} that concerns {@code ranks}; empty ranks stand for all. */
  private static Notice trim(Notice notice, Ranks ranks) {
    if (ranks.isEmpty()) {
      return notice;
    }
    List<MeshEvent> concerned =
        notice.failures().stream()
            .filter(failure -> failure.concerns(ranks))
            .map(
                failure ->
                    failure.isMeshWide()
                        ? failure
                        : failure.withRanks(failure.ranks().intersect(ranks)))
            .toList();
    return new Notice(notice.mesh(), notice.epoch(), notice.sequence(), notice.replay(), concerned);
  }

  private Future<?> send(Subscriber hub, Notice notice, EncodedMessage encoded) {
    Optional<LocalHub> here =
        hub.address().equals(localHubAddress) ? scope.node().hub() : Optional.empty();
    if (here.isEmpty()) {
      Future<Receipt> receipt =
          scope.client().ask(hub.address(), Action.NOTICE, encoded, Receipt.class, timeout);
      receipt.onSuccess(
          needs -> {
            if (needs.routesOnly()) {
              subscribers.limitToRoutes(hub, notice.sequence());
            }
          });
      return track(hub, receipt);
    }
    Duration sentAt = scope.now();
    here.get().deliver(notice);
    onAcknowledged(hub.address(), sentAt);
    return Future.succeededFuture();
  }

  private Future<?> track(Subscriber receiver, Future<?> reply) {
    String address = receiver.address();
    Duration sentAt = scope.now();
    Duration awakeAt = health.awakeTime();
    reply
        .onSuccess(done -> onAcknowledged(address, sentAt))
        .onFailure(failure -> onNotAcknowledged(address, awakeAt, failure));
    return reply;
  }

  private void onAcknowledged(String address, Duration sentAt) {
    subscribers.acknowledged(address);
    scope.meters().acknowledged(scope.now().minus(sentAt));
  }

  /**
   * Completes once the subscribing nodes have handled the last event. A node acknowledges a notice
   * before it dispatches it, so this waits for the acknowledgment of one more heartbeat.
   */
  public Future<Void> delivered() {
    return lastReplies
        .compose(
            acknowledged -> {
              send(log.heartbeat());
              return lastReplies;
            })
        .mapEmpty();
  }

  private void onNotAcknowledged(String address, Duration awakeAt, Throwable failure) {
    if (ReplyFailures.hasNoConsumer(failure)) {
      subscribers.remove(address).ifPresent(gone -> removed(gone, "it has no handler"));
    } else if (!ReplyFailures.isTimeout(failure)) {
      subscribers.acknowledged(address);
    } else if (!health.isIsolated()) {
      subscribers
          .timedOut(address, awakeAt, health.awakeTime())
          .ifPresent(gone -> removed(gone, "it does not answer"));
    }
  }
}
