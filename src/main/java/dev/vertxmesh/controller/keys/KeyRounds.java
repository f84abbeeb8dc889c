package dev.vertxmesh.controller.keys;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.KeyReading;
import dev.vertxmesh.protocol.KeyMessages.OutdatedRanks;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.keys.KeySet;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Has all JVMs read the keys, and stores the result as one edit of the desired state. The set is
 * the union of the successful reads, so JVMs that disagree never take turns. A key is removed only
 * once each JVM that had it has read its absence, or has left. Rounds are numbered, and none is
 * applied after a later one.
 */
final class KeyRounds {

  /** How long a round waits for its predecessor, whose read may hang. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  interface Listener {

    /** The JVMs that offer the mesh, and accept ranks. */
    List<Member> readers();

    /** Called with the failure of a round's reads, or without one. */
    void onRead(Optional<String> failure);

    /** Called before ranks get new keys; {@code partial} if some JVM could not read them. */
    void onAdding(Ranks ranks, boolean partial);

    /** Called after the removal of keys that had no instance, which would report its stop. */
    void onRemovedWhileDown(Ranks ranks);
  }

  private final MeshView mesh;
  private final PlanLoop loop;
  private final KeyCatalog catalog;
  private final Listener listener;

  private Optional<Future<Void>> queued = Optional.empty();
  private Future<?> latest = Future.succeededFuture();
  private Future<Void> edits = Future.succeededFuture();
  private long begun;
  private long applied;

  /** The digests of the sets whose union is the stored table. */
  private Set<String> stored = Set.of();

  /** Whether the stored table may also have keys of JVMs that could not read. */
  private boolean keepsOthers;

  KeyRounds(MeshView mesh, PlanLoop loop, KeyCatalog catalog, Listener listener) {
    this.mesh = mesh;
    this.loop = loop;
    this.catalog = catalog;
    this.listener = listener;
  }

  /**
   * Completes once the result of a round that begins after this call is stored. Fails if a JVM
   * could not read the keys or did not answer, although the reads of the others are applied.
   */
  Future<Void> next() {
    if (queued.isPresent()) {
      return queued.get();
    }
    Promise<Void> round = Promise.promise();
    queued = Optional.of(round.future());
    mesh.scope()
        .scheduler()
        .within(PATIENCE, "the round", latest)
        .transform(
            due -> {
              queued = Optional.empty();
              latest = round.future();
              return run(++begun);
            })
        .onComplete(round);
    return round.future();
  }

  private Future<Void> run(long number) {
    requireRunning();
    Map<Member, Future<KeyReading>> readings = new LinkedHashMap<>();
    return read(listener.readers(), readings)
        // An edit may have fallen between the reads, and its keys would start on only some JVMs.
        .compose(
            first ->
                disagreeAnew(successful(readings))
                    ? read(successful(readings), readings)
                    : Future.succeededFuture())
        .compose(read -> inTurn(number, readings))
        .compose(edited -> outcome(readings));
  }

  private void requireRunning() {
    if (mesh.phase() != Phase.RUNNING) {
      throw ErrorCode.UNAVAILABLE.because("it is starting, stopping or moving to another JVM");
    }
    mesh.noQuorum()
        .ifPresent(
            why -> {
              throw ErrorCode.noQuorum(why);
            });
  }

  private Future<Void> read(List<Member> jvms, Map<Member, Future<KeyReading>> readings) {
    jvms.forEach(jvm -> readings.put(jvm, catalog.ask(jvm.node(), true)));
    return Future.join(List.copyOf(readings.values())).<Void>mapEmpty().otherwiseEmpty();
  }

  private static List<Member> successful(Map<Member, Future<KeyReading>> readings) {
    return readings.keySet().stream()
        .filter(
            jvm -> readings.get(jvm).succeeded() && readings.get(jvm).result().failure().isEmpty())
        .toList();
  }

  private boolean disagreeAnew(List<Member> jvms) {
    Set<String> digests = catalog.setsOf(jvms).keySet();
    return digests.size() > 1 && !digests.equals(stored);
  }

  private Future<Void> inTurn(long number, Map<Member, Future<KeyReading>> readings) {
    if (number > applied) {
      applied = number;
      Future<Void> earlier = edits;
      Promise<Void> edit = Promise.promise();
      edits = edit.future();
      earlier.transform(done -> apply(readings)).onComplete(edit);
      return edit.future();
    }
    return Future.failedFuture(
        ErrorCode.UNAVAILABLE.because("a later read has overtaken this one"));
  }

  private Future<Void> apply(Map<Member, Future<KeyReading>> readings) {
    requireRunning();
    listener.onRead(readFailure(readings));
    KeyTable before = catalog.table();
    List<Member> successful = successful(readings);
    // A standby that takes over starts from its earlier read if it cannot read now.
    Map<String, KeySet> sets =
        catalog.setsOf(successful.isEmpty() && !before.read() ? readings.keySet() : successful);
    if (sets.isEmpty()) {
      return Future.succeededFuture();
    }
    boolean isStored = sets.keySet().equals(stored) && !keepsOthers;
    Ranks kept = isStored ? Ranks.none() : undecided(readings.keySet(), successful);
    KeyTable next =
        isStored
            ? before
            : before.with(
                Stream.concat(
                        sets.values().stream().flatMap(keys -> keys.byId().keySet().stream()),
                        kept.stream().mapToObj(before::idAt))
                    .toList(),
                busy());
    keepsOthers |= !kept.isEmpty();
    Runnable onStored =
        () -> {
          stored = Set.copyOf(sets.keySet());
          keepsOthers = !kept.isEmpty();
        };
    if (next.equals(before) && outdated(readings, mesh.desired()).isEmpty()) {
      onStored.run();
      loop.run();
      return Future.succeededFuture();
    }
    Ranks down =
        before
            .occupied()
            .minus(next.occupied())
            .minus(mesh.ranks(slot -> slot.current().isAlive()));
    listener.onAdding(
        next.occupied().minus(before.occupied()), successful.size() < readings.size());
    return loop.edit(
            intent -> intent.with(restartOutdated(intent.desired().withKeys(next), readings)))
        .map(
            edited -> {
              onStored.run();
              listener.onRemovedWhileDown(down);
              return null;
            });
  }

  /**
   * The ranks whose keys a JVM may still have, because it has not read in this round. A new
   * controller may know such a JVM only by its instances.
   */
  private Ranks undecided(Set<Member> asked, List<Member> successful) {
    Ranks occupied = catalog.table().occupied();
    Ranks.Builder undecided = Ranks.builder();
    for (Member jvm : asked) {
      if (!successful.contains(jvm) && !mesh.isLost(jvm)) {
        undecided.addAll(occupied.minus(catalog.lackedBy(jvm)));
      }
    }
    for (Group<InstanceState> placed : mesh.assignments().instanceStates()) {
      Member jvm = placed.state().member();
      if (catalog.keysOf(jvm).isEmpty() && !mesh.isLost(jvm)) {
        undecided.addAll(placed.ranks().intersect(occupied));
      } else if (asked.stream().noneMatch(jvm::isSameAgent) && !mesh.isLost(jvm)) {
        undecided.addAll(placed.ranks().intersect(occupied).minus(catalog.lackedBy(jvm)));
      }
    }
    return undecided.build();
  }

  private static String nameOf(Member jvm) {
    return jvm.host().isEmpty() ? "this JVM" : "JVM " + jvm.host();
  }

  /** The ranks that may have an instance, even on a lost JVM. */
  Ranks busy() {
    return mesh.assignments().ranksWithInstance(any -> true).union(mesh.unverified());
  }

  private Desired restartOutdated(Desired desired, Map<Member, Future<KeyReading>> readings) {
    Ranks outdated = outdated(readings, desired);
    return outdated.isEmpty()
        ? desired
        : desired.restart(
            new Desired.RestartRequest(
                outdated, mesh.assignments().incarnation(), "its value has changed", 0));
  }

  /** The ranks whose latest instance has an old value, and is not being replaced for that yet. */
  private Ranks outdated(Map<Member, Future<KeyReading>> readings, Desired desired) {
    Ranks.Builder outdated = Ranks.builder();
    for (Member jvm : successful(readings)) {
      for (OutdatedRanks one : readings.get(jvm).result().outdated()) {
        if (one.epoch() == mesh.scope().epoch()) {
          Ranks current =
              mesh.slots()
                  .select(one.ranks(), slot -> slot.current().incarnation() == one.incarnation());
          outdated.addAll(
              desired.restarts().stream()
                  .filter(request -> request.upTo() >= one.incarnation())
                  .map(Desired.RestartRequest::ranks)
                  .reduce(current, Ranks::minus));
        }
      }
    }
    return outdated.build().intersect(desired.wanted()).minus(desired.stopped());
  }

  private static Optional<String> readFailure(Map<Member, Future<KeyReading>> readings) {
    return readings.keySet().stream()
        .filter(jvm -> readings.get(jvm).succeeded())
        .flatMap(
            jvm ->
                readings
                    .get(jvm)
                    .result()
                    .failure()
                    .map(why -> nameOf(jvm) + " cannot read the keys: " + why)
                    .stream())
        .findFirst();
  }

  private static Future<Void> outcome(Map<Member, Future<KeyReading>> readings) {
    readFailure(readings)
        .ifPresent(
            why -> {
              throw ErrorCode.FAILED.because(why);
            });
    readings.forEach(
        (jvm, reading) -> {
          if (reading.failed()) {
            throw ErrorCode.UNAVAILABLE.because(
                nameOf(jvm) + " has not answered: " + ReplyFailures.describe(reading.cause()));
          }
        });
    return readings.isEmpty()
        ? Future.failedFuture(ErrorCode.UNAVAILABLE.because("no JVM offers it at present"))
        : Future.succeededFuture();
  }
}
