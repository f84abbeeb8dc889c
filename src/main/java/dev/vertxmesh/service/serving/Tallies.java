package dev.vertxmesh.service.serving;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A bounded table of routes or of addresses. A name is never removed, so totals only grow. Only a
 * few client-chosen names get a slot on first use; others get one if they recur, which the random
 * URLs of a scanner do not. Safe from any thread.
 */
final class Tallies {

  /**
   * The limit on names, applied separately to those that the application declares and to all
   * others.
   */
  static final int MAX_NAMES = 300;

  private static final int MAX_ADMITTED_ON_FIRST_USE = 50;
  private static final int MIN_OCCURRENCES = 3;
  private static final int MAX_CANDIDATES = 4096;
  private static final int MAX_KEY_LENGTH = 100;

  /** Keyed by prefix and then by the rest of the name, so that a lookup builds no string. */
  private final Map<String, Map<String, Tally>> tallies = new ConcurrentHashMap<>();

  private final List<Tally> all = new ArrayList<>();
  private int declaredCount;
  private int chosen;

  /** How often each recent name without a slot was seen, keyed by hash. */
  private final Map<Integer, Integer> occurrences = new LinkedHashMap<>();

  /** Returns the tally of a name; null if it has no slot. */
  Tally find(String prefix, String rest) {
    Map<String, Tally> some = tallies.get(prefix);
    return some == null ? null : some.get(key(rest));
  }

  private static String key(String rest) {
    return rest.length() > MAX_KEY_LENGTH ? rest.substring(0, MAX_KEY_LENGTH) : rest;
  }

  /** The tally of one of the few names that always have a slot. */
  Tally fixed(String prefix, String rest) {
    Tally known = find(prefix, rest);
    return known == null ? add(prefix, rest) : known;
  }

  /** Gives the name a slot if it qualifies, and otherwise returns null. */
  synchronized Tally admit(String prefix, String rest, boolean isDeclared) {
    Tally known = find(prefix, rest);
    if (known != null) {
      return known;
    }
    if (isDeclared && declaredCount < MAX_NAMES) {
      declaredCount++;
    } else if (chosen < MAX_ADMITTED_ON_FIRST_USE || (chosen < MAX_NAMES && recurs(prefix, rest))) {
      chosen++;
    } else {
      return null;
    }
    return add(prefix, rest);
  }

  private boolean recurs(String prefix, String rest) {
    if (occurrences.size() >= MAX_CANDIDATES) {
      occurrences.remove(occurrences.keySet().iterator().next());
    }
    return occurrences.merge(31 * prefix.hashCode() + rest.hashCode(), 1, Integer::sum)
        >= MIN_OCCURRENCES;
  }

  /**
   * Adds a tally. Texts that differ only in unprintable characters share a tally, so names are
   * unique.
   */
  private synchronized Tally add(String prefix, String rest) {
    String name = prefix + Names.sanitize(rest);
    Tally tally = all.stream().filter(one -> one.name.equals(name)).findAny().orElse(null);
    if (tally == null) {
      tally = new Tally(name, all.size());
      all.add(tally);
    }
    tallies.computeIfAbsent(prefix, fresh -> new ConcurrentHashMap<>()).put(key(rest), tally);
    return tally;
  }

  synchronized List<Tally> all() {
    return List.copyOf(all);
  }
}
