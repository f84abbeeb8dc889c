package dev.vertxmesh.runtime.arbitration;

import java.time.Duration;
import java.util.Objects;

/**
 * The entry of one run of a JVM in the record.
 *
 * @param node its node id, which is new after each restart
 * @param identity the name by which the arbiter can prove its termination; "" if it has none
 * @param timeoutMs how long its tenure lasts after a renewal
 * @param renewal the number of its latest renewal
 * @param edition the edition of the record to which it has added all that it knows
 * @param era the latest era before which all its verticles have stopped
 */
record Member(
    String node,
    String name,
    String identity,
    long timeoutMs,
    Role role,
    long renewal,
    long edition,
    String era,
    Group group,
    VoteStatus vote) {

  enum Role {
    /** Writes of the store need it, but it may lack earlier ones. */
    JOINING,
    /** It has every confirmed write of the store, and gets ranks. */
    ACTIVE,
    /** It must stop its verticles, and cannot renew its entry. */
    EXPELLED
  }

  /**
   * The JVMs that a member reaches, including itself.
   *
   * @param senior the node of the earliest member among them
   */
  record Group(int size, String senior) {
    Group {
      Objects.requireNonNull(senior, "senior");
    }
  }

  Member {
    Objects.requireNonNull(node, "node");
    Objects.requireNonNull(name, "name");
    Objects.requireNonNull(identity, "identity");
    Objects.requireNonNull(role, "role");
    Objects.requireNonNull(era, "era");
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(vote, "vote");
    if (timeoutMs <= 0) {
      throw new IllegalArgumentException("timeout-ms must be positive, not " + timeoutMs);
    }
  }

  Duration expiry() {
    return new Timing(Duration.ofMillis(timeoutMs)).expiry();
  }

  boolean isActive() {
    return role == Role.ACTIVE;
  }

  boolean isExpelled() {
    return role == Role.EXPELLED;
  }

  boolean hasStatusOf(Member other) {
    return role == other.role && era.equals(other.era) && vote.equals(other.vote);
  }

  Member expelled() {
    return with(Role.EXPELLED, renewal);
  }

  Member renewed(long number) {
    return isExpelled() || number <= renewal ? this : with(role, number);
  }

  Member withoutVote() {
    return new Member(
        node, name, identity, timeoutMs, role, renewal, edition, era, group, VoteStatus.NONE);
  }

  private Member with(Role next, long number) {
    return new Member(node, name, identity, timeoutMs, next, number, edition, era, group, vote);
  }
}
