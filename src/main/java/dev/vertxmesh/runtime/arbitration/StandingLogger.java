package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.ReplyFailures;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes one line for each change that the application's author should know of. */
final class StandingLogger {

  private static final Logger LOG = LoggerFactory.getLogger(ArbiterQuorum.class);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final String name;
  private final Timing timing;
  private State state = State.WAITING;
  private Optional<Duration> nextWarning = Optional.empty();
  private ArbiterRecord record = ArbiterRecord.ABSENT;
  private boolean repairing;
  private boolean refusalLogged;

  private enum State {
    WAITING,
    DOUBTING,
    STANDBY,
    HOLDING
  }

  StandingLogger(String name, Timing timing) {
    this.name = name;
    this.timing = timing;
  }

  void onStanding(Standing standing, RecordHistory history) {
    if (history.needsRepair() && !repairing) {
      LOG.warn("the arbiter's record was deleted or restored; {} writes it again", name);
    }
    repairing = history.needsRepair();
    if (standing.holds() && !standing.record.roster().equals(record.roster())) {
      record.members().stream()
          .filter(member -> !standing.isMember(member.node()))
          .forEach(member -> LOG.info("the application continues without {}", member.name()));
    }
    record = standing.record;
    State before = state;
    state = stateOf(standing, history);
    if (state == before) {
      return;
    }
    if (state == State.HOLDING) {
      LOG.info("the arbiter has admitted {}", name);
    } else if (before == State.HOLDING) {
      LOG.warn("{} stops its singletons and spread verticles: {}", name, standing.obstacle());
    } else if (state != State.WAITING) {
      LOG.info("{}", standing.obstacle());
    }
  }

  private static State stateOf(Standing standing, RecordHistory history) {
    if (standing.holds()) {
      return State.HOLDING;
    }
    if (standing.standby) {
      return State.STANDBY;
    }
    return history.isDoubted() ? State.DOUBTING : State.WAITING;
  }

  /** Warns of a misconfiguration at once, and of an outage once it has lasted for a while. */
  void onCycle(Optional<Throwable> failure, Duration now) {
    if (failure.isEmpty()) {
      nextWarning = Optional.empty();
      return;
    }
    boolean isPermanent = failure.get() instanceof ArbiterConfigurationException;
    Duration due = nextWarning.orElse(isPermanent ? now : now.plus(timing.recent()));
    if (now.compareTo(due) >= 0) {
      LOG.warn("the arbiter is unavailable: {}", ReplyFailures.describe(failure.get()));
      due = now.plus(WARNING_INTERVAL);
    }
    nextWarning = Optional.of(due);
  }

  void onSecondRecordRefused(Throwable failure) {
    if (!refusalLogged) {
      refusalLogged = true;
      LOG.warn(
          "{} cannot use the arbiter's second record, without which each renewal carries the state"
              + " of all jobs: {}",
          name,
          ReplyFailures.describe(failure));
    }
  }

  void onSecondRecordReplaced() {
    LOG.warn("the arbiter's second record was deleted or restored; {} has written it again", name);
  }

  void onSecondRecordLost() {
    LOG.warn(
        "the arbiter's second record was deleted or restored. Jobs lose the claims and pauses that"
            + " no running JVM knows: check which of them should be paused");
  }

  void onChannelFailure(Throwable failure) {
    LOG.warn("{} cannot receive the heartbeats of the other JVMs", name, failure);
  }

  void onLeftUnrecorded(String why) {
    LOG.warn(
        "the arbiter has not recorded that {} leaves, so the other JVMs wait {} s for it: {}",
        name,
        timing.expiry().toSeconds(),
        why);
  }
}
