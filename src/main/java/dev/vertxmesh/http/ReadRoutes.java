package dev.vertxmesh.http;

import dev.vertxmesh.LogStream;
import dev.vertxmesh.http.Cluster.Followed;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.protocol.HostMessages.ListExits;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.service.BeforeUpdateLog;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The read-only routes: the cluster, hosts, procs, meshes, ranks, settings, logs, threads, and an
 * application.
 *
 * @param host the name of the host that answers, "" for none
 */
record ReadRoutes(
    Cluster cluster,
    MeshDetails details,
    TrafficRecorder traffic,
    String host,
    JsonResponses responses,
    SseResponse.Streams streams) {
  static final int MAX_RANK = 999_999_999;

  private static final int MAX_OFFSET = 999_999_999;
  private static final int MAX_LINES = 100_000;
  private static final int DEFAULT_LINES = 100;
  private static final int DEFAULT_EVENTS = 100;

  /**
   * Adds the routes.
   *
   * @param writes whether any client may make changes
   * @param actions whether a browser may
   */
  void mount(Router router, boolean writes, boolean actions) {
    get(router, "/cluster", request -> summary(writes));
    list(router, "hosts", this::hosts);
    list(router, "procs", cluster::describeProcs);
    list(router, "meshes", this::meshes);
    row(router, "host", this::hosts);
    row(router, "proc", cluster::describeProcs);
    get(router, "/procs/:proc/threads", this::threads);
    get(router, "/meshes/:mesh", request -> mesh(request).compose(this::describe));
    get(router, "/meshes/:mesh/endpoints", request -> mesh(request).compose(details::endpoints));
    get(router, "/meshes/:mesh/ranks/:rank", this::rank);
    get(router, "/services/:service/exits", this::exits);
    ApplicationView view = new ApplicationView(cluster, new KnownCalls());
    query(router, "/application", request -> application(request, view, actions));
    query(router, "/meshes/:mesh/before-update", this::beforeUpdate);
    query(router, "/meshes/:mesh/traffic", this::traffic);
    query(router, "/meshes/:mesh/keys", this::keys);
    query(router, "/meshes/:mesh/logs", this::logs);
    router
        .get(ApiServer.BASE + "/meshes/:mesh/events")
        .handler(this::followEvents)
        .handler(responses.json(this::events));
    router
        .get(ApiServer.BASE + "/logs/:proc")
        .handler(this::followLog)
        .handler(responses.json(this::log));
  }

  void mountConfig(Router router, Settings settings) {
    JsonArray shown = ClusterJson.list(settings.shown(), ClusterJson::setting);
    JsonObject config = new JsonObject().put("settings", shown);
    get(router, "/config", request -> Future.succeededFuture(config));
  }

  private static Future<JsonObject> application(
      RoutingContext request, ApplicationView view, boolean actions) {
    String filter = Parameters.ofQuery(request, "filter").text("filter").orElse("");
    return view.describe(filter).map(json -> json.put("actions", actions));
  }

  private Future<JsonObject> beforeUpdate(RoutingContext request) {
    Parameters query = Parameters.ofQuery(request, "run", "out", "err");
    return cluster.beforeUpdate(
        request.pathParam("mesh"),
        new BeforeUpdateLog.Position(
            query.text("run").orElse(""),
            query.number("out", 0, MAX_OFFSET).orElse(0),
            query.number("err", 0, MAX_OFFSET).orElse(0)));
  }

  private void query(
      Router router, String path, Function<RoutingContext, Future<JsonObject>> operation) {
    router.get(ApiServer.BASE + path).handler(responses.json(operation));
  }

  /** Adds a route that takes no query parameters. */
  private void get(
      Router router, String path, Function<RoutingContext, Future<JsonObject>> operation) {
    query(
        router,
        path,
        request -> {
          Parameters.ofQuery(request);
          return operation.apply(request);
        });
  }

  private void list(Router router, String name, Supplier<Future<List<JsonObject>>> rows) {
    get(
        router,
        "/" + name,
        request -> rows.get().map(found -> new JsonObject().put(name, new JsonArray(found))));
  }

  /** Adds a route for one row of a list, identified by the field {@code nameField}. */
  private void row(Router router, String nameField, Supplier<Future<List<JsonObject>>> rows) {
    get(
        router,
        "/" + nameField + "s/:" + nameField,
        request ->
            rows.get()
                .map(
                    found -> {
                      String name = request.pathParam(nameField);
                      Map<String, JsonObject> byName = new LinkedHashMap<>();
                      found.forEach(row -> byName.put(row.getString(nameField), row));
                      if (!byName.containsKey(name)) {
                        throw HttpProblem.unknown(nameField, name, List.copyOf(byName.keySet()));
                      }
                      return byName.get(name);
                    }));
  }

  private Future<List<JsonObject>> hosts() {
    return Future.all(cluster.hosts(), cluster.procs(), cluster.memory())
        .map(
            found ->
                withMemory(
                    ClusterJson.hosts(found.resultAt(0), found.resultAt(1)), found.resultAt(2)));
  }

  private static List<JsonObject> withMemory(List<JsonObject> hosts, Map<String, Memory> memory) {
    for (JsonObject host : hosts) {
      Optional.ofNullable(memory.get(host.getString("host")))
          .ifPresent(known -> host.put("memory", Json.toJson(known)));
    }
    return hosts;
  }

  private Future<List<JsonObject>> meshes() {
    return cluster.meshes().map(found -> found.stream().map(details::row).toList());
  }

  private Future<JsonObject> summary(boolean writes) {
    String version = ReadRoutes.class.getPackage().getImplementationVersion();
    return Future.all(cluster.hosts(), cluster.procs(), cluster.meshes(), cluster.quorumStatus())
        .map(
            found ->
                new JsonObject()
                    .put("cluster", cluster.name())
                    .put("host", host)
                    .put("version", Objects.requireNonNullElse(version, "(not from a jar)"))
                    .put("hosts", found.<List<?>>resultAt(0).size())
                    .put("procs", found.<List<?>>resultAt(1).size())
                    .put("meshes", found.<List<?>>resultAt(2).size())
                    .mergeIn(found.resultAt(3))
                    .put("writes", writes)
                    .put("time", Instant.now().truncatedTo(ChronoUnit.MILLIS).toString()));
  }

  private Future<MeshRecord> mesh(RoutingContext request) {
    return cluster.mesh(request.pathParam("mesh"));
  }

  private Future<JsonObject> describe(MeshRecord mesh) {
    Future<JsonObject> described =
        cluster
            .state(mesh.name())
            .compose(
                state ->
                    details.describe(mesh, state).map(json -> ClusterJson.withLease(json, state)));
    if (Orphans.isMarked(mesh)) {
      // Its events are lost with its controller.
      return described;
    }
    return Future.all(
            described,
            cluster.events(mesh.name(), Optional.empty(), DEFAULT_EVENTS),
            evidence(mesh))
        .map(
            found ->
                described
                    .result()
                    .mergeIn(ClusterJson.events(mesh, found.resultAt(1)))
                    .mergeIn(found.resultAt(2)))
        .recover(
            failure ->
                cluster
                    .keepalive(mesh)
                    .map(left -> left.map(time -> withExpiry(failure, time)).orElse(failure))
                    .compose(Future::failedFuture));
  }

  /**
   * Adds the keepalive's remaining time to an error. Nothing else is known about an owned mesh
   * whose controller does not answer.
   */
  private static Throwable withExpiry(Throwable failure, Duration left) {
    HttpProblem problem = HttpProblem.of(failure);
    String message =
        "%s. The keepalive of the mesh expires in %s s; unless its owner renews it, the mesh is then cleaned up";
    return problem
        .kind()
        .because(message.formatted(problem.getMessage(), left.toSeconds()), failure);
  }

  /** The field {@code evidence} of a service's replicas; no field for any other mesh. */
  private Future<JsonObject> evidence(MeshRecord mesh) {
    JsonObject fields = new JsonObject();
    if (!mesh.isService() && !mesh.isStandalone()) {
      return Future.succeededFuture(fields);
    }
    return traffic
        .report(mesh.serviceName().orElseThrow(), 0)
        .map(report -> report.evidence().map(found -> fields.put("evidence", Json.toJson(found))))
        .otherwiseEmpty()
        .map(fields);
  }

  private Future<JsonObject> traffic(RoutingContext request) {
    int minutes =
        Parameters.ofQuery(request, "minutes")
            .number("minutes", 0, TrafficReport.MINUTES)
            .orElse(TrafficReport.MINUTES);
    return mesh(request).compose(mesh -> traffic(mesh, minutes));
  }

  private Future<JsonObject> traffic(MeshRecord mesh, int minutes) {
    if (mesh.serviceName().isEmpty()) {
      throw HttpProblem.Kind.BAD_REQUEST.because(
          "mesh %s is not a service: only services have a traffic history".formatted(mesh.name()));
    }
    return traffic.report(mesh.serviceName().get(), minutes).map(Json::toJson);
  }

  private Future<JsonObject> keys(RoutingContext request) {
    Parameters query = Parameters.ofQuery(request, "key", "filter", "limit");
    int limit = query.number("limit", 0, MAX_RANK).orElse(MAX_RANK);
    return mesh(request)
        .compose(
            mesh ->
                new KeysAndRuns(cluster)
                    .list(mesh, query.text("key"), limit, query.text("filter")));
  }

  private Future<JsonObject> rank(RoutingContext request) {
    int rank = Parameters.ofPath(request, "rank", 0, MAX_RANK);
    return mesh(request).compose(mesh -> rank(mesh, rank));
  }

  private Future<JsonObject> rank(MeshRecord mesh, int rank) {
    if (rank >= mesh.extent().ranks()) {
      throw HttpProblem.unknownRank(mesh.name(), mesh.extent().ranks(), rank);
    }
    return Future.all(
            cluster.state(mesh.name()),
            cluster.procs(),
            cluster.history(mesh.name(), event -> ClusterJson.isEnd(event, rank)))
        .map(
            found ->
                ClusterJson.rank(
                    mesh, found.resultAt(0), found.resultAt(1), found.resultAt(2), rank))
        .compose(json -> new KeysAndRuns(cluster).addKey(json, mesh, rank));
  }

  /** Returns one page if the request has a limit or a cursor, and otherwise all events. */
  private Future<JsonObject> events(RoutingContext request) {
    Parameters query = eventQuery(request);
    OptionalInt limit = query.number("limit", 1, Cluster.MAX_EVENTS);
    Optional<Long> before =
        query.number("before", 1, MAX_RANK).stream().mapToObj(Long::valueOf).findFirst();
    return mesh(request)
        .compose(
            mesh -> page(mesh.name(), before, limit).map(page -> ClusterJson.events(mesh, page)));
  }

  private Future<EventPage> page(String mesh, Optional<Long> before, OptionalInt limit) {
    return limit.isEmpty() && before.isEmpty()
        ? cluster.history(mesh, event -> false).map(all -> new EventPage(all, Optional.empty()))
        : cluster.events(mesh, before, limit.orElse(DEFAULT_EVENTS));
  }

  private static Parameters eventQuery(RoutingContext request) {
    return Parameters.ofQuery(request, "follow", "limit", "before");
  }

  private Future<JsonObject> threads(RoutingContext request) {
    String proc = request.pathParam("proc");
    return cluster
        .threads(proc)
        .map(lines -> new JsonObject().put("proc", proc).put("lines", new JsonArray(lines)));
  }

  private Future<JsonObject> logs(RoutingContext request) {
    Parameters query = Parameters.ofQuery(request, "rank");
    return cluster
        .logs(request.pathParam("mesh"), query.number("rank", 0, MAX_RANK))
        .map(procs -> new JsonObject().put("procs", new JsonArray(procs)));
  }

  private Future<JsonObject> log(RoutingContext request) {
    Parameters query = logQuery(request);
    String proc = request.pathParam("proc");
    LogStream stream = query.constant("stream", LogStream.class).orElse(LogStream.OUT);
    int lines = query.number("lines", 1, MAX_LINES).orElse(DEFAULT_LINES);
    return cluster
        .readLog(proc, stream, query.flag("previous"), lines, since(query), query.flag("masked"))
        .map(
            found ->
                JsonObject.of(
                    "proc", proc, "stream", UserText.of(stream), "lines", new JsonArray(found)));
  }

  private static Parameters logQuery(RoutingContext request) {
    return Parameters.ofQuery(request, "stream", "lines", "previous", "follow", "since", "masked");
  }

  private static Optional<Duration> since(Parameters query) {
    return query.text("since").map(given -> query.anyDuration("since", Duration.ZERO));
  }

  /**
   * Lists the exited replicas of a service. Hosts remember exits even after the service has been
   * removed.
   */
  private Future<JsonObject> exits(RoutingContext request) {
    ListExits operation = new ListExits(request.pathParam("service"));
    List<ReplicaExit> exits = new ArrayList<>();
    List<String> unanswered = new ArrayList<>();
    return cluster
        .hosts()
        .compose(
            hosts ->
                Future.all(
                    hosts.stream()
                        .map(
                            one ->
                                cluster
                                    .exits(one, operation)
                                    .map(exits::addAll)
                                    .otherwise(failure -> unanswered.add(one.name())))
                        .toList()))
        .map(
            all -> {
              exits.sort(Comparator.comparing(ReplicaExit::ended));
              JsonArray rows = ClusterJson.list(exits, Json::toJson);
              return JsonObject.of("exits", rows, "unanswered", new JsonArray(unanswered));
            });
  }

  private void followEvents(RoutingContext request) {
    if (!eventQuery(request).flag("follow")) {
      request.next();
      return;
    }
    String name = request.pathParam("mesh");
    follow(request, "event", handler -> followMesh(name, handler));
  }

  private Future<Followed> followMesh(String name, Consumer<String> handler) {
    return cluster
        .mesh(name)
        .compose(
            mesh ->
                cluster.follow(
                    name, event -> handler.accept(ClusterJson.event(mesh, event).encode())));
  }

  private void followLog(RoutingContext request) {
    Parameters query = logQuery(request);
    if (!query.flag("follow")) {
      request.next();
      return;
    }
    if (query.flag("previous")) {
      throw HttpProblem.Kind.BAD_REQUEST.because(
          "'previous' cannot be followed: that log is no longer written to");
    }
    String proc = request.pathParam("proc");
    LogStream stream = query.constant("stream", LogStream.class).orElse(LogStream.OUT);
    int lines = query.number("lines", 0, MAX_LINES).orElse(DEFAULT_LINES);
    boolean masked = query.flag("masked");
    follow(
        request,
        "line",
        handler ->
            cluster
                .readLog(proc, stream, false, 1, Optional.empty(), masked)
                .map(
                    exists ->
                        cluster.followLog(
                            proc, stream, lines, since(query), masked, handler::accept)));
  }

  /** Streams events. The last one is {@code end}, or {@code problem} after a failure. */
  private void follow(
      RoutingContext request, String type, Function<Consumer<String>, Future<Followed>> begin) {
    SseResponse response = new SseResponse(request, streams);
    Future.succeededFuture()
        .compose(now -> begin.apply(data -> response.send(SseResponse.event(type, data))))
        .onFailure(response::fail)
        .onSuccess(
            followed -> {
              response.send(SseResponse.HEARTBEAT);
              response.ended().onComplete(gone -> followed.cancel().run());
              followed
                  .ended()
                  .onFailure(response::fail)
                  .onSuccess(
                      done -> {
                        response.send(SseResponse.event("end", "{}"));
                        response.end();
                      });
            });
  }
}
