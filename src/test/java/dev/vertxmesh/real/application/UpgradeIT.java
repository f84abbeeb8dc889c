package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.HostedCounter;
import ledger.JobsOnPostgres;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Rolls from the previous release to this version and back, as the manual's page on upgrading
 * describes. No ask fails, no count is lost, no rank runs twice, and the fencing tokens rise.
 */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class UpgradeIT {

  private static final int RANKS = 6;
  private static final Release CURRENT = Release.current();
  private static Release previous;

  @AutoClose private Fleet fleet;
  private int logs;

  @BeforeAll
  static void buildPreviousRelease() throws IOException {
    previous = Release.previous();
  }

  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void applicationRollsForwardAndBack(boolean arbiter) throws IOException {
    fleet = new Fleet("upgrade-application", 9, RANKS).with(previous);
    if (arbiter) {
      fleet.withArbiter();
    }
    fleet.start("first");
    fleet.start("second", "third");
    fleet.awaitSettled();
    assertAllRanksRun(previous);

    for (Release release : List.of(CURRENT, previous)) {
      for (Node old : fleet.with(release).nodes()) {
        fleet.start(release.name() + "-" + logs++);
        fleet.terminate(List.of(old));
        fleet.awaitSettled();
      }
      assertAllRanksRun(release);
    }

    fleet.assertNothingLost();
  }

  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void plainRequestsAreAnsweredOnce(boolean arbiter) throws IOException {
    fleet = new Fleet("upgrade-plain", 7, 0);
    if (arbiter) {
      fleet.withArbiter();
    }
    PlainTraffic traffic = new PlainTraffic(fleet);
    traffic.begin(previous, previous);
    int begin = fleet.audit.mark();

    for (Release release : List.of(CURRENT, previous)) {
      for (Node old : fleet.nodes()) {
        traffic.start(release);
        fleet.terminate(List.of(old));
        traffic.awaitServed();
      }
    }
    traffic.finish();

    int end = fleet.audit.mark();
    assertThat(traffic.failures(begin, end)).isEmpty();
    fleet.await(() -> assertThat(traffic.unhandled(begin, end)).isEmpty());
  }

  /** Each release pauses a job, and stores that in the second record for the other to read. */
  @ParameterizedTest(name = "in a cluster: {0}")
  @ValueSource(booleans = {false, true})
  void claimsAndPausesSurviveInBothDirections(boolean clustered) throws IOException {
    fleet = new Fleet("upgrade-jobs", 4, 0).withArbiter().set("unclustered", !clustered);
    fleet.withQuorumTimeout(Duration.ofSeconds(9));
    Node first = startJobs(previous);
    awaitRunOn(first);
    int pausedByPrevious = pause(first, "reports");

    Node second = startJobs(CURRENT);
    fleet.terminate(List.of(first));
    awaitRunOn(second);
    int pausedByCurrent = pause(second, "exports");

    Node third = startJobs(previous);
    if (clustered) {
      fleet.terminate(List.of(second));
      awaitRunOn(third);
    } else {
      killAfterARun(second);
      killAfterARun(third);
      awaitRunOn(startJobs(CURRENT));
    }

    assertThat(fleet.audit.since(pausedByPrevious, "reports", Kind.STARTED)).isEmpty();
    assertThat(fleet.audit.since(pausedByCurrent, "exports", Kind.STARTED)).isEmpty();
    List<Instant> times =
        fleet.audit.since(0, "tick", Kind.STARTED).stream()
            .map(run -> Instant.parse(run.text()))
            .toList();
    assertThat(times)
        .isEqualTo(
            Stream.iterate(times.get(0), time -> time.plusSeconds(6)).limit(times.size()).toList());
  }

  private Node startJobs(Release release) {
    Node node =
        fleet.run(
            release.name() + "-" + logs++,
            fleet.nextMachine(),
            Fleet.java(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            release.classPath(),
            JobsOnPostgres.class.getName());
    fleet.expect(node);
    List.of("every reports 1", "every exports 1", "every tick 6")
        .forEach(command -> fleet.execute(node, command));
    return node;
  }

  /** Returns the end of the ledger once the pause has moved to the second record. */
  private int pause(Node node, String job) {
    fleet.execute(node, "pause " + job);
    String query = "SELECT record FROM vertx_mesh_arbiter WHERE application = 'shop'";
    fleet.await(
        () ->
            assertThat(
                    new JsonObject(fleet.database().server.sql(query))
                        .getJsonObject("entries")
                        .fieldNames())
                .contains("~second-1")
                .doesNotContain(job));
    return fleet.audit.mark();
  }

  private void awaitRunOn(Node node) {
    fleet.awaitEntry(fleet.audit.mark(), node, "tick", Kind.STOPPED);
  }

  /** A kill between a claim and its call would lose that run. */
  private void killAfterARun(Node node) {
    awaitRunOn(node);
    awaitRunOn(node);
    fleet.kill(node);
  }

  @Test
  void threeHostsAndTheirClientRollForwardAndBack() throws IOException {
    fleet = new Fleet("upgrade-hosts", 6, RANKS).with(previous).withKeys().set("client", true);
    List<Host> hosts = List.of(new Host("alpha"), new Host("beta"), new Host("gamma"));
    for (Host host : hosts) {
      host.start();
    }
    hosts.get(0).spawn("billing", 1, 1);
    hosts.get(0).spawn("feeds", hosts.size(), RANKS / hosts.size());
    fleet.start("first");
    awaitRanksOn(hosts);
    assertAllRanksRun(previous);

    for (Release release : List.of(CURRENT, previous)) {
      for (Host host : hosts) {
        host.replace(release);
        awaitRanksOn(hosts);
      }
      assertAllRanksRun(release);
      List<Node> oldClient = fleet.nodes();
      fleet.start("client-" + release.name());
      fleet.terminate(oldClient);
      awaitRanksOn(hosts);
    }

    fleet.assertNothingLost();
  }

  /** Waits until all ranks work, each host has some, and the client gets answers. */
  private void awaitRanksOn(List<Host> hosts) {
    int mark = fleet.audit.mark();
    fleet.await(
        () -> {
          assertThat(fleet.audit.placement(mark, "billing")).hasSize(1);
          assertThat(fleet.audit.placement(mark, "feeds").values())
              .hasSize(RANKS)
              .containsAll(hosts.stream().map(host -> host.name).toList());
        });
    for (String mesh : List.of("billing", "feeds")) {
      fleet.awaitEntry(fleet.audit.mark(), fleet.nodes().get(0), mesh, Kind.ANSWERED);
    }
  }

  /** Checks the jar that the latest instance of each rank has reported. */
  private void assertAllRanksRun(Release release) {
    Map<String, String> jars =
        fleet.audit.since(0, Kind.STARTED).stream()
            .filter(start -> !start.subject().equals("orders"))
            .collect(
                toMap(
                    start -> start.subject() + "/" + start.rank(),
                    Entry::text,
                    (earlier, later) -> later));
    assertThat(jars)
        .hasSize(RANKS + 1)
        .allSatisfy(
            (rank, jar) ->
                assertThat(Path.of(URI.create(jar)))
                    .as(rank)
                    .hasSameBinaryContentAs(release.jar()));
  }

  /** A host that keeps its machine and its state directory when it is replaced. */
  private final class Host {

    private final String name;
    private final Lan.Machine machine = fleet.nextMachine();
    private final Path directory;
    private Node process;

    Host(String name) throws IOException {
      this.name = name;
      directory = Files.createDirectory(fleet.directory.resolve(name));
    }

    void start() throws IOException {
      String ledger = "-Dledger.directory=%s -Dledger.node=%s".formatted(fleet.directory, name);
      process =
          launch(
              "up",
              "--host=" + name,
              "--set=mesh.spawn.allow=ledger.",
              "--set=mesh.host.jvm-options.ledger=" + ledger);
      fleet.await(() -> assertThat(process.output()).contains("Host " + name + " is up"));
    }

    void replace(Release release) throws IOException {
      run("drain", name, "--deadline=60s");
      process.signal("TERM");
      process.awaitExit();
      fleet.with(release);
      start();
    }

    void spawn(String mesh, int procs, int actors) throws IOException {
      String pool = mesh + "-procs";
      spawn("procs", pool, "--replicas=" + procs, "--jvm-options=ledger");
      spawn("actors", mesh, HostedCounter.class.getName(), "--on=" + pool, "--actors=" + actors);
    }

    private void spawn(String... arguments) throws IOException {
      List<String> all = new ArrayList<>(List.of("spawn"));
      all.addAll(List.of(arguments));
      all.addAll(List.of("--persistent", "--restart=on-failure"));
      run(all.toArray(String[]::new));
    }

    private void run(String... arguments) throws IOException {
      Node command = launch(arguments);
      command.awaitExit();
      assertThat(command.process().exitValue()).as(command::tail).isZero();
    }

    private Node launch(String... arguments) throws IOException {
      return fleet.mesh(name + "-" + logs++ + "-" + arguments[0], machine, directory, arguments);
    }
  }
}
