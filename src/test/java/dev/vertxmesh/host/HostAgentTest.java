package dev.vertxmesh.host;

import static dev.vertxmesh.host.HostFixture.HOST;
import static dev.vertxmesh.host.HostFixture.LIMIT;
import static dev.vertxmesh.host.HostFixture.MESH;
import static dev.vertxmesh.host.HostFixture.get;
import static dev.vertxmesh.host.HostFixture.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Wiretap;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.runtime.process.ProcessGroup;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssertAlternative;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HostAgentTest {

  private static final Ranks FIRST = Ranks.of(0);

  @TempDir Path home;
  private HostFixture host;

  @BeforeEach
  void open() {
    host = new HostFixture(home);
  }

  @AfterEach
  void nothingIsLeftBehind() {
    host.close();
  }

  @Test
  @DisplayName("A host is in the directory while it runs; procs are Initializing, then Running")
  void spawns() {
    host.start("mesh.host.classpath.extra", home.toString());
    assertThat(host.directory.hosts.get(HOST).address()).isEqualTo("mesh.host.alpha");

    host.up(Ranks.range(0, 2));

    assertThat(host.toldStatuses(0)).containsExactly(Status.INITIALIZING, Status.RUNNING);
    assertThat(host.states(MESH).states())
        .as("both share a state")
        .containsExactly(new RankReport(Ranks.range(0, 2), ResourceState.of(Status.RUNNING, 1, 2)));
    HostState state = host.describe();
    assertThat(state.classPathEntries()).containsExactly("extra");
    assertThat(state.pid()).isEqualTo(ProcessHandle.current().pid());
    assertThat(state.procs())
        .extracting(HostState.Proc::id)
        .containsExactly("procs.0.e1", "procs.1.e1");
    assertThat(state.procs()).allMatch(proc -> proc.startedAt().isPresent());
  }

  @Test
  @DisplayName("Only a successor proc gets a warm-up request before it counts as running")
  void warmsUpSuccessors() {
    host.start();
    List<String> requests = new CopyOnWriteArrayList<>();
    host.vertx
        .eventBus()
        .addOutboundInterceptor(
            Wiretap.of(
                sent -> {
                  if (sent.message().address().startsWith(Addresses.proc(""))) {
                    boolean runs = host.toldStatuses(1).contains(Status.RUNNING);
                    requests.add(sent.message().address() + (runs ? " runs" : " starts"));
                  }
                  sent.next();
                }));

    host.up(FIRST);
    get(host.ask(Action.SPAWN_BESIDE, request(1, Ranks.of(1), 2), Ack.class));
    host.awaitStatus(1, Status.RUNNING);

    assertThat(requests).containsExactly("mesh.proc.procs.1.e1.2 starts");
  }

  @Test
  @DisplayName("After spawn-beside with a newer epoch, the host reports only the new proc")
  void reportsSuccessorOfLaterMesh() {
    host.start();
    host.up(FIRST);

    get(host.ask(Action.SPAWN_BESIDE, request(2, FIRST, 2), Ack.class));

    StateReport report =
        get(
            host.ask(
                Action.GET_STATES, new GetStates("procs", Optional.empty()), StateReport.class));
    assertThat(report.epoch()).contains(2L);
    assertThat(report.states()).singleElement().matches(one -> one.state().incarnation() == 2);
  }

  @Test
  @DisplayName("A host fails to start if its name is taken, and names the holder")
  void nameIsTaken() {
    host.start();

    assertThatExceptionOfType(IllegalStateException.class)
        .isThrownBy(() -> get(host.vertx.deployVerticle(another(), host.options())))
        .withMessageContainingAll("'alpha' is taken", "node-1", "mesh.host.name");
  }

  @Test
  @DisplayName("An invalid configuration fails the start, and the error lists every mistake")
  void badConfiguration() {
    assertThatThrownBy(
            () ->
                get(
                    host.vertx.deployVerticle(
                        another(),
                        host.options("mesh.host.max-prcs", 3, "mesh.hang-timeout", "soon"))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("mesh.host.max-procs")
        .hasMessageContaining("mesh.hang-timeout = \"soon\"");
    assertThat(host.directory.hosts).isEmpty();
  }

  @Test
  @DisplayName(
      "Unnamed hosts on one machine get numbered names, but an explicit name is never changed")
  void neighbours() {
    host.start();
    HostRecord here = host.directory.hosts.get(HOST);
    long neighbour = ProcessHandle.current().parent().orElseThrow().pid();
    String machine = HostAgentOptions.legalName(here.machine(), 95);
    for (String name : List.of(machine, machine + "-2", "chosen")) {
      host.directory.hosts.put(
          name,
          new HostRecord(
              name,
              "other",
              "a",
              neighbour,
              here.startedAt(),
              here.machine(),
              here.maxProcs(),
              Build.version(),
              List.of()));
    }
    JsonObject config = new JsonObject().put("mesh.host.directory", home.toString());
    HostAgent third = another();
    get(host.vertx.deployVerticle(third, new DeploymentOptions().setConfig(config)));
    assertThat(third.name()).isEqualTo(machine + "-3");
    assertThatThrownBy(
            () ->
                get(host.vertx.deployVerticle(another(), host.options("mesh.host.name", "chosen"))))
        .hasMessageContaining("'chosen' is taken by process " + neighbour);
  }

  @Test
  @DisplayName("Nested configuration is accepted, and the machine name is sanitized")
  void nestedConfiguration() {
    HostAgentOptions options =
        HostAgentOptions.from(
            Settings.defaults(),
            JsonObject.of(
                "mesh",
                JsonObject.of("host", JsonObject.of("max-procs", 3, "directory", home.toString()))),
            "");

    assertThat(options.settings().entries(dev.vertxmesh.settings.MeshSettings.HOST_CLASSPATH))
        .isEmpty();
    assertThat(options.settings().get(dev.vertxmesh.settings.MeshSettings.HOST_MAX_PROCS))
        .isEqualTo(3);
    assertThat(HostAgentOptions.legalName("_näs 7.example", 95)).isEqualTo("n-s-7.example");
    assertThat(HostAgentOptions.legalName("___", 95)).isEqualTo("localhost");
  }

  @Test
  @DisplayName("A spawn that requests anything forbidden is refused entirely, with an explanation")
  void refusals() {
    host.start("mesh.host.max-procs", 2, "mesh.host.classpath.gone", "/no/such/dir/*");

    refused(request(1, Ranks.range(0, 3), 1), ErrorCode.CONFLICT, "0 of at most 2", "make 3");
    refused(request(1, Ranks.of(8), 1), ErrorCode.BAD_REQUEST, "rank 8", "8 ranks");
    refused(naming(List.of("app"), ""), ErrorCode.BAD_REQUEST, "alpha", "'app'", "are gone");
    refused(naming(List.of(), "big"), ErrorCode.BAD_REQUEST, "alpha", "'big'", "there are none");
    refused(naming(List.of("gone"), ""), ErrorCode.BAD_REQUEST, "alpha", "/no/such/dir");
    refused(setting("mesh.spawn.allow", "com."), ErrorCode.FORBIDDEN, "mesh.spawn.allow");
    refused(setting("mesh.cluster.name", "x"), ErrorCode.FORBIDDEN, "mesh.cluster.name");
    refused(setting("mesh.poisn", "x"), ErrorCode.BAD_REQUEST, "mesh.poison");

    assertThat(host.describe().procs()).isEmpty();
    assertThat(host.reports).isEmpty();
  }

  @Test
  @DisplayName("A repeated spawn starts nothing and repeats the report; an older epoch is refused")
  void repeated() {
    host.start();
    host.up(FIRST);
    long pid = host.pid(0);
    int told = host.reports.size();

    host.spawn(FIRST);

    await().atMost(LIMIT).until(() -> host.reports.size() > told);
    assertThat(host.pid(0)).isEqualTo(pid);
    assertThat(host.describe().procs()).hasSize(1);
    get(host.trySpawn(request(2, FIRST, 1)));
    refused(request(1, FIRST, 1), ErrorCode.STALE_EPOCH, "epoch 1", "has seen epoch 2");
    assertRefused(
            ErrorCode.STALE_EPOCH,
            host.ask(
                Action.STOP_PROCS,
                new StopRanks(MESH, 1, FIRST, "late", Duration.ZERO),
                Object.class))
        .withMessageContaining("epoch 1");
    assertRefused(
            ErrorCode.STALE_EPOCH,
            host.ask(
                Action.GET_STATES,
                new GetStates(MESH, Optional.of(new GetStates.Renewal(1, Duration.ofSeconds(1)))),
                StateReport.class))
        .withMessageContaining("epoch 1");
  }

  @Test
  @DisplayName("Spawning a mesh again stops all its earlier procs, including those of other ranks")
  void spawnedAgain() {
    host.start();
    host.up(Ranks.range(0, 2));
    List<Long> before = List.of(host.pid(0), host.pid(1));

    get(host.trySpawn(request(2, FIRST, 1)));

    before.forEach(pid -> await().atMost(LIMIT).until(() -> ProcessHandle.of(pid).isEmpty()));
    await().atMost(LIMIT).until(() -> host.describe().procs().size() == 3);
    // It is listed before it has a process.
    await()
        .atMost(LIMIT)
        .ignoreException(NoSuchElementException.class)
        .until(() -> host.pid(0) > 0);
    assertThat(before).doesNotContain(host.pid(0));
  }

  @Test
  @DisplayName("A new incarnation stops the previous one, and only the new one is reported")
  void nextIncarnation() {
    host.start();
    host.up(FIRST);
    long first = host.pid(0);

    get(host.trySpawn(request(1, FIRST, 2)));

    await()
        .atMost(LIMIT)
        .until(
            () ->
                host.told(0)
                    .filter(state -> state.incarnation() == 2)
                    .filter(state -> state.status() == Status.RUNNING)
                    .isPresent());
    await().atMost(LIMIT).until(() -> !ProcessGroup.isAlive(first));
    assertThat(host.pid(0)).isNotEqualTo(first);
    assertThat(host.toldStatuses(0))
        .containsExactly(Status.INITIALIZING, Status.RUNNING, Status.INITIALIZING, Status.RUNNING);
    refused(request(1, FIRST, 1), ErrorCode.CONFLICT, "already has incarnation 2");
  }

  @Test
  @DisplayName("A mesh of the same name after a stop, with a newer epoch, starts anew")
  void sameNameAgain() {
    host.start();
    host.up(FIRST);
    host.stop(FIRST, Duration.ofSeconds(1));
    host.awaitStatus(0, Status.STOPPED);

    get(host.trySpawn(request(2, FIRST, 1)));

    host.awaitStatus(0, Status.RUNNING);
    assertThat(host.states(MESH).states()).hasSize(1);
    host.pid(0);
  }

  @Test
  @DisplayName("After a mesh is respawned with fewer ranks, its old ranks are not reported")
  void smallerMeshOfThatName() {
    host.start();
    host.up(Ranks.range(0, 2));
    host.stop(Ranks.range(0, 2), Duration.ofSeconds(1));
    host.awaitStatus(1, Status.STOPPED);

    get(host.trySpawn(request(2, FIRST, 1)));
    host.awaitStatus(0, Status.RUNNING);

    StateReport report = host.states(MESH);
    assertThat(report.epoch()).contains(2L);
    assertThat(report.states()).extracting(RankReport::ranks).containsExactly(FIRST);
  }

  @Test
  @DisplayName("stop-host stops the procs before it answers, and the host then accepts new ones")
  void stopAttached() {
    host.start();
    host.up(Ranks.range(0, 2));

    assertThat(get(host.stopHost(HostStopped.class))).isEqualTo(new HostStopped(2, 2, 0));

    host.awaitStatus(0, Status.STOPPED);
    host.awaitStatus(1, Status.STOPPED);
    get(host.trySpawn(request(2, FIRST, 1)));
    host.awaitStatus(0, Status.RUNNING);
    host.pid(0);
  }

  @Test
  @DisplayName(
      "stop-host with shut-down stops the procs, accepts no more, and asks to be undeployed")
  void shutDownOnRequest() {
    host.start();
    get(host.stopHost(HostStopped.class));
    host.up(Ranks.range(0, 2));
    assertThat(host.agent.shutdownRequested().isComplete()).as("after a drain").isFalse();
    StopAll request = StopAll.shuttingDown("over", Duration.ofMillis(50));

    assertThat(get(host.ask(Action.STOP_HOST, request, HostStopped.class)))
        .isEqualTo(new HostStopped(2, 2, 0));

    get(host.agent.shutdownRequested());
    assertThat(get(host.agent.refusal())).get().asString().contains("accepts no new ones");
  }

  @Test
  @DisplayName("A host that stops its procs finds their controller after a failover")
  void movesOutAfterTakeover() {
    host.start();
    String mesh = "moving";
    String controller = Addresses.controller(mesh);
    List<String> left = new CopyOnWriteArrayList<>();
    host.directory.successor =
        name ->
            ActionConsumer.at(host.vertx, Addresses.controller(name))
                .on(
                    Action.LEAVE_HOST,
                    LeaveHost.class,
                    leave -> {
                      left.add(leave.mesh());
                      return Future.succeededFuture();
                    })
                .open();
    SpawnProcs request =
        new SpawnProcs(
            mesh,
            1,
            controller,
            Duration.ZERO,
            Extent.of("procs", 1),
            FIRST,
            1,
            List.of(),
            "",
            Map.of(),
            Optional.empty(),
            Optional.empty());
    get(host.trySpawn(request));

    get(host.ask(Action.STOP_HOST, new StopAll("over", HostFixture.LIMIT), HostStopped.class));

    assertThat(left).containsExactly(mesh);
  }

  @Test
  @DisplayName("The host reports itself as a rank: Running, Stopping, and Stopped at shutdown")
  void hostItself() {
    host.start();
    assertThat(hostStatus()).isEqualTo(Status.RUNNING);
    get(
        host.ask(
            Action.STREAM_STATES,
            new StreamStates(InternalNames.hostItself(HOST), "mesh.controller." + MESH),
            StateReport.class));

    host.undeploy();

    assertThat(host.told(0).orElseThrow().status()).isEqualTo(Status.STOPPED);
  }

  @Test
  @DisplayName("Undeploying stops and reports the procs, and then removes the host's record")
  void undeployed() {
    host.start();
    host.up(Ranks.range(0, 2));

    host.undeploy();

    assertThat(host.told(1).orElseThrow().event().orElseThrow().cause().message())
        .contains("its host is stopping", "terminated by TERM");
    assertThat(host.told(0).orElseThrow().status()).isEqualTo(Status.STOPPED);
    assertThat(host.directory.hosts).isEmpty();
  }

  @Test
  @DisplayName("An undeployed host does not repeat a report that was not answered")
  void undeployedHostIsSilent() {
    host.start("mesh.notice.timeout", "100ms", "mesh.notice.misses", 1000);
    AtomicInteger reports = new AtomicInteger();
    host.vertx.eventBus().consumer("listener", unanswered -> reports.incrementAndGet());
    stream(InternalNames.hostItself(HOST));

    host.undeploy();

    await("the last report").atMost(LIMIT).until(() -> reports.get() > 0);
    await("a second without reports")
        .during(Duration.ofSeconds(1))
        .atMost(Duration.ofSeconds(20))
        .until(() -> reports.getAndSet(0) == 0);
  }

  @Test
  @DisplayName("Undeploying kills procs that have not exited within the cleanup timeout")
  void undeployedByForce() {
    host.behaving("deaf")
        .start("mesh.cleanup-timeout", "300ms", "mesh.process.terminate-timeout", "1h");
    host.up(FIRST);

    host.undeploy();

    assertThat(host.told(0).orElseThrow().event().orElseThrow().cause().message())
        .contains("terminated by KILL");
  }

  @Test
  @DisplayName("A kill request sends SIGKILL at once, and the procs are reported as stopped")
  void killed() {
    host.behaving("deaf").start("mesh.process.terminate-timeout", "1h");
    host.up(FIRST);
    StopRanks order = new StopRanks(MESH, 1, FIRST, "enough", Duration.ZERO);
    get(host.ask(Action.KILL_PROCS, order, Ack.class));
    assertThat(host.awaitStatus(0, Status.STOPPED).event().orElseThrow().cause().message())
        .contains("enough", "terminated by KILL");
  }

  @Test
  @DisplayName("A lost host record is rewritten when the cluster returns, and periodically")
  void knownAgain() {
    host.start("mesh.registry.reconcile-interval", "1h");
    host.directory.hosts.clear();
    MembershipChange merged = new MembershipChange(MembershipChange.Kind.MERGED, "node-1", true, 2);
    host.vertx.runOnContext(turn -> host.directory.watcher.handle(merged));
    await().atMost(LIMIT).until(() -> host.directory.hosts.containsKey(HOST));
    assertThat(hostStatus()).isEqualTo(Status.RUNNING);
    host.undeploy();

    host.start("mesh.registry.reconcile-interval", "50ms");
    host.directory.hosts.clear();
    await().atMost(LIMIT).until(() -> host.directory.hosts.containsKey(HOST));
  }

  @Test
  @DisplayName("A stream reports changes to a second receiver, and identifies an unknown mesh")
  void streams() {
    host.start();
    assertThat(stream("nobody").known()).isFalse();
    host.up(FIRST);
    java.util.Queue<StateReport> heard = new java.util.concurrent.ConcurrentLinkedQueue<>();
    host.vertx
        .eventBus()
        .<Object>consumer(
            "listener",
            message -> {
              heard.add(dev.vertxmesh.protocol.Json.read(StateReport.class, message.body()));
              message.reply(null);
            });

    assertThat(stream(MESH).states().get(0).state().status()).isEqualTo(Status.RUNNING);
    host.stop(FIRST, Duration.ofSeconds(1));

    await()
        .atMost(LIMIT)
        .until(
            () ->
                heard.stream()
                    .anyMatch(report -> report.states().get(0).state().status() == Status.STOPPED));
  }

  @Test
  @DisplayName(
      "wait-status answers when the status is reached or the mesh is unknown, and otherwise times"
          + " out")
  void waits() {
    host.start();
    assertThat(get(waitFor(MESH, Status.RUNNING, LIMIT)).known()).isFalse();

    host.spawn(FIRST);
    StateReport up = get(waitFor(MESH, Status.RUNNING, LIMIT));

    assertThat(up.states().get(0).state().status()).isEqualTo(Status.RUNNING);
    host.pid(0);
    assertRefused(ErrorCode.UNAVAILABLE, waitFor(MESH, Status.STOPPED, Duration.ofMillis(50)))
        .withMessageContainingAll("stopped", "50 ms");
  }

  @Test
  @DisplayName("A host reports why it cannot start procs, until it recovers")
  void cannotStartProcs() throws IOException {
    host.start();
    assertThat(get(host.agent.refusal())).isEmpty();
    get(host.vertx.fileSystem().deleteRecursive(home.resolve("run").toString()));
    Path file = Files.createFile(home.resolve("run"));

    assertThat(get(host.agent.refusal()).orElseThrow()).contains("alpha cannot start procs", "run");
    refused(request(1, FIRST, 1), ErrorCode.UNAVAILABLE, "alpha cannot start procs", "run");
    assertThat(host.describe().procs()).isEmpty();

    Files.delete(file);
    assertThat(get(host.agent.refusal())).isEmpty();
    host.up(FIRST);
  }

  private HostAgent another() {
    return new HostAgent(
        Settings.defaults(), any -> host.directory, UnaryOperator.identity(), host.machine());
  }

  private Status hostStatus() {
    return host.states(InternalNames.hostItself(HOST)).states().get(0).state().status();
  }

  private StateReport stream(String mesh) {
    return get(
        host.ask(Action.STREAM_STATES, new StreamStates(mesh, "listener"), StateReport.class));
  }

  private Future<StateReport> waitFor(String mesh, Status status, Duration limit) {
    return host.ask(Action.WAIT_STATUS, new WaitStatus(mesh, status, limit), StateReport.class);
  }

  private void refused(SpawnProcs request, ErrorCode refusal, String... words) {
    assertRefused(refusal, host.trySpawn(request)).withMessageContainingAll(words);
  }

  private static ThrowableAssertAlternative<RequestRejectedException> assertRefused(
      ErrorCode refusal, Future<?> asked) {
    return assertThatExceptionOfType(RequestRejectedException.class)
        .isThrownBy(() -> get(asked))
        .matches(refused -> refused.refusal() == refusal);
  }

  private static SpawnProcs naming(List<String> classPath, String jvmOptions) {
    SpawnProcs plain = request(1, FIRST, 1);
    return new SpawnProcs(
        plain.mesh(),
        plain.epoch(),
        plain.controller(),
        plain.lease(),
        plain.extent(),
        plain.ranks(),
        plain.incarnation(),
        classPath,
        jvmOptions,
        Map.of(),
        Optional.empty(),
        Optional.empty());
  }

  private static SpawnProcs setting(String key, String value) {
    SpawnProcs plain = request(1, FIRST, 1);
    return new SpawnProcs(
        plain.mesh(),
        plain.epoch(),
        plain.controller(),
        plain.lease(),
        plain.extent(),
        plain.ranks(),
        plain.incarnation(),
        List.of(),
        "",
        Map.of(key, value),
        Optional.empty(),
        Optional.empty());
  }
}
