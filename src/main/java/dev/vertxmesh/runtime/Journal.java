package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.History;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The latest exceptions and runs of an application's verticles in one Vert.x instance, which no
 * controller keeps. It holds them in memory, and has no timer. Thread-safe.
 */
public final class Journal implements Shareable {

  public static final int MAX_RUNS = 20;
  public static final int MAX_EXCEPTIONS = 10;

  /** Beyond this many names, the one that has been quiet for longest is forgotten. */
  private static final int MAX_NAMES = 2_000;

  // What one report holds in total, so that it fits into a message. Each name has at least one.
  private static final int RUNS_PER_REPORT = 1_000;
  private static final int EXCEPTIONS_PER_REPORT = 100;

  private final Map<String, RecentExceptions> exceptions = new LinkedHashMap<>();
  private final Map<String, List<RunReport>> runs = new LinkedHashMap<>();
  private final Map<String, Long> revisions = new HashMap<>();
  private final Set<String> withoutRouter = new LinkedHashSet<>();
  private long lastRevision;
  private volatile boolean hasPage;
  private volatile Function<DescribeJvm, Future<JvmReport>> reporter =
      query -> Future.failedFuture(ErrorCode.NOT_FOUND.because("this JVM is no application"));

  public static Journal of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, Journal>getLocalMap(Journal.class.getName())
        .computeIfAbsent("", absent -> new Journal());
  }

  /** Records an exception. It replaces an earlier one of that verticle from the same place. */
  public synchronized void onException(String mesh, int rank, Optional<String> key, Cause cause) {
    touch(exceptions, mesh, () -> new RecentExceptions(mesh), MAX_NAMES)
        .add(rank, key, cause, Instant.now());
  }

  /** See {@link History#withoutRouter}. */
  public synchronized void onRouterNotFound(String mesh) {
    withoutRouter.add(mesh);
    limit(withoutRouter, MAX_NAMES);
  }

  /** Records a run that has finished. One that is running is known from the status of its job. */
  public synchronized void onRun(RunReport run) {
    onChange(run.job());
    if (run.outcome() != RunReport.Outcome.RUNNING) {
      List<RunReport> known = touch(runs, run.job(), ArrayList::new, MAX_NAMES);
      known.add(run);
      limit(known, MAX_RUNS);
    }
  }

  /** Records that the instances of a mesh have changed their state in this JVM. */
  public synchronized void onState(String mesh, boolean isRunningSingleton) {
    if (isRunningSingleton) {
      revisions.put(mesh, ++lastRevision);
    } else {
      revisions.remove(mesh);
    }
  }

  /** Records that the status of a job has changed. */
  public synchronized void onChange(String job) {
    revisions.replace(job, ++lastRevision);
  }

  /** See {@link JvmReport#revisions}. */
  public synchronized Map<String, Long> revisions() {
    return new HashMap<>(revisions);
  }

  /** Drops the history of a name that this JVM has withdrawn. */
  public synchronized void forget(String mesh) {
    exceptions.remove(mesh);
    runs.remove(mesh);
    withoutRouter.remove(mesh);
  }

  /** Makes an entry the last one of a map, and drops the first if there are too many. */
  static <K, V> V touch(Map<K, V> oldestFirst, K key, Supplier<V> create, int max) {
    V value = Optional.ofNullable(oldestFirst.remove(key)).orElseGet(create);
    oldestFirst.put(key, value);
    limit(oldestFirst.keySet(), max);
    return value;
  }

  private static void limit(Collection<?> oldestFirst, int max) {
    if (oldestFirst.size() > max) {
      oldestFirst.remove(oldestFirst.iterator().next());
    }
  }

  /**
   * The history of the names that contain {@code filter}, and the exceptions of that key. The more
   * names there are, the shorter it is.
   */
  public synchronized History history(String filter) {
    return new History(
        latest(
            exceptions,
            filter,
            EXCEPTIONS_PER_REPORT,
            (known, share) -> known.select(filter, Math.min(share, MAX_EXCEPTIONS))),
        latest(
            runs,
            filter,
            RUNS_PER_REPORT,
            (known, share) -> known.subList(Math.max(0, known.size() - share), known.size())),
        Optional.of(Set.copyOf(withoutRouter)));
  }

  private static <H, T> List<T> latest(
      Map<String, H> byName, String filter, int total, BiFunction<H, Integer, List<T>> select) {
    String wanted = filter.toLowerCase(Locale.ROOT);
    long matching = byName.keySet().stream().filter(name -> matches(name, wanted)).count();
    List<T> found = new ArrayList<>();
    byName.forEach(
        (name, known) -> {
          int share = matches(name, wanted) ? (int) Math.max(1, total / matching) : 1;
          found.addAll(select.apply(known, share));
        });
    return found;
  }

  private static boolean matches(String name, String wanted) {
    return name.toLowerCase(Locale.ROOT).contains(wanted);
  }

  /** Names the part that answers {@link #describe}, which the proc agents cannot know. */
  public void reportWith(Function<DescribeJvm, Future<JvmReport>> application) {
    reporter = application;
  }

  /** Notes that this JVM serves a page. */
  public void onPage() {
    hasPage = true;
  }

  /** Whether this JVM serves a page, or has been asked by that of another. */
  public boolean hasPage() {
    return hasPage;
  }

  public Future<JvmReport> describe(DescribeJvm query) {
    onPage();
    return reporter.apply(query);
  }
}
