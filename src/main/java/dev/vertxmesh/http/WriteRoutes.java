package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Audit;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.tracing.TracingPolicy;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routes that change the cluster or send messages to actors.
 *
 * @param access admits the requests of clients that are not trusted
 */
record WriteRoutes(
    Cluster cluster,
    Handler<RoutingContext> access,
    JsonResponses responses,
    ApiServer.JarStore jars) {

  static final int MAX_BODY_BYTES = 1024 * 1024;

  /** Names the user of a request in the audit log, if it is not the holder of the token. */
  static final String AUDIT_SENDER = "dev.vertxmesh.sender";

  private static final String AUDIT_ACTION = "dev.vertxmesh.action";

  /** The default deadline. */
  private static final Duration DEADLINE = Duration.ofSeconds(10);

  private static final Duration SPAWN_TIMEOUT = Duration.ofMinutes(5);
  private static final int OK = 200;
  private static final int CREATED = 201;

  void mount(Router router, boolean trusted) {
    post(router, trusted, "/meshes", CREATED, this::spawn);
    post(
        router,
        trusted,
        "/meshes/:mesh/stop",
        OK,
        rankCommandHandler("stop", "stopped", this::stop));
    post(
        router,
        trusted,
        "/meshes/:mesh/kill",
        OK,
        rankCommandHandler("kill", "killed", this::kill));
    mountActions(router, trusted);
    post(router, trusted, "/meshes/:mesh/roll", OK, this::roll);
    post(router, trusted, "/meshes/:mesh/scale", OK, this::scale);
    post(router, trusted, "/meshes/:mesh/ask", OK, this::ask);
    post(router, trusted, "/meshes/:mesh/cast", OK, this::cast);
    post(router, trusted, "/meshes/:mesh/drill", OK, this::drill);
    post(router, trusted, "/hosts/:host/drain", OK, this::drain);
    post(router, trusted, "/hosts/:host/reload", OK, this::reload);
    post(router, trusted, "/hosts/:host/forget", OK, this::forget);
    post(router, trusted, "/services", OK, this::deploy);
    post(router, trusted, "/rebalance", OK, this::rebalance);
    String jar = ApiServer.BASE + "/jars/:file";
    if (!trusted) {
      router.post(jar).handler(access);
    }
    router
        .post(jar)
        .handler(responses.json(CREATED, request -> audited(request, receiveJar(request))));
  }

  /** Adds the routes that an application's page has too. None deploys code or sends a message. */
  void mountActions(Router router, boolean trusted) {
    post(
        router,
        trusted,
        "/meshes/:mesh/restart",
        OK,
        rankCommandHandler("restart", "restarted", this::restart));
    post(router, trusted, "/meshes/:mesh/restart-key", OK, this::restartKey);
    post(router, trusted, "/jobs/:job/trigger", OK, jobHandler("trigger", cluster::trigger));
    post(
        router,
        trusted,
        "/jobs/:job/pause",
        OK,
        jobHandler("pause", job -> cluster.setPaused(job, true)));
    post(
        router,
        trusted,
        "/jobs/:job/resume",
        OK,
        jobHandler("resumption", job -> cluster.setPaused(job, false)));
    post(router, trusted, "/stored-calls/:call/retry", OK, request -> resolve(request, false));
    post(router, trusted, "/stored-calls/:call/discard", OK, request -> resolve(request, true));
  }

  private Future<JsonObject> resolve(RoutingContext request, boolean discard) {
    Parameters.ofBody(request);
    String call = request.pathParam("call");
    request.put(AUDIT_ACTION, (discard ? "discard" : "retry") + " of stored call " + call);
    return Future.all(cluster.hosts(), cluster.procs())
        .compose(found -> Jvms.ask(cluster, found.resultAt(0), found.resultAt(1), ""))
        .compose(jvms -> new StoreView(cluster, jvms).resolve(call, discard))
        .map(JsonObject.of("call", call));
  }

  private static Function<RoutingContext, Future<JsonObject>> jobHandler(
      String verb, Function<String, Future<?>> command) {
    return request -> {
      Parameters.ofBody(request);
      request.put(AUDIT_ACTION, verb + " of job " + request.pathParam("job"));
      return command.apply(request.pathParam("job")).map(Json::toJson);
    };
  }

  private Future<JsonObject> restartKey(RoutingContext request) {
    String name = request.pathParam("mesh");
    String key =
        Parameters.ofBody(request, "key").text("key").orElseThrow(() -> Parameters.missing("key"));
    request.put(AUDIT_ACTION, "restart of key '%s' of %s".formatted(key, name));
    return cluster
        .mesh(name)
        .compose(
            mesh ->
                hasKeys(mesh)
                    ? new KeysAndRuns(cluster).restart(mesh, key)
                    : Future.failedFuture(
                        Kind.BAD_REQUEST.because(
                            "'%s' has no keys, because it is not from perKey or onDemand"
                                .formatted(name))))
        .map(result -> result.put("mesh", name).put("key", key));
  }

  private Future<JsonObject> receiveJar(RoutingContext request) {
    HttpServerRequest http = request.request().pause();
    request.put(AUDIT_ACTION, "upload of " + request.pathParam("file"));
    return Future.succeededFuture()
        .compose(begin -> receiveJar(request, http))
        .onFailure(refused -> http.resume())
        .map(name -> new JsonObject().put("jar", name));
  }

  /** Streams the body to the host, after sending 100 Continue if the client expects it. */
  private Future<String> receiveJar(RoutingContext request, HttpServerRequest http) {
    Instant modified = Parameters.ofQuery(request, "modified").instant("modified");
    String length = http.getHeader(HttpHeaders.CONTENT_LENGTH);
    if (length == null) {
      throw Kind.BAD_REQUEST.because("the request does not declare its length: add Content-Length");
    }
    return jars.add(
        request.pathParam("file"),
        Long.parseLong(length),
        modified,
        () -> {
          if (http.headers().contains(HttpHeaders.EXPECT)) {
            request.response().writeContinue();
          }
          return http;
        });
  }

  private void post(
      Router router,
      boolean trusted,
      String path,
      int status,
      Function<RoutingContext, Future<JsonObject>> change) {
    if (!trusted) {
      router.post(ApiServer.BASE + path).handler(access);
    }
    router.post(ApiServer.BASE + path).handler(WriteRoutes::ignoreContentType);
    router
        .post(ApiServer.BASE + path)
        .handler(BodyHandler.create(false).setBodyLimit(MAX_BODY_BYTES))
        .handler(
            responses.json(
                status,
                request -> {
                  Parameters.ofQuery(request);
                  return audited(request, change.apply(request));
                }));
  }

  /**
   * Ignores the request's content type. By default curl sends that of a form, which would make
   * Vert.x apply its form limits.
   */
  static void ignoreContentType(RoutingContext request) {
    request.request().headers().remove(HttpHeaders.CONTENT_TYPE);
    request.next();
  }

  private static Future<JsonObject> audited(RoutingContext request, Future<JsonObject> outcome) {
    var client = request.request().remoteAddress();
    boolean isLocal = client == null || client.isDomainSocket();
    String sender = request.get(AUDIT_SENDER);
    if (sender == null) {
      sender =
          isLocal ? "user " + UserDirectory.user() + " of this host" : client + " with the token";
    }
    return Audit.log(request.get(AUDIT_ACTION, request.normalizedPath()), sender, outcome);
  }

  private Future<JsonObject> spawn(RoutingContext request) {
    SpawnMesh command = Json.read(SpawnMesh.class, Parameters.body(request));
    if (command.owner().isPresent()) {
      throw Kind.BAD_REQUEST.because(
          "'owner' is not supported over HTTP: the mesh runs until it is stopped");
    }
    request.put(AUDIT_ACTION, "spawn of mesh " + command.mesh());
    return cluster.spawn(command, SPAWN_TIMEOUT).map(WriteRoutes::shape);
  }

  private Future<JsonObject> deploy(RoutingContext request) {
    DeployService deployment = Json.read(DeployService.class, Parameters.body(request));
    request.put(AUDIT_ACTION, deployment.toString());
    return cluster.deploy(deployment).map(Json::toJson);
  }

  /** Makes all hosts eligible for ranks again. */
  private Future<JsonObject> rebalance(RoutingContext request) {
    Parameters.ofBody(request);
    request.put(AUDIT_ACTION, "rebalancing");
    return cluster
        .hosts()
        .compose(
            hosts ->
                Future.join(hosts.stream().map(cluster::rebalance).toList())
                    .map(new JsonObject().put("hosts", ClusterJson.list(hosts, HostRecord::name))));
  }

  private static JsonObject shape(MeshState state) {
    return warnings(state)
        .put("mesh", state.mesh())
        .put("kind", UserText.of(state.kind()))
        .put("extent", state.extent().toString())
        .put("ranks", MeshSummary.isScaledToZero(state) ? 0 : state.extent().ranks());
  }

  /**
   * Returns the warnings of a response: hosts that have not confirmed a stop, and dropped casts.
   */
  private static JsonObject warnings(MeshState state) {
    JsonObject warnings = new JsonObject();
    if (!state.unconfirmed().isEmpty()) {
      warnings.put("unconfirmed", ClusterJson.list(state.unconfirmed(), Json::toJson));
    }
    state.droppedCasts().ifPresent(casts -> warnings.put("dropped-casts", casts));
    return warnings;
  }

  /** Scales a mesh, and responds once the new ranks run, or the surplus ranks have stopped. */
  private Future<JsonObject> scale(RoutingContext request) {
    Parameters body = Parameters.ofBody(request, "dimension", "size", "reason");
    String mesh = request.pathParam("mesh");
    int size =
        body.number("size", 0, ReadRoutes.MAX_RANK).orElseThrow(() -> Parameters.missing("size"));
    request.put(AUDIT_ACTION, "scale of mesh %s to %s".formatted(mesh, size));
    Optional<String> dimension = body.text("dimension");
    String reason = body.text("reason").orElse("scaled over HTTP");
    return cluster
        .mesh(mesh)
        .compose(
            known ->
                cluster
                    .resize(mesh, dimension, size, reason)
                    .map(
                        state ->
                            isService(mesh, known)
                                ? shape(state).put("service-name", mesh)
                                : shape(requireStarted(known, state))));
  }

  /** Whether a request has named a service, and not one of its meshes. */
  private static boolean isService(String name, MeshRecord found) {
    return found.serviceName().equals(Optional.of(name));
  }

  /**
   * Fails if the added ranks do not run yet, because a controller answers at the deadline even
   * then.
   */
  private static MeshState requireStarted(MeshRecord before, MeshState after) {
    Ranks notStarted =
        Ranks.range(0, after.extent().ranks())
            .minus(Ranks.range(0, before.extent().ranks()))
            .minus(after.running());
    if (!notStarted.isEmpty()
        && after.desired().filter(desired -> desired.ready() < desired.ranks()).isPresent()) {
      throw Kind.INTERNAL_ERROR.because(
          "%s of mesh %s did not start in time: `mesh describe %2$s` shows why"
              .formatted(notStarted.named(), after.mesh()));
    }
    return after;
  }

  /** A request to stop, kill or restart ranks. */
  private record RankCommand(String mesh, Ranks ranks, String reason, Optional<Duration> deadline) {
    static RankCommand of(RoutingContext request, String verb) {
      Parameters body = Parameters.ofBody(request, "ranks", "reason", "deadline");
      return new RankCommand(
          request.pathParam("mesh"),
          body.ranks("ranks"),
          body.text("reason").orElse(verb + " over HTTP"),
          body.text("deadline").map(given -> body.duration("deadline", DEADLINE)));
    }

    /**
     * Returns the requested deadline, or else the default for a mesh. A service gets no default,
     * because it has its own timeouts.
     */
    Optional<Duration> deadline(MeshRecord found, Duration meshDefault) {
      return isService(mesh, found) ? deadline : Optional.of(deadline.orElse(meshDefault));
    }

    String describe(String verb) {
      return "%s of mesh %s%s (%s)"
          .formatted(verb, mesh, ranks.isEmpty() ? "" : ", " + ranks.named(), reason);
    }
  }

  /**
   * Creates the handler of a stop, kill or restart request, which passes it to {@code change} with
   * its mesh.
   */
  private Function<RoutingContext, Future<JsonObject>> rankCommandHandler(
      String verb, String done, BiFunction<RankCommand, MeshRecord, Future<JsonObject>> change) {
    return request -> {
      RankCommand command = RankCommand.of(request, done);
      request.put(AUDIT_ACTION, command.describe(verb));
      return cluster.mesh(command.mesh()).compose(mesh -> change.apply(command, mesh));
    };
  }

  private Future<JsonObject> stop(RankCommand command, MeshRecord mesh) {
    Ranks ranks = ranks(mesh, command.ranks());
    return cluster
        .stop(command.mesh(), command.ranks(), command.reason(), command.deadline(mesh, DEADLINE))
        .map(
            state ->
                warnings(state)
                    .put(
                        "left",
                        requireNone(Services.notStopped(state).intersect(ranks), mesh, state))
                    .put("forced", state.forced().intersect(ranks).toString()));
  }

  /** Fails if any ranks are left after a stop or a kill, and returns their empty text otherwise. */
  private static String requireNone(Ranks left, MeshRecord mesh, MeshState state) {
    if (!left.isEmpty()) {
      String hosts =
          state.unconfirmed().stream()
              .map(one -> "; host " + one.host() + " has not confirmed the stop")
              .collect(Collectors.joining());
      throw Kind.INTERNAL_ERROR.because(
          "%s of %s may still run%s. The stop stays in force: see `mesh hosts`"
              .formatted(
                  mesh.serviceName().isPresent() ? Vocabulary.SERVICE.named(left) : left.named(),
                  mesh.serviceName().orElse(mesh.name()),
                  hosts));
    }
    return "";
  }

  private Future<JsonObject> restart(RankCommand command, MeshRecord mesh) {
    Ranks ranks = ranks(mesh, command.ranks());
    return cluster
        .restart(command.mesh(), command.ranks(), command.reason(), command.deadline())
        .map(state -> warnings(state).put("away", ranks.minus(state.running()).toString()));
  }

  /**
   * Runs a rolling update, and responds once all ranks have the new version, or after the deadline.
   */
  private Future<JsonObject> roll(RoutingContext request) {
    String mesh = request.pathParam("mesh");
    RollMesh command = Json.read(RollMesh.class, Parameters.body(request).put("mesh", mesh));
    request.put(AUDIT_ACTION, "roll of mesh %s (%s)".formatted(mesh, command.reason()));
    return cluster
        .mesh(mesh)
        .compose(
            known ->
                cluster
                    .roll(command)
                    .map(state -> rollResult(command, state, isService(mesh, known))));
  }

  private static String version(MeshState state) {
    return state.desired().map(desired -> "version " + desired.version()).orElse("that version");
  }

  private static JsonObject rollResult(RollMesh command, MeshState state, boolean service) {
    String complete =
        service ? "all replicas have " + version(state) : "all ranks have the new version";
    Ranks all = Ranks.range(0, state.extent().ranks());
    JsonObject result =
        Json.toJson(
            state.roll().orElseGet(() -> new MeshState.Roll(all, Ranks.none(), false, complete)));
    state.droppedCasts().ifPresent(casts -> result.put("dropped-casts", casts));
    if (command.version().isPresent()) {
      state.desired().ifPresent(desired -> result.put("version", desired.version()));
    }
    return result;
  }

  /** The selected ranks: all of the mesh if none are given. */
  private static Ranks ranks(MeshRecord mesh, Ranks given) {
    Ranks all = Ranks.range(0, mesh.extent().ranks());
    if (!all.containsAll(given)) {
      String prefix =
          mesh.serviceName()
              .map(name -> "service " + name + " has the replicas")
              .orElse("mesh " + mesh.name() + " has the ranks");
      throw Kind.BAD_REQUEST.because("%s %s, not %s".formatted(prefix, all, given));
    }
    return given.isEmpty() ? all : given;
  }

  /** Kills ranks. The replicas of a service are killed with their JVMs. */
  private Future<JsonObject> kill(RankCommand command, MeshRecord found) {
    Ranks ranks = ranks(found, command.ranks());
    String mesh = found.serviceName().map(ServiceMessages::procMesh).orElse(found.name());
    Future<Ranks> running = cluster.state(mesh).map(state -> state.left().intersect(ranks));
    return Future.all(running, cluster.procs(), cluster.meshes())
        .compose(
            all -> kill(found, mesh, command, running.result(), all.resultAt(1), all.resultAt(2)));
  }

  private Future<JsonObject> kill(
      MeshRecord found,
      String mesh,
      RankCommand command,
      Ranks running,
      List<ProcRecord> procs,
      List<MeshRecord> meshes) {
    List<ProcRecord> killed =
        procs.stream()
            .filter(proc -> proc.mesh().equals(mesh) && running.contains(proc.rank()))
            .toList();
    JsonObject answer =
        new JsonObject()
            .put("ranks", running.toString())
            .put("left", "")
            .put("procs", ClusterJson.list(killed, ClusterJson::proc));
    return actorsOn(killed, meshes)
        .onSuccess(affectedActors -> answer.put("along", affectedActors))
        .compose(
            affectedActors ->
                running.isEmpty()
                    ? Future.succeededFuture(answer)
                    : cluster
                        .kill(mesh, running, command.reason(), command.deadline().orElse(DEADLINE))
                        .onSuccess(state -> answer.mergeIn(warnings(state)))
                        .map(state -> requireNone(state.left().intersect(running), found, state))
                        .map(left -> answer.put("left", left)));
  }

  /** The actors that run on those procs; a mesh whose controller does not answer is left out. */
  private Future<JsonArray> actorsOn(List<ProcRecord> procs, List<MeshRecord> meshes) {
    List<String> ids = procs.stream().map(ProcRecord::id).toList();
    Stream<Future<MeshState>> asked =
        meshes.stream()
            .filter(mesh -> mesh.kind() == MeshKind.ACTORS && !mesh.hasEnded())
            .filter(mesh -> procs.stream().anyMatch(proc -> proc.mesh().equals(mesh.on())))
            .map(mesh -> cluster.state(mesh.name()));
    return Cluster.answers(asked)
        .map(
            states -> {
              JsonArray affectedActors = new JsonArray();
              for (MeshState state : states) {
                Ranks ranks = ranksOn(ids, state);
                if (!ranks.isEmpty()) {
                  affectedActors.add(
                      JsonObject.of("mesh", state.mesh(), "ranks", ranks.toString()));
                }
              }
              return affectedActors;
            });
  }

  private static Ranks ranksOn(List<String> procs, MeshState state) {
    return state.agents().stream()
        .filter(place -> procs.contains(place.agent()))
        .map(MeshState.Place::ranks)
        .reduce(Ranks.none(), Ranks::union)
        .intersect(state.left());
  }

  private Future<JsonObject> ask(RoutingContext request) {
    Parameters body = Parameters.ofBody(request, "ranks", "key", "method", "body", "timeout");
    Object message = body.required("body");
    DeliveryOptions options = options(body);
    return actors(request, "ask of", body)
        .compose(
            mesh -> {
              if (hasKeys(mesh)) {
                String key = keyOf(mesh, body);
                return cluster
                    .askKey(mesh.name(), key, message, options)
                    .map(answer -> ClusterJson.answers(key, answer));
              }
              Ranks ranks = receivers(mesh, body);
              return cluster
                  .ask(mesh.name(), ranks, message, options)
                  .map(all -> ClusterJson.answers(ranks, all));
            });
  }

  private Future<JsonObject> cast(RoutingContext request) {
    Parameters body = Parameters.ofBody(request, "ranks", "key", "method", "body");
    Object message = body.required("body");
    DeliveryOptions options = options(body);
    return actors(request, "cast to", body)
        .compose(
            mesh ->
                hasKeys(mesh)
                    ? cluster
                        .castKey(mesh.name(), keyOf(mesh, body), message, options)
                        .map(answer -> ClusterJson.cast(keyOf(mesh, body), answer))
                    : cluster
                        .cast(mesh.name(), receivers(mesh, body), message, options)
                        .map(ClusterJson::cast));
  }

  private static DeliveryOptions options(Parameters body) {
    long timeout = body.duration("timeout", DEADLINE).toMillis();
    if (timeout < 1) {
      throw Kind.BAD_REQUEST.because("'timeout' is too short: the minimum is 1ms");
    }
    DeliveryOptions options =
        new DeliveryOptions().setSendTimeout(timeout).setTracingPolicy(TracingPolicy.ALWAYS);
    body.text("method").ifPresent(method -> options.addHeader(Action.Headers.METHOD, method));
    return options;
  }

  private static boolean hasKeys(MeshRecord mesh) {
    return mesh.isKeyed() || mesh.isOnDemand();
  }

  private static String keyOf(MeshRecord mesh, Parameters body) {
    return body.text("key")
        .orElseThrow(
            () ->
                Kind.BAD_REQUEST.because(
                    "'%s' has a verticle for each key: choose one with 'key', or with --key"
                        .formatted(mesh.name())));
  }

  private static Ranks receivers(MeshRecord mesh, Parameters body) {
    return body.text("key")
        .map(key -> Ranks.of(mesh.rankOf(key, mesh.extent().ranks())))
        .orElseGet(() -> ranks(mesh, body.ranks("ranks")));
  }

  private Future<MeshRecord> actors(RoutingContext request, String what, Parameters body) {
    Ranks given = body.ranks("ranks");
    if (body.text("key").isPresent() && !given.isEmpty()) {
      throw Kind.BAD_REQUEST.because("'key' selects the rank: give either 'key' or 'ranks'");
    }
    String ranks = given.isEmpty() ? "" : ", " + given.named();
    request.put(AUDIT_ACTION, what + " mesh " + request.pathParam("mesh") + ranks);
    return cluster
        .receiver(request.pathParam("mesh"))
        .map(
            mesh -> {
              if (mesh.kind() != MeshKind.ACTORS) {
                throw Kind.BAD_REQUEST.because(
                    "mesh %s consists of %s: only actors receive messages"
                        .formatted(mesh.name(), UserText.of(mesh.kind())));
              }
              return mesh;
            });
  }

  private Future<JsonObject> drain(RoutingContext request) {
    Parameters body = Parameters.ofBody(request, "reason", "deadline");
    String host = request.pathParam("host");
    String reason = body.text("reason").orElse("drained over HTTP");
    Optional<Duration> deadline =
        body.text("deadline").map(given -> body.duration("deadline", DEADLINE));
    request.put(AUDIT_ACTION, "drain of host %s (%s)".formatted(host, reason));
    return Future.all(cluster.hosts(), cluster.procs())
        .compose(
            found -> {
              List<HostRecord> hosts = found.resultAt(0);
              List<ProcRecord> procs = found.resultAt(1);
              List<String> names = hosts.stream().map(HostRecord::name).toList();
              if (!names.contains(host)) {
                throw HttpProblem.unknown("host", host, names);
              }
              List<ProcRecord> hostProcs =
                  procs.stream().filter(proc -> proc.host().equals(host)).toList();
              JsonObject answer =
                  JsonObject.of(
                      "host", host, "procs", ClusterJson.list(hostProcs, ClusterJson::proc));
              return cluster
                  .drain(host, reason, deadline)
                  .map(drained -> answer.put("left", drained.failed()));
            });
  }

  private Future<JsonObject> reload(RoutingContext request) {
    String name = request.pathParam("host");
    String reason =
        Parameters.ofBody(request, "reason").text("reason").orElse("reloaded over HTTP");
    request.put(AUDIT_ACTION, "reload of host %s (%s)".formatted(name, reason));
    return cluster
        .hosts()
        .map(
            hosts ->
                hosts.stream()
                    .filter(host -> host.name().equals(name))
                    .findFirst()
                    .orElseThrow(
                        () ->
                            HttpProblem.unknown(
                                "host", name, hosts.stream().map(HostRecord::name).toList())))
        .compose(
            host -> cluster.reload(host, reason).map(begun -> ClusterJson.reloading(host, begun)));
  }

  private Future<JsonObject> forget(RoutingContext request) {
    String host = request.pathParam("host");
    String reason =
        Parameters.ofBody(request, "reason").text("reason").orElse("forgotten over HTTP");
    request.put(AUDIT_ACTION, "forget host %s (%s)".formatted(host, reason));
    return cluster.forget(host, reason).map(done -> new JsonObject().put("host", host));
  }

  private Future<JsonObject> drill(RoutingContext request) {
    Parameters body = Parameters.ofBody(request, "fault", "rank", "for");
    Drill.Fault fault =
        body.constant("fault", Drill.Fault.class).orElseThrow(() -> Parameters.missing("fault"));
    int rank =
        body.number("rank", 0, ReadRoutes.MAX_RANK).orElseThrow(() -> Parameters.missing("rank"));
    Duration duration = body.duration("for", DEADLINE);
    String mesh = request.pathParam("mesh");
    request.put(
        AUDIT_ACTION, "drill of mesh %s, rank %s: %s".formatted(mesh, rank, UserText.of(fault)));
    return cluster
        .mesh(mesh)
        .map(found -> ranks(found, Ranks.of(rank)))
        .compose(known -> cluster.drill(mesh, rank, fault, duration))
        .map(
            started ->
                new JsonObject()
                    .put("proc", started.proc())
                    .put("pid", started.pid())
                    .put("started", started.startedAt().toString()));
  }
}
