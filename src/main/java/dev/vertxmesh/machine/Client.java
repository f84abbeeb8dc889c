package dev.vertxmesh.machine;

import java.util.Optional;

/** A client of a server, whose route shows in which network this machine works. */
public interface Client {

  /** The name or address of the server. It may be unknown until a call has succeeded. */
  Optional<String> serverName();
}
