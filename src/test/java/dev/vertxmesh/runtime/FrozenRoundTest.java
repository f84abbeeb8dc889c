package dev.vertxmesh.runtime;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The JVM freezes while a periodic task runs, and not while it waits. */
class FrozenRoundTest {

  private final List<String> expired = new ArrayList<>();
  private Duration frozen = Duration.ZERO;
  private final ManualScheduler scheduler =
      new ManualScheduler() {
        @Override
        public Duration now() {
          return super.now().plus(frozen);
        }
      };

  @Test
  void nextRoundIsLateByTheFreeze() {
    List<Duration> lateness = new ArrayList<>();
    new PeriodicTask(
            scheduler,
            () -> ofSeconds(1),
            (due, now) -> {
              lateness.add(now.minus(due));
              frozen = ofSeconds(30);
            })
        .start();

    scheduler.run(3);

    assertThat(lateness).containsExactly(Duration.ZERO, ofSeconds(30), Duration.ZERO);
  }

  @Test
  void leaseGetsItsGraceOnce() {
    freezeWhileALeaseExpires(true, ofSeconds(60));

    scheduler.run(5);
    assertThat(expired).containsExactly("short");

    scheduler.run(10);
    assertThat(expired).containsExactly("short", "long");
  }

  @Test
  void withoutGraceARenewalThatHasWaitedGainsNothingFromTheFreeze() {
    LeaseMonitor leases = freezeWhileALeaseExpires(false, ofSeconds(9));

    leases.grant("long", "controller", 1, ofSeconds(20));

    assertThat(leases.deadline("long"))
        .as("from the next check's due time")
        .contains(ofSeconds(35));
  }

  /** The freeze begins at 10 s. From then on, the checks are 5 s apart. */
  private LeaseMonitor freezeWhileALeaseExpires(boolean grace, Duration freeze) {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.lease-grace", String.valueOf(grace))));
    LeaseMonitor leases =
        new LeaseMonitor(
            scheduler,
            settings,
            "p1",
            lease -> {
              expired.add(lease.mesh());
              frozen = freeze;
            });
    leases.grant("short", "controller", 1, ofSeconds(8));
    leases.grant("long", "controller", 1, ofSeconds(20));
    scheduler.run(10);
    assertThat(expired).containsExactly("short");
    return leases;
  }
}
