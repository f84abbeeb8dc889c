package dev.vertxmesh.application;

import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.NetworkProblems;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Vertx;
import java.time.Duration;

/**
 * Reports a JVM that stays a standby although it has a cluster manager, which is rarely intended.
 * The record of a JVM that has crashed makes its successor a standby too, but only until it
 * expires.
 */
final class StandbyCheck {

  private static final String SUBJECT = "standby";

  /** Each is a tenth of the quorum timeout, and the entry of a crashed JVM expires after twelve. */
  private static final int QUIET_CHECKS = 15;

  private final Vertx vertx;
  private final NodeQuorum quorum;
  private final NetworkProblems problems;
  private final long timer;
  private int checks;

  StandbyCheck(Vertx vertx, Duration quorumTimeout) {
    this.vertx = vertx;
    this.quorum = NodeQuorum.of(vertx);
    this.problems = NetworkProblems.of(vertx);
    this.timer = vertx.setPeriodic(quorumTimeout.dividedBy(10).toMillis(), due -> check());
  }

  private void check() {
    checks = quorum.isStandby() ? Math.min(checks + 1, QUIET_CHECKS + 1) : 0;
    if (checks == 0) {
      problems.clear(SUBJECT);
    } else if (checks == QUIET_CHECKS && problems.all().isEmpty()) {
      problems.report(
          SUBJECT,
          ("%s. Its calls to singletons, spread verticles and keys therefore fail. It listens at"
                  + " %s. If both should form one cluster, start them with ClusterOptions.arbiter:"
                  + " see docs/application/several-machines.md")
              .formatted(quorum.reason(), Registry.of(vertx).membership().localAddress()));
    }
  }

  void stop() {
    vertx.cancelTimer(timer);
    problems.clear(SUBJECT);
  }
}
