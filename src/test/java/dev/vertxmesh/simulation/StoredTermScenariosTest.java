package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.simulation.Network.Block;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The hosts b and c continue a mesh that is not persistent while a is cut off, and then lose their
 * memory. Only an application's copy of the registry still has what they did.
 */
@Tag("computing")
class StoredTermScenariosTest extends Scenario {

  private Machine application;

  @BeforeEach
  void failOverWithoutTheFirstHost() {
    world.start("a", "b", "c");
    application = world.startApplication();
    world.spawn("a", Spec.pool(1).fastFailover());
    world.spawn("a", Spec.actors(SHOP));
    world.run(ofSeconds(30));
    faults.separate(List.of(world.machine("a")), Block.REJECT);
    world.run(ofMinutes(2));
    assertThat(hostsOf(SHOP)).singleElement().isNotEqualTo("a");
  }

  private void restartTheMajority() {
    faults.separate(List.of(application), Block.REJECT);
    faults.powerOff(world.host("b"));
    faults.powerOff(world.host("c"));
    world.start("b", "c");
  }

  private void connect(String... hosts) {
    faults.connect(Stream.of(hosts).map(world::machine).toList());
    world.run(ofMinutes(3));
  }

  private Term termOn(String host) {
    return world.host(host).member.side.meshes.get(SHOP).orElseThrow().term();
  }

  @Test
  void returningControllerContinuesAboveTheForgottenTerm() {
    Term forgotten = termOn("b");
    long token = instance(SHOP, 0).token;
    restartTheMajority();

    connect("a", "b", "c");

    assertThat(termOn("a")).isGreaterThan(forgotten);
    assertThat(running(SHOP)).singleElement().matches(actor -> actor.token > token);
  }

  @Test
  void newVotersInheritTheForgottenTerm() {
    Term forgotten = termOn("b");
    restartTheMajority();
    faults.separate(
        List.of(world.machine("b"), world.machine("c"), world.machine("d"), world.machine("e")),
        Block.REJECT);
    world.start("d", "e");
    world.run(ofSeconds(30));
    shutDown(world.host("b"));
    shutDown(world.host("c"));

    connect("a", "d", "e");

    assertThat(termOn("a")).isGreaterThan(forgotten);
  }

  @Test
  void meshThatTheMajorityHasReplacedDoesNotReturn() {
    world.await(world.host("b").stopMesh(SHOP));
    world.spawn("b", Spec.actors(SHOP));
    restartTheMajority();

    connect("a", "b", "c");

    assertThat(running(SHOP)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 6, 12, 18})
  void registryThatReturnsDuringAFurtherFailoverStartsNothingTwice(int seconds) {
    restartTheMajority();
    connect("a", "b", "c");
    Host controller = world.controllerOf(POOL);
    succeeds(operator.drain(controller));
    Instance serving = instance(SHOP, 0);

    faults.crash(controller);
    world.run(ofSeconds(seconds));
    world.network.heal();
    world.run(ofMinutes(3));

    assertThat(running(SHOP)).containsExactly(serving);
  }
}
