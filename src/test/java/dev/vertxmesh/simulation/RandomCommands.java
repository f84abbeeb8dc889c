package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Version.Defect;
import java.time.Duration;
import java.util.List;

/** Issues random commands. */
final class RandomCommands {

  private static final int LARGEST_SIZE = 4;

  private static final List<Defect> ACTOR_DEFECTS =
      List.of(Defect.FAILS_AT_START, Defect.THROWS, Defect.FAILS_REQUESTS, Defect.NEEDS_VARIABLE);

  private final World world;
  private final Timeline timeline;
  private final Operator operator;
  private int latestVersion = 1;

  RandomCommands(World world) {
    this.world = world;
    this.timeline = world.timeline;
    this.operator = world.operator;
  }

  Command issue() {
    List<Intent> live = world.intents().stream().filter(one -> !one.mayBeTerminated()).toList();
    if (live.isEmpty()) {
      return drain();
    }
    Intent intent = timeline.pick(live);
    String mesh = intent.mesh;
    int ranks = intent.possibleSizes().max().orElseThrow();
    if (timeline.chance(0.1)) {
      openSlowRequest();
    }
    if (timeline.chance(0.025)) {
      return operator.terminate(mesh);
    }
    return switch (timeline.random.nextInt(11)) {
      case 0, 1, 2 -> roll(intent);
      case 3 -> operator.rollBack(mesh);
      case 4 -> operator.restart(mesh);
      case 5 -> operator.restart(mesh, timeline.random.nextInt(ranks));
      // Rank 0 is spared, because a stop of all ranks terminates the mesh.
      case 6 -> operator.stop(mesh, timeline.random.nextInt(1, Math.max(2, ranks)));
      case 7, 8 -> operator.scale(mesh, timeline.random.nextInt(1, LARGEST_SIZE + 1));
      default -> drain();
    };
  }

  private Command roll(Intent intent) {
    List<Defect> defects = intent.isActors() ? ACTOR_DEFECTS : List.of(Defect.values());
    Defect defect = timeline.chance(0.3) ? timeline.pick(defects) : Defect.NONE;
    Version version = new Version(++latestVersion, defect);
    int atMost = timeline.chance(0.15) ? 2 : 1;
    return intent.isActors() && timeline.chance(0.5)
        ? operator.rollType(intent.mesh, version, atMost)
        : operator.roll(intent.mesh, version, atMost);
  }

  private Command drain() {
    Host host = timeline.pick(world.hosts());
    Command drain = operator.drain(host);
    if (timeline.chance(0.3)) {
      timeline.after(timeline.between(5_000, 30_000), () -> operator.rebalance(host));
    }
    return drain;
  }

  private void openSlowRequest() {
    List<FakeActor> actors = world.actors();
    if (!actors.isEmpty()) {
      FakeActor actor = timeline.pick(actors);
      world.history.step("a request of 25 s begins at " + actor.instance);
      actor.serve(Duration.ofSeconds(25));
    }
  }
}
