package dev.vertxmesh.simulation;

import java.util.List;
import java.util.stream.Stream;

/**
 * A state in which a mistake of the product would violate an invariant. Seeds that never reach it
 * prove nothing about it.
 */
enum Danger {
  LISTED_GROUP_APART(
      Seeds.APPLICATIONS, "new JVMs with a list of nodes are cut off from a running rank"),
  TOO_FEW_APART(
      Seeds.APPLICATIONS, "fewer new JVMs than initialNodes are cut off from a running rank"),
  DEFAULT_GROUP_APART(
      Seeds.APPLICATIONS, "new JVMs with Hazelcast's list are cut off from a running rank"),
  LIST_LACKS_VOTER(
      Seeds.APPLICATIONS, "a JVM without quorum reads a list that lacks a JVM with quorum"),
  MANY_CONTROLLERS_LEAVE(Seeds.APPLICATIONS, "a JVM leaves with more than 16 controllers"),
  ASK_WITHOUT_CONTROLLER(Seeds.APPLICATIONS, "an ask turns to the replica of its JVM"),
  LATE_MERGE(Seeds.APPLICATIONS, "the members are still split when the faults have ceased"),
  ARBITER_FAILS_OVER(Seeds.APPLICATIONS, "the arbiter's replica is promoted"),
  LASTING_MIXTURE(Seeds.APPLICATIONS, "JVMs of different versions run for ten minutes"),

  OUTDATED_DISK(Seeds.HOSTS, "a host starts from an outdated disk"),
  EXIT_IN_PARTITION(Seeds.HOSTS, "a host of the majority exits during a partition"),
  MOST_DISKS_LOST(Seeds.HOSTS, "half of the disks of a voter list are lost"),

  RANK_IN_TWO_CLUSTERS(Seeds.PINS, "two clusters run the same rank"),
  EPOCH_IN_TWO_CLUSTERS(Seeds.PINS, "two clusters run the same rank with the same epoch"),
  VOTER_DROPPED_IN_MERGE(
      Seeds.PINS, "a JVM gets quorum by a pending list that lacks a serving voter"),
  LIVING_CLUSTER_ABSORBED(
      Seeds.PINS, "a cluster continues the meshes of one that still runs apart"),
  STOP_OUTLASTS_MERGE(Seeds.PINS, "a rank starts while a JVM that is merging still stops it"),
  SPAWN_SUPERSEDED(Seeds.PINS, "a mesh is superseded before any of its ranks has started"),
  TOKEN_LOST(Seeds.PINS, "a token falls, because the earlier one is lost"),
  CLAIM_LOST(Seeds.PINS, "a job repeats a time in one cluster, because its claim is lost"),
  STOP_OUTLASTS_SUCCESSOR(
      Seeds.PINS, "a replacement fails while the stop of its predecessor is under way");

  /** The seeds that must reach a state. */
  enum Seeds {
    HOSTS,
    APPLICATIONS,
    /** The state is too rare to be expected of random seeds. */
    PINS;

    List<Danger> states() {
      return Stream.of(Danger.values()).filter(state -> state.seeds == this).toList();
    }
  }

  final Seeds seeds;
  final String text;

  Danger(Seeds seeds, String text) {
    this.seeds = seeds;
    this.text = text;
  }
}
