package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;

/**
 * Identifies a launched process for a later run of its host. A pid alone does not, because the
 * kernel reuses it.
 *
 * @param token the secret in its environment, with which it connects
 * @param socket the control socket that it connects to
 * @param bootId changes with each boot of the machine
 * @param pid 0 until it has been started
 * @param startTicks its start time, in clock ticks since that boot
 */
public record ProcessIdentity(
    String token, String socket, String bootId, long pid, long startTicks, Instant startedAt) {

  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  public ProcessIdentity {
    Objects.requireNonNull(token, "token");
    Objects.requireNonNull(socket, "socket");
    Objects.requireNonNull(bootId, "boot-id");
    Objects.requireNonNull(startedAt, "started-at");
  }

  /** Identifies a process that is about to be started. Blocks. */
  static ProcessIdentity beforeStart(String token, Path socket) {
    return new ProcessIdentity(token, socket.toString(), currentBootId(), 0, 0, Instant.now());
  }

  /** Adds the pid and the start time of the process. Blocks. */
  ProcessIdentity startedAs(long started) {
    return new ProcessIdentity(
        token, socket, bootId, started, ProcessGroup.start(started), Instant.now());
  }

  /** Whether the process was started since the last boot of this machine. Blocks. */
  public boolean isOfThisBoot() {
    return bootId.equals(currentBootId());
  }

  /** Whether the process with this pid is the one that was launched. Blocks. */
  public boolean isRunning() {
    return isOfThisBoot() && hasPid() && ProcessGroup.hasToken(pid, token);
  }

  /** Whether a host listens on its control socket; that host may be frozen. Blocks. */
  public boolean hasHost() {
    return ControlSocketServer.isServed(Path.of(socket));
  }

  /** Whether the pid still belongs to the process. Call {@link #isRunning} first. Blocks. */
  boolean hasPid() {
    return ProcessGroup.isRunningSince(pid, startTicks);
  }

  private static String currentBootId() {
    try {
      return Files.readString(BOOT_ID).strip();
    } catch (IOException unknown) {
      return "";
    }
  }

  /** Omits the token. */
  @Override
  public String toString() {
    return "pid " + pid;
  }
}
