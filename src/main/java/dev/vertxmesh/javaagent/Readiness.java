package dev.vertxmesh.javaagent;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Infers when an application is ready. Time advances only by what the caller passes in each round,
 * so a stall of the whole JVM does not count.
 */
final class Readiness {

  /**
   * How long a port must stay open to count. A port that is open for a shorter time may only have
   * been tested for availability.
   */
  private static final Duration LISTENING = Duration.ofMillis(50);

  /**
   * How long a listening replica waits for starting verticles. A server whose verticle never
   * completes its start can still serve.
   */
  private static final Duration DEPLOYMENT_WAIT = Duration.ofSeconds(10);

  private static final Duration STAYED_UP = Duration.ofSeconds(3);
  private static final Duration QUIET = Duration.ofSeconds(2);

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
   * What one round has seen.
   *
   * @param listens whether a port is open that the application chose by its number
   * @param listensAnywhere whether any port is open
   * @param active whether it loaded a class, or a step of its start ended
   * @param deploying whether a verticle is starting
   * @param initializing whether a framework is starting it
   * @param failed whether a bind, a deployment or the main thread has failed
   * @param unhealthy why the health path, if there is one, does not pass
   * @param missingPorts the ports of its predecessor that it may still open
   */
  record Observation(
      boolean listens,
      boolean listensAnywhere,
      boolean active,
      boolean deploying,
      boolean initializing,
      boolean failed,
      Optional<String> unhealthy,
      List<Integer> missingPorts) {}

  private final boolean expectsPort;
  private final boolean hasHealthPath;
  private Duration up = Duration.ZERO;
  private Duration quiet = Duration.ZERO;
  private Duration listening = Duration.ZERO;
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

  /** Why the latest verdict was to wait; from any thread. */
  String waitingFor() {
    return waitingFor;
  }

  Verdict judge(Duration passed, Observation seen) {
    boolean serves = seen.listens() || (hasHealthPath && seen.listensAnywhere());
    up = up.plus(passed);
    quiet = seen.active() || seen.initializing() ? Duration.ZERO : quiet.plus(passed);
    listening = serves ? listening.plus(passed) : Duration.ZERO;
    boolean settled = quiet.compareTo(QUIET) >= 0;
    if (seen.deploying() && listening.compareTo(DEPLOYMENT_WAIT) < 0) {
      return waiting(
          seen.unhealthy().filter(any -> serves).orElse("a verticle has not completed its start"));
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
      boolean lasts = !seen.failed() || settled || listening.compareTo(DEPLOYMENT_WAIT) >= 0;
      return lasts && listening.compareTo(LISTENING) > 0 ? Verdict.READY : Verdict.WAITING;
    }
    if (seen.failed()) {
      return settled ? Verdict.FAILED : Verdict.WAITING;
    }
    if (hasHealthPath || (expectsPort && !seen.listensAnywhere())) {
      return waiting("the application listens on no port yet");
    }
    return settled && up.compareTo(STAYED_UP) >= 0
        ? Verdict.READY
        : waiting("the application is starting");
  }

  private Verdict waiting(String reason) {
    waitingFor = reason;
    return Verdict.WAITING;
  }
}
