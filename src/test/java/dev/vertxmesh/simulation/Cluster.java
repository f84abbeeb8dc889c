package dev.vertxmesh.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Splits and merges the membership as Hazelcast does. While it is slow to do that, each member sees
 * those that it hears, so their views disagree.
 */
final class Cluster {

  private static final long HEARTBEAT_TIMEOUT_MILLIS = 15_000;
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final double MERGE_CHANCE_PER_ROUND = 0.25;
  private static final double EXPIRY_CHANCE_PER_ROUND = 0.2;

  /** The probability with which a call of the registry fails. */
  double failureRate;

  /** Until when members drop and add each other without agreeing on it. */
  long disagreesUntil = Long.MIN_VALUE;

  /** Whether the calls of {@code mesh.leases} hang until their deadline. */
  boolean leasesHang;

  private final Timeline timeline;
  private final Network network;
  private final List<Side> sides = new ArrayList<>();
  private long wholeAt;
  private long wallClockOffset;

  Cluster(Network network) {
    this.timeline = network.timeline;
    this.network = network;
    timeline.after(ROUND, this::round);
  }

  boolean isWhole() {
    return sides.size() == 1 && sides.get(0).members.stream().allMatch(this::reachesItsSide);
  }

  /** Whether live members have different registries. */
  boolean isSplit() {
    return sides.stream()
            .filter(side -> side.members.stream().anyMatch(member -> member.jvm.isAlive()))
            .count()
        > 1;
  }

  /** The last round in which the cluster was whole. */
  long wholeAt() {
    return wholeAt;
  }

  /** Adds {@code member} to the largest side that it reaches, or to a new one. */
  void join(Member member) {
    sides.stream()
        .flatMap(side -> side.members.stream())
        .filter(earlier -> earlier.machine == member.machine)
        .forEach(earlier -> earlier.portClosed = true);
    review();
    Side side =
        sides.stream()
            .filter(
                other ->
                    disagrees()
                        || other.members.stream().anyMatch(peer -> areConnected(member, peer)))
            .max(Comparator.comparingInt(other -> other.members.size()))
            .orElseGet(Side::new);
    if (side.members.isEmpty()) {
      sides.add(side);
    }
    side.add(member);
    review();
  }

  /** Gives {@code member} a registry and an event bus of its own, as without a cluster manager. */
  static void keepApart(Member member) {
    new Side().add(member);
    member.updateView(member.side.nodes());
  }

  /** The process of {@code member} has exited, which those notice at once who can reach it. */
  void onExit(Member member) {
    member.portClosed = true;
    timeline.after(timeline.between(5, 100), this::review);
  }

  boolean areConnected(Member one, Member other) {
    return one.jvm.isResponsive() && other.jvm.isResponsive() && isLinked(one, other);
  }

  boolean reachesItsSide(Member member) {
    for (Member other : member.side.members) {
      if (!areConnected(member, other)) {
        return false;
      }
    }
    return member.isUpToDate();
  }

  /** Whether no fault hinders the members of {@code side} among themselves. */
  boolean isSound(Side side) {
    return failureRate == 0
        && network.noise.equals(Network.Noise.NONE)
        && side.members.stream()
            .allMatch(
                one ->
                    reachesItsSide(one)
                        && !one.jvm.isBlocked()
                        && side.members.stream()
                            .allMatch(other -> network.passesMessages(one.machine, other.machine)));
  }

  private boolean isLinked(Member one, Member other) {
    return network.passesMembers(one.machine, other.machine)
        && network.passesMembers(other.machine, one.machine);
  }

  long wallClock() {
    return timeline.now() + wallClockOffset;
  }

  void stepWallClock(Duration step) {
    network.history.step("the wall clock steps by " + step);
    wallClockOffset += step.toMillis();
  }

  void clearLeases() {
    network.history.step("clear mesh.leases");
    sides.forEach(side -> side.leases.removeIf(any -> true));
  }

  /** Hazelcast finds expired entries late, and notifies only the members that it reaches then. */
  private void expireLeases(Side side) {
    for (Side.Lease lease : side.leases.list()) {
      if (lease.expiresAt() <= wallClock() && timeline.chance(EXPIRY_CHANCE_PER_ROUND)) {
        side.leases.remove(lease);
        side.members.stream()
            .filter(member -> areConnected(side.ownerOf(lease.record().mesh()), member))
            .flatMap(member -> member.expiryListeners.stream())
            .forEach(listener -> listener.accept(lease.record()));
      }
    }
  }

  private void round() {
    sides.forEach(this::expireLeases);
    sides.forEach(Side::clean);
    if (sides.size() > 1 && timeline.chance(MERGE_CHANCE_PER_ROUND)) {
      mergeTwo();
    }
    review();
    if (isWhole()) {
      wholeAt = timeline.now();
      sides.forEach(Side::repairBackups);
    }
    timeline.after(ROUND, this::round);
  }

  private boolean disagrees() {
    return timeline.now() < disagreesUntil;
  }

  /** A member that resumes gives the others a new heartbeat timeout. */
  private void reviewAlone(Member member) {
    member.updateView(
        member.side.members.stream()
            .filter(other -> other == member || hears(member, other))
            .map(Member::localNode)
            .toList());
  }

  private boolean hears(Member one, Member other) {
    if (other.jvm.isResponsive() && network.passesMembers(other.machine, one.machine)) {
      one.heardAt.put(other, timeline.now());
    }
    if (!one.heardAt.containsKey(other)) {
      return false;
    }
    if (one.isPresent(other.localNode())) {
      one.heardAt.merge(other, one.jvm.resumesAt(), Math::max);
    }
    return !hasLost(one, other);
  }

  private void review() {
    if (disagrees()) {
      sides.stream()
          .flatMap(side -> side.members.stream())
          .filter(member -> member.jvm.isResponsive())
          .toList()
          .forEach(this::reviewAlone);
      return;
    }
    for (Side side : List.copyOf(sides)) {
      if (exchangeHeartbeats(side)) {
        split(side);
      }
    }
    for (Side side : sides) {
      for (Member member : side.members) {
        if (!member.isUpToDate() && member.jvm.isResponsive() && !isUnaware(member)) {
          member.updateView(side.nodes());
        }
      }
    }
  }

  /** Returns whether a member has lost another. */
  private boolean exchangeHeartbeats(Side side) {
    boolean lost = false;
    for (Member one : side.members) {
      for (Member other : side.members) {
        if (areConnected(one, other) || !one.heardAt.containsKey(other)) {
          one.heardAt.put(other, timeline.now());
        } else {
          lost |= one != other && hasLost(one, other);
        }
      }
    }
    return lost;
  }

  private boolean hasLost(Member one, Member other) {
    boolean refused =
        network.rejects(one.machine, other.machine) || (other.portClosed && isLinked(one, other));
    long heardAt = one.heardAt.getOrDefault(other, timeline.now());
    return one.jvm.isResponsive()
        && (refused || timeline.now() - heardAt >= HEARTBEAT_TIMEOUT_MILLIS);
  }

  private boolean conflict(Member one, Member other) {
    return one != other && (hasLost(one, other) || hasLost(other, one));
  }

  /** Forms groups in which nobody has lost anybody, beginning with the best connected members. */
  private void split(Side side) {
    List<List<Member>> groups = new ArrayList<>();
    Comparator<Member> bestConnected =
        Comparator.comparing((Member member) -> !member.jvm.isResponsive())
            .thenComparingLong(
                member -> side.members.stream().filter(other -> conflict(member, other)).count());
    for (Member member : side.members.stream().sorted(bestConnected).toList()) {
      groups.stream()
          .filter(group -> group.stream().noneMatch(other -> conflict(member, other)))
          .findFirst()
          .ifPresentOrElse(
              group -> group.add(member), () -> groups.add(new ArrayList<>(List.of(member))));
    }
    groups.removeIf(group -> group.stream().noneMatch(member -> member.jvm.isAlive()));
    sides.remove(side);
    for (List<Member> group : groups) {
      sides.add(side.split(side.members.stream().filter(group::contains).toList()));
    }
    network.history.detail(() -> "the cluster splits into " + groups);
  }

  /** A member that resumes in isolation needs a heartbeat timeout of its own to miss the others. */
  private boolean isUnaware(Member member) {
    return timeline.now() - member.jvm.resumesAt() < HEARTBEAT_TIMEOUT_MILLIS
        && sides.stream()
            .flatMap(side -> side.members.stream())
            .filter(other -> other != member)
            .noneMatch(
                other ->
                    areConnected(member, other) || network.rejects(member.machine, other.machine));
  }

  private void mergeTwo() {
    sides.removeIf(side -> side.members.stream().noneMatch(member -> member.jvm.isAlive()));
    sides.sort(Comparator.comparingInt(side -> -side.members.size()));
    for (int index = 0; index < sides.size(); index++) {
      Side larger = sides.get(index);
      for (Side smaller : sides.subList(index + 1, sides.size())) {
        if (canMerge(larger, smaller)) {
          sides.remove(smaller);
          larger.absorb(smaller);
          smaller.members.forEach(Member::onMerged);
          network.history.detail(() -> smaller.members + " merge into the cluster");
          return;
        }
      }
    }
  }

  private boolean canMerge(Side larger, Side smaller) {
    return smaller.members.stream()
        .allMatch(
            one ->
                one.isUpToDate()
                    && larger.members.stream().allMatch(other -> areConnected(one, other)));
  }
}
