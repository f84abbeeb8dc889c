package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds and replaces the JVMs of an application on machines that cannot reach the others. Checks
 * that too few for {@code initialNodes} run nothing there.
 */
final class StartsApart {
  /** Enough to found a cluster, and to start its ranks. */
  private static final Duration FORMATION = Duration.ofSeconds(2);

  private final World world;
  private final Application application;
  private final ApplicationFaults faults;
  private final Dice dice;

  StartsApart(Application application, ApplicationFaults faults, Dice dice) {
    this.world = application.world;
    this.application = application;
    this.faults = faults;
    this.dice = dice;
  }

  /** Returns while the partition still lasts, so that the next faults meet two clusters. */
  void startGroup() {
    List<String> pods = application.nextNames(dice.pick(List.of(1, 1, 2, 2, 3)));
    Duration interval = dice.pick(List.of(FORMATION, FORMATION, Duration.ofSeconds(40)));
    world.faults.partition(
        pods.stream().map(world::machine).toList(),
        Network.Block.DROP,
        faults.duration().plus(interval.multipliedBy(pods.size())));
    List<ApplicationJvm> replaced = dice.shuffled(dice.chance(0.5) ? application.up() : List.of());
    List<ApplicationJvm> group = new ArrayList<>();
    for (String pod : pods) {
      if (!replaced.isEmpty()) {
        faults.remove(replaced.remove(0));
      }
      group.add(application.launch(pod));
      world.run(interval);
      judge(group);
    }
  }

  private void judge(List<ApplicationJvm> group) {
    List<OfferedActor> serving = application.check.serving(application.feeds);
    boolean hasQuorum = group.stream().anyMatch(jvm -> jvm.tenure() > 0);
    boolean areTooFew = group.size() < application.initialNodes;
    if (hasQuorum && areTooFew) {
      throw new Violation(
          Invariant.SINGLE_INSTANCE, "fewer JVMs than initialNodes have quorum", group);
    }
    if (serving.stream().anyMatch(actor -> !group.contains(actor.owner))) {
      world.coverage.reach(
          application.hasNodeList ? Danger.LISTED_GROUP_APART : Danger.DEFAULT_GROUP_APART);
      world.coverage.reachIf(Danger.TOO_FEW_APART, areTooFew);
    }
  }
}
