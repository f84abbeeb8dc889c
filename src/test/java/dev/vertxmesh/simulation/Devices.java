package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A verticle for each row of a table, which changes at random. Applies checks 1 and 2 to each key,
 * whatever its rank, and check 18.
 */
final class Devices implements Workload {

  final String mesh;

  /** The application's table: the version of each key's value. */
  final Map<String, Integer> table = new TreeMap<>();

  /** The JVMs whose reads return something else. */
  final Map<ApplicationJvm, Supplier<Future<Map<String, JsonObject>>>> readers = new HashMap<>();

  /** The keys that never start. */
  final Set<String> broken = new HashSet<>();

  /** Whether the JVMs that start from now on make the call. */
  boolean isOffered = true;

  private final Application application;
  private final World world;
  private final Map<String, List<OfferedActor>> instances = new TreeMap<>();
  private final Set<OfferedActor> seen = new HashSet<>();
  private final Set<String> everEdited = new HashSet<>();
  private long unreadableUntil;
  private long slowUntil;
  private int versions;

  Devices(Application application) {
    this.application = application;
    this.world = application.world;
    this.mesh = "devices";
    IntStream.range(0, 6).forEach(index -> table.put("d" + index, 0));
  }

  @Override
  public boolean owns(String name) {
    return name.equals(mesh);
  }

  @Override
  public Future<?> call(ApplicationJvm jvm) {
    return isOffered
        ? jvm.perKey(
            mesh,
            new KeySource(
                mesh,
                () -> readers.getOrDefault(jvm, () -> read(jvm)).get(),
                KeySource.INTERVAL,
                jvm.jvm,
                Runnable::run))
        : Future.succeededFuture();
  }

  Map<String, JsonObject> rows() {
    Map<String, JsonObject> rows = new TreeMap<>();
    table.forEach((key, version) -> rows.put(key, JsonObject.of("of", key, "version", version)));
    return rows;
  }

  private Future<Map<String, JsonObject>> read(ApplicationJvm jvm) {
    long now = world.timeline.now();
    return now < unreadableUntil
        ? Future.failedFuture("the database is down")
        : jvm.jvm.delay(world.timeline.between(1, now < slowUntil ? 14_000 : 20)).map(rows());
  }

  void makeUnreadable(Duration time) {
    world.history.step("the keys are unreadable for " + time);
    unreadableUntil = world.timeline.now() + time.toMillis();
  }

  /** Adds a key, or changes its value. */
  void put(String key) {
    world.history.step("put key " + key);
    everEdited.add(key);
    table.put(key, ++versions);
  }

  void remove(String key) {
    world.history.step("remove key " + key);
    everEdited.add(key);
    table.remove(key);
  }

  Future<Ack> refresh() {
    return request(Action.REFRESH_KEYS, new MeshQuery(mesh), Ack.class);
  }

  <R> Future<R> request(Action action, Object body, Class<R> reply) {
    List<ApplicationJvm> active = application.active();
    return active.isEmpty()
        ? Future.failedFuture("no JVM")
        : world.timeline.pick(active).request(Addresses.controller(mesh), action, body, reply);
  }

  @Override
  public void step(Dice dice) {
    for (int edits = dice.random.nextInt(5); edits > 0; edits--) {
      // The first two keys are never edited.
      String key = "d" + dice.random.nextInt(2, 10);
      Consumer<String> edit = dice.chance(0.5) ? this::put : this::remove;
      edit.accept(key);
      if (dice.chance(0.7)) {
        refresh();
        world.run(dice.between(0, 100));
      }
    }
    if (dice.chance(0.1)) {
      makeUnreadable(dice.between(1_000, 60_000));
    } else if (dice.chance(0.1)) {
      slowUntil = world.timeline.now() + 20_000;
    }
  }

  @Override
  public void onChange(OfferedActor actor) {
    if (!owns(actor.spawn.mesh())) {
      return;
    }
    String key = actor.key.orElseThrow().key();
    if (seen.add(actor)) {
      instancesOf(key).forEach(earlier -> application.check.compare(earlier, actor));
      instancesOf(key).add(actor);
      if (broken.contains(key)) {
        actor.owner.jvm.execute(() -> actor.fail(Cause.DetectedBy.START));
      }
    }
    if (!everEdited.contains(key) && actor.wasStoppedBecause(Desired.KEY_REMOVED)) {
      world.fail(Invariant.KEYS, "a key that was never edited is removed", key + ": " + actor);
    }
  }

  List<OfferedActor> instancesOf(String key) {
    return instances.computeIfAbsent(key, first -> new ArrayList<>());
  }

  /** The instance that serves each key. */
  Map<String, OfferedActor> serving() {
    Map<String, OfferedActor> serving = new TreeMap<>();
    application
        .check
        .serving(mesh)
        .forEach(actor -> serving.put(actor.key.orElseThrow().key(), actor));
    return serving;
  }

  /** Whether exactly the keys of the table run, each once and with its own latest value. */
  boolean matchesTable() {
    Map<String, JsonObject> running = new TreeMap<>();
    serving().forEach((key, actor) -> running.put(key, actor.key.orElseThrow().config()));
    Map<String, JsonObject> wanted = rows();
    wanted.keySet().removeAll(broken);
    return running.equals(wanted) && application.check.serving(mesh).size() == wanted.size();
  }

  /** Waits until the keys match the table, and none has started for {@code quiet}. */
  void awaitRest(Duration quiet) {
    application.check.await(
        Invariant.KEYS,
        "the keys do not come to match their table",
        () -> {
          if (!matchesTable() || world.timeline.now() < Math.max(unreadableUntil, slowUntil)) {
            return false;
          }
          Map<String, OfferedActor> before = serving();
          world.run(quiet);
          return serving().equals(before);
        });
  }

  /** Also makes a last edit, which must touch only its own keys. */
  @Override
  public void awaitConvergence() {
    // A rebalancing waits for up to 30 s, until a JVM whose keys have failed has proved itself.
    awaitRest(Duration.ofSeconds(35));
    Map<String, OfferedActor> others = serving();
    List<String> removed =
        others.keySet().stream()
            .filter(key -> others.get(key).owner == others.get("d1").owner)
            .toList();
    removed.forEach(this::remove);
    put("d0");
    put("last");
    others.keySet().removeIf(key -> key.equals("d0") || removed.contains(key));
    AsyncResult<Ack> refreshed = world.await(refresh());
    if (refreshed.failed() || !matchesTable()) {
      throw new Violation(
          Invariant.KEYS, "a refresh does not apply an edit", refreshed + " " + serving());
    }
    world.run(Duration.ofSeconds(2));
    if (!serving().entrySet().containsAll(others.entrySet())) {
      throw new Violation(
          Invariant.KEYS, "an edit restarts other keys", others + " became " + serving());
    }
  }
}
