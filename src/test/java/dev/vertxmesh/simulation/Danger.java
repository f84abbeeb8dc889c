package dev.vertxmesh.simulation;

/**
 * A state in which a mistake of the product would violate an invariant. Seeds that never reach it
 * prove nothing about it.
 */
enum Danger {
  RANK_IN_TWO_CLUSTERS("two clusters run the same rank"),
  LISTED_GROUP_APART("new JVMs with a list of nodes are cut off from a running rank"),
  TOO_FEW_APART("fewer new JVMs than initialNodes are cut off from a running rank"),
  ENOUGH_APART("as many new JVMs as initialNodes form a second cluster"),
  LIST_LACKS_VOTER("a JVM without quorum reads a list that lacks a JVM with quorum"),
  MANY_CONTROLLERS_LEAVE("a JVM leaves with more than 16 controllers");

  final String text;

  Danger(String text) {
    this.text = text;
  }
}
