package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.NewCall;
import dev.vertxmesh.store.StoreSession.Row;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Check 21. The value of an entity lists the turns since its deletion, so the commits give its
 * versions. A history is linearizable if each answer shows a version that is at least as new as
 * those of all answers before its call, and each write continues the version that its turn saw.
 */
final class Journals {

  /** The value of an entity without a row. */
  static final String ABSENT = "";

  /** What the run has reached. */
  final Set<String> reached = new TreeSet<>();

  private final Timeline timeline;
  private final Map<String, List<String>> versions = new HashMap<>();

  /** For each id, the newest version that an answer has shown. */
  private final Map<String, Integer> shown = new HashMap<>();

  /** The stored calls that have yet to take effect, by their arguments, in the order of commits. */
  private final Map<String, Sent> pending = new LinkedHashMap<>();

  private final Map<Long, String> numbers = new HashMap<>();
  private final Set<String> applied = new HashSet<>();
  private final Set<String> refused = new HashSet<>();
  private final Set<String> failed = new HashSet<>();
  private final Set<String> blamed = new HashSet<>();

  private record Sent(String sender, NewCall call) {}

  Journals(Timeline timeline) {
    this.timeline = timeline;
  }

  private List<String> versionsOf(String id) {
    return versions.computeIfAbsent(id, first -> new ArrayList<>(List.of(ABSENT)));
  }

  private void require(boolean holds, String summary, Object detail) {
    if (!holds) {
      timeline.fail(new Violation(Invariant.DURABLE_ENTITIES, summary, detail));
    }
  }

  // Callers

  /** The oldest version that a call may see if it is made now. */
  int floorOf(String id) {
    return shown.getOrDefault(id, 0);
  }

  /** Judges a turn that has seen {@code before}, and has left {@code after}. */
  void onConfirmed(String id, int floor, String before, String after) {
    List<String> all = versionsOf(id);
    int step = before.equals(after) ? 0 : 1;
    int version = floor;
    while (version + step < all.size()
        && !(all.get(version).equals(before) && all.get(version + step).equals(after))) {
      version++;
    }
    require(version + step < all.size(), "an answer is stale or not stored", id + ": " + after);
    shown.merge(id, version + step, Math::max);
    reached.add(step == 0 ? "READ" : after.equals(ABSENT) ? "DELETED" : "WRITTEN");
  }

  /** Notes a turn whose caller was told that nothing of it is stored. */
  void onRefused(String turn) {
    require(!applied.contains(turn), "a refused turn is stored", turn);
    refused.add(turn);
  }

  /** Notes a stored call whose own turn has failed. */
  void onBlamed(String call) {
    blamed.add(call);
  }

  // The store

  void onRead(long number, String call) {
    numbers.put(number, call);
  }

  void onPostponed(long number) {
    require(blamed.contains(numbers.get(number)), "a call fails without a fault", number);
    failed.add(numbers.get(number));
    reached.add("POSTPONED");
  }

  void onCommit(Change change) {
    String id = change.key().id();
    List<String> all = versionsOf(id);
    String before = all.get(all.size() - 1);
    String after = change.next().map(Row::value).orElse(ABSENT);
    String turn = after.substring(after.lastIndexOf(' ') + 1);
    if (!after.equals(before)) {
      all.add(after);
    }
    if (!after.equals(before) && !after.equals(ABSENT)) {
      require(after.equals(before + " " + turn), "a write has lost a turn", id + ": " + after);
      require(applied.add(turn), "a turn takes effect twice", turn);
      require(!refused.contains(turn), "a refused turn is stored", turn);
    }
    if (change.consumed() != StoreSession.NONE) {
      require(turn.equals(numbers.get(change.consumed())), "a call has no effect", turn);
      onConsumed(turn);
    }
    for (String label : change.forgotten()) {
      pending
          .values()
          .removeIf(
              sent -> sent.sender().equals(id) && sent.call().label().equals(Optional.of(label)));
    }
    change.calls().forEach(call -> pending.put(call.arguments(), new Sent(id, call)));
  }

  private void onConsumed(String turn) {
    Sent sent = pending.get(turn);
    require(sent != null, "a call takes effect that is not stored, or was forgotten", turn);
    if (sent != null && sent.call().due().isPresent()) {
      Instant due = sent.call().due().get();
      require(!timeline.instant().isBefore(due), "a reminder is early", turn);
      reached.add("REMINDED");
    } else if (sent != null && !failed.contains(turn)) {
      String first =
          pending.values().stream()
              .filter(one -> one.sender().equals(sent.sender()) && one.call().due().isEmpty())
              .filter(one -> one.call().receiver().equals(sent.call().receiver()))
              .map(one -> one.call().arguments())
              .filter(call -> !failed.contains(call))
              .findFirst()
              .orElseThrow();
      require(first.equals(turn), "a call overtakes an earlier one", turn + " before " + first);
      reached.add("DELIVERED");
    }
    pending.remove(turn);
  }

  /** The stored calls that have not taken effect. */
  Set<String> pending() {
    return pending.keySet();
  }
}
