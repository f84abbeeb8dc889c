package dev.vertxmesh.host.state;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The host's interface to a standalone replica, which has a Java agent instead of a proc agent. */
public interface Replica {

  /** Completes with the proc's address once the application serves; fails if it will not. */
  Future<String> start();

  /** Asks the application to finish its requests within {@code drain}, and then to exit. */
  Future<Void> stop(String reason, Duration drain);

  /**
   * Notifies the Java agent that this host has claimed the replica, and of how long to wait for the
   * host's next run if this one exits.
   */
  void claim(Duration wait);

  /** The reason for the stop, if an earlier run of this host has asked the replica to stop. */
  Optional<String> earlierStop();

  /** Renews the lease on behalf of a controller that is failing over. */
  void renewLease();

  /** Why its application could not start, if its Java agent has seen that. */
  Optional<Cause> startFailure();

  /** The ports on which its application was last known to listen, before any stop. */
  List<Integer> ports();

  /** As {@link #ports}, but asks a running replica first. */
  Future<List<Integer>> currentPorts();

  /** Whether it has become ready in the version that {@code other} starts. */
  boolean wasReadyAs(SpawnProcs other);

  /** How many requests outlasted its stop timeout. */
  int interrupted();

  /** Consumes a control message if it is a note from the Java agent, and returns whether it was. */
  boolean tryHandle(ControlMessage message);
}
