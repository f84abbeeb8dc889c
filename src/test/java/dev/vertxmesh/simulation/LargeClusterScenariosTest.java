package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.simulation.Network.Block;
import io.vertx.core.Future;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shipped quorum and store on many hosts. What one host sends may only grow with its peers. */
@Tag("computing")
class LargeClusterScenariosTest extends Scenario {

  private static final String MEASURED = name(5);

  private final Deployments service = new Deployments(world);
  private long messages;
  private long bytes;

  /** What one host has requested, and been answered, for each other host and second. */
  private record Traffic(double messages, double bytes) {}

  private static String name(int index) {
    return String.format(Locale.ROOT, "host-%03d", index);
  }

  /** Starts ten hosts a second. */
  private void launch(IntStream indexes) {
    indexes.forEach(
        index -> {
          world.launch(name(index));
          world.run(ofMillis(100));
        });
  }

  /** Looks twice a second, because that is as much work as many heartbeats. */
  private void within(int seconds, String what, BooleanSupplier condition) {
    long end = world.timeline.now() + seconds * 1_000L;
    while (!condition.getAsBoolean()) {
      assertThat(world.timeline.now()).as("the time of %s", what).isLessThan(end);
      world.run(ofMillis(500));
    }
  }

  private void awaitVoters(int seconds, List<Host> hosts) {
    within(
        seconds,
        "a common voter list",
        () ->
            hosts.stream()
                .map(Host::quorum)
                .allMatch(
                    quorum ->
                        quorum.holds()
                            && quorum.voters().size() == hosts.size()
                            && quorum.unreachableHosts().isEmpty()
                            && quorum.roster().equals(hosts.get(0).quorum().roster())));
  }

  private void deploy(Version version) {
    Deployments.Deployment deployment =
        service.deploy(world.host(name(0)), Optional.of(version), Optional.of(3));
    world.await("the deployment", deployment::isOver);
    assertThat(deployment.result()).isIn("created", "updated");
  }

  private boolean serves() {
    return running(Deployments.SERVICE).size() == 3
        && !world.network.listeners(Addresses.controller(Deployments.PROCS)).isEmpty();
  }

  private void count(Object request, Future<?> answer) {
    if (world.timeline.current().jvm == world.host(MEASURED).jvm) {
      count(request);
      answer.onSuccess(this::count);
    }
  }

  private void count(Object message) {
    messages++;
    bytes += Json.toBuffer(message).length();
  }

  private Traffic measure(int hosts, String phase, Runnable work) {
    long start = world.timeline.now();
    messages = 0;
    bytes = 0;
    work.run();
    double seconds = (world.timeline.now() - start) / 1000.0;
    System.out.printf(
        Locale.ROOT,
        "%3d hosts, %-10s %4.1f s: %4.0f messages and %5.1f kB per host and second%n",
        hosts,
        phase,
        seconds,
        messages / seconds,
        bytes / seconds / 1000);
    return new Traffic(messages / seconds / (hosts - 1), bytes / seconds / (hosts - 1));
  }

  @Test
  @Tag("full")
  void formsDeploysAndFailsOverWithAHundredHosts() {
    formsDeploysAndFailsOver(100);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 30})
  void formsDeploysAndFailsOver(int hosts) {
    world.start("a");
    launch(IntStream.range(0, 6));
    world.network.onSent = world.network.onSent.andThen(this::count);

    Traffic forming =
        measure(
            hosts,
            "forming",
            () -> {
              launch(IntStream.range(6, hosts - 1));
              awaitVoters(10, world.hosts());
            });
    // After a change of the voter list, each host reads the others' stores several times. A read
    // that overlaps a write gets the record from every host, which is no cost of a deployment.
    Traffic catchingUp = measure(hosts, "syncing", () -> world.run(ofSeconds(2)));
    Traffic deploying = measure(hosts, "deploying", () -> deploy(V1));
    world.run(ofSeconds(4));
    Traffic idle = measure(hosts, "idle", () -> world.run(ofSeconds(4)));
    Traffic failover =
        measure(
            hosts,
            "failover",
            () -> {
              faults.powerOff(world.controllerOf(Deployments.PROCS));
              within(30, "the failover", this::serves);
            });

    assertThat(idle.messages()).isLessThan(3);
    assertThat(List.of(forming, catchingUp, deploying, idle, failover))
        .allSatisfy(
            phase -> {
              assertThat(phase.messages()).isLessThan(10);
              assertThat(phase.bytes()).isLessThan(5_000);
            });
  }

  @Test
  void partitionShutdownAndRestartOfAllHostsLoseNothing() {
    world.start("a");
    launch(IntStream.range(0, 19));
    awaitVoters(10, world.hosts());
    deploy(V1);

    List<Host> minority = world.hosts().subList(0, 9);
    List<Host> majority = world.hosts().subList(9, 20);
    faults.partition(
        minority.stream().map(host -> host.machine).toList(), Block.DROP, ofSeconds(40));
    awaitVoters(30, majority);
    assertThat(minority).noneMatch(host -> host.quorum().holds());
    awaitVoters(60, world.hosts());
    deploy(V2);

    shutDown(world.host(name(18)));
    awaitVoters(3, world.hostsUp());

    world.hostsUp().forEach(faults::powerOff);
    launch(IntStream.range(0, 19));
    world.launch("a");
    awaitVoters(10, world.hosts());
    assertThat(service.awaitConvergence()).isPresent();
    assertThat(running(Deployments.PROCS))
        .extracting(proc -> proc.version)
        .containsExactly(V2, V2, V2);
  }
}
