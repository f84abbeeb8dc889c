package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntry;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The copies of the fenced entries among the texts of an arbiter's record. Each is JSON under its
 * own name, as far as there is room. The others are {@linkplain PackedEntry packed} into a few
 * pages.
 *
 * @param texts those of the record; {@link #merge} and {@link #remove} change them
 */
record ArbitratedEntries(Map<String, String> texts) {

  private static final int FORMAT = 1;

  /** The length up to which the record takes further plain entries. */
  private static final int PLAIN_ROOM = 150_000;

  /**
   * Beyond this many jobs all entries are packed, because each read and write carries the whole
   * record.
   */
  private static final int MAX_PLAIN_JOBS = 300;

  /** No job can have such a name. The number is the format of the pages. */
  private static final String PAGE = "~jobs-1/";

  private static final int PAGES = 32;

  /** Merges an entry into the record, and returns the result. A fenced entry changes nothing. */
  FencedEntry merge(FencedEntry entry) {
    String name = entry.name();
    if (texts.containsKey(name) && decode(texts.get(name)).isEmpty()) {
      throw new IllegalStateException("a later release has stored it: upgrade this JVM");
    }
    FencedEntry merged =
        get(name)
            .map(stored -> stored.fence() > entry.fence() ? stored : stored.merge(entry))
            .orElse(entry);
    boolean packsAll = count() > MAX_PLAIN_JOBS;
    if (!packsAll || !pack(merged)) {
      remove(name);
      texts.put(name, encode(merged));
    }
    for (String plain : Stream.concat(Stream.of(name), plainNames()).toList()) {
      if (!packsAll && DurableEntries.length(texts) <= PLAIN_ROOM) {
        break;
      }
      Optional.ofNullable(texts.get(plain))
          .flatMap(ArbitratedEntries::decode)
          .flatMap(readable -> get(plain))
          .ifPresent(this::pack);
    }
    return merged;
  }

  /** Counts the entries without parsing them, and stops soon after {@link #MAX_PLAIN_JOBS}. */
  private int count() {
    int count = texts.size();
    for (Map.Entry<String, String> entry : texts.entrySet()) {
      if (count <= MAX_PLAIN_JOBS && entry.getKey().startsWith(PAGE)) {
        String page = entry.getValue();
        for (int at = page.indexOf(';'); at >= 0; at = page.indexOf(';', at + 1)) {
          count++;
        }
      }
    }
    return count;
  }

  /** Stores an entry only in its page. Returns false if it has no packed form. */
  private boolean pack(FencedEntry entry) {
    String name = entry.name();
    Optional<String> line = PackedEntry.pack(entry);
    if (line.isPresent()) {
      texts.remove(name);
      Map<String, String> page = page(pageOf(name));
      page.put(name, line.get());
      store(pageOf(name), page);
    }
    return line.isPresent();
  }

  void remove(String name) {
    texts.remove(name);
    Map<String, String> page = page(pageOf(name));
    if (page.remove(name) != null) {
      store(pageOf(name), page);
    }
  }

  /** Release 0.7 may have stored a plain copy of a packed entry. */
  Optional<FencedEntry> get(String name) {
    return Stream.concat(
            Stream.ofNullable(texts.get(name)).flatMap(text -> decode(text).stream()),
            Stream.ofNullable(page(pageOf(name)).get(name))
                .map(line -> PackedEntry.unpack(name, line)))
        .reduce(FencedEntry::merge);
  }

  /** Whether the text of the entry may stem from a backup. */
  boolean mayBeOutdated(FencedEntry entry) {
    return entry.token() <= Long.parseLong(texts.getOrDefault(DurableEntries.OUTDATED, "-1"));
  }

  Set<String> names() {
    Set<String> names = plainNames().collect(Collectors.toCollection(HashSet::new));
    texts.keySet().stream()
        .filter(key -> key.startsWith(PAGE))
        .forEach(key -> names.addAll(page(key).keySet()));
    return names;
  }

  private Stream<String> plainNames() {
    return texts.keySet().stream().filter(NameRules::isLegal);
  }

  private static String pageOf(String name) {
    return PAGE + Math.floorMod(name.hashCode(), PAGES);
  }

  /** The lines of a page, by name. */
  private Map<String, String> page(String key) {
    Map<String, String> lines = new TreeMap<>();
    if (texts.containsKey(key)) {
      for (String line : texts.get(key).split(";", -1)) {
        int blank = line.indexOf(' ');
        lines.put(line.substring(0, blank), line.substring(blank + 1));
      }
    }
    return lines;
  }

  private void store(String key, Map<String, String> lines) {
    if (lines.isEmpty()) {
      texts.remove(key);
    } else {
      texts.put(
          key,
          lines.entrySet().stream()
              .map(line -> line.getKey() + " " + line.getValue())
              .collect(Collectors.joining(";")));
    }
  }

  /** Leaves out the nodes, which only voters need. */
  private static String encode(FencedEntry entry) {
    return new JsonObject(Json.toText(entry))
        .put("nodes", List.of())
        .put("format", FORMAT)
        .encode();
  }

  private static Optional<FencedEntry> decode(String text) {
    return Optional.of(new JsonObject(text))
        .filter(json -> json.getInteger("format", 0) == FORMAT)
        .map(json -> Json.readLenient(FencedEntry.class, json));
  }
}
