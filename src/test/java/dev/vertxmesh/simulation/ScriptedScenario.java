package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Requests.pollsOf;
import static dev.vertxmesh.simulation.Requests.to;
import static dev.vertxmesh.simulation.Requests.withAction;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A scenario that scripts the answers and reports of agents, and asserts the messages of a
 * controller. Its agents disobey, so the invariants do not apply to the meshes that it spawns.
 * Controllers and clients are on host a.
 */
abstract class ScriptedScenario extends Scenario {
  private static final Duration TIMEOUT = ofMinutes(4);

  final Requests requests = new Requests(world.network);

  private final Jvm client = new Jvm(world.timeline, "client");
  private int inboxes;

  /** Above those of the agents, so that a scripted report is the latest. */
  private long generation = 1_000;

  /** Applies to the hosts that start from now on. */
  final void setting(String name, String value) {
    world.settings = world.settings.with(SettingsLayer.commandLine(Map.of(name, value)));
  }

  /** The pool without a restart policy. */
  static Spec pool(int hosts) {
    return Spec.pool(hosts).without("restart");
  }

  /** Actors on the pool without a restart policy. */
  static Spec actors(String mesh) {
    return Spec.actors(mesh).without("restart");
  }

  // Requests of clients

  final <T> T result(Future<T> future) {
    assertThat(world.await(future).cause()).isNull();
    return future.result();
  }

  final Throwable failure(Future<?> future) {
    assertThat(world.await(future).failed()).as("the request has failed").isTrue();
    return future.cause();
  }

  final Future<MeshState> spawning(Spec spec) {
    return world.host("a").spawn(spec.build());
  }

  final MeshState spawn(Spec spec) {
    return result(spawning(spec));
  }

  private Transport transport() {
    return new SimulatedTransport(world.network, client, world.host("a").member, 0, false);
  }

  final <R> Future<R> ask(String mesh, Action action, Object body, Class<R> reply) {
    return transport().ask(Addresses.controller(mesh), action, body, reply, TIMEOUT);
  }

  final Future<MeshState> command(String mesh, Action action, JsonObject body) {
    return ask(mesh, action, body.put("mesh", mesh), MeshState.class);
  }

  /** Stops {@code ranks}, or the mesh if there are none, on behalf of the owner. */
  final Future<MeshState> stop(String mesh, String reason, int... ranks) {
    return ask(
        mesh,
        Action.STOP,
        new StopMesh(mesh, Ranks.of(ranks), reason, null, true),
        MeshState.class);
  }

  final Inbox inbox() {
    return inbox("inbox." + inboxes++);
  }

  final Inbox inbox(String address) {
    return new Inbox(world, transport(), address);
  }

  final Inbox subscribe(String mesh) {
    Inbox inbox = inbox();
    subscribe(mesh, inbox);
    return inbox;
  }

  /** Returns the replay with which the subscription begins. */
  final Notice subscribe(String mesh, Inbox inbox) {
    String node = world.host("a").member.localNode();
    Subscribe request = new Subscribe(mesh, inbox.address, node, Form.HUB, Ranks.none(), 1);
    return result(ask(mesh, Action.SUBSCRIBE, request, Notices.class)).notices().get(0);
  }

  final List<Status> statuses(String mesh) {
    return List.copyOf(
        result(ask(mesh, Action.GET_STATE, new MeshQuery(mesh), MeshState.class))
            .byRank()
            .values());
  }

  final Optional<MeshRecord> record(String mesh) {
    return world.host("a").member.side.meshes.get(mesh);
  }

  /** The status in the registry, or "" without an entry. */
  final String registered(String mesh) {
    return record(mesh).map(MeshRecord::status).orElse("");
  }

  /** Lets the messages arrive that are on their way. */
  final void settle() {
    world.run(ofMillis(100));
  }

  // Agents

  /** The latest proc of the pool with this rank. */
  final Proc proc(int rank) {
    return world.instances.latest(POOL, rank).orElseThrow().proc;
  }

  final FakeActor actor(String mesh, int rank) {
    return world.actors().stream()
        .filter(one -> one.instance.mesh.equals(mesh) && one.instance.rank == rank)
        .findAny()
        .orElseThrow();
  }

  /** Fails an actor of the shop, and lets the report arrive. */
  final void fail(int rank, String message) {
    actor(SHOP, rank).fail(message);
    world.run(ofMillis(10));
  }

  final List<SpawnActors> spawns(Proc proc) {
    return requests.received(to(proc), SpawnActors.class);
  }

  final List<SpawnProcs> spawns(Host host) {
    return requests.received(to(host), SpawnProcs.class);
  }

  final List<StopRanks> stops(Proc proc) {
    return requests.received(to(proc).and(withAction(Action.STOP_ACTORS)), StopRanks.class);
  }

  final List<GetStates> polls(Proc proc, String mesh) {
    return requests.received(to(proc).and(pollsOf(mesh)), GetStates.class);
  }

  final void awaitPolls(Proc proc, String mesh, int more) {
    int least = polls(proc, mesh).size() + more;
    world.await("polls", () -> polls(proc, mesh).size() >= least);
  }

  /** The state of ranks in their first incarnation. */
  final RankReport reported(Ranks ranks, Status status) {
    return new RankReport(ranks, ResourceState.of(status, 1, ++generation));
  }

  final RankReport ended(Ranks ranks, Status status, String message) {
    Subject subject = new Subject(Subject.Kind.ACTOR, SHOP + "[" + ranks + "]");
    MeshEvent end =
        MeshEvent.ended(subject, status, Cause.of(DetectedBy.SELF, message), Instant.EPOCH);
    return new RankReport(ranks, new ResourceState(status, 1, ++generation, Optional.of(end)));
  }

  static StateReport statesOf(Proc proc, RankReport... states) {
    return new StateReport(SHOP, proc.id, true, List.of(states));
  }

  /** Sends a report to the controller of {@code mesh}, and lets its notices arrive. */
  final void report(String mesh, StateReport report) {
    result(ask(mesh, Action.REPORT, report, Object.class));
    world.run(ofMillis(10));
  }

  /** Reports actors of the shop in the name of {@code proc}. */
  final void report(Proc proc, RankReport... states) {
    report(SHOP, statesOf(proc, states));
  }
}
