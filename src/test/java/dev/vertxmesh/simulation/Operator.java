package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.simulation.Command.Request;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Sends commands as the clients do, and has each success checked. */
final class Operator {

  static final Duration DEADLINE = Duration.ofMinutes(2);

  private static final Duration MARGIN = Duration.ofSeconds(30);
  private static final Duration RETRY = Duration.ofMillis(500);
  private static final int RETRIES = 120;

  private final World world;
  private final Jvm jvm;
  private final List<Command> commands = new ArrayList<>();
  private final List<Map.Entry<String, Future<?>>> secondSpawns = new ArrayList<>();
  private Optional<Host> chosen = Optional.empty();

  Operator(World world) {
    this.world = world;
    this.jvm = new Jvm(world.timeline, "operator");
  }

  List<Command> commands() {
    return commands;
  }

  /** Sends the next request through this host. */
  Operator through(Host host) {
    chosen = Optional.of(host);
    return this;
  }

  Command roll(String mesh, Version version) {
    return roll(mesh, version, 1);
  }

  /** Rolls the class path of procs, or the config of actors. */
  Command roll(String mesh, Version version, int atMost) {
    return roll(mesh, version, atMost, changeTo(mesh, version));
  }

  /** Rolls, and lets each old instance use the whole deadline to finish its requests. */
  Command rollPatiently(String mesh, Version version) {
    return roll(
        mesh, version, 1, changeTo(mesh, version).put("stop-deadline-ms", DEADLINE.toMillis()));
  }

  /** Rolls as a handle or the HTTP API on that host does: with the shipped client. */
  Command rollAndFollow(Host host, String mesh, Version version) {
    Services services = new SimulatedDeployer(host).services();
    return send(
        mesh,
        new Command.Roll(Optional.of(version), 1),
        changeTo(mesh, version),
        body ->
            Scheduler.call(
                host.jvm::execute,
                jvm::execute,
                () -> services.roll(Json.read(RollMesh.class, body))));
  }

  private JsonObject changeTo(String mesh, Version version) {
    return world.intent(mesh).isActors()
        ? new JsonObject().put("config", new JsonObject().put(Version.CONFIG_KEY, version.name()))
        : new JsonObject().put("class-path", new JsonArray().add(version.name()));
  }

  /** Rolls the type of actors, and clears their config. */
  Command rollType(String mesh, Version version, int atMost) {
    JsonObject change =
        new JsonObject().put("type", version.name()).put("config", new JsonObject());
    return roll(mesh, version, atMost, change);
  }

  private Command roll(String mesh, Version version, int atMost, JsonObject change) {
    Request request = new Command.Roll(Optional.of(version), atMost);
    return send(mesh, request, Action.ROLL, change.put("at-most", atMost));
  }

  Command rollBack(String mesh) {
    Request request = new Command.Roll(Optional.empty(), 1);
    return send(mesh, request, Action.ROLL, new JsonObject().put("back", true));
  }

  /** Restarts {@code ranks}, or all if there are none. */
  Command restart(String mesh, int... ranks) {
    return send(mesh, new Command.Restart(Ranks.of(ranks)), Action.RESTART, naming(ranks));
  }

  Command stop(String mesh, int... ranks) {
    return send(mesh, new Command.Stop(Ranks.of(ranks)), Action.STOP, naming(ranks));
  }

  Command terminate(String mesh) {
    Command stop = send(mesh, new Command.Terminate(), Action.STOP, new JsonObject());
    if (secondSpawns.stream()
        .anyMatch(spawn -> spawn.getKey().equals(mesh) && !spawn.getValue().isComplete())) {
      // That spawn may take effect after this stop, and start ranks before it is answered.
      world.intent(mesh).commands.forEach(command -> command.doubtSince(0));
    }
    return stop;
  }

  /** Spawns a mesh a second time, as a script would that does not know whether it exists. */
  Future<MeshState> spawnAgain(Host host, String mesh) {
    Intent intent = world.intent(mesh);
    world.history.step(mesh + ": spawn again on " + host);
    Future<MeshState> spawn = host.spawn(intent.spec);
    secondSpawns.add(Map.entry(mesh, spawn));
    return spawn.onSuccess(state -> world.outcomes.checkSecondSpawn(intent));
  }

  private static JsonObject naming(int... ranks) {
    return ranks.length == 0
        ? new JsonObject()
        : new JsonObject().put("ranks", Ranks.of(ranks).toString());
  }

  /** Sets the size of the dimension that was the largest at the spawn. */
  Command scale(String mesh, int size) {
    Extent extent = world.intent(mesh).initialExtent();
    String dimension = extent.largest();
    Request request = new Command.Scale(extent.resized(dimension, size).ranks());
    JsonObject body = new JsonObject().put("dimension", dimension).put("size", size);
    return send(mesh, request, Action.SCALE, body);
  }

  /** Leaves the dimension to the controller. Suits meshes whose other dimensions have size 1. */
  Command scaleByDefault(String mesh, int ranks) {
    return send(mesh, new Command.Scale(ranks), Action.SCALE, new JsonObject().put("size", ranks));
  }

  Command drain(Host host) {
    Command command = issue("host " + host, new Command.Drain(host));
    List<Host> others = world.hostsUp().stream().filter(other -> other != host).toList();
    StopAll request = new StopAll("a drain", DEADLINE);
    String address = Addresses.host(host.machine.name);
    via(host)
        .ask(address, Action.STOP_HOST, request, HostStopped.class, DEADLINE.plus(MARGIN))
        .onComplete(done -> complete("host " + host, command, done))
        .onSuccess(stopped -> world.outcomes.checkDrain(command, host, others));
    return command;
  }

  /** Lets a drained host take migrating ranks again. */
  Future<Void> rebalance(Host host) {
    String name = host.machine.name;
    world.history.step("host " + host + ": rebalance");
    return via(host).tell(Addresses.host(name), Action.REBALANCE, new MeshQuery(name), MARGIN);
  }

  /** Asks for the state once, without waiting for a failover. */
  Future<MeshState> state(String mesh) {
    return ask(mesh, Action.GET_STATE, new MeshQuery(mesh), MARGIN, 0);
  }

  private Command send(String mesh, Request request, Action action, JsonObject body) {
    return send(
        mesh, request, body, json -> ask(mesh, action, json, DEADLINE.plus(MARGIN), RETRIES));
  }

  private Command send(
      String mesh, Request request, JsonObject body, Function<JsonObject, Future<MeshState>> ask) {
    Command command = issue(mesh, request);
    Intent intent = world.intent(mesh);
    intent.commands.add(command);
    body.put("mesh", mesh).put("deadline-ms", DEADLINE.toMillis());
    ask.apply(body)
        .onComplete(done -> complete(mesh, command, done))
        .onSuccess(state -> world.outcomes.check(command, intent))
        .onFailure(
            failure ->
                command
                    .rolledBack()
                    .ifPresent(version -> world.rollbacks.onReported(mesh, version)));
    return command;
  }

  private Command issue(String target, Request request) {
    List<Instance> running =
        world.intents().stream()
            .flatMap(one -> world.instances.running(one.mesh).stream())
            .toList();
    Command command = new Command(request, world.timeline.now(), DEADLINE, running);
    commands.add(command);
    world.history.step(target + ": " + request);
    return command;
  }

  private void complete(String target, Command command, AsyncResult<?> result) {
    command.complete(result, world.timeline.now());
    world.history.step(target + ": " + command);
  }

  /** Asks through any host, and again while no controller listens. */
  private Future<MeshState> ask(
      String mesh, Action action, Object body, Duration timeout, int retries) {
    List<Host> hosts = chosen.map(List::of).orElseGet(world::hostsUp);
    chosen = Optional.empty();
    if (hosts.isEmpty()) {
      return Future.failedFuture("no host is up");
    }
    return via(world.timeline.pick(hosts))
        .ask(Addresses.controller(mesh), action, body, MeshState.class, timeout)
        .recover(
            failure -> {
              if (retries == 0 || !ReplyFailures.hasNoConsumer(failure)) {
                return Future.failedFuture(failure);
              }
              Promise<Void> later = Promise.promise();
              jvm.after(RETRY, later::complete);
              return later.future().compose(due -> ask(mesh, action, body, timeout, retries - 1));
            });
  }

  private Transport via(Host host) {
    return new SimulatedTransport(world.network, jvm, host.member, 0, false);
  }
}
