package dev.vertxmesh.http;

import dev.vertxmesh.http.TrafficMeter.Reading;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.service.ServiceDescription;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Combines a mesh's state with what its procs report: backlogs, traffic and endpoints. */
final class MeshDetails {

  private static final int MAX_LISTED = 50;
  private static final String STOPS_IN = "stops-in-ms";

  private final Vertx vertx;
  private final Cluster cluster;
  private final TrafficMeter meter = new TrafficMeter();

  MeshDetails(Vertx vertx, Cluster cluster) {
    this.vertx = vertx;
    this.cluster = cluster;
  }

  /** Describes a mesh, without its events and leases. */
  Future<JsonObject> describe(MeshRecord mesh, MeshState state) {
    Future<JsonObject> warnings = warnings(mesh);
    return cluster
        .procStates(mesh, state)
        .compose(procs -> describe(mesh, state, procs))
        .compose(json -> warnings.map(json::mergeIn))
        .compose(json -> new KeysAndRuns(cluster).addTo(json, mesh, state));
  }

  private Future<JsonObject> describe(MeshRecord mesh, MeshState state, List<ProcState> procs) {
    List<Backlog> backlogs =
        procs.stream()
            .flatMap(proc -> proc.backlogs().stream())
            .filter(backlog -> backlog.mesh().equals(mesh.name()))
            .toList();
    JsonObject json = ClusterJson.meshWithoutEvents(mesh, state, backlogs);
    if (Orphans.isMarked(mesh)) {
      addOrphan(json, mesh);
    }
    Map<String, Traffic> byProc = traffic(mesh, procs);
    JsonArray notReady = notReady(state, byProc);
    if (mesh.serviceName().isPresent() && !notReady.isEmpty()) {
      json.put("not-ready", notReady);
    }
    return addService(json, mesh, state)
        .transform(optional -> addTraffic(json, mesh, state, byProc))
        .map(json);
  }

  /**
   * The fields {@code warnings} and {@code throwing}; none if the controller does not have them.
   */
  private Future<JsonObject> warnings(MeshRecord mesh) {
    if (mesh.offerKind().isPresent() || Orphans.isMarked(mesh)) {
      return Future.succeededFuture(new JsonObject());
    }
    return cluster
        .warnings(mesh.name())
        .map(found -> found.map(all -> ClusterJson.warnings(mesh, all)).orElseGet(JsonObject::new))
        .otherwise(new JsonObject());
  }

  /** The row of a mesh in the list. */
  JsonObject row(MeshRecord mesh) {
    JsonObject json = ClusterJson.mesh(mesh);
    if (Orphans.isMarked(mesh)) {
      cluster.timeLeft(mesh).ifPresent(left -> json.put(STOPS_IN, left.toMillis()));
    }
    return json;
  }

  private void addOrphan(JsonObject json, MeshRecord mesh) {
    json.mergeIn(row(mesh));
    String message =
        "orphaned: its owner has left the cluster, and its ranks stop "
            + (json.containsKey(STOPS_IN)
                ? "within " + (json.getLong(STOPS_IN) + 999) / 1000 + " s"
                : "when their lease expires, if they have one");
    append(json.put("message", message), message);
  }

  /** Adds the details of a service. Its versions and rolling updates are those of its proc mesh. */
  private Future<?> addService(JsonObject json, MeshRecord mesh, MeshState actors) {
    if (mesh.isStandalone()) {
      return addOptions(json, mesh.name());
    }
    if (!mesh.isService()) {
      return Future.succeededFuture();
    }
    return addOptions(json, mesh.on())
        .compose(added -> cluster.state(mesh.on()))
        .map(
            procs -> {
              procs.desired().ifPresent(desired -> json.put("desired", desired(desired, actors)));
              procs
                  .roll()
                  .ifPresent(roll -> append(json.put("roll", Json.toJson(roll)), roll.message()));
              return json;
            });
  }

  private static JsonObject desired(DesiredState procs, MeshState actors) {
    JsonObject json = Json.toJson(procs).put("ready", actors.running().size());
    if (procs.waiting().isEmpty()) {
      actors
          .desired()
          .ifPresent(own -> json.put("waiting", ClusterJson.list(own.waiting(), Json::toJson)));
    }
    return json;
  }

  private Future<?> addOptions(JsonObject json, String procs) {
    return cluster
        .service(procs)
        .map(spec -> spec.map(found -> json.put("service", ServiceDescription.of(found))));
  }

  private Future<?> addTraffic(
      JsonObject json, MeshRecord mesh, MeshState state, Map<String, Traffic> byProc) {
    JsonArray ports = distinct(byProc, Traffic::ports);
    JsonArray addresses = distinct(byProc, Traffic::addresses);
    if (ports.isEmpty() && addresses.isEmpty()) {
      return Future.succeededFuture();
    }
    return rates(mesh, state, byProc)
        .map(
            rates -> {
              Map<String, String> unhealthy = unhealthy(state, byProc);
              JsonObject traffic = JsonObject.of("ports", ports, "addresses", addresses);
              traffic.mergeIn(Json.toJson(rates.total()));
              if (mesh.serviceName().isPresent()) {
                traffic.put("replicas", replicas(rates, unhealthy));
                rates.exception().ifPresent(one -> traffic.put("exception", Json.toJson(one)));
              }
              Optional<String> problem =
                  rates.total().problem().or(() -> unhealthy.values().stream().findFirst());
              if (problem.isPresent()) {
                traffic.put("problem", problem.get());
                append(json, problem.get());
              }
              return json.put("traffic", traffic);
            });
  }

  /** Lists the reasons why starting replicas are not ready yet. */
  private static JsonArray notReady(MeshState state, Map<String, Traffic> byProc) {
    Map<String, Traffic> starting = new TreeMap<>(byProc);
    state.agents().stream()
        .filter(place -> state.running().containsAll(place.ranks()))
        .forEach(place -> starting.remove(place.agent()));
    return distinct(starting, traffic -> traffic.unhealthy().stream().toList());
  }

  /**
   * Returns the reason for each failing health check, by proc. A replica that is still on trial is
   * left out.
   */
  private static Map<String, String> unhealthy(MeshState state, Map<String, Traffic> byProc) {
    Map<String, String> reasons = new TreeMap<>();
    for (MeshState.Place place : state.agents()) {
      Optional.ofNullable(byProc.get(place.agent()))
          .flatMap(Traffic::unhealthy)
          .ifPresent(reason -> reasons.put(place.agent(), reason));
    }
    return reasons;
  }

  private static JsonArray replicas(Reading rates, Map<String, String> unhealthy) {
    return ClusterJson.list(
        rates.byProc().entrySet(),
        one -> {
          JsonObject row = JsonObject.of("proc", one.getKey()).mergeIn(Json.toJson(one.getValue()));
          one.getValue().problem().ifPresent(problem -> row.put("problem", problem));
          Optional.ofNullable(unhealthy.get(one.getKey()))
              .ifPresent(reason -> row.put("unhealthy", reason));
          return row;
        });
  }

  /** Returns the current traffic rates. Takes a second sample if there is no recent one. */
  private Future<Reading> rates(MeshRecord mesh, MeshState state, Map<String, Traffic> byProc) {
    return meter
        .record(mesh.name(), byProc, Ticker.system().now())
        .map(Future::succeededFuture)
        .orElseGet(
            () ->
                vertx
                    .timer(TrafficMeter.MIN_WINDOW.toMillis() + 1)
                    .compose(due -> cluster.procStates(mesh, state))
                    .compose(procs -> rates(mesh, state, traffic(mesh, procs))));
  }

  /** Lists the distinct addresses and ports at which running, healthy ranks listen. */
  Future<JsonObject> endpoints(MeshRecord mesh) {
    Future<Map<String, Traffic>> ready =
        cluster
            .state(mesh.name())
            .compose(
                state ->
                    cluster
                        .procStates(mesh, state)
                        .map(procs -> ready(state, traffic(mesh, procs))));
    Future<List<ProcRecord>> procs = cluster.procs();
    return Future.all(ready, procs)
        .map(
            found ->
                procs.result().stream()
                    .filter(proc -> ready.result().containsKey(proc.id()))
                    .sorted(Comparator.comparing(ProcRecord::host))
                    .flatMap(proc -> endpoints(proc, ready.result().get(proc.id())))
                    .distinct()
                    .toList())
        .map(rows -> new JsonObject().put("endpoints", new JsonArray(rows)));
  }

  private Stream<JsonObject> endpoints(ProcRecord proc, Traffic traffic) {
    Optional<String> address = cluster.address(proc);
    return address.isEmpty()
        ? Stream.empty()
        : traffic.ports().stream()
            .map(
                port -> JsonObject.of("host", proc.host(), "address", address.get(), "port", port));
  }

  private static Map<String, Traffic> ready(MeshState state, Map<String, Traffic> byProc) {
    Ranks running = state.running().minus(state.outOfReach()).minus(state.stalled());
    byProc
        .keySet()
        .retainAll(
            state.agents().stream()
                .filter(place -> !place.ranks().intersect(running).isEmpty())
                .map(MeshState.Place::agent)
                .toList());
    byProc.values().removeIf(traffic -> traffic.unhealthy().isPresent());
    return byProc;
  }

  private static Map<String, Traffic> traffic(MeshRecord mesh, List<ProcState> procs) {
    return ProcState.trafficOf(mesh.serviceName().orElse(mesh.name()), procs);
  }

  private static <T extends Comparable<T>> JsonArray distinct(
      Map<String, Traffic> byProc, Function<Traffic, List<T>> values) {
    return new JsonArray(
        byProc.values().stream()
            .map(values)
            .flatMap(List::stream)
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList());
  }

  private static void append(JsonObject mesh, String clause) {
    mesh.put("sentence", mesh.getString("sentence") + "; " + clause);
  }
}
