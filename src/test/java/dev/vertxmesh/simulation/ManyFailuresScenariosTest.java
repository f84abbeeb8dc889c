package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import io.vertx.core.Future;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Ten times the failures cost a controller about ten times the work, while a sender and an agent
 * wait for each rank. As in {@code ManyFailuresTest}, the work is counted in allocated bytes.
 */
@Tag("computing")
class ManyFailuresScenariosTest extends ScriptedScenario {

  private static final int RANKS = 80;
  private static final int MAX_GROWTH = 15;

  @Test
  void waitingCallersCostInProportionToTheirRanks() {
    world.start("a");
    spawn(pool(1).each("procs", 1));
    bytesOfOutage("first", RANKS);

    long small = bytesOfOutage("small", RANKS);
    long large = bytesOfOutage("large", 10 * RANKS);

    assertThat(large).isLessThan(MAX_GROWTH * small);
  }

  @Test
  void senderThatKeepsWaitingDoesNotGetAllCausesEachTime() {
    world.start("a");
    spawn(pool(1).each("procs", 1));
    spawn(actors(SHOP).each("slots", RANKS).with("restart", "always forever backoff=1m..1m"));
    for (int failure = 0; failure < 2; failure++) {
      world.actors().forEach(actor -> actor.fail("rank " + actor.instance.rank + " has no broker"));
      world.run(ofSeconds(2));
    }
    Ranks all = Ranks.range(0, RANKS);

    assertThat(find(all, ofSeconds(1)).coming()).isEqualTo(all);
    assertThat(find(all, ofSeconds(1)).ended()).isEmpty();
    assertThat(find(all, Duration.ZERO).ended()).hasSize(RANKS);
    assertThat(find(Ranks.of(1, 2), ofSeconds(1)).ended()).hasSize(2);
  }

  @Test
  void pollAsksForAPartOfTheRanksThatBackOffTogether() {
    world.start("a");
    spawn(pool(1).each("procs", 1));
    spawn(actors(SHOP).each("slots", 600).with("restart", "always forever backoff=1m..1m"));
    for (int failure = 0; failure < 2; failure++) {
      world.actors().forEach(actor -> actor.fail("it has no broker"));
      world.run(ofSeconds(2));
    }

    awaitPolls(proc(0), SHOP, 1);

    assertThat(polls(proc(0), SHOP))
        .last()
        .satisfies(poll -> assertThat(poll.ended().orElseThrow().size()).isGreaterThan(500));
  }

  @Test
  void commandBeyondTheLimitIsRefusedAtOnce() {
    world.start("a");
    spawn(pool(1).each("procs", 1));
    spawn(actors(SHOP).each("slots", 1));
    RestartRanks restart = new RestartRanks(SHOP, Ranks.of(0), "a flood", ofSeconds(100));
    List<Future<?>> commands = new ArrayList<>();
    for (int sent = 0; sent < 1_001; sent++) {
      commands.add(ask(SHOP, Action.RESTART, restart, Object.class));
    }

    world.run(ofMillis(50));

    assertThat(commands)
        .filteredOn(Future::failed)
        .singleElement()
        .satisfies(last -> assertThat(last.cause()).hasMessageContaining("1000 commands already"));
  }

  private FoundRanks find(Ranks ranks, Duration patience) {
    FindRanks query = new FindRanks(SHOP, ranks, 0L, "", patience);
    return result(ask(SHOP, Action.FIND_RANKS, query, FoundRanks.class));
  }

  private long bytesOfOutage(String mesh, int size) {
    spawn(actors(mesh).each("slots", size));
    long epoch = record(mesh).orElseThrow().epoch();
    String proc = proc(0).id;
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long before = threads.getCurrentThreadAllocatedBytes();
    List<Future<?>> waiting = new ArrayList<>();
    for (int rank = 0; rank < size; rank++) {
      FindSuccessors ofAgent = new FindSuccessors(mesh, epoch, proc, Ranks.of(rank), 1);
      FindRanks ofSender = new FindRanks(mesh, Ranks.of(rank), 1L, "", ofSeconds(10));
      waiting.add(ask(mesh, Action.FIND_SUCCESSORS, ofAgent, Object.class));
      waiting.add(ask(mesh, Action.FIND_RANKS, ofSender, Object.class));
    }
    world.run(ofMillis(50));
    assertThat(waiting).noneMatch(Future::isComplete);
    for (int rank = 0; rank < size; rank++) {
      StateReport report =
          new StateReport(
              mesh, proc, true, List.of(ended(Ranks.of(rank), Status.FAILED, "no " + rank)));
      ask(mesh, Action.REPORT, report, Object.class);
      world.run(ofMillis(1));
    }
    world.run(ofMillis(50));
    assertThat(waiting).allMatch(Future::succeeded);
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
