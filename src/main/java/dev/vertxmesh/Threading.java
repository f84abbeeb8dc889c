package dev.vertxmesh;

import dev.vertxmesh.protocol.ProcMessages.SpawnActors;

/** The threads that actors run on. */
public enum Threading {
  /** An event loop, which actors must not block. */
  EVENT_LOOP,
  /** Worker threads, one at a time: they may block. */
  WORKER,
  /** Virtual threads, on which they may await futures. Their procs need Java 21 or later. */
  VIRTUAL_THREAD;

  SpawnActors.Threading toProtocol() {
    return SpawnActors.Threading.valueOf(name());
  }
}
