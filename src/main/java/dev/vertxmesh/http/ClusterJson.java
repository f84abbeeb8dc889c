package dev.vertxmesh.http;

import dev.vertxmesh.Answer;
import dev.vertxmesh.CastResult;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.HostMessages.Reloading;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import dev.vertxmesh.protocol.MeshState.StatusRun;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.service.ServiceText;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Converts the library's values to the JSON of the HTTP API; {@code openapi.json} has the schemas.
 */
final class ClusterJson {

  private static final String RANKS = "ranks";

  private ClusterJson() {}

  static <T> JsonArray list(Collection<T> values, Function<T, ?> json) {
    return new JsonArray(values.stream().map(json).toList());
  }

  static List<JsonObject> hosts(List<HostRecord> hosts, List<ProcRecord> procs) {
    return hosts.stream()
        .map(
            host ->
                host(host, procs.stream().filter(proc -> proc.host().equals(host.name())).count()))
        .toList();
  }

  private static JsonObject host(HostRecord host, long procs) {
    return new JsonObject()
        .put("host", host.name())
        .put("machine", host.machine())
        .put("pid", host.pid())
        .put("procs", procs)
        .put("max-procs", host.maxProcs())
        .put("started", seconds(host.startedAt()))
        .put("version", host.version())
        .put("java", new JsonArray(host.java().stream().filter(one -> one > 0).toList()));
  }

  /**
   * Describes a reload that has begun. The pid and the start time distinguish the exiting JVM from
   * its successor.
   */
  static JsonObject reloading(HostRecord host, Reloading begun) {
    return new JsonObject()
        .put("host", host.name())
        .put("pid", host.pid())
        .put("started", seconds(host.startedAt()))
        .put("replicas", new JsonArray(begun.replicas()));
  }

  static JsonObject proc(ProcRecord proc) {
    return new JsonObject()
        .put("proc", proc.id())
        .put("mesh", proc.mesh())
        .put("rank", proc.rank())
        .put("incarnation", proc.incarnation())
        .put("host", proc.host())
        .put("pid", proc.pid())
        .put("started", seconds(proc.startedAt()))
        .put("version", proc.version());
  }

  /** Includes the resource usage of each proc, where it is known. */
  static List<JsonObject> procs(List<ProcRecord> procs, Map<String, Usage> usage) {
    return procs.stream()
        .map(
            proc -> {
              JsonObject json = proc(proc);
              Usage known = usage.get(proc.id());
              return known == null ? json : json.put("usage", Json.toJson(known));
            })
        .toList();
  }

  static JsonObject mesh(MeshRecord mesh) {
    JsonObject json =
        new JsonObject()
            .put("mesh", mesh.name())
            .put("kind", UserText.of(mesh.kind()))
            .put("extent", mesh.extent().toString())
            .put("on", mesh.on())
            .put("actor", mesh.kind() == MeshKind.ACTORS ? mesh.type() : "")
            .put("status", mesh.status())
            .put("owner", mesh.owner())
            .put("started", seconds(mesh.startedAt()));
    mesh.serviceName().ifPresent(name -> json.put("service-name", name));
    return json;
  }

  static JsonObject withLease(JsonObject json, MeshState state) {
    state.lease().ifPresent(lease -> json.put("lease", lease(state.epoch(), lease)));
    return json;
  }

  /** Describes a mesh without its events, and without its leases, which change constantly. */
  static JsonObject meshWithoutEvents(MeshRecord mesh, MeshState state, List<Backlog> backlogs) {
    MeshSummary summary =
        mesh.isService() || mesh.isStandalone()
            ? MeshSummary.of(state, "replicas")
            : MeshSummary.of(state);
    JsonObject json = mesh(mesh).put("state", summary.state()).put("sentence", summary.sentence());
    state
        .restarts()
        .ifPresent(
            restarts ->
                json.put("restart", restarts.policy().toString())
                    .put("restarts", restarts.recent())
                    .put("restarting", MeshSummary.restarting(state).toString()));
    state.roll().ifPresent(roll -> json.put("roll", Json.toJson(roll)));
    state.desired().ifPresent(desired -> json.put("desired", Json.toJson(desired)));
    if (!backlogs.isEmpty()) {
      json.put("waiting", list(backlogs, ClusterJson::waiting));
    }
    return json.put("health", state.status().text())
        .put("message", state.message())
        .put("out-of-reach", state.outOfReach().toString())
        .put("stalled", state.stalled().toString())
        .put("subscribers", state.subscribers())
        .put(RANKS, list(state.statuses(), ClusterJson::run))
        .put("places", list(state.agents(), ClusterJson::place))
        .put("forgotten", state.forgotten())
        .put("events", new JsonArray());
  }

  static JsonObject run(StatusRun run) {
    Ranks ranks = run.ranks();
    return JsonObject.of(
        RANKS, ranks.toString(), "count", ranks.size(), "status", run.status().text());
  }

  private static JsonObject place(MeshState.Place place) {
    return JsonObject.of("agent", place.agent(), RANKS, place.ranks().toString());
  }

  private static JsonObject waiting(Backlog one) {
    return new JsonObject()
        .put("rank", one.rank())
        .put("messages", one.messages())
        .put("idle-ms", one.idle().toMillis());
  }

  private static JsonObject lease(long epoch, LeaseStatus lease) {
    JsonObject json =
        new JsonObject()
            .put("epoch", epoch)
            .put("duration-ms", lease.lease().toMillis())
            .put("left", list(lease.left(), Json::toJson));
    lease.expiresIn().ifPresent(left -> json.put("expires-in-ms", left.toMillis()));
    return json;
  }

  static JsonObject events(MeshRecord mesh, EventPage page) {
    JsonObject json = new JsonObject().put("events", list(page.events(), one -> event(mesh, one)));
    page.earlier().ifPresent(before -> json.put("earlier", before));
    return json;
  }

  static JsonObject warnings(MeshRecord mesh, Warnings found) {
    return JsonObject.of(
        "warnings",
        list(found.events(), one -> warning(mesh, one)),
        "throwing",
        list(
            new TreeMap<>(found.throwing()).entrySet(),
            one -> JsonObject.of("proc", one.getKey(), "cause", one.getValue())));
  }

  private static JsonObject warning(MeshRecord mesh, Warnings.Warning warning) {
    JsonObject json = event(mesh, warning.event());
    warning.proc().ifPresent(proc -> json.put("proc", proc));
    return json;
  }

  /** Describes an event. For a service, the sentence refers to replicas instead of ranks. */
  static JsonObject event(MeshRecord mesh, MeshEvent event) {
    Optional<ServiceText> service = mesh.serviceName().map(ServiceText::new);
    Cause cause = event.cause();
    JsonObject json =
        new JsonObject()
            .put("time", event.time().truncatedTo(ChronoUnit.MILLIS).toString())
            .put("mesh", event.mesh())
            .put(RANKS, event.isMeshWide() ? "all" : event.ranks().toString())
            .put("event", UserText.of(event.kind()))
            .put("subject", event.subject().toString())
            .put("status", event.status().text())
            .put("learned", UserText.of(cause.learned()))
            .put("cause", cause.message())
            .put("sentence", service.map(text -> text.of(event)).orElseGet(event::toString));
    if (event.incarnation() > 0) {
      json.put("incarnation", event.incarnation());
    }
    List<String> keys = event.keys();
    if (!keys.isEmpty()) {
      json.put("keys", new JsonArray(keys.stream().limit(KeysAndRuns.SHOWN).toList()));
    }
    event.next().ifPresent(next -> json.put("next", UserText.of(next)));
    cause.exit().map(Exit::code).ifPresent(code -> json.put("exit-code", code));
    cause.exit().ifPresent(exit -> exit.signal().ifPresent(signal -> json.put("signal", signal)));
    cause.trace().ifPresent(trace -> json.put("trace", trace));
    cause.thrown().ifPresent(thrown -> json.put("thrown", Json.toJson(thrown)));
    if (!cause.output().isEmpty()) {
      json.put("output", new JsonArray(cause.output()));
    }
    cause.postMortem().ifPresent(found -> json.put("post-mortem", postMortem(found)));
    return json;
  }

  private static JsonObject postMortem(ExitEvidence found) {
    JsonObject json =
        new JsonObject()
            .put("pid", found.pid())
            .put("host", found.host())
            .put("memory", UserText.of(found.memory()))
            .put("started", found.startedAt().toString());
    found.lastSeenAt().ifPresent(time -> json.put("last-seen", time.toString()));
    found.endedAt().ifPresent(time -> json.put("ended", time.toString()));
    found.crashReport().ifPresent(path -> json.put("crash-report", path));
    found.lastWords().ifPresent(words -> json.put("last-words", words));
    return json;
  }

  /** Describes one rank: where it runs or ran, and how it last terminated. */
  static JsonObject rank(
      MeshRecord mesh, MeshState state, List<ProcRecord> procs, List<MeshEvent> events, int rank) {
    String agent =
        state.agents().stream()
            .filter(place -> place.ranks().contains(rank))
            .map(MeshState.Place::agent)
            .findFirst()
            .orElse("");
    Optional<MeshEvent> last =
        events.stream().filter(event -> isEnd(event, rank)).reduce((earlier, later) -> later);
    boolean isHost = mesh.kind() == MeshKind.HOSTS;
    JsonObject json =
        new JsonObject()
            .put("mesh", mesh.name())
            .put("rank", rank)
            .put("point", mesh.extent().place(rank))
            .put("status", state.byRank().get(rank).text())
            .put("proc", isHost ? "" : agent)
            .put("host", isHost ? agent : host(procs, agent, last));
    last.ifPresent(event -> json.put("event", event(mesh, event)));
    return json;
  }

  static boolean isEnd(MeshEvent event, int rank) {
    return event.concerns(Ranks.of(rank)) && (event.isEnd() || event.kind() == Kind.ENDED);
  }

  /**
   * Returns the host of a proc. An exited proc is no longer listed, so its host is taken from the
   * exit evidence.
   */
  private static String host(List<ProcRecord> procs, String proc, Optional<MeshEvent> last) {
    return procs.stream()
        .filter(each -> each.id().equals(proc))
        .map(ProcRecord::host)
        .findFirst()
        .or(() -> last.flatMap(end -> end.cause().postMortem()).map(ExitEvidence::host))
        .orElse("");
  }

  static JsonObject setting(Settings.Shown setting) {
    return new JsonObject()
        .put("name", setting.name())
        .put("value", setting.value())
        .put("source", setting.source())
        .put("default", setting.defaultText())
        .put("meaning", setting.meaning());
  }

  /** The answers of {@code ranks}, in their order. */
  static JsonObject answers(Ranks ranks, List<Answer> answers) {
    JsonArray rows = new JsonArray();
    for (int rank : ranks.stream().toArray()) {
      rows.add(answer(JsonObject.of("rank", rank), answers.get(rows.size())));
    }
    return new JsonObject().put("answers", rows);
  }

  static JsonObject answers(String key, Answer answer) {
    return JsonObject.of("answers", JsonArray.of(answer(JsonObject.of("key", key), answer)));
  }

  static JsonObject cast(String key, Answer answer) {
    JsonArray missed =
        answer.succeeded()
            ? JsonArray.of()
            : JsonArray.of(answer(JsonObject.of("key", key), answer));
    return JsonObject.of("delivered", "", "missed", missed);
  }

  private static JsonObject answer(JsonObject json, Answer answer) {
    if (!answer.succeeded()) {
      return json.mergeIn(
              failure(answer.problem(), answer.kind().orElseThrow(), answer.mayHaveBeenProcessed()))
          .put("code", answer.code());
    }
    return answer.body() instanceof Buffer bytes
        ? json.put("body", new JsonObject().put("buffer", base64(bytes)))
        : json.put("body", answer.body());
  }

  private static JsonObject failure(
      String problem, FailureKind kind, boolean mayHaveBeenProcessed) {
    return new JsonObject()
        .put("problem", problem)
        .put("kind", UserText.of(kind))
        .put("may-have-been-processed", mayHaveBeenProcessed);
  }

  private static String base64(Buffer bytes) {
    return Base64.getEncoder().encodeToString(bytes.getBytes());
  }

  static JsonObject cast(CastResult result) {
    return new JsonObject()
        .put("delivered", result.accepted().toString())
        .put(
            "missed",
            list(
                result.missed(),
                one ->
                    JsonObject.of(RANKS, one.ranks().toString())
                        .mergeIn(failure(one.problem(), one.kind(), one.mayHaveBeenProcessed()))));
  }

  private static String seconds(Instant instant) {
    return instant.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
