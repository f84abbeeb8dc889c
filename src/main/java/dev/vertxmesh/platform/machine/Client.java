package dev.vertxmesh.platform.machine;

import java.util.List;

/** A client of a server, whose route shows in which network this machine works. */
public interface Client {

  /** The names or addresses of the servers. They may be unknown until a call has succeeded. */
  List<String> serverNames();
}
