package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Stops a stop-first service or actor mesh and starts it again under the same name, each time in a
 * new version. Checks invariants 1, 3, 6 and 7 across these meshes.
 */
final class ReusedName {

  enum Kind {
    CLUSTERED,
    STANDALONE,
    /** An actor mesh on the pool. */
    ACTORS
  }

  private static final String NAME = Deployments.SERVICE;
  private static final Duration CONVERGENCE = Duration.ofMinutes(10);

  private final World world;
  private final Kind kind;
  private final int replicas;
  private final List<Request> requests = new ArrayList<>();
  private int latestVersion;

  /** A start in that version, or else a stop. */
  private final class Request {
    private final Optional<Version> version;
    private final Host host;
    private final Future<?> answer;
    private final long issuedAt = world.timeline.now();
    private long confirmedAt = Long.MAX_VALUE;

    Request(Optional<Version> version, Host host, Future<?> answer) {
      this.version = version;
      this.host = host;
      this.answer = answer.onSuccess(done -> confirmedAt = world.timeline.now());
    }

    boolean isOver() {
      return answer.isComplete() || !host.jvm.isAlive();
    }
  }

  ReusedName(World world, Kind kind, int replicas) {
    this.world = world;
    this.kind = kind;
    this.replicas = replicas;
    world.instances.watch(this::onChange);
  }

  /** Starts the name in a new version, and returns whether that has been answered. */
  BooleanSupplier start(Host host) {
    Version version = Version.good(Math.min(++latestVersion, Version.HIGHEST));
    Future<?> answer = kind == Kind.ACTORS ? spawn(host, version) : deploy(host, version);
    return issue("start " + version, new Request(Optional.of(version), host, answer));
  }

  BooleanSupplier stop(Host host) {
    Future<?> answer = kind == Kind.ACTORS ? host.stopMesh(NAME) : host.stopService(NAME);
    return issue("stop", new Request(Optional.empty(), host, answer));
  }

  /** Whether the last request was a start. */
  boolean isStarted() {
    return requests.get(requests.size() - 1).version.isPresent();
  }

  private Future<?> spawn(Host host, Version version) {
    Spec spec = Spec.actors(NAME).type(version).with("restart", "always");
    return host.spawn(spec.with("persistent", world.intent(Spec.POOL).isPersistent()).build());
  }

  private Future<?> deploy(Host host, Version version) {
    JsonObject request =
        JsonObject.of("service", NAME, "jar", version.jar(), "replicas", replicas)
            .put("runtime", kind == Kind.STANDALONE ? "standalone" : "clustered")
            .put("update-order", "stop-first")
            .put("min-healthy-ms", 3_000);
    return host.deploy(Json.read(DeployService.class, request));
  }

  private BooleanSupplier issue(String what, Request request) {
    requests.add(request);
    String text = "request " + requests.size();
    world.history.step(text + " through " + request.host + ": " + what);
    request.answer.onComplete(
        done ->
            world.history.step(
                text + (done.succeeded() ? " succeeded" : ": " + done.cause().getMessage())));
    return request::isOver;
  }

  /** The mesh whose instances serve. */
  private String mesh() {
    return kind == Kind.STANDALONE ? Deployments.PROCS : NAME;
  }

  private boolean isJudged() {
    return !world.losses.mayUndoCommandsTo(kind == Kind.ACTORS ? Spec.POOL : Deployments.PROCS);
  }

  private void onChange(Instance instance, Status before) {
    if (before == Status.NOT_EXIST && instance.mesh.equals(mesh())) {
      InstanceCheck.requireAlone(world, instance);
    }
  }

  /** Waits until the last confirmed request is in force, or one that may have followed it. */
  void awaitConvergence() {
    world.timeline.runUntil(() -> requests.stream().allMatch(Request::isOver), CONVERGENCE);
    long end = world.timeline.now() + CONVERGENCE.toMillis();
    for (int calm = 0; calm < 2 && isJudged(); ) {
      world.run(Duration.ofSeconds(30));
      Optional<Violation> problem = problem(world.await(world.operator.state(mesh())));
      calm = problem.isEmpty() ? calm + 1 : 0;
      if (problem.isPresent() && world.timeline.now() > end) {
        throw problem.get();
      }
    }
  }

  private Optional<Violation> problem(AsyncResult<MeshState> state) {
    List<Instance> live = world.instances.live(mesh());
    if (state.failed() || state.result().status().isTerminated()) {
      if (!live.isEmpty() || !world.instances.live(Deployments.PROCS).isEmpty()) {
        return problem(Invariant.STAYS_STOPPED, "a stopped name leaves an instance");
      }
      return inForce().anyMatch(Optional::isEmpty)
          ? Optional.empty()
          : problem(Invariant.DURABLE, "a name that was started again is gone");
    }
    if (inForce().allMatch(Optional::isEmpty)) {
      return problem(Invariant.STAYS_STOPPED, "a stopped name returns");
    }
    if (live.stream().anyMatch(one -> inForce().noneMatch(Optional.of(one.version)::equals))) {
      return problem(Invariant.DURABLE, "a name that was started again has another version");
    }
    return live.size() == replicas && live.stream().allMatch(Instance::isRunning)
        ? Optional.empty()
        : problem(Invariant.CONVERGENCE, "a name that was started again does not settle");
  }

  private Optional<Violation> problem(Invariant invariant, String summary) {
    return Optional.of(new Violation(invariant, summary, world.instances.live(mesh())));
  }

  private Stream<Optional<Version>> inForce() {
    Request base =
        requests.stream().filter(one -> one.answer.succeeded()).reduce((one, last) -> last).get();
    return requests.stream()
        .filter(one -> one.confirmedAt >= base.issuedAt)
        .map(one -> one.version);
  }
}
