package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Takes a replica out of service: closes its ports, and waits for its connections. */
public final class Drain {

  private static final Duration POLL = Duration.ofMillis(50);

  /** How long an idle connection may still send a request. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  /** The connections of one kind of server. */
  public interface Participant {

    /**
     * Advances the drain, and returns whether all connections are closed.
     *
     * @param lingerPolls the number of polls without traffic after which a connection is idle
     * @param left the time until the drain times out
     */
    boolean poll(int lingerPolls, Duration left);

    int openRequests();
  }

  private Drain() {}

  /**
   * Drains the replica, blocking for at most {@code timeout}. Returns the number of requests still
   * open.
   *
   * @param superseded whether a later drain is waiting to take over
   */
  static synchronized int run(Replica replica, Duration timeout, BooleanSupplier superseded) {
    long start = System.nanoTime();
    Duration linger = LINGER.compareTo(timeout.dividedBy(2)) < 0 ? LINGER : timeout.dividedBy(2);
    int lingerPolls = (int) linger.dividedBy(POLL);
    replica.ports().withdraw();
    Hooks.beginDrain();
    while (true) {
      Duration left = timeout.minusNanos(System.nanoTime() - start);
      if (left.isNegative() || superseded.getAsBoolean()) {
        return replica.conversations().openRequests()
            + replica.participants().stream().mapToInt(Participant::openRequests).sum();
      }
      // The first pause lets connections that were just accepted become known.
      LockSupport.parkNanos(POLL.toNanos());
      boolean done = replica.conversations().poll(lingerPolls);
      for (Participant participant : replica.participants()) {
        done &= participant.poll(lingerPolls, left);
      }
      if (done) {
        return 0;
      }
    }
  }
}
