package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;

/** The event loop monitor's view of the actors of one spawn. */
interface WatchedSpawn {

  SpawnActors request();

  Subject subject(int rank);

  /**
   * Whether the actor is an application's own verticle, and still starting. As on plain Vert.x,
   * blocking is then only a warning. Its controller limits the time of the start.
   */
  boolean mayBlock(int rank);

  /** Fails the actor of that rank, because it blocks its thread. */
  void onHang(int rank, MeshEvent timeout);
}
