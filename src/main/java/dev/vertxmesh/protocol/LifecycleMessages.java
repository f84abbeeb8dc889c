package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;

/** The messages of a proc agent about actors that have terminated. */
public final class LifecycleMessages {

  private LifecycleMessages() {}

  /**
   * Proc agent → controller: which of these ranks start again on this proc? The agent keeps their
   * inboxes.
   *
   * @param incarnation the one that has terminated
   */
  public record FindSuccessors(
      String mesh, long epoch, String proc, Ranks ranks, long incarnation) {

    public FindSuccessors {
      NameRules.require("mesh", mesh);
      NameRules.require("proc", proc);
      ranks = Checks.someRanks(ranks);
    }
  }

  /** Controller → proc agent: the ranks whose successors may start on that proc. */
  public record Successors(Ranks here) {

    public Successors {
      here = Checks.orElse(here, Ranks.none());
    }
  }

  /**
   * Proc agent → controller: casts were dropped, or an instance was abandoned.
   *
   * @param epoch of the actor mesh that the event names
   */
  public record Incident(long epoch, MeshEvent event) {

    public Incident {
      event = Checks.require("event", event);
    }
  }
}
