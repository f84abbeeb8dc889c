package dev.vertxmesh.simulation;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The record of one application in a database or an API server. A request that has left its JVM
 * takes effect even after its deadline, or after that JVM's exit.
 */
final class SimulatedArbiter {
  private static final Duration DEADLINE = Duration.ofSeconds(4);

  /** What happens to the calls of a node. */
  enum Fault {
    REFUSING,
    /** Requests are lost. */
    SILENT,
    READ_ONLY,
    /** Each direction takes up to three seconds. */
    SLOW,
    /** Writes take effect, and their answers are lost. */
    LOSING_ANSWERS,
    /** Writes arrive up to 40 seconds after their deadline. */
    WRITING_LATE
  }

  private record Outage(Fault fault, Predicate<String> pods, double rate) {}

  private record Restore(long time, Versioned backup, Map<ApplicationJvm, Integer> versionsRead) {
    boolean lists(ApplicationJvm jvm) {
      return new JsonObject(backup.text())
          .getJsonArray("members").stream()
              .anyMatch(
                  member -> ((JsonObject) member).getString("node").equals(jvm.member.localNode()));
    }
  }

  /** Whether it reports the containers that have terminated, as Kubernetes does. */
  boolean provesDeath;

  /** The longest time that a request or an answer normally takes. */
  int latencyMillis = 10;

  /** Every state that the record has had, oldest first. */
  final List<Versioned> backups = new ArrayList<>();

  private final World world;
  private final Timeline timeline;
  private final List<Outage> outages = new ArrayList<>();
  private final Set<String> terminated = new TreeSet<>();

  /** The JVMs that have not written since the record was last deleted or restored. */
  private final Set<ApplicationJvm> overwritten = new HashSet<>();

  private final List<ApplicationJvm> clients = new ArrayList<>();
  private final List<Restore> restores = new ArrayList<>();
  private final Map<ApplicationJvm, Integer> versionsRead = new HashMap<>();
  private Optional<Versioned> current = Optional.empty();

  SimulatedArbiter(World world) {
    this.world = world;
    this.timeline = world.timeline;
  }

  Arbiter.Session open(ApplicationJvm client) {
    clients.add(client);
    return new Session(client);
  }

  /** Lets a share of the calls from some nodes suffer a fault, until the result is run. */
  Runnable fail(Fault fault, Predicate<String> pods, double rate) {
    Outage outage = new Outage(fault, pods, rate);
    outages.add(outage);
    return () -> outages.remove(outage);
  }

  void fail(Fault fault, Duration time) {
    world.history.step("the arbiter is " + fault + " for " + time);
    timeline.after(time, fail(fault, any -> true, 1));
  }

  boolean isSound() {
    return outages.isEmpty();
  }

  void delete() {
    world.history.step("delete the arbiter's record");
    replace(Optional.empty());
  }

  void restore(Versioned backup) {
    world.history.step(
        "restore version "
            + backup.version()
            + " of "
            + backups.size()
            + " of the arbiter's record");
    replace(Optional.of(backup));
    restores.add(new Restore(timeline.now(), backup, Map.copyOf(versionsRead)));
  }

  /**
   * Whether a recent restore has dropped {@code holder}, and looks like a handover to {@code
   * reader}: it has read no later state, and need not wait for any member of the backup.
   */
  boolean hides(ApplicationJvm holder, ApplicationJvm reader) {
    return restores.stream()
        .anyMatch(
            restore ->
                timeline.now() - restore.time()
                        <= world.settings.get(MeshSettings.QUORUM_TIMEOUT).toMillis()
                    && restore.versionsRead().getOrDefault(reader, 0)
                        <= Integer.parseInt(restore.backup().version())
                    && restore.versionsRead().containsKey(holder)
                    && clients.stream()
                        .filter(restore::lists)
                        .allMatch(jvm -> provesDeath && !jvm.jvm.isAlive()));
  }

  private void replace(Optional<Versioned> state) {
    current = state;
    overwritten.addAll(clients);
  }

  /** Whether the record may lack something that {@code jvm} has written or read. */
  boolean mayHaveLostWritesOf(ApplicationJvm jvm) {
    return overwritten.contains(jvm);
  }

  /** The proof comes late, and disappears with its pod or at a later restart. */
  void onExit(ApplicationJvm jvm) {
    Duration delay = timeline.between(0, 2_000);
    timeline.after(delay, () -> terminated.add(jvm.toString()));
    timeline.after(
        delay.plus(timeline.between(0, 120_000)), () -> terminated.remove(jvm.toString()));
  }

  private final class Session implements Arbiter.Session {
    private final ApplicationJvm client;
    private final long identifiedAt = timeline.now() + timeline.random.nextInt(3_000);
    private boolean closed;

    Session(ApplicationJvm client) {
      this.client = client;
    }

    @Override
    public Future<Optional<Versioned>> read() {
      return call(false, () -> current)
          .onSuccess(
              found ->
                  versionsRead.put(
                      client, found.map(Versioned::version).map(Integer::valueOf).orElse(0)));
    }

    @Override
    public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
      return call(
          true,
          () ->
              current.map(Versioned::version).equals(expectedVersion)
                  ? Optional.of(write(text))
                  : Optional.empty());
    }

    private String write(String text) {
      Versioned next = new Versioned(Integer.toString(backups.size() + 1), text);
      backups.add(next);
      current = Optional.of(next);
      overwritten.remove(client);
      if (world.history.isTraced()) {
        world.history.trace(client + " writes " + next);
      }
      return next.version();
    }

    @Override
    public Optional<String> identity() {
      return Optional.of(client.toString())
          .filter(any -> provesDeath && timeline.now() >= identifiedAt);
    }

    @Override
    public Future<Set<String>> terminated(Set<String> identities) {
      return call(
          false,
          () ->
              terminated.stream()
                  .filter(identities::contains)
                  .collect(Collectors.toCollection(TreeSet::new)));
    }

    @Override
    public Future<Void> close() {
      closed = true;
      return Future.succeededFuture();
    }

    private <T> Future<T> call(boolean writes, Supplier<T> operation) {
      if (closed) {
        return Future.failedFuture("the session is closed");
      }
      Context thread = client.jvm.thread;
      Promise<T> result = Promise.promise();
      timeline.schedule(
          thread, DEADLINE.toMillis(), () -> result.tryFail("the arbiter does not answer"));
      if (suffers(Fault.REFUSING) || (writes && suffers(Fault.READ_ONLY))) {
        timeline.schedule(
            thread, latency().toMillis(), () -> result.tryFail("the arbiter refuses"));
      } else if (!suffers(Fault.SILENT)) {
        timeline.after(
            writes && suffers(Fault.WRITING_LATE)
                ? DEADLINE.plus(timeline.between(0, 40_000))
                : latency(),
            () -> {
              T value = operation.get();
              if (!writes || !suffers(Fault.LOSING_ANSWERS)) {
                timeline.schedule(thread, latency().toMillis(), () -> result.tryComplete(value));
              }
            });
      }
      return result.future();
    }

    private Duration latency() {
      return timeline.between(1, suffers(Fault.SLOW) ? 3_000 : latencyMillis);
    }

    private boolean suffers(Fault fault) {
      for (Outage outage : outages) {
        if (outage.fault() == fault
            && outage.pods().test(client.pod)
            && timeline.chance(outage.rate())) {
          return true;
        }
      }
      return false;
    }
  }
}
