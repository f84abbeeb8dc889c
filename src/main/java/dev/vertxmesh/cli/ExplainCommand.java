package dev.vertxmesh.cli;

import static dev.vertxmesh.node.HostNode.clusterProperty;
import static dev.vertxmesh.settings.MeshSettings.HANG_TIMEOUT;
import static dev.vertxmesh.settings.MeshSettings.ORPHAN_TIMEOUT;
import static dev.vertxmesh.settings.MeshSettings.QUORUM_TIMEOUT;
import static dev.vertxmesh.settings.MeshSettings.SUPERVISION_POLL_FREQUENCY;

import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh explain}. */
@Command(
    name = "explain",
    description = {
      "Shows the worst-case detection and failover times for the current settings.",
      "The exit code is 2 if settings contradict each other; no host starts with those."
    },
    footer = "  ${COMMAND-FULL-NAME} --set mesh.hang-timeout=5s")
final class ExplainCommand extends MeshCommand.NodeCommand {
  /** The allowance for delivering and handling messages on healthy machines and networks. */
  private static final Duration MESSAGE_DELAY = Duration.ofSeconds(1);

  @Option(names = "--json", description = "Prints JSON.")
  private boolean json;

  /**
   * The worst-case detection time of a fault.
   *
   * @param within zero if a setting disables the detection
   * @param formula the sum, in terms of setting names
   */
  record Bound(String fault, Duration within, String formula, String how) {

    private static Bound of(String fault, Duration detectionTime, String formula, String how) {
      Duration within = detectionTime.isZero() ? detectionTime : detectionTime.plus(MESSAGE_DELAY);
      return new Bound(fault, within, formula + " + 1s for messages", how);
    }

    JsonObject json() {
      JsonObject json = new JsonObject().put("fault", fault).put("within-ms", within.toMillis());
      return json.put("formula", formula).put("how", how);
    }
  }

  @Override
  ExitCode run() {
    Settings settings = settings();
    List<Bound> bounds =
        List.of(
            ofVerticle(settings),
            ofProc(settings),
            ofLoop(settings),
            ofHost(settings),
            ofFastFailover(settings),
            ofLeaseFailover(settings));
    if (json) {
      console.json(bounds.stream().map(Bound::json).toList());
    } else {
      for (Bound bound : bounds) {
        String within =
            bound.within().isZero() ? "never" : DurationText.formatForDisplay(bound.within());
        console.line(console.paint(Console.Colour.BOLD, bound.fault() + ": " + within));
        console.line("    = " + bound.formula());
        console.line("    " + bound.how());
      }
    }
    settings.requireSound();
    return ExitCode.OK;
  }

  private static Bound ofVerticle(Settings settings) {
    String how = "Its proc reports it at once; if that message is lost, the next poll finds it.";
    return ofPoll("an exception escapes in a verticle", how, settings);
  }

  static Bound ofProc(Settings settings) {
    String how = "Its host reports it at once; if that message is lost, the next poll finds it.";
    return ofPoll("a proc is killed", how, settings);
  }

  /**
   * The bound for a fault that polling detects. A controller polls at least three times per lease.
   */
  private static Bound ofPoll(String fault, String how, Settings settings) {
    Duration poll = settings.get(SUPERVISION_POLL_FREQUENCY);
    Duration third = settings.get(ORPHAN_TIMEOUT).dividedBy(3);
    return third.isZero() || poll.compareTo(third) <= 0
        ? Bound.of(fault, poll, nameAndValue(SUPERVISION_POLL_FREQUENCY, settings), how)
        : Bound.of(fault, third, "1/3 of " + nameAndValue(ORPHAN_TIMEOUT, settings), how);
  }

  /** The bound for a blocked event loop or a frozen proc. */
  static Bound ofLoop(Settings settings) {
    Duration detectionTime = settings.get(HANG_TIMEOUT).multipliedBy(3).dividedBy(2);
    String how = "Its proc finds the blocked loop, and names the actor with its stack.";
    String formula = "3/2 of " + nameAndValue(HANG_TIMEOUT, settings);
    return Bound.of("an event loop hangs", detectionTime, formula, how);
  }

  private static Bound ofHost(Settings settings) {
    int detectionTime = clusterProperty(settings, "hazelcast.max.no.heartbeat.seconds", 60);
    int heartbeat = clusterProperty(settings, "hazelcast.heartbeat.interval.seconds", 5);
    return Bound.of(
        "a host is lost",
        Duration.ofSeconds(detectionTime + heartbeat),
        "hazelcast.max.no.heartbeat.seconds = "
            + detectionTime
            + " + a heartbeat of "
            + heartbeat
            + "s",
        "The cluster removes the unreachable member; if only its JVM is killed, it does so"
            + " at once.");
  }

  /**
   * The bound for a fast failover. A lost host is fenced once it has left the cluster and its
   * quorum has expired.
   */
  private static Bound ofFastFailover(Settings settings) {
    Duration timeout = settings.get(QUORUM_TIMEOUT);
    Duration expired = Voter.fencedAfter(timeout).plus(Voter.heartbeatInterval(timeout));
    return new Bound(
        "its singletons and controllers start elsewhere",
        Collections.max(List.of(expired.plus(MESSAGE_DELAY), ofHost(settings).within())),
        "the later of 'a host is lost' and 6/5 of "
            + nameAndValue(QUORUM_TIMEOUT, settings)
            + " + a heartbeat + 1s for messages",
        "The host has killed its procs with fast failover by then; add the start of a JVM.");
  }

  private static Bound ofLeaseFailover(Settings settings) {
    Duration lease = settings.get(ORPHAN_TIMEOUT);
    Duration wait =
        lease.plus(Collections.max(List.of(lease.dividedBy(2), Duration.ofSeconds(15))));
    return new Bound(
        "its other stop-first procs start elsewhere",
        lease.isZero() ? lease : ofFastFailover(settings).within().plus(wait),
        "the time above + " + nameAndValue(ORPHAN_TIMEOUT, settings) + " + a margin",
        "Their leases have expired by then; `mesh hosts forget` skips the wait.");
  }

  private static String nameAndValue(Setting<Duration> setting, Settings settings) {
    return setting.name() + " = " + settings.text(setting);
  }
}
