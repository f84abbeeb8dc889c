package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Host;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    // In an outage that has reached all JVMs, no other is better, and each move costs a write.
    if (Recovery.isUnderWay(draft)
        && unproven.size() == jvms.size()
        && unproven.stream().allMatch(this::hasKeys)) {
      return Ranks.none();
    }
    return draft.ranks(
        slot ->
            slot.is(Reason.FAILURE)
                && slot.failures() > 1
                && unproven.stream().anyMatch(slot.current().member()::isSameAgent));
  }

  private boolean hasKeys(Member jvm) {
    return draft
        .slots()
        .anyMatch(slot -> slot.staysOnMember() && slot.current().member().isSameAgent(jvm));
  }

  /** Returns the ranks by their JVMs, without those whose keys no JVM has. */
  Map<Member, Ranks> place(Ranks due, List<Host> preferred, List<Host> others) {
    Ranks restless = restless(preferred);
    Map<Host, Ranks> kept = new HashMap<>();
    for (Host jvm : Stream.concat(preferred.stream(), others.stream()).toList()) {
      kept.put(
          jvm,
          draft.ranks(
              slot -> slot.staysOnMember() && slot.current().member().isSameAgent(jvm.member())));
    }
    Map<Member, Ranks> chosen = new LinkedHashMap<>();
    Map<Integer, List<Host>> homeless = new TreeMap<>();
    for (Group<List<Host>> group : byAbleJvms(due, preferred, others)) {
      List<Host> able = group.state();
      Ranks left = group.ranks();
      for (int index = 0; index < able.size(); index++) {
        Ranks own = left.intersect(kept.get(able.get(index)));
        Host next = able.get((index + 1) % able.size());
        chosen.merge(able.get(index).member(), own.minus(restless), Ranks::union);
        chosen.merge(next.member(), own.intersect(restless), Ranks::union);
        left = left.minus(own);
      }
      left.stream().forEach(rank -> homeless.put(rank, able));
    }
    kept.replaceAll((jvm, ranks) -> ranks.minus(due));
    homeless.forEach(
        (rank, able) -> {
          Ranks earlier = Ranks.range(0, rank);
          Comparator<Host> size =
              Comparator.comparingInt(
                  jvm -> kept.get(jvm).size() + chosen.get(jvm.member()).intersect(earlier).size());
          chosen.merge(Collections.min(able, size).member(), Ranks.of(rank), Ranks::union);
        });
    return chosen;
  }

  /** Groups ranks by the preferred JVMs that have their keys, or else by the others that do. */
  private List<Group<List<Host>>> byAbleJvms(Ranks ranks, List<Host> preferred, List<Host> others) {
    List<Group<List<Host>>> groups = new ArrayList<>();
    for (Group<List<Host>> group : having(ranks, preferred)) {
      groups.addAll(group.state().isEmpty() ? having(group.ranks(), others) : List.of(group));
    }
    groups.removeIf(group -> group.state().isEmpty());
    return groups;
  }

  /** Groups ranks by those of the JVMs that have their keys. */
  private List<Group<List<Host>>> having(Ranks ranks, List<Host> jvms) {
    List<Group<List<Host>>> groups = List.of(new Group<>(ranks, List.of()));
    for (Host jvm : jvms) {
      List<Group<List<Host>>> divided = new ArrayList<>();
      for (Group<List<Host>> group : groups) {
        List<Host> more = Stream.concat(group.state().stream(), Stream.of(jvm)).toList();
        divided.add(new Group<>(group.ranks().minus(lackedBy(jvm)), more));
        divided.add(new Group<>(group.ranks().intersect(lackedBy(jvm)), group.state()));
      }
      divided.removeIf(group -> group.ranks().isEmpty());
      groups = divided;
    }
    return groups;
  }
}
