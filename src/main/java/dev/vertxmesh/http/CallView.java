package dev.vertxmesh.http;

import dev.vertxmesh.http.Jvms.Jvm;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.FrequentCauses;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.Declared;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.protocol.JvmMessages.Thrown;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.runtime.Journal;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Describes one name of an application: where it runs, what is wrong, and its history. What cannot
 * be read is named in the field {@code unknown}, and is never counted as running.
 *
 * @param owner the JVM of a verticle that does not fail over
 */
record CallView(Cluster cluster, Jvms jvms, Declared call, Optional<Jvm> owner) {

  private static final int MAX_EVENTS = 12;
  private static final int MAX_PROBLEMS = 10;
  private static final int MAX_KEY_PROBLEMS = 3;
  private static final Comparator<RunReport> NEWEST_FIRST =
      Comparator.comparing(CallView::timeOf)
          .thenComparing(RunReport::plannedTime)
          .thenComparing(RunReport::attempt)
          .reversed();

  /** Never fails. */
  Future<JsonObject> describe(String filter) {
    JsonObject json = JsonObject.of("name", call.name(), "call", call.call(), "mesh", call.mesh());
    owner.ifPresent(jvm -> json.put("jvm", jvm.name()));
    json.put("exceptions", exceptions(filter));
    if (jvms.all().stream().anyMatch(jvm -> jvm.hasFoundNoRouter(call.mesh()))) {
      json.put("router-not-found", true);
    }
    if (owner.isEmpty() && jvms.own().hasRole(Role.STANDBY)) {
      return Future.succeededFuture(json.put("unknown", "a standby cannot see it"));
    }
    Future<MeshState> state = cluster.stateOfController(call.mesh());
    Future<EventPage> events = cluster.latestEvents(call.mesh(), MAX_EVENTS);
    Future<Optional<KeyStates>> keys = keys(Optional.empty());
    Future<Optional<JobStatus>> job = job();
    Future<?> health = Future.join(state, events, keys, job);
    Future<Optional<KeyStates>> found = search(filter);
    return Future.join(health, found)
        .transform(
            done -> {
              if (events.succeeded()) {
                CallHistory.addTo(
                    json,
                    events.result(),
                    state.succeeded() ? state.result().failures() : List.of());
              }
              if (state.succeeded() && keys.succeeded()) {
                addState(json, state.result(), keys.result());
              }
              if (isJob()) {
                addJob(json, job.succeeded() ? job.result() : Optional.empty());
              }
              if (isOnDemand()) {
                addEntities(json);
              }
              addSearch(json, filter, found);
              if (health.failed()) {
                json.put("unknown", explain(state.failed() ? state.cause() : health.cause()));
              }
              return Future.succeededFuture(json);
            });
  }

  /** All that the JVMs report about this name; empty unless one vouches that it runs. */
  Optional<Object> basis() {
    if (jvms.all().stream().allMatch(jvm -> jvm.revision(call.mesh()).isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(jvms.all().stream().map(this::basisIn).toList());
  }

  private List<Object> basisIn(Jvm jvm) {
    return List.of(
        jvm.node(),
        jvm.name(),
        jvm.report().map(JvmReport::role),
        jvm.revision(call.mesh()),
        jvm.hasFoundNoRouter(call.mesh()),
        exceptionsIn(jvm),
        runsIn(jvm));
  }

  /** Whether the description of a singleton or job is complete, and shows it running. */
  static boolean isWell(JsonObject description) {
    return !description.containsKey("unknown")
        && description.getInteger("running") == 1
        && description.getJsonArray("problems").isEmpty()
        && !description.getJsonObject("job", new JsonObject()).getBoolean("stale", false);
  }

  private String explain(Throwable failure) {
    return owner.isEmpty() && jvms.own().hasRole(Role.NO_QUORUM)
        ? jvms.own().report().orElseThrow().reason()
        : Cluster.unanswered("its controller", failure);
  }

  private boolean isJob() {
    return call.call().equals("schedule");
  }

  private Future<Optional<JobStatus>> job() {
    return isJob() ? promptly(cluster.job(call.mesh())) : Future.succeededFuture(Optional.empty());
  }

  private Future<Optional<KeyStates>> keys(Optional<String> filter) {
    if (!call.call().equals("perKey")) {
      return Future.succeededFuture(Optional.empty());
    }
    return promptly(
        cluster.keys(
            new KeyQuery(
                call.mesh(),
                Optional.empty(),
                Optional.of(KeysAndRuns.SHOWN),
                filter,
                Optional.empty())));
  }

  private boolean isOnDemand() {
    return call.call().equals("onDemand");
  }

  /** Entities are not listed, so a filter is taken as a whole id. */
  private Future<Optional<KeyStates>> search(String filter) {
    if (filter.isEmpty()) {
      return Future.succeededFuture(Optional.empty());
    }
    return isOnDemand()
        ? promptly(cluster.keys(new KeyQuery(call.mesh(), Optional.of(filter), Optional.empty())))
        : keys(Optional.of(filter));
  }

  /** A search chooses the keys that are listed. It has no part in what is said about health. */
  private void addSearch(JsonObject json, String filter, Future<Optional<KeyStates>> search) {
    if (search.failed()) {
      json.put("keys", new JsonArray())
          .put("search-failure", HttpProblem.of(search.cause()).getMessage());
      return;
    }
    boolean isName = call.name().toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT));
    search
        .result()
        .filter(found -> !isName || !found.keys().isEmpty())
        .ifPresent(
            found -> {
              json.put("keys", ClusterJson.list(found.keys(), CallView::key));
              found.matches().ifPresent(matches -> json.put("matches", matches));
            });
  }

  private void addEntities(JsonObject json) {
    EntityCounts sum = EntityCounts.NONE;
    JsonObject active = new JsonObject();
    for (Jvm jvm : jvms.all()) {
      EntityCounts own =
          jvm.report().map(report -> report.entitiesOf(call.mesh())).orElse(EntityCounts.NONE);
      sum = sum.plus(own);
      active.put(jvm.name(), own.active());
    }
    json.put("entities", Json.toJson(sum).put("jvms", active));
  }

  private static <T> Future<Optional<T>> promptly(Future<T> answer) {
    return answer.timeout(Cluster.PAGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).map(Optional::of);
  }

  // Where it runs

  private void addState(JsonObject json, MeshState state, Optional<KeyStates> keys) {
    Ranks running = state.running().minus(state.outOfReach()).minus(state.stalled());
    Map<String, Integer> places = new TreeMap<>();
    Ranks doubtful = Ranks.none();
    for (MeshState.Place place : state.agents()) {
      Ranks here = place.ranks().intersect(running);
      Optional<Jvm> jvm = jvms.ofProc(place.agent()).or(() -> owner).filter(this::isReliable);
      if (jvm.isEmpty()) {
        doubtful = doubtful.union(here);
      } else if (!here.isEmpty()) {
        places.merge(jvm.get().name(), here.size(), Integer::sum);
      }
    }
    json.put("size", keys.map(KeyStates::total).orElseGet(() -> state.extent().ranks()))
        .put("running", places.values().stream().mapToInt(Integer::intValue).sum())
        .put(
            "places",
            ClusterJson.list(
                List.copyOf(places.entrySet()),
                place -> JsonObject.of("jvm", place.getKey(), "running", place.getValue())))
        .put("problems", problems(state, keys));
    if (state.status() == Status.FAILED
        && json.getInteger("size") - state.running().size() >= FrequentCauses.OUTAGE) {
      json.put("outage", state.message());
    }
    if (!doubtful.isEmpty()) {
      json.put("unknown", "its JVM does not answer, or has no quorum");
    }
    keys.ifPresent(known -> addKeys(json, known));
  }

  /** Whether the ranks that a controller has last seen running in a JVM still run. */
  private boolean isReliable(Jvm jvm) {
    return jvm.report().isPresent()
        && (owner.isPresent() || jvm.hasRole(Role.ACTIVE) || jvm.hasRole(Role.LEAVING));
  }

  private static JsonArray problems(MeshState state, Optional<KeyStates> keys) {
    List<JsonObject> found = new ArrayList<>();
    if (keys.isEmpty()) {
      state.statuses().stream()
          .filter(run -> run.status() != Status.RUNNING)
          .limit(MAX_PROBLEMS)
          .forEach(run -> found.add(problem(state, run)));
    } else {
      keys.get().keys().stream()
          .filter(key -> key.status() != Status.RUNNING)
          .sorted(Comparator.comparing(key -> !hasFailed(key)))
          .limit(MAX_KEY_PROBLEMS)
          .forEach(key -> found.add(key(key).put("ranks", Integer.toString(key.rank()))));
    }
    if (!state.outOfReach().isEmpty()) {
      found.add(problem(state.outOfReach(), "unreachable", "its JVM does not answer"));
    }
    if (!state.stalled().isEmpty()) {
      found.add(problem(state.stalled(), "stalled", "its event loop is blocked"));
    }
    if (found.isEmpty() && keys.isEmpty()) {
      state.desired().stream()
          .flatMap(desired -> desired.waiting().stream())
          .map(waiting -> problem(waiting.ranks(), "waiting", waiting.reason()))
          .forEach(found::add);
    }
    return new JsonArray(found.stream().limit(MAX_PROBLEMS).toList());
  }

  private static boolean hasFailed(KeyState key) {
    return key.status().isFailure() || key.cause().flatMap(Cause::thrown).isPresent();
  }

  /** Explains ranks that do not run by their latest failure, or else by what they wait for. */
  private static JsonObject problem(MeshState state, MeshState.StatusRun run) {
    Optional<String> failure =
        state.failures().stream()
            .filter(event -> event.isMeshWide() || overlap(event.ranks(), run.ranks()))
            .reduce((earlier, later) -> later)
            .map(event -> CallHistory.explain(event.cause()));
    Optional<String> waiting =
        state.desired().stream()
            .flatMap(desired -> desired.waiting().stream())
            .filter(one -> overlap(one.ranks(), run.ranks()))
            .map(MeshState.Waiting::reason)
            .findFirst();
    Optional<String> cause =
        run.status() == Status.FAILED ? failure.or(() -> waiting) : waiting.or(() -> failure);
    return problem(run.ranks(), run.status().text(), cause.orElse(""));
  }

  private static boolean overlap(Ranks first, Ranks second) {
    return !first.intersect(second).isEmpty();
  }

  private static JsonObject problem(Ranks ranks, String status, String cause) {
    return JsonObject.of("ranks", ranks.toString(), "status", status, "cause", cause);
  }

  private static void addKeys(JsonObject json, KeyStates keys) {
    json.put("keys", ClusterJson.list(keys.keys(), CallView::key));
    keys.readFailure().ifPresent(failure -> json.put("read-failure", failure));
    if (!keys.read() && keys.readFailure().isEmpty()) {
      json.put("unknown", "its keys have not been read yet");
    }
  }

  private static JsonObject key(KeyState state) {
    JsonObject row =
        JsonObject.of("key", state.key(), "status", state.status().text(), "jvm", state.jvm());
    return state.cause().map(cause -> CallHistory.withCause(row, cause)).orElse(row);
  }

  // History

  private List<Thrown> exceptionsIn(Jvm jvm) {
    return jvm.exceptions().getOrDefault(call.mesh(), List.of());
  }

  /** The latest ones, after those of the key that is searched for. */
  private JsonArray exceptions(String filter) {
    Map<Thrown, Jvm> found =
        new TreeMap<>(
            Comparator.comparing((Thrown thrown) -> thrown.key().equals(Optional.of(filter)))
                .thenComparing(Thrown::time)
                .reversed()
                .thenComparing(Thrown::toString));
    for (Jvm jvm : jvms.all()) {
      exceptionsIn(jvm).forEach(thrown -> found.put(thrown, jvm));
    }
    return ClusterJson.list(
        found.keySet().stream().limit(Journal.MAX_EXCEPTIONS).toList(),
        thrown -> exception(thrown, found.get(thrown)));
  }

  private static JsonObject exception(Thrown thrown, Jvm jvm) {
    JsonObject row =
        new JsonObject()
            .put("time", thrown.time().toString())
            .put("jvm", jvm.name())
            .put("ranks", Integer.toString(thrown.rank()))
            .put("keys", new JsonArray(thrown.key().stream().toList()))
            .put("count", thrown.count());
    thrown.since().ifPresent(since -> row.put("since", since.toString()));
    thrown.total().ifPresent(total -> row.put("total", total));
    return CallHistory.withCause(row, thrown.cause());
  }

  /**
   * Adds the latest runs, newest first. The JVM of a run reports its end once, and triggered runs
   * may share their time, so each such report counts. The stored run and the reports of a successor
   * count only if no JVM has finished a run of that time.
   */
  private void addJob(JsonObject json, Optional<JobStatus> status) {
    Map<RunReport, JsonObject> secondHand = new TreeMap<>(NEWEST_FIRST);
    Map<RunReport, Deque<JsonObject>> runs = new TreeMap<>(NEWEST_FIRST);
    status.flatMap(JobStatus::lastRun).ifPresent(run -> secondHand.put(run, Json.toJson(run)));
    for (Jvm jvm : jvms.all()) {
      for (RunReport run : runsIn(jvm)) {
        JsonObject shown = Json.toJson(run).put("jvm", jvm.name());
        if (run.finishedAt().isPresent()) {
          runs.computeIfAbsent(run, first -> new ArrayDeque<>()).addFirst(shown);
        } else {
          secondHand.put(run, shown);
        }
      }
    }
    secondHand.forEach((run, shown) -> runs.putIfAbsent(run, new ArrayDeque<>(List.of(shown))));
    json.put(
        "runs",
        new JsonArray(
            runs.values().stream().flatMap(Deque::stream).limit(Journal.MAX_RUNS).toList()));
    status.ifPresent(known -> json.put("job", Json.toJson(known)));
  }

  private List<RunReport> runsIn(Jvm jvm) {
    return jvm.runs().getOrDefault(call.name(), List.of());
  }

  /** A stored run may have lost the fractions of its milliseconds. */
  private static long timeOf(RunReport run) {
    Instant time = run.startedAt().orElse(run.plannedTime());
    return time.toEpochMilli();
  }
}
