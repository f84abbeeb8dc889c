package dev.vertxmesh;

import dev.vertxmesh.protocol.HostMessages;

/** An output stream of a proc. */
public enum LogStream {
  /** Standard output. */
  OUT,
  /** Standard error. */
  ERR;

  HostMessages.LogStream toProtocol() {
    return HostMessages.LogStream.valueOf(name());
  }
}
