package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A blocked thread and the actor that blocks it: the owner of the thread's current context. If that
 * is unknown, it is the only actor whose class is on the stack. If there are several, the blocker
 * is unknown, and all actors on the loop get a warning.
 *
 * @param actors all actors of that event loop
 * @param timeout the event that fails the blocker, if one is known
 * @param message one sentence
 */
record BlockedLoop(
    Map<WatchedSpawn, Ranks> actors, Optional<Actor> blocker, MeshEvent timeout, String message) {

  /**
   * The maximum number of rank runs in one report. They fill less than half of the longest line of
   * the control socket.
   */
  private static final int MAX_RUNS = 2000;

  private static final double NEARLY_FULL = 0.95;
  private static final int TOP_FRAMES = 8;
  private static final int SHOWN_FRAMES = 24;

  record Actor(WatchedSpawn spawn, int rank) {

    private Subject subject() {
      return spawn.subject(rank);
    }

    Map<WatchedSpawn, Ranks> asRanks() {
      return Map.of(spawn, Ranks.of(rank));
    }

    String blockedBy() {
      return "blocked by rank " + rank + " of " + spawn.request().mesh();
    }
  }

  /** The report to a controller about its actors on an event loop. */
  record Notice(String controller, HangReport report) {}

  /**
   * Examines {@code thread}, which has been blocked for longer than {@code limit}.
   *
   * @param running the actor on whose context it works, if that is known
   */
  static BlockedLoop on(
      Thread thread, Optional<Actor> running, Map<WatchedSpawn, Ranks> actors, Duration limit) {
    StackTraceElement[] stack = thread.getStackTrace();
    Optional<Actor> blocker = running.or(() -> onlyActorIn(stack, actors));
    TimeoutException evidence =
        new TimeoutException(thread.getName() + " is blocked (" + thread.getState() + ")");
    evidence.setStackTrace(blocker.map(actor -> shorten(stack, actor)).orElse(stack));
    Subject subject = blocker.map(Actor::subject).orElse(new Subject(Subject.Kind.PROC, "a proc"));
    String since = " for more than " + limit.toMillis() + " ms" + shortage(memory());
    Cause cause =
        Cause.thrown(DetectedBy.PING, evidence).says("it has blocked " + thread.getName() + since);
    return new BlockedLoop(
        actors,
        blocker,
        MeshEvent.ended(subject, Status.TIMEOUT, cause, Instant.now()),
        thread.getName()
            + " is blocked"
            + since
            + blocker.map(by -> " by " + subject).orElse("; the actor that blocks it is unknown"));
  }

  /** A thread that an entity blocks. None of the {@code actors} fails for it. */
  static BlockedLoop by(
      String entity, String what, Throwable evidence, Map<WatchedSpawn, Ranks> actors) {
    Subject subject = new Subject(Subject.Kind.ACTOR, entity);
    Cause cause = Cause.thrown(DetectedBy.PING, evidence).says(evidence.getMessage());
    MeshEvent timeout = MeshEvent.ended(subject, Status.TIMEOUT, cause, Instant.now());
    return new BlockedLoop(actors, Optional.empty(), timeout, what + " by " + entity);
  }

  /**
   * Returns the usage of each memory pool by name, as of the last collection where that is known.
   */
  private static Map<String, MemoryUsage> memory() {
    Map<String, MemoryUsage> pools = new TreeMap<>();
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (!pool.getName().startsWith("Code")) {
        pools.put(
            pool.getName(),
            Objects.requireNonNullElseGet(pool.getCollectionUsage(), pool::getUsage));
      }
    }
    return pools;
  }

  /**
   * Describes the memory pools that are nearly full, which makes the JVM spend most of its time in
   * GC. Survivor spaces are ignored, because they are small and meant to be full.
   */
  static String shortage(Map<String, MemoryUsage> pools) {
    String full =
        pools.entrySet().stream()
            .filter(pool -> !pool.getKey().contains("Survivor"))
            .filter(pool -> pool.getValue().getMax() > 0)
            .filter(pool -> pool.getValue().getUsed() > pool.getValue().getMax() * NEARLY_FULL)
            .map(Map.Entry::getKey)
            .collect(Collectors.joining(", "));
    return full.isEmpty() ? "" : " (the JVM lacks memory: " + full + " is full)";
  }

  /** The actor whose class is in {@code stack}, unless several are. */
  static Optional<Actor> onlyActorIn(StackTraceElement[] stack, Map<WatchedSpawn, Ranks> actors) {
    List<Actor> found =
        all(actors).filter(actor -> frame(stack, actor) < stack.length).limit(2).toList();
    return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
  }

  private static Stream<Actor> all(Map<WatchedSpawn, Ranks> actors) {
    return actors.entrySet().stream()
        .flatMap(
            entry -> entry.getValue().stream().mapToObj(rank -> new Actor(entry.getKey(), rank)));
  }

  /** The innermost frame of the actor's class; the length of the stack if there is none. */
  private static int frame(StackTraceElement[] stack, Actor actor) {
    String type = actor.spawn().request().type();
    int at = 0;
    while (at < stack.length
        && !stack[at].getClassName().equals(type)
        && !stack[at].getClassName().startsWith(type + "$")) {
      at++;
    }
    return at;
  }

  /** Leaves out the middle of a deep stack, so that the actor's own frames are among the first. */
  private static StackTraceElement[] shorten(StackTraceElement[] stack, Actor actor) {
    int frame = frame(stack, actor);
    if (frame <= SHOWN_FRAMES || frame == stack.length) {
      return stack;
    }
    return Stream.concat(
            Arrays.stream(stack, 0, TOP_FRAMES), Arrays.stream(stack, frame, stack.length))
        .toArray(StackTraceElement[]::new);
  }

  /**
   * Returns the failure of the blocking actor, followed by warnings for the others. The last notice
   * may ask the host to kill this JVM.
   */
  List<Notice> notices(String proc, boolean terminatesProc) {
    List<Notice> notices = new ArrayList<>();
    Map<WatchedSpawn, Ranks> others = new LinkedHashMap<>(actors);
    if (blocker.isPresent()) {
      Ranks rank = Ranks.of(blocker.get().rank());
      WatchedSpawn spawn = blocker.get().spawn();
      notices.add(notice(proc, message, spawn, rank, ResourceState.LAST_GENERATION, timeout));
      others.computeIfPresent(spawn, (same, ranks) -> ranks.minus(rank));
    }
    Subject subject =
        blocker.map(Actor::subject).orElse(new Subject(Subject.Kind.PROC, "proc " + proc));
    String who = blocker.map(Actor::blockedBy).orElse("blocked");
    Cause cause = timeout.cause().says(who + ": " + message);
    MeshEvent warning = new MeshEvent(Kind.STALLED, subject, Status.RUNNING, cause, timeout.time());
    others.forEach((spawn, ranks) -> notices.addAll(notices(proc, message, spawn, ranks, warning)));
    if (terminatesProc) {
      Notice last = notices.remove(notices.size() - 1);
      notices.add(
          new Notice(last.controller(), new HangReport(message, true, last.report().report())));
    }
    return notices;
  }

  /** Reports the blocked thread and its stack, without failing an actor. */
  List<Notice> warnings(String proc) {
    MeshEvent warning =
        new MeshEvent(
            Kind.STALLED, timeout.subject(), Status.RUNNING, timeout.cause(), timeout.time());
    List<Notice> notices = new ArrayList<>();
    actors.forEach((spawn, ranks) -> notices.addAll(notices(proc, message, spawn, ranks, warning)));
    return notices;
  }

  static List<Notice> recovered(String proc, String message, Map<WatchedSpawn, Ranks> actors) {
    Subject subject = new Subject(Subject.Kind.PROC, "proc " + proc);
    Cause cause = Cause.of(DetectedBy.PING, message);
    MeshEvent event =
        new MeshEvent(Kind.ANSWERS_AGAIN, subject, Status.RUNNING, cause, Instant.now());
    List<Notice> notices = new ArrayList<>();
    actors.forEach((spawn, ranks) -> notices.addAll(notices(proc, message, spawn, ranks, event)));
    return notices;
  }

  /** Splits a report so that each part fits in one line of the control socket. */
  private static List<Notice> notices(
      String proc, String message, WatchedSpawn spawn, Ranks ranks, MeshEvent event) {
    List<Ranks.Run> runs = ranks.runs();
    List<Notice> notices = new ArrayList<>();
    for (int from = 0; from < runs.size(); from += MAX_RUNS) {
      Ranks.Builder piece = Ranks.builder();
      runs.subList(from, Math.min(runs.size(), from + MAX_RUNS))
          .forEach(run -> piece.addRange(run.start(), run.end()));
      notices.add(notice(proc, message, spawn, piece.build(), 0, event));
    }
    return notices;
  }

  private static Notice notice(
      String proc,
      String message,
      WatchedSpawn spawn,
      Ranks ranks,
      long generation,
      MeshEvent event) {
    ResourceState state =
        new ResourceState(
            event.status(), spawn.request().incarnation(), generation, Optional.of(event));
    StateReport report =
        new StateReport(spawn.request().mesh(), proc, true, List.of(new RankReport(ranks, state)))
            .withUnreleased(event.isEnd() && !spawn.request().startsFirst() ? ranks : Ranks.none());
    return new Notice(spawn.request().controller(), new HangReport(message, false, report));
  }
}
