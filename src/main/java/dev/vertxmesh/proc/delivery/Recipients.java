package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import java.util.Optional;

/** The actors of one mesh on this proc, as the router sees them. */
public interface Recipients {

  Ranks ranks();

  /** Whether the local ones of these ranks run, like all that have started together with them. */
  boolean isUndisturbed(Ranks ranks);

  /** Whether this rank is on this proc, and running. */
  boolean isRunning(int rank);

  StateReport report(Ranks ranks);

  /** The inbox address of a local rank. */
  String address(int rank);

  /** The id of the key of a local rank; empty in a mesh without keys. */
  Optional<String> keyId(int rank);

  Lifecycle<Envelope> lifecycle(int rank);

  /** The ranks whose next instances must first get the inboxes of their predecessors. */
  Ranks inheriting();

  /** The capacity of each rank's inbox. */
  int inbox();

  /** If a rank is draining, makes it wait for what it gets in this turn, and returns true. */
  boolean extendDrain(int rank);

  /** Called when a stopping actor has answered its last open ask. */
  void onAnswer();
}
