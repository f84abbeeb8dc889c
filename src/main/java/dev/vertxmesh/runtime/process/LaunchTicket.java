package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/**
 * Distinguishes the JVM that a host launched from its descendants, which inherit its environment
 * and may copy its options. The pid cannot, because {@code mesh.host.java} may be a script.
 *
 * <p>The ticket is an empty file. The launched JVM deletes it before it runs application code, and
 * a file can be deleted only once.
 */
public final class LaunchTicket {
  /** The environment variable that holds the path of the ticket. */
  public static final String VARIABLE = "MESH_LAUNCH_TICKET";

  private final Path file;

  /** Names a new ticket beside the control socket, without creating it. */
  LaunchTicket(Path socket) {
    this.file = socket.resolveSibling(UUID.randomUUID() + ".ticket");
  }

  /** Creates the ticket, and names it in the environment of a process. Blocks. */
  void issue(Map<String, String> environment) throws IOException {
    environment.put(VARIABLE, Files.createFile(file).toString());
  }

  /** Removes the ticket if no JVM has redeemed it. Blocks. */
  void withdraw() {
    file.toFile().delete();
  }

  /**
   * Returns false if another JVM has redeemed the ticket that the environment names. Call it once
   * in a JVM. Blocks.
   */
  public static boolean redeem(Map<String, String> environment) {
    String ticket = environment.get(VARIABLE);
    try {
      return ticket == null || Files.deleteIfExists(Path.of(ticket));
    } catch (IOException undeletable) {
      // A sandbox may make the directory read-only. The launched JVM must still start there.
      return Files.exists(Path.of(ticket));
    }
  }
}
