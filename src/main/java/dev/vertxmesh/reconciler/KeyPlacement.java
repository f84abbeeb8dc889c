package dev.vertxmesh.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.reconciler.Change.Reason;
import dev.vertxmesh.reconciler.Observed.Host;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Chooses the JVMs of keys that cannot go just anywhere. A key runs only in a JVM that has read it.
 * One that keeps failing where no other key runs well tries the next JVM, because either may be at
 * fault.
 */
record KeyPlacement(Draft draft, Probation probation) {

  /** The ranks whose keys some of these JVMs lack. */
  Ranks lackedByAny(List<Host> jvms) {
    return jvms.stream().map(this::lackedBy).reduce(Ranks.none(), Ranks::union);
  }

  private Ranks lackedBy(Host jvm) {
    return draft.observed.hosts().lacking().getOrDefault(jvm.member().node(), Ranks.none());
  }

  /** The ranks that {@link #place} must place. */
  Ranks particular(List<Host> jvms) {
    return lackedByAny(jvms).union(restless(jvms));
  }

  private Ranks restless(List<Host> jvms) {
    List<Member> unproven =
        jvms.stream().map(Host::member).filter(jvm -> !probation.isProven(jvm)).toList();
    return draft.ranks(
        slot ->
            slot.is(Reason.FAILURE)
                && slot.history().consecutive() > 1
                && unproven.stream().anyMatch(slot.current().member()::isSameAgent));
  }

  /** Returns the ranks by their JVMs, without those whose keys no JVM has. */
  Map<Member, Ranks> place(Ranks due, List<Host> preferred, List<Host> others) {
    Ranks restless = restless(preferred);
    Map<Host, Ranks> kept = new HashMap<>();
    Map<Host, Integer> sizes = new HashMap<>();
    for (Host jvm : Stream.concat(preferred.stream(), others.stream()).toList()) {
      kept.put(
          jvm,
          draft.ranks(
              slot -> slot.staysOnMember() && slot.current().member().isSameAgent(jvm.member())));
      sizes.put(jvm, kept.get(jvm).minus(due).size());
    }
    Map<Member, Ranks.Builder> chosen = new LinkedHashMap<>();
    for (int rank : due.stream().toArray()) {
      List<Host> first = having(rank, preferred);
      List<Host> able = first.isEmpty() ? having(rank, others) : first;
      able.stream()
          .filter(jvm -> kept.get(jvm).contains(rank))
          .findFirst()
          .map(
              own ->
                  restless.contains(rank) ? able.get((able.indexOf(own) + 1) % able.size()) : own)
          .or(() -> able.stream().min(Comparator.comparing(sizes::get)))
          .ifPresent(
              jvm -> {
                sizes.merge(jvm, 1, Integer::sum);
                chosen.computeIfAbsent(jvm.member(), none -> Ranks.builder()).add(rank);
              });
    }
    Map<Member, Ranks> destinations = new LinkedHashMap<>();
    chosen.forEach((jvm, ranks) -> destinations.put(jvm, ranks.build()));
    return destinations;
  }

  private List<Host> having(int rank, List<Host> jvms) {
    return jvms.stream().filter(jvm -> !lackedBy(jvm).contains(rank)).toList();
  }
}
