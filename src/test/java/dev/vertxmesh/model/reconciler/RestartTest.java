package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Plan.Announcement;
import dev.vertxmesh.model.reconciler.Plan.Failure;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("what follows a termination, a stop or a restart request")
class RestartTest {

  private static final Restart ONCE = Restart.onFailure().atMost(1, Duration.ofMinutes(1));
  private static final Ranks ONE = Ranks.of(1);

  private MeshFixture mesh = MeshFixture.actors(4, Restart.onFailure());

  @Test
  @DisplayName(
      "a failed rank restarts in place without storing the plan, and its downtime is announced")
  void inPlace() {
    mesh.fail(ONE);
    assertThat(mesh.starts()).isEqualTo(ONE);
    assertThat(mesh.plan.durable()).isFalse();
    assertThat(mesh.ends)
        .extracting(end -> end.event().next())
        .containsExactly(Optional.of(Next.RESTARTING));

    mesh.after(1_000);
    mesh.run(ONE);
    assertThat(mesh.incarnations()).containsExactly(1L, 2L, 1L, 1L);
    assertThat(mesh.announcements)
        .containsExactly(
            new Announcement(Kind.RESTARTING, ONE, "restart 1 of at most 5/1m, at once", -1, false),
            new Announcement(Kind.RESTARTED, ONE, "down for 1s", 1_000, false));
  }

  @Test
  @DisplayName("a rank waits for its back-off, and the plan wakes up at its end")
  void backOff() {
    mesh.fail(ONE);
    mesh.fail(ONE);
    assertThat(mesh.plan.wakeUp()).isEqualTo(mesh.now + 1_000);
    assertThat(mesh.waiting()).singleElement().asString().startsWith("back-off: restart 2 of");
    mesh.after(999);
    assertThat(mesh.plannedSteps()).isEmpty();
    mesh.after(1);
    assertThat(mesh.starts()).isEqualTo(ONE);
  }

  @Test
  @DisplayName("ranks that fail together each have their own limit")
  void ownLimits() {
    mesh = MeshFixture.actors(4, ONCE);
    mesh.fail(ONE);
    mesh.settle();
    mesh.fail(Ranks.range(0, 4));
    assertThat(mesh.ranks(Outcome.GIVEN_UP)).isEqualTo(ONE);
    assertThat(mesh.starts()).isEqualTo(Ranks.of(0, 2, 3));
    assertThat(mesh.events()).contains("GAVE_UP 1", "RESTARTING 0,2-3");
  }

  @Test
  @DisplayName("a rank that has reached its limit stays down, and is not reported again")
  void givenUp() {
    mesh = MeshFixture.actors(4, ONCE);
    mesh.fail(ONE);
    mesh.fail(ONE);
    mesh.after(3_600_000);
    mesh.fail(ONE);
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.events()).containsExactly("RESTARTING 1", "GAVE_UP 1");
    assertThat(mesh.ends)
        .extracting(end -> end.event().next().orElseThrow())
        .containsExactly(Next.RESTARTING, Next.FINAL);
  }

  @Test
  @DisplayName("a rank that hangs in its start, or is in back-off, holds up no other")
  void independent() {
    mesh.fail(ONE);
    mesh.fail(Ranks.of(2));
    mesh.run(Ranks.of(2));
    assertThat(mesh.events()).endsWith("RESTARTED 2");

    mesh.fail(ONE);
    mesh.fail(Ranks.of(3));
    assertThat(mesh.starts()).isEqualTo(Ranks.of(3));
  }

  @Test
  @DisplayName("all ranks that fail together start together, in one step")
  void together() {
    mesh = MeshFixture.actors(100, Restart.onFailure());
    mesh.fail(Ranks.range(0, 100));
    assertThat(mesh.plannedSteps()).extracting(Placed::ranks).containsExactly(Ranks.range(0, 100));
  }

  @ParameterizedTest(name = "{0}: {1} by {2} is {3}")
  @CsvSource({
    "never,      FAILED,  ESCAPE,  FAILED",
    "never,      STOPPED, SELF,    FINISHED",
    "never,      STOPPED, LEASE,   FAILED",
    "never,      STOPPED, REQUEST, FAILED",
    "on-failure, FAILED,  ESCAPE,  NONE",
    "on-failure, TIMEOUT, PING,    NONE",
    "on-failure, STOPPED, LEASE,   NONE",
    "on-failure, STOPPED, SELF,    FINISHED",
    "on-failure, TIMEOUT, REQUEST, FAILED",
    "always,     FAILED,  ESCAPE,  NONE",
    "always,     STOPPED, SELF,    NONE",
    "always,     TIMEOUT, REQUEST, FAILED"
  })
  @DisplayName("the policy covers failures, and with 'always' also ranks that finish")
  void covered(String policy, Status status, DetectedBy detected, Outcome outcome) {
    mesh = MeshFixture.actors(4, Restart.parse(policy));
    mesh.end(ONE, status, detected, "over");
    assertThat(mesh.slot(1).outcome()).isEqualTo(outcome);
    assertThat(mesh.starts()).isEqualTo(outcome == Outcome.NONE ? ONE : Ranks.none());
    assertThat(mesh.slot(1).isIntentionallyDown())
        .as("no longer desired")
        .isEqualTo(outcome == Outcome.FINISHED);
  }

  @Test
  @DisplayName("a stop wins over a restart, during the back-off and during the start")
  void stopWins() {
    mesh.fail(Ranks.of(1, 2));
    mesh.fail(ONE);
    mesh.stop(Ranks.of(1, 2));
    assertThat(mesh.stops()).isEqualTo(Ranks.of(2));

    mesh.fail(Ranks.of(2));
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.ranks(Outcome.STOPPED)).isEqualTo(Ranks.of(1, 2));
    assertThat(mesh.events()).endsWith("GAVE_UP 1-2");
  }

  @Test
  @DisplayName("a rank that has reached its limit is no longer missing once it is stopped")
  void stopOfGivenUp() {
    mesh = MeshFixture.actors(4, ONCE);
    mesh.fail(Ranks.of(0, 1));
    mesh.fail(Ranks.of(0, 1));
    mesh.stop(ONE);
    assertThat(mesh.ranks(Slot::hasFailed)).isEqualTo(Ranks.of(0));
    assertThat(mesh.ranks(Slot::isIntentionallyDown)).isEqualTo(ONE);
  }

  @Test
  @DisplayName(
      "a manual restart covers running, failed, stopped and finished ranks, and"
          + " resets the restart limit")
  void requested() {
    mesh = MeshFixture.actors(5, ONCE);
    mesh.fail(ONE);
    mesh.fail(ONE);
    mesh.stop(Ranks.of(2));
    mesh.end(Ranks.of(3), Status.STOPPED, DetectedBy.SELF, "done");
    mesh.settle();

    mesh.restart(Ranks.range(0, 4));
    assertThat(mesh.stops()).isEqualTo(Ranks.of(0));
    assertThat(mesh.starts()).isEqualTo(Ranks.range(1, 4));
    mesh.settle();
    assertThat(mesh.serving()).isEqualTo(Ranks.range(0, 5));
    assertThat(mesh.ranks(slot -> slot.current().incarnation() == 1)).isEqualTo(Ranks.of(4));
    assertThat(mesh.desired.restarts()).isEmpty();

    mesh.fail(Ranks.of(1, 2));
    assertThat(mesh.starts()).isEqualTo(Ranks.of(1, 2));
  }

  @Test
  @DisplayName("a restart request starts a rank that is still stopping once it has stopped")
  void requestedWhileStopping() {
    mesh.stop(ONE);
    mesh.restart(ONE);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    mesh.settle();
    assertThat(mesh.serving()).isEqualTo(Ranks.range(0, 4));
  }

  @Test
  @DisplayName("a requested restart of procs whose new instance fails keeps the old one, and fails")
  void requestFails() {
    mesh = MeshFixture.procs(Restart.onFailure(), "a", "b");
    mesh.broken = any -> true;
    mesh.restart(ONE);
    mesh.settle();
    assertThat(mesh.serving()).isEqualTo(Ranks.of(0, 1));
    assertThat(mesh.incarnations()).containsOnly(1L);
    assertThat(mesh.failures)
        .extracting(Failure::reason, Failure::ranks)
        .containsExactly(tuple(Reason.REQUEST, ONE));
    assertThat(mesh.desired.restarts()).isEmpty();
  }

  @Test
  @DisplayName("a requested restart starts at most 8 procs beside their predecessors at a time")
  void surge() {
    mesh = MeshFixture.procs(Restart.never(), Collections.nCopies(20, "a").toArray(String[]::new));
    mesh.restart(Ranks.range(0, 20));
    mesh.settle();
    assertThat(mesh.mostChanging).isEqualTo(8);
    assertThat(mesh.mostDown).isZero();
    assertThat(mesh.incarnations()).doesNotContain(1L);
  }

  @Test
  @DisplayName(
      "with restart scope 'all', every rank stops before any restarts, and stopped"
          + " ranks stay stopped")
  void scopeAll() {
    mesh = MeshFixture.actors(4, Restart.onFailure().all());
    mesh.stop(Ranks.of(3));
    mesh.settle();
    mesh.fail(ONE);
    assertThat(mesh.stops()).isEqualTo(Ranks.of(0, 2));
    mesh.end(Ranks.of(0), Status.STOPPED, DetectedBy.REQUEST, "asked");
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    mesh.end(Ranks.of(2), Status.STOPPED, DetectedBy.REQUEST, "asked");
    assertThat(mesh.starts()).isEqualTo(Ranks.range(0, 3));
  }

  @Test
  @DisplayName(
      "a persistent mesh without a restart policy recovers from a lost host, not from a crash")
  void persistent() {
    mesh = MeshFixture.procs(Restart.never(), "a", "b").persistent().startFirst();
    mesh.lose("b");
    mesh.settle();
    mesh.fail(Ranks.of(0));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("-", "a");
  }

  @ParameterizedTest(name = "{0} procs with {1} actors, {2} ms for a recovery")
  @CsvSource({"1, 50, 100, 2000", "1, 50, 1500, 20000", "5, 10, 1500, 20000", "50, 1, 1500, 20000"})
  @DisplayName("50 failed actors recover quickly even if their database admits only ten at a time")
  @Tag("computing")
  void contention(int procs, int each, long recovery, long limit) {
    mesh = MeshFixture.unspawnedActors(procs, each, Restart.onFailure()).spawn();
    Map<Integer, Long> admitted = new TreeMap<>();
    mesh.fail(Ranks.range(0, 50));
    for (long deadline = mesh.now + limit + recovery; mesh.now < deadline; mesh.after(50)) {
      admitted.forEach(
          (rank, done) -> {
            if (done <= mesh.now) {
              mesh.run(Ranks.of(rank));
            }
          });
      admitted.values().removeIf(done -> done <= mesh.now);
      for (int rank : mesh.starts().stream().toArray()) {
        if (admitted.size() < 10) {
          admitted.putIfAbsent(rank, mesh.now + recovery);
        } else if (!admitted.containsKey(rank)) {
          mesh.fail(Ranks.of(rank));
        }
      }
    }
    assertThat(mesh.serving()).isEqualTo(Ranks.range(0, 50));
  }

  @Test
  @DisplayName("actors that keep failing restart with their neighbours, and each reaches its limit")
  @Tag("computing")
  void groups() {
    mesh = MeshFixture.actors(10_000, Restart.onFailure());
    mesh.broken = any -> true;
    mesh.fail(Ranks.range(0, 10_000));
    mesh.settle();
    assertThat(mesh.events()).containsExactly("RESTARTING 0-9999", "RESTARTING 0-9999");
    int mostSlots = 0;
    while (mesh.plan.wakeUp() != Plan.NEVER) {
      mostSlots = Math.max(mostSlots, mesh.assignments.slots().all().size());
      mesh.after(mesh.plan.wakeUp() - mesh.now);
      mesh.settle();
    }
    assertThat(mesh.ranks(Outcome.GIVEN_UP)).isEqualTo(Ranks.range(0, 10_000));
    // The plans are deterministic. Neighbours take turns in 313 blocks of 32, which a turn may
    // split.
    assertThat(mostSlots).isEqualTo(640);
    assertThat(mesh.events()).hasSize(1_586);
  }

  @Test
  @DisplayName("scope all: the ranks also start together after a back-off")
  void lockStepBackOff() {
    mesh = MeshFixture.actors(50, Restart.onFailure().all());
    for (int failure = 0; failure < 2; failure++) {
      mesh.fail(ONE);
      mesh.settle();
    }
    mesh.after(1_000);
    assertThat(mesh.starts()).isEqualTo(Ranks.range(0, 50));
  }
}
