package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * One run of a host, from its start to its exit, as it appears in a voter list.
 *
 * @param seat identifies its voter file: a host that restarts with its disk keeps its vote
 * @param node its Vert.x node id, which is new after each restart
 * @param machine the IP address on which it listens
 * @param lock the file that it keeps locked while it runs; without a disk, its process
 * @param timeoutMs how long its quorum lasts after a confirmation
 */
public record Voter(
    String seat,
    String name,
    String node,
    String machine,
    String lock,
    long timeoutMs,
    Instant startedAt) {

  private static final String DISKLESS_SEAT = "memory:";

  public Voter {
    Objects.requireNonNull(seat, "seat");
    Objects.requireNonNull(name, "name");
    Objects.requireNonNull(node, "node");
    Objects.requireNonNull(machine, "machine");
    Objects.requireNonNull(lock, "lock");
    if (timeoutMs <= 0) {
      throw new IllegalArgumentException("timeout-ms must be positive, not " + timeoutMs);
    }
    Objects.requireNonNull(startedAt, "started-at");
  }

  /** A run of an application host. It stores nothing, so no later run inherits its vote. */
  public static Voter diskless(
      String name, String node, String machine, Duration timeout, Instant startedAt) {
    return new Voter(DISKLESS_SEAT + node, name, node, machine, "", timeout.toMillis(), startedAt);
  }

  /**
   * Adds the id of the running kernel to the seat, before the name of an application. The
   * containers of one machine share it.
   */
  public Voter onKernel(String id) {
    return new Voter(seat + "#" + id, name, node, machine, lock, timeoutMs, startedAt);
  }

  /** False if either kernel is unknown. */
  boolean isOnOtherKernelThan(Voter other) {
    return !kernel().isEmpty() && !other.kernel().isEmpty() && !kernel().equals(other.kernel());
  }

  private String kernel() {
    return seat.split("@", -1)[0].replaceFirst("[^#]*#?", "");
  }

  /** Adds the name of an application to the seat. */
  public Voter of(String application) {
    return application.isEmpty()
        ? this
        : new Voter(seat + "@" + application, name, node, machine, lock, timeoutMs, startedAt);
  }

  /** The name of its application, or "". */
  public String application() {
    int separator = seat.indexOf('@');
    return separator < 0 ? "" : seat.substring(separator + 1);
  }

  public Voter withLock(String other) {
    return new Voter(seat, name, node, machine, other, timeoutMs, startedAt);
  }

  public Duration timeout() {
    return Duration.ofMillis(timeoutMs);
  }

  /** The time between two heartbeats of a host with this quorum timeout. */
  public static Duration heartbeatInterval(Duration timeout) {
    return Duration.ofNanos(timeout.toNanos() / 15);
  }

  /**
   * How long after its last confirmation a host is certainly fenced: the quorum timeout, plus a
   * margin for clock drift and for procs to exit.
   */
  public static Duration fencedAfter(Duration timeout) {
    return timeout.plusNanos(timeout.toNanos() / 5);
  }
}
