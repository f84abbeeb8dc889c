package dev.vertxmesh.registry;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.util.List;

/**
 * Instances of a deleted or orphaned mesh that may still run on one host or proc, because their
 * stop was never confirmed.
 *
 * @param host the name of their host; empty on a proc that an application has started
 * @param node the node of that host or proc; empty if their place is not known
 * @param procs their proc ids or, for actors, the ids of the procs that host them
 * @param actors whether they are actors
 * @param standalone whether they are standalone replicas, which can outlive their host
 * @param fenced whether they are killed when their host loses its quorum
 * @param left for how long they may still run. Each host counts this time on its own monotonic
 *     clock, from when it received the remnant, so no two clocks are compared
 */
public record Remnant(
    String host,
    String node,
    List<String> procs,
    boolean actors,
    boolean standalone,
    boolean fenced,
    @JsonProperty("left-ms") Duration left) {

  public Remnant {
    procs = List.copyOf(procs);
  }

  /** Subtracts {@code elapsed} from each remnant's remaining time, and drops the expired ones. */
  public static List<Remnant> after(Duration elapsed, List<Remnant> remnants) {
    return remnants.stream()
        .filter(one -> one.left.compareTo(elapsed) > 0)
        .map(
            one ->
                new Remnant(
                    one.host,
                    one.node,
                    one.procs,
                    one.actors,
                    one.standalone,
                    one.fenced,
                    one.left.minus(elapsed)))
        .toList();
  }
}
