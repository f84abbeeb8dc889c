package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AgentMessages.StateReport;

/** The actors of one mesh on this proc, as the router sees them. */
public interface Recipients {

  Ranks ranks();

  boolean isAllRunning();

  StateReport report(Ranks ranks);

  /** The inbox address of a local rank. */
  String address(int rank);

  /** The capacity of each rank's inbox. */
  int inbox();

  /** An actor has answered its last open ask. */
  void onAnswer();
}
