package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Deployments.PROCS;
import static dev.vertxmesh.simulation.Deployments.SERVICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.service.ServiceText;
import java.time.Duration;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;

/** What an application says reaches its users unchanged, even if it resembles our own words. */
@Tag("computing")
class ApplicationTextTest {

  @Provide
  Arbitrary<String> texts() {
    Arbitrary<String> ours =
        Arbitraries.of(
            "web[3]",
            "\"web[0]\" is null",
            "rank 1:",
            "ranks 0-1 of web-procs",
            "proc web-procs.0.e1x",
            "mesh 'web'",
            "the mesh was scaled down",
            "its proc stays",
            "replica 1 failed:",
            "$1");
    return Arbitraries.oneOf(ours, Arbitraries.strings().alpha().numeric().ofLength(5))
        .list()
        .ofMinSize(1)
        .ofMaxSize(6)
        .map(words -> String.join(" ", words));
  }

  @Property(tries = 40)
  void applicationTextIsPreservedInEventsDeploymentsAndVersions(@ForAll("texts") String text) {
    World world = new World(1, false);
    Deployments service = new Deployments(world);
    world.start("a");
    world.await("the first deployment", deploy(world, service, 1)::isOver);

    fail(world, 1, text);
    world.run(Duration.ofSeconds(5));
    Deployments.Deployment update = deploy(world, service, 2);
    fail(world, 2, text);
    world.await("the rollback", update::isOver);

    assertThat(world.network.events(SERVICE))
        .filteredOn(MeshEvent::isFailure)
        .extracting(new ServiceText(SERVICE)::of)
        .contains("web: replica 0 failed: " + text);
    assertThat(update.result())
        .startsWith("the update was rolled back: replica 0 failed: " + text + "; see `mesh logs ");
    MeshState state = world.await(world.operator.state(PROCS)).result();
    assertThat(state.desired().orElseThrow().versions().get(1).cause())
        .isEqualTo("replica 0 failed: " + text);
  }

  private static Deployments.Deployment deploy(World world, Deployments service, int version) {
    return service.deploy(world.host("a"), Optional.of(Version.good(version)), Optional.of(1));
  }

  private static void fail(World world, int version, String text) {
    world.await("the actor", () -> running(world, version).isPresent());
    world.run(Duration.ofSeconds(1));
    FakeActor actor = running(world, version).orElseThrow();
    actor.instance.proc.jvm.execute(() -> actor.fail(text));
  }

  private static Optional<FakeActor> running(World world, int version) {
    return world.actors().stream()
        .filter(
            actor ->
                actor.instance.isRunning() && actor.instance.version.equals(Version.good(version)))
        .findFirst();
  }
}
