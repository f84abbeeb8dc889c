package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.Exited;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * A file beside the control socket, in which a replica that has outlived its parent records how it
 * exits. Unlike a message, it also reaches a host that starts later. Every method blocks.
 */
public final class ExitReport {

  private final Path file;

  private ExitReport(String socket, String token) {
    this.file = Path.of(socket + "." + Integer.toHexString(token.hashCode()) + ".exit");
  }

  /** The report of the process that has this environment. */
  public static ExitReport of(Map<String, String> environment) {
    return new ExitReport(
        environment.get(ControlSocket.SOCKET_VARIABLE),
        environment.get(ControlSocket.TOKEN_VARIABLE));
  }

  static ExitReport of(ProcessIdentity identity) {
    return new ExitReport(identity.socket(), identity.token());
  }

  /** Writes the report, even on an interrupted thread. */
  public void write(Exited exited) throws IOException {
    try (OutputStream out = new FileOutputStream(file.toFile())) {
      out.write(exited.message().encode().getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns nothing if the report is missing or damaged. */
  Optional<Exited> read() {
    try {
      return ReplicaMessages.read(ControlMessage.decode(Files.readString(file)))
          .filter(Exited.class::isInstance)
          .map(Exited.class::cast);
    } catch (IOException | IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  void delete() {
    file.toFile().delete();
  }
}
