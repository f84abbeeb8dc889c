package dev.vertxmesh.application.durable;

import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.proc.entity.DurableShards;
import dev.vertxmesh.proc.entity.EntityStorage;
import dev.vertxmesh.proc.entity.StoreMonitor;
import dev.vertxmesh.proc.entity.StoreMonitors;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.store.StoreSession;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One store of this JVM, with the names that use it. Confined to one event loop. */
final class OpenStore {

  private static final Logger LOG = LoggerFactory.getLogger(OpenStore.class);
  private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(5);
  private static final int MARKS_PER_SURVEY = 1_000;

  private record Name(DurableShards shards, StorePeers peers) {}

  private final Vertx vertx;
  private final StoreSession session;
  private final String rows;
  private final StoreMonitor monitor;
  private final EntityStorage storage;
  private final PeriodicTask surveys;
  private final Map<String, Name> names = new HashMap<>();
  private Future<?> survey = Future.succeededFuture();

  OpenStore(Vertx vertx, StoreSession session, String application) {
    Scheduler scheduler = Scheduler.of(vertx);
    this.vertx = vertx;
    this.session = session;
    this.rows = session.identity() + " " + application;
    this.monitor =
        new StoreMonitor(
            StoreMonitors.of(vertx), ApplicationMeters.of(vertx), session, rows, scheduler);
    this.storage =
        new EntityStorage(session, scheduler, (name, ids) -> StorePeers.notify(vertx, name, ids));
    this.surveys = new PeriodicTask(scheduler, () -> SURVEY_INTERVAL, (due, now) -> survey());
  }

  boolean isEmpty() {
    return names.isEmpty();
  }

  Optional<DurableShards> shardsOf(String name) {
    return Optional.ofNullable(names.get(name)).map(Name::shards);
  }

  /**
   * Begins to deliver the stored calls of a name, unless its rows are elsewhere.
   *
   * @param onOtherStore is called if that turns out later
   */
  Future<DurableShards> add(String name, Runnable onOtherStore) {
    StorePeers peers =
        new StorePeers(vertx, name, rows, ids -> storage.onNotified(name, ids), onOtherStore);
    return session
        .checkOwner(name)
        .compose(checked -> peers.join())
        .compose(
            joined -> joined ? Future.succeededFuture() : Future.failedFuture(otherStore(name)))
        .map(
            registered -> {
              DurableShards shards = new DurableShards(storage, monitor.add(name));
              names.put(name, new Name(shards, peers));
              storage.add(name, shards);
              surveys.start();
              return shards;
            });
  }

  static String otherStore(String name) {
    return "another JVM keeps '%s' in another store, or under another name of the application: give all JVMs the same database and the same name"
        .formatted(name);
  }

  void remove(String name) {
    Optional.ofNullable(names.remove(name)).ifPresent(known -> known.peers().close());
    storage.remove(name);
    monitor.remove(name);
    if (names.isEmpty()) {
      surveys.stop();
    }
  }

  private void survey() {
    names.values().forEach(name -> name.peers().announce());
    if (survey.isComplete()) {
      survey =
          monitor
              .survey()
              .compose(this::markUnserved)
              .onFailure(failure -> LOG.debug("the stored calls cannot be counted", failure));
    }
  }

  /** Nobody polls for a name that no JVM has, so its calls would wait unseen. */
  private Future<?> markUnserved(Map<String, Backlog> backlogs) {
    Future<?> marked = Future.succeededFuture();
    for (Map.Entry<String, Backlog> entry : backlogs.entrySet()) {
      String name = entry.getKey();
      if (!names.containsKey(name) && entry.getValue().oldestDue().compareTo(SURVEY_INTERVAL) > 0) {
        String cause =
            "no JVM runs durable entities named '%s': deploy a version that does, or discard the call"
                .formatted(name);
        marked =
            marked
                .compose(next -> StorePeers.isUnserved(vertx, name))
                .compose(
                    unserved ->
                        unserved
                            ? session.markUnserved(name, cause, MARKS_PER_SURVEY)
                            : Future.succeededFuture());
      }
    }
    return marked;
  }
}
