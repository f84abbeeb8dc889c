package dev.vertxmesh.http;

import dev.vertxmesh.http.Cluster.Followed;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the hosts, procs and meshes of a cluster once a second, subscribes to every mesh, and
 * reports changes.
 */
final class ClusterPoller {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterPoller.class);
  private static final long POLL_INTERVAL_MS = 1000;

  /** After this many polls each mesh is asked for its state, even without events. */
  private static final int POLLS_BETWEEN_REFRESHES = 5;

  private static final int POLLS_FOR_AN_ANSWER = 3;

  private static final int MAX_REMEMBERED_EVENTS = 10_000;

  private final Vertx vertx;
  private final Cluster cluster;
  private final MeshDetails details;
  private final Changes changes;
  private final Map<String, WatchedMesh> watched = new HashMap<>();
  private Map<String, JsonObject> hosts = new HashMap<>();
  private Map<String, JsonObject> procs = Map.of();
  private Map<String, Usage> usage = Map.of();
  private Map<String, MeshRecord> meshes = Map.of();
  private long polls;
  private boolean initial = true;
  private boolean ended;

  interface Changes {
    /**
     * Receives one event.
     *
     * @param mesh the mesh that it concerns, "" for none
     */
    void onChange(String type, String mesh, JsonObject data);
  }

  ClusterPoller(Vertx vertx, Cluster cluster, Changes changes) {
    this.vertx = vertx;
    this.cluster = cluster;
    this.details = new MeshDetails(vertx, cluster);
    this.changes = changes;
  }

  /**
   * Starts polling.
   *
   * @return a future that completes once all later changes will be reported; the initial state is
   *     not reported
   */
  Future<Void> begin() {
    return poll()
        .compose(
            seen ->
                Future.join(
                    watched.values().stream().map(mesh -> mesh.subscribed.future()).toList()))
        .transform(
            subscribed -> {
              initial = false;
              return Future.succeededFuture();
            });
  }

  /**
   * Reports each host and mesh with its next poll, even if it has not changed. A new client may
   * read a state that begins and ends between two polls, and would keep it.
   */
  void reportAgain() {
    hosts.replaceAll((name, known) -> new JsonObject());
    watched
        .values()
        .forEach(
            mesh -> mesh.lastDescription = mesh.lastDescription.map(known -> new JsonObject()));
  }

  void end() {
    ended = true;
    watched.values().forEach(WatchedMesh::end);
    watched.clear();
  }

  /** The meshes that have missed a refresh, so that their last reported state may be wrong. */
  List<String> unanswered() {
    return watched.values().stream()
        .filter(one -> polls - one.answeredAt > POLLS_BETWEEN_REFRESHES + POLLS_FOR_AN_ANSWER)
        .map(one -> one.mesh.name())
        .toList();
  }

  private Future<Void> poll() {
    Future<List<HostRecord>> hostList = cluster.hosts();
    Future<List<ProcRecord>> procList = cluster.procs();
    Future<List<MeshRecord>> meshList = cluster.meshes();
    return Future.join(hostList, procList, meshList)
        .onFailure(failure -> LOG.debug("the cluster cannot be read", failure))
        .transform(
            done -> {
              if (!ended) {
                vertx.setTimer(POLL_INTERVAL_MS, due -> pollAgain());
                update(hostList, procList, meshList);
              }
              return Future.succeededFuture();
            });
  }

  private void pollAgain() {
    if (!ended) {
      poll().onFailure(failure -> LOG.debug("a poll failed", failure));
    }
  }

  private void update(
      Future<List<HostRecord>> hostList,
      Future<List<ProcRecord>> procList,
      Future<List<MeshRecord>> meshList) {
    if (polls % POLLS_BETWEEN_REFRESHES == 0) {
      cluster.usage().onSuccess(now -> usage = now);
    }
    polls++;
    if (hostList.succeeded() && procList.succeeded()) {
      hosts = compare("host", hosts, ClusterJson.hosts(hostList.result(), procList.result()));
    }
    if (procList.succeeded()) {
      procs = compare("proc", procs, ClusterJson.procs(procList.result(), usage));
    }
    if (meshList.succeeded()) {
      meshes = compare(meshes, meshList.result(), MeshRecord::name, this::watch, this::forget);
      if (polls % POLLS_BETWEEN_REFRESHES == 0) {
        watched.values().forEach(WatchedMesh::refresh);
      }
    }
  }

  /**
   * Reports the changes in a list of hosts or procs. {@code type} is also the field that holds each
   * row's name.
   */
  private Map<String, JsonObject> compare(
      String type, Map<String, JsonObject> before, List<JsonObject> rows) {
    return compare(
        before,
        rows,
        row -> row.getString(type),
        row -> onChange(type, row),
        name -> onChange(type + "-gone", JsonObject.of(type, name)));
  }

  /** Reports new, changed and removed rows; returns the rows by name. */
  private static <T> Map<String, T> compare(
      Map<String, T> before,
      List<T> rows,
      Function<T, String> nameOf,
      Consumer<T> changed,
      Consumer<String> gone) {
    Map<String, T> now = new HashMap<>();
    for (T row : rows) {
      now.put(nameOf.apply(row), row);
      if (!row.equals(before.get(nameOf.apply(row)))) {
        changed.accept(row);
      }
    }
    before.keySet().stream().filter(name -> !now.containsKey(name)).forEach(gone);
    return now;
  }

  private void onChange(String type, JsonObject data) {
    if (!initial) {
      changes.onChange(type, "", data);
    }
  }

  /**
   * Starts watching a mesh. A mesh that is spawned again under the same name counts as a new mesh.
   */
  private void watch(MeshRecord mesh) {
    WatchedMesh known = watched.get(mesh.name());
    if (known == null || !known.mesh.startedAt().equals(mesh.startedAt())) {
      if (known != null) {
        known.end();
      }
      known = new WatchedMesh(initial);
      watched.put(mesh.name(), known);
    }
    known.mesh = mesh;
    known.refresh();
  }

  private void forget(String mesh) {
    watched.remove(mesh).end();
    changes.onChange("mesh-gone", mesh, new JsonObject().put("mesh", mesh));
  }

  private final class WatchedMesh {

    /** Whether the clients already know the mesh's past events. */
    private final boolean pastIsKnown;

    /** Completes once the subscription has succeeded or failed. */
    private final Promise<Void> subscribed = Promise.promise();

    private final Set<String> reported = new LinkedHashSet<>();
    private MeshRecord mesh;
    private Optional<JsonObject> lastDescription = Optional.empty();
    private Future<Followed> subscription = Future.failedFuture("not subscribed yet");
    private long answeredAt = polls;
    private boolean refreshing;
    private boolean refreshAgain;
    private boolean closed;

    WatchedMesh(boolean pastIsKnown) {
      this.pastIsKnown = pastIsKnown;
    }

    /** Asks for the state, then subscribes if it has no subscription. */
    void refresh() {
      refreshAgain = refreshing;
      if (refreshing || closed) {
        return;
      }
      refreshing = true;
      cluster
          .state(mesh.name())
          .compose(state -> details.describe(mesh, state).onSuccess(json -> update(state, json)))
          .onFailure(
              failure -> LOG.debug("the state of mesh {} cannot be read", mesh.name(), failure))
          .onComplete(
              done -> {
                refreshing = false;
                subscribe();
                if (refreshAgain) {
                  refresh();
                }
              });
    }

    private void update(MeshState state, JsonObject now) {
      answeredAt = polls;
      if (pastIsKnown && lastDescription.isEmpty()) {
        state.failures().forEach(event -> reported.add(key(event)));
      }
      if (!closed && !lastDescription.equals(Optional.of(now))) {
        changes.onChange("mesh", mesh.name(), now);
      }
      lastDescription = Optional.of(now);
    }

    private void subscribe() {
      boolean isSubscribed =
          !subscription.isComplete()
              || (subscription.succeeded() && !subscription.result().ended().isComplete());
      if (!closed && !isSubscribed && !mesh.hasEnded()) {
        subscription = cluster.follow(mesh.name(), this::onEvent);
      }
      subscription.onComplete(attempt -> subscribed.tryComplete());
    }

    /**
     * Reports an event unless it was already reported, because a new subscription replays past
     * events.
     */
    private void onEvent(MeshEvent event) {
      if (!closed && reported.add(key(event))) {
        if (reported.size() > MAX_REMEMBERED_EVENTS) {
          reported.remove(reported.iterator().next());
        }
        changes.onChange("failure", event.mesh(), ClusterJson.event(mesh, event));
        refresh();
      }
    }

    private String key(MeshEvent event) {
      return event.time().toEpochMilli() + " " + event;
    }

    void end() {
      closed = true;
      subscribed.tryComplete();
      subscription.onSuccess(current -> current.cancel().run());
    }
  }
}
