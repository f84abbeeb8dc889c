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
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The records of one application in a database or an API server. A request that has left its JVM
 * takes effect even after its deadline, or after that JVM's exit. The database may have a replica
 * that lags, and that loses confirmed writes when it is promoted.
 */
final class SimulatedArbiter {
  private static final Duration DEADLINE = Duration.ofSeconds(4);
  private static final Pattern CEILING = Pattern.compile("\"ceiling\":(\\d+)");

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

  /** A read-only server that applies the writes of the primary late. */
  private static final class Replica {
    Optional<Versioned> state;
    Optional<Versioned> second;
    Duration lag;
    Predicate<String> readers;
  }

  /** A JVM can miss a restore. It cannot miss a failover, unless it starts afterwards. */
  private record Restore(
      long time, Versioned backup, Map<ApplicationJvm, Integer> versionsRead, boolean isFailover) {
    boolean isUnnoticedBy(ApplicationJvm reader) {
      return !versionsRead.containsKey(reader)
          || (!isFailover && versionsRead.get(reader) <= Integer.parseInt(backup.version()));
    }
  }

  /** Whether it reports the containers that have terminated, as Kubernetes does. */
  boolean provesDeath;

  /** Whether a pool replaces a lost connection, so that no call fails merely for that reason. */
  boolean isPooled;

  /** The longest time that a request or an answer normally takes. */
  int latencyMillis = 10;

  /** Every state that the record has had, oldest first. */
  final List<Versioned> backups = new ArrayList<>();

  final SimulatedSecondRecord second;

  /** Makes the choices that concern the second record, so that they change no other one. */
  Dice secondDice = new Dice(0);

  private final World world;
  private final Timeline timeline;
  private final List<Outage> outages = new ArrayList<>();
  private final List<Outage> outagesOfSecond = new ArrayList<>();
  private final Set<String> terminated = new TreeSet<>();

  /** The JVMs that have not written since the record has lost tokens or claims. */
  private final Set<ApplicationJvm> overwritten = new HashSet<>();

  /** Those of them whom only the latest loss affects, as long as it can still be made good. */
  private final Set<ApplicationJvm> recoverable = new HashSet<>();

  /** The JVMs that have seen all that the record has lost last. */
  private final Set<ApplicationJvm> witnesses = new HashSet<>();

  private final Map<ApplicationJvm, Long> ceilingsSeen = new HashMap<>();

  private final List<ApplicationJvm> clients = new ArrayList<>();
  private final List<Restore> restores = new ArrayList<>();
  private final Map<ApplicationJvm, Integer> versionsRead = new HashMap<>();
  private Optional<Versioned> current = Optional.empty();
  private Optional<Replica> replica = Optional.empty();

  /** The number of the primary server. Its replica has the next one. */
  private int primary;

  private boolean isDown;

  SimulatedArbiter(World world) {
    this.world = world;
    this.timeline = world.timeline;
    this.second = new SimulatedSecondRecord(world);
  }

  static boolean lists(Versioned record, ApplicationJvm jvm) {
    return new JsonObject(record.text())
        .getJsonArray("members").stream()
            .anyMatch(
                member -> ((JsonObject) member).getString("node").equals(jvm.member.localNode()));
  }

  /** Whether the first record leaves entries to the second. */
  boolean isSplit() {
    return SimulatedSecondRecord.isSplit(current);
  }

  Arbiter.Session open(ApplicationJvm client) {
    clients.add(client);
    return new FirstSession(client);
  }

  /** The session has a connection of its own, which may lead to another server. */
  Arbiter.Session openSecond(ApplicationJvm client) {
    return new SecondSession(client);
  }

  /** As {@link #fail}, for the second record alone. */
  Runnable failSecond(Fault fault, Predicate<String> pods) {
    Outage outage = new Outage(fault, pods, 1);
    outagesOfSecond.add(outage);
    return () -> outagesOfSecond.remove(outage);
  }

  void replaceSecond(Optional<Versioned> state) {
    world.history.step(
        "replace version %s of the arbiter's second record with %s"
            .formatted(second.backups.size(), state.map(Versioned::version).orElse("none")));
    second.replace(state);
    replicateSecond();
  }

  private void replicateSecond() {
    Optional<Versioned> state = second.current;
    replica.ifPresent(
        own -> timeline.after(own.lag, () -> own.second = isDown ? own.second : state));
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
    return outages.isEmpty() && outagesOfSecond.isEmpty() && replica.isEmpty();
  }

  boolean hasReplica() {
    return replica.isPresent();
  }

  /** Adds a replica, to which the connections of some nodes fall back. */
  void addReplica(Duration lag, Predicate<String> readers) {
    Replica added = new Replica();
    added.state = current;
    added.second = second.current;
    added.lag = lag;
    added.readers = readers;
    replica = Optional.of(added);
  }

  void removeReplica() {
    world.history.step("all JVMs return to the arbiter's primary");
    replica = Optional.empty();
  }

  /** Kills the primary, and promotes its replica after {@code downtime}. */
  void failOver(Duration downtime) {
    world.history.step("the arbiter's primary fails, and is replaced after " + downtime);
    isDown = true;
    timeline.after(downtime, this::promote);
  }

  private void promote() {
    world.coverage.reach(Danger.ARBITER_FAILS_OVER);
    Optional<Versioned> state = replica.orElseThrow().state;
    world.history.step(
        "the arbiter's replica is promoted with version %s of %s"
            .formatted(state.map(Versioned::version).orElse("0"), backups.size()));
    second.replace(replica.orElseThrow().second);
    replica = Optional.empty();
    isDown = false;
    primary++;
    replace(state, true);
  }

  void delete() {
    world.history.step("delete the arbiter's record");
    replace(Optional.empty(), false);
  }

  void restore(Versioned backup) {
    world.history.step(
        "restore version "
            + backup.version()
            + " of "
            + backups.size()
            + " of the arbiter's record");
    replace(Optional.of(backup), false);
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
                    && restore.isUnnoticedBy(reader)
                    && restore.versionsRead().containsKey(holder)
                    && clients.stream()
                        .filter(jvm -> lists(restore.backup(), jvm))
                        .allMatch(jvm -> provesDeath && !jvm.jvm.isAlive()));
  }

  private void replace(Optional<Versioned> state, boolean isFailover) {
    long lost = ceilingOf(current);
    if (lost != ceilingOf(state)) {
      recoverable.clear();
      clients.stream().filter(overwritten::add).forEach(recoverable::add);
      witnesses.clear();
      clients.stream()
          .filter(jvm -> ceilingsSeen.getOrDefault(jvm, 0L) == lost)
          .forEach(witnesses::add);
    }
    state.ifPresent(
        backup ->
            restores.add(
                new Restore(timeline.now(), backup, Map.copyOf(versionsRead), isFailover)));
    store(state);
  }

  private void store(Optional<Versioned> state) {
    current = state;
    replica.ifPresent(own -> timeline.after(own.lag, () -> own.state = isDown ? own.state : state));
  }

  /** Each token and each claim raises the ceiling. */
  private static long ceilingOf(Optional<Versioned> state) {
    return state
        .map(Versioned::text)
        .map(CEILING::matcher)
        .filter(Matcher::find)
        .map(found -> Long.parseLong(found.group(1)))
        .orElse(0L);
  }

  /**
   * Whether the record may lack a token or a claim of {@code jvm}, because no JVM that knew it has
   * written in time.
   */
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

  private final class SecondSession extends Session {

    SecondSession(ApplicationJvm client) {
      super(client, secondDice, List.of(outages, outagesOfSecond));
    }

    @Override
    public Future<Optional<Versioned>> read() {
      return call(false, () -> server() == primary ? second.current : replica.orElseThrow().second)
          .onSuccess(found -> second.onRead(client, found));
    }

    @Override
    public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
      return call(
          true,
          () -> {
            if (!second.current.map(Versioned::version).equals(expectedVersion)) {
              return Optional.empty();
            }
            String version = second.write(client, text);
            replicateSecond();
            return Optional.of(version);
          });
    }
  }

  private final class FirstSession extends Session {
    private final long identifiedAt = timeline.now() + timeline.random.nextInt(3_000);

    FirstSession(ApplicationJvm client) {
      super(client, timeline, List.of(outages));
    }

    @Override
    public Future<Optional<Versioned>> read() {
      return call(false, () -> server() == primary ? current : replica.orElseThrow().state)
          .onSuccess(
              found -> {
                versionsRead.put(
                    client, found.map(Versioned::version).map(Integer::valueOf).orElse(0));
                ceilingsSeen.put(client, ceilingOf(found));
                second.onRead(client, found);
              });
    }

    @Override
    public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
      return call(
          true,
          () ->
              current.map(Versioned::version).equals(expectedVersion)
                  ? Optional.of(write(text))
                  : Optional.<String>empty());
    }

    private String write(String text) {
      Versioned next = new Versioned(Integer.toString(backups.size() + 1), text);
      backups.add(next);
      if (witnesses.contains(client)) {
        overwritten.removeAll(recoverable);
      } else if (ceilingOf(Optional.of(next)) != ceilingOf(current)) {
        recoverable.clear();
      }
      second.onWrite(client, current, Optional.of(next));
      store(Optional.of(next));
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
  }

  /** The way of a call to the server and back. */
  private abstract class Session implements Arbiter.Session {
    final ApplicationJvm client;
    private final Dice dice;
    private final List<List<Outage>> hazards;
    private OptionalInt connection = OptionalInt.empty();
    private boolean closed;

    Session(ApplicationJvm client, Dice dice, List<List<Outage>> hazards) {
      this.client = client;
      this.dice = dice;
      this.hazards = hazards;
    }

    int server() {
      return primary + (replica.filter(own -> own.readers.test(client.pod)).isPresent() ? 1 : 0);
    }

    @Override
    public Future<Void> close() {
      closed = true;
      return Future.succeededFuture();
    }

    <T> Future<T> call(boolean writes, Supplier<T> operation) {
      if (closed) {
        return Future.failedFuture("the session is closed");
      }
      Context thread = client.jvm.thread;
      Promise<T> result = Promise.promise();
      timeline.schedule(
          thread, DEADLINE.toMillis(), () -> result.tryFail("the arbiter does not answer"));
      int server = server();
      boolean isDropped = !isPooled && connection.orElse(server) != server;
      connection = OptionalInt.of(server);
      Runnable refuse =
          () ->
              timeline.schedule(
                  thread, latency().toMillis(), () -> result.tryFail("the arbiter refuses"));
      if (isDropped || suffers(Fault.REFUSING) || (writes && suffers(Fault.READ_ONLY))) {
        refuse.run();
      } else if (!suffers(Fault.SILENT)) {
        timeline.after(
            writes && suffers(Fault.WRITING_LATE)
                ? DEADLINE.plus(dice.between(0, 40_000))
                : latency(),
            () -> {
              if (server != server() || (server == primary ? isDown : writes)) {
                refuse.run();
                return;
              }
              T value = operation.get();
              if (!writes || !suffers(Fault.LOSING_ANSWERS)) {
                timeline.schedule(thread, latency().toMillis(), () -> result.tryComplete(value));
              }
            });
      }
      return result.future();
    }

    private Duration latency() {
      return dice.between(1, suffers(Fault.SLOW) ? 3_000 : latencyMillis);
    }

    private boolean suffers(Fault fault) {
      for (List<Outage> some : hazards) {
        for (Outage outage : some) {
          if (outage.fault() == fault
              && outage.pods().test(client.pod)
              && dice.chance(outage.rate())) {
            return true;
          }
        }
      }
      return false;
    }
  }
}
