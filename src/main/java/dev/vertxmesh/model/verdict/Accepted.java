package dev.vertxmesh.model.verdict;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The routes, addresses and ports that a deployment changes on purpose, and exempts from the
 * comparison with {@code --accept}. In a name, {@code *} matches any text, and a prefix such as
 * {@code latency:} limits the exemption to one kind of change.
 */
public record Accepted(List<String> names) {

  public static final Accepted NOTHING = new Accepted(List.of());

  enum Kind {
    ERRORS("errors"),
    REJECTIONS("4xx"),
    LATENCY("latency");

    final String word;

    Kind(String word) {
      this.word = word;
    }
  }

  public Accepted {
    names = List.copyOf(names);
  }

  /** Whether every change of the subject is accepted. */
  boolean covers(String subject) {
    return names.stream().anyMatch(name -> matches(name, subject));
  }

  boolean covers(String subject, Kind kind) {
    return names.stream().anyMatch(name -> covers(name, subject, kind));
  }

  private static boolean covers(String name, String subject, Kind kind) {
    String prefix = kind.word + ':';
    return matches(name, subject)
        || (name.startsWith(prefix) && matches(name.substring(prefix.length()).strip(), subject));
  }

  /** The names that apply to none of the subjects. */
  List<String> unused(Collection<String> subjects) {
    return names.stream()
        .filter(
            name ->
                subjects.stream()
                    .noneMatch(
                        subject ->
                            Stream.of(Kind.values()).anyMatch(kind -> covers(name, subject, kind))))
        .toList();
  }

  /**
   * Matches the subject with or without its first word, which is optional in {@code GET /items},
   * {@code address orders} and {@code port 80}.
   */
  private static boolean matches(String pattern, String subject) {
    return matchesGlob(pattern, subject)
        || matchesGlob(pattern, subject.substring(subject.indexOf(' ') + 1));
  }

  /** Matches each part at its first occurrence, so that no pattern needs backtracking. */
  private static boolean matchesGlob(String pattern, String text) {
    String[] parts = pattern.split("\\*", -1);
    if (parts.length == 1 || !text.startsWith(parts[0])) {
      return pattern.equals(text);
    }
    int end = parts[0].length();
    for (int part = 1; part < parts.length - 1; part++) {
      int found = text.indexOf(parts[part], end);
      if (found < 0) {
        return false;
      }
      end = found + parts[part].length();
    }
    return text.substring(end).endsWith(parts[parts.length - 1]);
  }
}
