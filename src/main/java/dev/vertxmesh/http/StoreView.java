package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.http.Jvms.Jvm;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.protocol.StoreMessages.FailingCall;
import dev.vertxmesh.protocol.StoreMessages.ListFailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import dev.vertxmesh.protocol.StoreMessages.Writes;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes the writes and the stored calls of an application's durable entities. */
record StoreView(Cluster cluster, Jvms jvms) {

  /** A call is named by its store and its number, because each store has numbers of its own. */
  private static final Pattern CALL = Pattern.compile("(\\p{XDigit}{8})-(\\d{1,19})");

  /** Completes the descriptions of the names, and adds those that only have calls. Never fails. */
  Future<List<JsonObject>> addTo(List<JsonObject> calls) {
    Map<String, JsonObject> byMesh = new TreeMap<>();
    calls.forEach(call -> byMesh.put(call.getString("mesh"), call));
    List<Future<?>> read = new ArrayList<>();
    StoreReport.byName(reports().toList())
        .forEach(
            (name, report) -> {
              JsonObject json =
                  byMesh.containsKey(name) ? byMesh.get(name).copy() : undeclared(name);
              byMesh.put(name, json);
              addWrites(json, name);
              read.add(storedCalls(name, report).map(found -> json.put("stored-calls", found)));
            });
    return Future.all(read).map(done -> List.copyOf(byMesh.values()));
  }

  private Stream<StoreReport> reports() {
    return jvms.all().stream().flatMap(jvm -> reportsOf(jvm).stream());
  }

  private static List<StoreReport> reportsOf(Jvm jvm) {
    return jvm.report().flatMap(JvmReport::stores).orElse(List.of());
  }

  private static JsonObject undeclared(String name) {
    return JsonObject.of("name", name, "call", "onDemand", "mesh", name, "undeclared", true)
        .put("exceptions", new JsonArray());
  }

  private void addWrites(JsonObject json, String name) {
    List<Writes> all =
        reports().flatMap(report -> Stream.ofNullable(report.writes().get(name))).toList();
    if (all.isEmpty()) {
      return;
    }
    JsonObject writes =
        new JsonObject()
            .put("stored", all.stream().mapToLong(Writes::stored).sum())
            .put("failed", all.stream().mapToLong(Writes::failed).sum())
            .put("unmeasured", new JsonArray(unmeasured(name)));
    long recent = all.stream().mapToLong(Writes::recent).sum();
    if (recent > 0) {
      writes.put("latency-ms", all.stream().mapToLong(Writes::recentNanos).sum() / 1e6 / recent);
    }
    json.put("writes", writes);
  }

  /** The JVMs that do not answer, and those of 0.11 that have the name. */
  private List<String> unmeasured(String name) {
    return jvms.all().stream()
        .filter(jvm -> jvm.report().flatMap(JvmReport::stores).isEmpty())
        .filter(
            jvm ->
                jvm.report().stream()
                    .allMatch(old -> old.calls().stream().anyMatch(one -> one.mesh().equals(name))))
        .map(Jvm::name)
        .toList();
  }

  private Future<JsonObject> storedCalls(String name, StoreReport report) {
    Optional<Backlog> backlog = report.backlogOf(name);
    if (backlog.isEmpty()) {
      return Future.succeededFuture(JsonObject.of("unknown", report.problem()));
    }
    String store = report.store();
    JsonObject json = Json.toJson(backlog.get());
    return backlog.get().failing() == 0
        ? Future.succeededFuture(json.put("calls", new JsonArray()))
        : cluster
            .failingCalls(agentOf(store), new ListFailingCalls(store, name))
            .map(
                found -> json.put("calls", ClusterJson.list(found.calls(), one -> row(store, one))))
            .otherwise(
                failure -> json.put("list-failure", Cluster.unanswered("the store", failure)));
  }

  private static JsonObject row(String store, FailingCall call) {
    JsonObject row = JsonObject.of("call", store + "-" + call.number()).mergeIn(Json.toJson(call));
    row.remove("number");
    return row;
  }

  /** The agent of the JVM that has counted the calls of a store last; empty for this JVM. */
  private Optional<ProcRecord> agentOf(String store) {
    StoreReport latest =
        reports()
            .filter(report -> report.store().equals(store))
            .min(StoreReport.BEST_FIRST)
            .orElseThrow(
                () -> Kind.NOT_FOUND.because("no JVM that answers uses the store of that call"));
    return jvms.all().stream()
        .filter(jvm -> reportsOf(jvm).contains(latest))
        .findFirst()
        .map(jvm -> jvms.agents().get(jvm.node()));
  }

  /** Discards a failing call, or else makes it due. */
  Future<Void> resolve(String call, boolean discard) {
    Matcher parts = CALL.matcher(call);
    if (!parts.matches()) {
      throw Kind.BAD_REQUEST.because(
          "'%s' names no stored call: use a field 'call' of /api/v1/application".formatted(call));
    }
    String store = parts.group(1);
    return cluster.resolveCall(
        agentOf(store), new ResolveCall(store, Long.parseLong(parts.group(2)), discard));
  }
}
