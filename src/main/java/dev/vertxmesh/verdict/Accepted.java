package dev.vertxmesh.verdict;

import java.util.List;

/** The routes, addresses and ports that a release means to change. */
public record Accepted(List<String> names) {

  public static final Accepted NOTHING = new Accepted(List.of());

  public Accepted {
    names = List.copyOf(names);
  }

  /** {@code GET /items}, {@code address orders} and {@code port 80} also match their last part. */
  boolean covers(String subject) {
    return names.contains(subject) || names.contains(subject.substring(subject.indexOf(' ') + 1));
  }
}
