package dev.vertxmesh.runtime.arbitration;

import java.util.Objects;
import java.util.Optional;

/**
 * What the JVMs of an application send each other in each round. No tenure depends on it.
 *
 * @param identity as in the sender's entry
 * @param receives whether the pings and answers of the receiver reach the sender
 * @param fit whether the sender reaches the arbiter
 * @param established whether the sender has run for long enough to be relied on
 * @param leaving whether the sender is about to hand its ranks over
 * @param news the serial number of the sender's latest write that the receiver should read at once
 * @param ceiling the ceiling in the sender's latest record
 * @param renewal the sender's latest renewal that any writer may enter
 * @param second whether the sender can use the second record
 */
public record Ping(
    String node,
    String identity,
    boolean receives,
    boolean fit,
    boolean established,
    boolean leaving,
    long news,
    long ceiling,
    long renewal,
    Optional<Boolean> second) {

  public Ping {
    Objects.requireNonNull(node, "node");
    Objects.requireNonNull(identity, "identity");
  }

  boolean usesSecondRecord() {
    return second.orElse(false);
  }
}
