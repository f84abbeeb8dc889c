package dev.vertxmesh.model;

import java.util.regex.Pattern;

/** Validates the names of meshes, hosts and procs. */
public final class NameRules {

  public static final int MAX_LENGTH = 100;

  /** The cluster of the JVMs that share an arbiter has this id, followed by their application. */
  public static final String ARBITER_CLUSTER = "arbiter:";

  private static final Pattern LEGAL = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

  private NameRules() {}

  /** Whether {@code name} is valid according to {@link #require}. */
  public static boolean isLegal(String name) {
    return name != null && name.length() <= MAX_LENGTH && LEGAL.matcher(name).matches();
  }

  /**
   * Returns {@code name} if it is 1 to 100 letters, digits, dots, underscores and hyphens and
   * begins with a letter or digit.
   *
   * @param what describes the name in the error message, such as "mesh name"
   * @throws IllegalArgumentException if the name is invalid
   */
  public static String require(String what, String name) {
    if (name == null || name.isEmpty()) {
      throw new IllegalArgumentException(what + " is missing");
    }
    if (name.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "%s has %s characters; at most %s are allowed"
              .formatted(what, name.length(), MAX_LENGTH));
    }
    if (!LEGAL.matcher(name).matches()) {
      throw new IllegalArgumentException(
          what
              + " '"
              + name.replaceAll("[^\\x20-\\x7e]", "?")
              + "' is not allowed: use letters, digits, dots, underscores and hyphens,"
              + " and begin with a letter or digit");
    }
    return name;
  }
}
