package dev.vertxmesh.node;

import dev.vertxmesh.node.AddressBook.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The JVMs that were registered before this one, and which it is therefore meant to join. It has
 * joined once it has met most of those that run. Meeting one is not enough, because that may be
 * another new JVM with the same wrong keys. Not thread-safe.
 */
final class Seniors {

  private final Set<String> unmet = new HashSet<>();
  private int met;

  Seniors(List<Entry> registered) {
    registered.forEach(entry -> unmet.add(entry.node()));
  }

  /**
   * Returns the addresses of those that this JVM has yet to join. Once it has joined, there are
   * none for good.
   *
   * @param running the entries whose JVMs may be running
   * @param members the nodes of this cluster
   */
  List<String> awaited(List<Entry> running, Set<String> members) {
    met += (int) members.stream().filter(unmet::contains).count();
    unmet.removeAll(members);
    List<String> awaited =
        running.stream().filter(entry -> unmet.contains(entry.node())).map(Entry::address).toList();
    if (awaited.isEmpty() || met > awaited.size()) {
      unmet.clear();
      return List.of();
    }
    return awaited;
  }
}
