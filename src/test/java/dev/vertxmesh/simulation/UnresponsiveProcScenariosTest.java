package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Addresses;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An update with procs that keep running, but no longer answer on the event bus. */
@Tag("computing")
class UnresponsiveProcScenariosTest extends ScriptedScenario {

  private final Deployments service = new Deployments(world);
  private final Set<String> unresponsive = new HashSet<>();

  /** Which procs do not answer. */
  enum Affected {
    OLD,
    NEW,
    NEW_BEFORE_ITS_VERTICLE_STARTS,
    ALL
  }

  private Stream<Instance> instances(Affected affected) {
    Stream<Instance> replicas = running(Deployments.SERVICE).stream();
    return switch (affected) {
      case OLD -> replicas.filter(one -> one.version.equals(V1));
      case NEW -> replicas.filter(one -> one.version.equals(V2));
      case NEW_BEFORE_ITS_VERTICLE_STARTS ->
          running(Deployments.PROCS).stream().filter(one -> one.version.equals(V2));
      case ALL -> replicas;
    };
  }

  @ParameterizedTest(name = "{0}, {1} replicas, {2}")
  @CsvSource({
    "start-first, 1, OLD, updated",
    "start-first, 2, OLD, updated",
    "start-first, 2, NEW, rolled back: replica 0 has not answered for 1m",
    "start-first, 1, NEW_BEFORE_ITS_VERTICLE_STARTS, rolled back",
    "start-first, 3, ALL, rolled back: replica 0 has not answered for 1m",
    "stop-first, 2, OLD, updated",
    "stop-first, 1, NEW, rolled back",
    "stop-first, 2, NEW_BEFORE_ITS_VERTICLE_STARTS, rolled back",
  })
  void updateCompletesOrRollsBackDespiteUnresponsiveProcs(
      String order, int replicas, Affected affected, String result) {
    JsonObject options = JsonObject.of("runtime", "clustered", "update-order", order);
    world.start("a");
    world.run(ofSeconds(30));
    Deployments.Deployment first =
        service.deploy(world.host("a"), Optional.of(V1), Optional.of(replicas), options);
    world.await("the deployment", first::isOver);
    world.network.onReceived =
        request -> {
          instances(affected).forEach(one -> unresponsive.add(Addresses.proc(one.proc.id)));
          return unresponsive.contains(request.address())
              ? Promise.promise().future()
              : request.handle();
        };
    world.run(ofSeconds(30));

    Deployments.Deployment update =
        service.deploy(world.host("a"), Optional.of(V2), Optional.of(replicas), options);
    world.run(ofSeconds(150));

    assertThat(update.isOver()).isTrue();
    assertThat(update.result()).contains(result);
    Version serving = affected == Affected.OLD ? V2 : V1;
    assertThat(running(Deployments.SERVICE))
        .hasSize(replicas)
        .allMatch(one -> one.version.equals(serving));
  }
}
