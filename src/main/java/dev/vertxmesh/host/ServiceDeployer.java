package dev.vertxmesh.host;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.registry.ControllerClient;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.VersionResolver;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns a deployment into requests to the controllers of a service's two meshes. It stores nothing:
 * each step compares the request with what exists, so repeating an interrupted deployment completes
 * it. Belongs to the agent's context.
 */
final class ServiceDeployer {

  private static final Duration START_LIMIT = Duration.ofMinutes(3);
  private static final Duration ROLL_LIMIT = Duration.ofMinutes(45);
  private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);
  private static final String REASON = "deployment";

  private final Vertx vertx;
  private final HostAgentOptions options;
  private final UploadedJars jars;
  private final ControllerClient controllers;

  /** The latest deployment of each service; the next one waits for it. */
  private final Map<String, Future<Deployed>> pending = new HashMap<>();

  /** A version that has passed the checks of its jar. */
  private record Version(String jar, ServiceDefinition definition, List<String> warnings) {}

  ServiceDeployer(Vertx vertx, HostAgentOptions options, UploadedJars jars) {
    this.vertx = vertx;
    this.options = options;
    this.jars = jars;
    this.controllers = new ControllerClient(vertx);
  }

  Future<Deployed> onDeploy(DeployService request) {
    jars.requirePermission();
    String name = request.service();
    Future<Deployed> result =
        pending
            .getOrDefault(name, Future.succeededFuture())
            .transform(previous -> Future.all(find(ServiceMessages.procMesh(name)), find(name)))
            .compose(found -> deploy(request, found.resultAt(0), found.resultAt(1)));
    pending.put(name, result);
    return result.onComplete(done -> pending.remove(name, result));
  }

  /** Returns the specification of one of a service's meshes, unless it has stopped. */
  private Future<Optional<SpawnMesh>> find(String mesh) {
    Registry registry = Registry.of(vertx);
    return Future.all(registry.meshes().get(mesh), registry.controllers().get(mesh))
        .map(
            found -> {
              Optional<MeshRecord> listed = found.resultAt(0);
              Optional<ControllerRecord> stored = found.resultAt(1);
              if (listed.isEmpty() || listed.get().status().equals("ended")) {
                return Optional.empty();
              }
              Optional<SpawnMesh> spec =
                  stored
                      .map(ControllerRecord::order)
                      .filter(one -> one.service().isPresent() || listed.get().isService());
              if (spec.isEmpty()) {
                throw ErrorCode.CONFLICT.because(
                    "mesh '%s' already exists and is not a deployed service: stop it, or choose another name"
                        .formatted(mesh));
              }
              return spec;
            });
  }

  private Future<Deployed> deploy(
      DeployService request, Optional<SpawnMesh> procs, Optional<SpawnMesh> actors) {
    String name = request.service();
    int replicas = request.replicas().or(() -> procs.flatMap(SpawnMesh::replicas)).orElse(1);
    return resolve(request, procs)
        .compose(
            version ->
                (procs.isPresent() && actors.isPresent()
                        ? update(request, version, procs.get(), replicas)
                        : removeRemains(procs.or(() -> actors))
                            .compose(clean -> create(request, version, replicas)))
                    .compose(
                        outcome ->
                            requireRunning(name, replicas)
                                .map(
                                    new Deployed(
                                        name,
                                        outcome,
                                        version.jar(),
                                        replicas,
                                        version.warnings()))));
  }

  private Future<Version> resolve(DeployService request, Optional<SpawnMesh> current) {
    Optional<String> previous =
        current.flatMap(
            spec -> spec.classPath().stream().filter(InternalNames::isUploadedJar).findFirst());
    String jar =
        request
            .jar()
            .or(() -> previous)
            .orElseThrow(
                () ->
                    ErrorCode.NOT_FOUND.because(
                        "no service is called '%s': its first deployment needs a jar"
                            .formatted(request.service())));
    return jars.provide(previous.stream().toList())
        .transform(optional -> jars.provide(List.of(jar)))
        .compose(
            present ->
                vertx.executeBlocking(
                    () -> inspect(request, jar, previous, current.flatMap(SpawnMesh::service)),
                    false));
  }

  private Version inspect(
      DeployService request,
      String name,
      Optional<String> previous,
      Optional<ServiceDefinition> current)
      throws IOException {
    VersionResolver.Resolved resolved =
        VersionResolver.resolve(
            request,
            UploadedJars.find(options, name),
            previous.map(one -> UploadedJars.find(options, one)).filter(Files::exists),
            current,
            options.settings());
    return new Version(name, resolved.definition(), resolved.warnings());
  }

  /** One mesh without the other serves nothing: an interrupted command has left it. */
  private Future<?> removeRemains(Optional<SpawnMesh> remains) {
    return remains.isEmpty()
        ? Future.succeededFuture()
        : stop(remains.get().mesh(), "the service is deployed again");
  }

  private Future<String> create(DeployService request, Version version, int replicas) {
    String procMesh = ServiceMessages.procMesh(request.service());
    JsonObject procs =
        versionFields(request, version)
            .put("kind", "procs")
            .put("replicas", replicas)
            .put("class-path", JsonArray.of(version.jar()));
    JsonObject actors =
        new JsonObject()
            .put("mesh", request.service())
            .put("kind", "actors")
            .put("on", procMesh)
            .put("type", ServiceDefinition.ACTOR_TYPE)
            .put("on-escape", "report");
    return spawn(procs)
        .compose(
            started ->
                spawn(actors)
                    .recover(
                        failure ->
                            stop(procMesh, "the service did not start")
                                .transform(stopped -> notStarted(failure, started))))
        .map("created");
  }

  /** Names a proc, so that the caller can read its log. */
  private static <T> Future<T> notStarted(Throwable failure, MeshState procs) {
    String log =
        procs.agents().stream()
            .findFirst()
            .map(place -> "; see `mesh logs " + place.agent() + "`")
            .orElse("");
    return Future.failedFuture(ErrorCode.FAILED.because(EventBusClient.describe(failure) + log));
  }

  private static JsonObject versionFields(DeployService request, Version version) {
    JsonObject fields =
        new JsonObject()
            .put("mesh", ServiceMessages.procMesh(request.service()))
            .put("service", Json.toJson(version.definition()));
    request.minHealthy().ifPresent(time -> fields.put("min-healthy-ms", time.toMillis()));
    return fields;
  }

  /** Spawns on this host, because an older one would not know the fields of services. */
  private Future<MeshState> spawn(JsonObject spec) {
    spec.put("restart", "always forever")
        .put("update-order", "start-first")
        .put("persistent", true);
    String address = Addresses.spawn(Registry.of(vertx).membership().localNode());
    return new EventBusClient(vertx)
        .ask(
            address,
            Action.SPAWN_MESH,
            Json.read(SpawnMesh.class, spec),
            MeshState.class,
            START_LIMIT);
  }

  /** Rolls before it scales, so that a bad version changes nothing. */
  private Future<String> update(
      DeployService request, Version version, SpawnMesh current, int replicas) {
    RollMesh roll =
        Json.read(
            RollMesh.class,
            versionFields(request, version)
                .put("jar", version.jar())
                .put("reason", REASON)
                .put("deadline-ms", ROLL_LIMIT.toMillis()));
    int before = current.replicas().orElse(0);
    return controllers
        .state(current.mesh())
        .compose(
            state -> {
              boolean outdated =
                  !current.with(roll).equals(current)
                      || (request.jar().isPresent() && state.roll().isPresent());
              Future<?> rolled = outdated ? roll(roll) : Future.succeededFuture();
              String otherwise = replicas == before ? "unchanged" : "scaled";
              return rolled
                  .compose(done -> scale(request.service(), before, replicas))
                  .map(outdated ? "updated" : otherwise);
            });
  }

  private Future<Void> roll(RollMesh roll) {
    return controllers
        .roll(roll)
        .compose(
            state ->
                state.roll().isEmpty()
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        ErrorCode.FAILED.because(
                            "the update has not completed: " + state.roll().get().message())));
  }

  /** Actors need their procs, so they are added after them and removed before them. */
  private Future<?> scale(String service, int before, int replicas) {
    String procs = ServiceMessages.procMesh(service);
    if (replicas <= before) {
      return resize(service, replicas).compose(fewer -> resize(procs, replicas));
    }
    return resize(procs, replicas)
        .compose(
            more ->
                resize(service, replicas)
                    .recover(
                        failure ->
                            scale(service, replicas, before)
                                .transform(undone -> Future.failedFuture(failure))));
  }

  private Future<MeshState> resize(String mesh, int replicas) {
    return controllers.ask(
        mesh,
        Action.SCALE,
        new ScaleMesh(mesh, Optional.of("replicas"), replicas, REASON, START_LIMIT),
        START_LIMIT);
  }

  private Future<MeshState> stop(String mesh, String reason) {
    return controllers.ask(
        mesh,
        Action.STOP,
        new StopMesh(mesh, Ranks.none(), reason, SETTLE_LIMIT, false),
        SETTLE_LIMIT);
  }

  private Future<Void> requireRunning(String service, int replicas) {
    return controllers
        .await(service, state -> state.running().size() == replicas, SETTLE_LIMIT)
        .map(state -> state.running().size())
        .compose(
            running ->
                running == replicas
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        ErrorCode.FAILED.because(
                            "service %s runs %s of %s replicas: `mesh describe %1$s` shows why"
                                .formatted(service, running, replicas))));
  }
}
