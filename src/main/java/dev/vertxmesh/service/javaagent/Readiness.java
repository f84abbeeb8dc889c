package dev.vertxmesh.service.javaagent;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Infers when an application is ready. Time advances only by the elapsed time given for each round,
 * so a stall of the whole JVM does not count.
 */
final class Readiness {

  /**
   * How long a port must stay open to count. A port that is open for a shorter time may only have
   * been tested for availability.
   */
  private static final Duration MIN_LISTENING_TIME = Duration.ofMillis(50);

  /**
   * How long a listening replica waits for starting verticles. A server whose verticle never
   * completes its start can still serve.
   */
  private static final Duration DEPLOYMENT_WAIT = Duration.ofSeconds(10);

  private static final Duration MIN_UPTIME = Duration.ofSeconds(3);
  private static final Duration MIN_QUIET_TIME = Duration.ofSeconds(2);

  /** A main thread in one of these methods is starting the application, however long it waits. */
  private static final Set<String> STARTING_FRAMES =
      Set.of(
          "org.springframework.context.support.AbstractApplicationContext.refresh",
          "io.quarkus.runner.ApplicationImpl.doStart",
          "io.micronaut.context.DefaultBeanContext.start");

  enum Verdict {
    WAITING,
    READY,
    FAILED
  }

  /**
   * The state of the application in one round.
   *
   * @param listens whether a fixed port is open
   * @param listensAnywhere whether any port is open, fixed or ephemeral
   * @param active whether it loaded a class or finished a startup step since the previous round
   * @param deploying whether a verticle is starting
   * @param initializing whether a framework is starting it
   * @param failed whether a bind, a deployment or the main thread has failed
   * @param deaf whether it could not bind a UDP port, and has taken no other one instead
   * @param unhealthy the failure of the health check, if any
   * @param missingPorts the ports of its predecessor that it may still open
   */
  record Observation(
      boolean listens,
      boolean listensAnywhere,
      boolean active,
      boolean deploying,
      boolean initializing,
      boolean failed,
      boolean deaf,
      Optional<String> unhealthy,
      List<Integer> missingPorts) {}

  private final boolean expectsPort;
  private final boolean hasHealthPath;
  private Duration up = Duration.ZERO;
  private Duration quiet = Duration.ZERO;
  private Duration listeningTime = Duration.ZERO;
  private volatile String waitingFor = "the application is starting";

  Readiness(boolean expectsPort, boolean hasHealthPath) {
    this.expectsPort = expectsPort;
    this.hasHealthPath = hasHealthPath;
  }

  static boolean isInitializing(StackTraceElement[] mainStack) {
    return Arrays.stream(mainStack)
        .anyMatch(
            frame -> STARTING_FRAMES.contains(frame.getClassName() + '.' + frame.getMethodName()));
  }

  /** Returns the latest reason why the application is not ready. Thread-safe. */
  String waitingFor() {
    return waitingFor;
  }

  Verdict judge(Duration elapsed, Observation seen) {
    boolean serves = seen.listens() || (hasHealthPath && seen.listensAnywhere());
    up = up.plus(elapsed);
    quiet = seen.active() || seen.initializing() ? Duration.ZERO : quiet.plus(elapsed);
    listeningTime = serves ? listeningTime.plus(elapsed) : Duration.ZERO;
    boolean settled = quiet.compareTo(MIN_QUIET_TIME) >= 0;
    if (seen.deploying() && listeningTime.compareTo(DEPLOYMENT_WAIT) < 0) {
      String starting = "a verticle has not completed its start";
      return waiting(serves ? seen.unhealthy().orElse(starting) : starting);
    }
    if (seen.deaf()) {
      // Replicas cannot share that port, so nobody would listen once its predecessor has stopped.
      return settled || listeningTime.compareTo(DEPLOYMENT_WAIT) >= 0
          ? Verdict.FAILED
          : Verdict.WAITING;
    }
    if (serves) {
      if (seen.unhealthy().isPresent()) {
        return waiting(seen.unhealthy().get());
      }
      if (!seen.missingPorts().isEmpty() && !seen.failed()) {
        return waiting(
            "the application does not listen on port " + seen.missingPorts().get(0) + " yet");
      }
      // After a failure the servers that did start may be about to close.
      boolean stable = !seen.failed() || settled || listeningTime.compareTo(DEPLOYMENT_WAIT) >= 0;
      return stable && listeningTime.compareTo(MIN_LISTENING_TIME) > 0
          ? Verdict.READY
          : Verdict.WAITING;
    }
    if (seen.failed()) {
      return settled ? Verdict.FAILED : Verdict.WAITING;
    }
    if (hasHealthPath || (expectsPort && !seen.listensAnywhere())) {
      return waiting("the application listens on no port yet");
    }
    return settled && up.compareTo(MIN_UPTIME) >= 0
        ? Verdict.READY
        : waiting("the application is starting");
  }

  private Verdict waiting(String reason) {
    waitingFor = reason;
    return Verdict.WAITING;
  }
}
