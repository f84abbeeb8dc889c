package dev.vertxmesh.node;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The rules for the arbiter's record of addresses, as one JVM applies them in each round.
 *
 * <p>An address is only a hint of where to ask. Whoever writes renews the entries of its whole
 * cluster, and removes those of others that it has not seen renewed. Time is counted in the rounds
 * that have read the record, so neither a clock nor an outage makes an entry expire.
 */
final class AddressBook {

  static final int FORMAT = 1;

  /** After so many rounds, an entry of this cluster is renewed, and that of another one expires. */
  private static final int LIFETIME = 6;

  /** A JVM that still renews its entry after so many rounds is not about to merge. */
  private static final int PATIENCE = 3;

  /** A JVM renews its entry in the round after it sees a newcomer, which may miss one reading. */
  private static final int REPLY_ROUNDS = 2;

  /** Bounds the record if no JVM runs for long enough to see an entry expire. */
  private static final int MAX_STRANGERS = 64;

  /**
   * One run of a JVM.
   *
   * @param address where its Hazelcast member can be reached, as {@code host:port}
   * @param secured whether it has keys
   */
  record Entry(String node, String address, String cluster, boolean secured, long renewal) {
    Entry {
      Objects.requireNonNull(node, "node");
      Objects.requireNonNull(address, "address");
      Objects.requireNonNull(cluster, "cluster");
    }

    Entry renewed() {
      return new Entry(node, address, cluster, secured, renewal + 1);
    }
  }

  /** The record, with the latest renewals last. */
  record Stored(int format, List<Entry> nodes) {
    Stored {
      nodes = List.copyOf(nodes);
    }
  }

  private record Header(int format) {}

  /**
   * What the rounds have shown of an entry.
   *
   * @param idle the rounds since its latest renewal
   * @param apart the rounds for which its JVM has been outside of this cluster
   */
  private record Seen(Entry entry, int idle, int apart) {}

  private final Map<String, Seen> seen = new HashMap<>();
  private final Map<String, Entry> unreachable = new HashMap<>();
  private final Set<String> renewed = new HashSet<>();

  /** The renewals in the latest record, if that lists this JVM. */
  private Map<String, Long> renewals = Map.of();

  /**
   * Reads a record. One that is damaged counts as empty, so the JVMs write it again.
   *
   * @throws ArbiterConfigurationException if it has a newer format
   */
  static List<Entry> parse(String text) {
    try {
      int format = Json.readLenient(Header.class, text).format();
      if (format > FORMAT) {
        throw new ArbiterConfigurationException(
            ("the arbiter's record of addresses has format %s, which is newer than format %s of"
                    + " this release. Upgrade vertx-mesh, or delete the record once no JVM of the"
                    + " newer release runs")
                .formatted(format, FORMAT));
      }
      return Json.readLenient(Stored.class, text).nodes();
    } catch (RequestRejectedException damaged) {
      return List.of();
    }
  }

  static String format(List<Entry> entries) {
    return Json.toText(new Stored(FORMAT, entries));
  }

  /**
   * Notes a record that this JVM has read or written. An entry shows that its JVM has this store
   * only once it is renewed between two records that list this JVM, which no copy of another store
   * does.
   */
  void onRecord(List<Entry> listed, String node) {
    Map<String, Long> now = new HashMap<>();
    listed.forEach(entry -> now.put(entry.node(), entry.renewal()));
    renewed.retainAll(now.keySet());
    if (!now.containsKey(node)) {
      now.clear();
    }
    now.keySet().stream()
        .filter(other -> now.get(other) > renewals.getOrDefault(other, Long.MAX_VALUE))
        .forEach(renewed::add);
    renewals = now;
  }

  /** Whether that JVM has shown that it writes to this store. */
  boolean isRenewed(Entry entry) {
    return renewed.contains(entry.node());
  }

  /** Whether that JVM would have renewed its entry by now, if it ran and had this store. */
  boolean isAbandoned(Entry entry) {
    return !isRenewed(entry) && idle(entry) >= REPLY_ROUNDS;
  }

  /** Begins a round. {@code members} are the nodes of this cluster, including this one. */
  void observe(List<Entry> listed, Set<String> members) {
    Map<String, Seen> before = new HashMap<>(seen);
    seen.clear();
    for (Entry entry : listed) {
      Seen last = before.getOrDefault(entry.node(), new Seen(entry, -1, -1));
      int idle = last.entry().equals(entry) ? last.idle() + 1 : 0;
      int apart = members.contains(entry.node()) ? -1 : last.apart() + 1;
      seen.put(entry.node(), new Seen(entry, idle, apart));
      if (idle == 0 && apart >= PATIENCE) {
        unreachable.put(entry.node(), entry);
      }
    }
    unreachable.keySet().removeIf(node -> members.contains(node) || !seen.containsKey(node));
  }

  /** The JVMs that are running, and stay outside of this cluster. */
  List<Entry> unreachable() {
    return List.copyOf(unreachable.values());
  }

  /**
   * Returns the next record, if one is due. Beside a stranger, that is so in each round, which
   * shows it that this JVM is running.
   */
  Optional<List<Entry>> edit(List<Entry> listed, Entry own, Set<String> members) {
    List<Entry> ours = new ArrayList<>();
    List<Entry> strangers = new ArrayList<>();
    listed.forEach(entry -> (members.contains(entry.node()) ? ours : strangers).add(entry));
    Optional<Entry> stored = ours.stream().filter(one -> one.node().equals(own.node())).findAny();
    if (stored.isEmpty()) {
      ours.add(own);
    } else if (idle(stored.get()) < (strangers.isEmpty() ? LIFETIME : 1)) {
      return Optional.empty();
    }
    strangers.removeIf(entry -> idle(entry) >= LIFETIME);
    List<Entry> next =
        new ArrayList<>(
            strangers.subList(Math.max(0, strangers.size() - MAX_STRANGERS), strangers.size()));
    ours.forEach(entry -> next.add(entry.renewed()));
    return Optional.of(next);
  }

  /** Notes a write of this JVM, so that the next round does not take it for a later renewal. */
  void onWritten(List<Entry> written, String node) {
    written.stream()
        .filter(entry -> entry.node().equals(node))
        .forEach(own -> seen.put(node, new Seen(own, 0, -1)));
  }

  private int idle(Entry entry) {
    Seen known = seen.get(entry.node());
    return known != null && known.entry().equals(entry) ? known.idle() : 0;
  }
}
