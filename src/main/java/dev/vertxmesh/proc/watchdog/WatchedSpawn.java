package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;

/** The actors of one spawn, as reports name them. */
interface WatchedSpawn {

  SpawnActors request();

  Subject subject(int rank);

  /** Fails the actor of that rank, because it blocks its thread. */
  void onHang(int rank, MeshEvent timeout);
}
