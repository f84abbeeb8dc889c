package dev.vertxmesh.metrics;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Joins several scrapes into one, with one heading for each metric family. Prometheus rejects
 * duplicate series, so the first scrape that has a series wins.
 */
public final class JoinedScrapes {

  private static final String HEADING = "# ";

  private final Map<String, StringBuilder> families = new LinkedHashMap<>();
  private final Set<String> series = new HashSet<>();

  private JoinedScrapes() {}

  public static String join(List<String> scrapes) {
    JoinedScrapes joined = new JoinedScrapes();
    scrapes.forEach(joined::add);
    return String.join("", joined.families.values());
  }

  /** Adds the series of one scrape. Each belongs to the family of the heading before it. */
  private void add(String scrape) {
    StringBuilder family = new StringBuilder();
    boolean isNew = true;
    String name = "";
    for (String line : scrape.lines().toList()) {
      if (line.startsWith(HEADING)) {
        String familyName = line.split(" ", 4)[2];
        if (!familyName.equals(name)) {
          name = familyName;
          isNew = !families.containsKey(name);
          family = families.computeIfAbsent(name, first -> new StringBuilder());
        }
        if (!isNew) {
          continue;
        }
      } else if (!series.add(line.substring(0, line.lastIndexOf(' ') + 1))) {
        continue;
      }
      family.append(line).append('\n');
    }
  }
}
