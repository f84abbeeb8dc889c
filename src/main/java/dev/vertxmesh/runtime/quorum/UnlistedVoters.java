package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Remembers the voters that a JVM has met before its list had them. Such a voter may have taken
 * this JVM for a member that only calls, and founded a cluster without its vote. If it is then cut
 * off, it counts as listed until the list has caught up.
 */
public final class UnlistedVoters {

  private final Duration maxLag;
  private final Map<String, Meeting> meetings = new HashMap<>();

  private record Meeting(String machine, Duration time, boolean wasListed) {}

  public UnlistedVoters(Duration quorumTimeout) {
    this.maxLag = quorumTimeout.multipliedBy(NodeList.MAX_LAG_TIMEOUTS);
  }

  /**
   * Returns the list with the addresses of those voters added.
   *
   * @param voters the machines of the members that vote now, by node
   */
  public synchronized List<ListedAddress> addTo(
      List<ListedAddress> list, Map<String, String> voters, Duration now) {
    voters.forEach((node, machine) -> meetings.putIfAbsent(node, new Meeting(machine, now, false)));
    meetings.replaceAll(
        (node, met) ->
            list.stream().anyMatch(address -> address.mayHave(node, met.machine()))
                ? new Meeting(met.machine(), met.time(), true)
                : met);
    List<ListedAddress> all = new ArrayList<>(list);
    for (String node : List.copyOf(meetings.keySet())) {
      Meeting met = meetings.get(node);
      if (voters.containsKey(node)) {
        continue;
      }
      if (met.wasListed() || now.compareTo(met.time().plus(maxLag)) > 0) {
        meetings.remove(node);
      } else {
        all.add(new ListedAddress(met.machine(), Set.of(met.machine()), false, Set.of(), Set.of()));
      }
    }
    return all;
  }
}
