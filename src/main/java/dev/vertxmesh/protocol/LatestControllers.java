package dev.vertxmesh.protocol;

import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the latest controller of each mesh, so that an agent rejects its predecessors, which may
 * have been frozen or partitioned.
 */
public final class LatestControllers {

  private final Map<String, Term> terms = new HashMap<>();

  /**
   * Refuses a request of a controller that was replaced.
   *
   * @param takeovers the header {@value Headers#TAKEOVERS}; null from the first controller of a
   *     mesh
   */
  public void require(Object request, String takeovers) {
    if (request instanceof SpawnProcs spawn) {
      require(spawn.mesh(), spawn.epoch(), takeovers);
    } else if (request instanceof SpawnActors spawn) {
      require(spawn.mesh(), spawn.epoch(), takeovers);
    } else if (request instanceof StopRanks stop) {
      require(stop.mesh(), stop.epoch(), takeovers);
    } else if (request instanceof GetStates query && query.renewal().isPresent()) {
      require(query.mesh(), query.renewal().get().epoch(), takeovers);
    }
  }

  private void require(String mesh, long epoch, String takeovers) {
    Term sender = new Term(epoch, takeovers == null ? 0 : Long.parseLong(takeovers));
    if (terms.getOrDefault(mesh, sender).compareTo(sender) > 0) {
      throw ErrorCode.STALE_EPOCH.because(
          "another host has taken over the controller of mesh '" + mesh + "'");
    }
    if (sender.takeovers() > 0) {
      terms.put(mesh, sender);
    }
  }
}
