package dev.vertxmesh.protocol.service;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The Java that a version of a service needs.
 *
 * @param exact whether the service has chosen it; otherwise its jar needs at least that one
 */
public record JavaRequirement(int version, boolean exact) {

  /** Every host has at least this version. */
  public static final int OLDEST = 17;

  /**
   * Whether one of the installed versions is suitable. An unknown version is assumed to meet a
   * minimum, but not an exact requirement.
   */
  public boolean isMetBy(List<Integer> installed) {
    return exact
        ? installed.contains(version)
        : installed.isEmpty() || installed.stream().anyMatch(one -> one == 0 || one >= version);
  }

  /** Describes the installed versions, as in "host alpha has 17, 21". */
  public static String describe(String host, List<Integer> installed) {
    return installed.stream()
        .map(one -> one == 0 ? "an unknown version" : one.toString())
        .collect(Collectors.joining(", ", "host " + host + " has ", ""));
  }

  @Override
  public String toString() {
    return "Java " + version + (exact ? "" : " or newer");
  }
}
