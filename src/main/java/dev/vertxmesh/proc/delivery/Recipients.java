package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AgentMessages.StateReport;

/** The actors of one mesh on this proc, as the router sees them. */
public interface Recipients {

  Ranks ranks();

  boolean isAllRunning();

  StateReport report(Ranks ranks);

  /** The address from which a rank that is here consumes what it is sent. */
  String address(int rank);

  /** How many messages may wait for each rank. */
  int inbox();

  /** An actor has answered its last open ask. */
  void onAnswer();
}
