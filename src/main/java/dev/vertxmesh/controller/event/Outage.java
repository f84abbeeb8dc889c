package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FrequentCauses;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.ControllerMessages.PastOutage;
import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.slf4j.event.Level;

/**
 * Tells the failure of many ranks as one incident. When the broker of 10,000 keys goes away, an
 * operator reads how many are down, since when and why, and then that all are back.
 */
public final class Outage {

  /** The time until the first progress report. It doubles with each further one. */
  private static final long FIRST_REPORT = 5_000;

  /** The last few ranks have causes of their own if none of them returns for this long. */
  private static final long SETTLED = 5_000;

  private static final Cause BEFORE_FAILOVER =
      Cause.of(DetectedBy.POLL, "a cause from before the failover of the controller");

  private final MeshView mesh;
  private final EventPublisher publisher;
  private Optional<Progress> progress = Optional.empty();
  private Optional<PastOutage> past = Optional.empty();

  private static final class Progress {
    private final long since;
    private long nextReport;
    private int peak;

    /** The most frequent cause, and how many ranks were down when it was found. */
    private Optional<Cause> example = Optional.empty();

    private int downAtExample;

    /** The fewest ranks that were missing since there were enough for an outage, and when. */
    private int fewest = FrequentCauses.OUTAGE;

    private long until;

    Progress(long since) {
      this.since = since;
      this.nextReport = since;
    }
  }

  Outage(MeshView mesh, EventPublisher publisher) {
    this.mesh = mesh;
    this.publisher = publisher;
  }

  private static boolean isDown(SlotState slot) {
    return slot.isRestarting() || slot.hasFailed();
  }

  /** Called before the events of a plan are logged. */
  void beforeEvents() {
    progress
        .filter(this::isSettled)
        .ifPresent(over -> end(over, "all but " + over.fewest + " are back"));
    if (progress.isEmpty() && mesh.phase() == Phase.RUNNING && down() >= FrequentCauses.OUTAGE) {
      progress = Optional.of(new Progress(mesh.now()));
      publisher.limitRankLines(true);
    }
  }

  /** Called once the causes of a plan are in the event log. */
  void afterEvents() {
    progress.ifPresent(this::review);
  }

  private int down() {
    return mesh.slots().count(Outage::isDown);
  }

  private boolean isSettled(Progress outage) {
    return outage.fewest < FrequentCauses.OUTAGE && mesh.now() - outage.until >= SETTLED;
  }

  private void review(Progress outage) {
    if (mesh.phase() != Phase.RUNNING) {
      progress = Optional.empty();
      return;
    }
    int down = down();
    outage.peak = Math.max(outage.peak, down);
    // Counting the causes takes a pass over the ranks, so it is repeated only after a growth.
    if (down > outage.downAtExample * 1.25) {
      outage.example = causes().example();
      outage.downAtExample = down;
    }
    int missing =
        down >= FrequentCauses.OUTAGE
            ? down
            : mesh.slots().count(slot -> isDown(slot) || slot.isPending());
    if (missing >= FrequentCauses.OUTAGE) {
      outage.fewest = FrequentCauses.OUTAGE;
    } else if (missing < outage.fewest) {
      onRecovered(outage, missing);
    }
    if (missing == 0) {
      end(outage, mesh.desired().stopped().isEmpty() ? "all are back" : "the others are back");
    } else if (down > 0 && mesh.now() >= outage.nextReport) {
      outage.nextReport = mesh.now() + Math.max(FIRST_REPORT, mesh.now() - outage.since);
      publisher.logOutage(Level.WARN, "outage: " + describe(outage, causes()));
    }
  }

  /** The outage has ended now, unless further ranks return soon. */
  private void onRecovered(Progress outage, int missing) {
    outage.fewest = missing;
    outage.until = mesh.now();
    Instant now = Instant.ofEpochMilli(mesh.scope().scheduler().epochMillis());
    past =
        Optional.of(
            new PastOutage(
                now.minusMillis(outage.until - outage.since),
                now,
                outage.peak,
                outage.example.map(Cause::message).orElse(""),
                outage.example));
  }

  private void end(Progress outage, String result) {
    progress = Optional.empty();
    publisher.limitRankLines(false);
    Duration length = Duration.ofMillis(outage.until - outage.since);
    publisher.logOutage(
        Level.INFO,
        "the outage is over after %s: up to %s %s were down, and %s"
            .formatted(DurationText.formatForDisplay(length), outage.peak, unit(), result));
  }

  /** How many ranks are down, since when and why; empty unless there is an outage. */
  public Optional<String> describe() {
    return progress
        .filter(outage -> !isSettled(outage) && down() > 0)
        .map(outage -> describe(outage, causes()));
  }

  /** The latest outage that has ended. */
  Optional<PastOutage> past() {
    return past;
  }

  private FrequentCauses causes() {
    FrequentCauses causes = publisher.log().causes(mesh.ranks(Outage::isDown));
    int unexplained = down() - (int) causes.total();
    if (unexplained > 0) {
      causes.add(BEFORE_FAILOVER, unexplained);
    }
    return causes;
  }

  private String describe(Progress outage, FrequentCauses causes) {
    Instant since =
        Instant.ofEpochMilli(mesh.scope().scheduler().epochMillis() - (mesh.now() - outage.since));
    return "%s of %s %s are down since %s: %s"
        .formatted(
            down(),
            mesh.desired().wanted().size(),
            unit(),
            since.truncatedTo(ChronoUnit.SECONDS),
            causes);
  }

  private String unit() {
    return mesh.scope().spec().isKeyed()
        ? "keys"
        : mesh.scope().vocabulary().choose("ranks", "replicas");
  }
}
