package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;

/** The event loop monitor's view of the actors of one spawn. */
interface WatchedSpawn {

  SpawnActors request();

  Subject subject(int rank);

  /** Fails the actor of that rank, because it blocks its thread. */
  void onHang(int rank, MeshEvent timeout);
}
