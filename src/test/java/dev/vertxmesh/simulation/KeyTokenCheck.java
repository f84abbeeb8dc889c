package dev.vertxmesh.simulation;

import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Checks invariant 2 for the keys of a spread mesh, under each mapping, as its count changes. */
final class KeyTokenCheck {

  private record Key(KeyMapping mapping, String text) {}

  private static final List<Key> KEYS =
      Stream.of(KeyMapping.values())
          .flatMap(mapping -> IntStream.range(0, 40).mapToObj(n -> new Key(mapping, "key-" + n)))
          .toList();

  private final World world;
  private final Application application;
  private final Map<Key, OfferedActor> met = new HashMap<>();
  private long epoch;
  private int count;

  /** How often a key has met another rank than before. */
  int moves;

  KeyTokenCheck(World world, Application application) {
    this.world = world;
    this.application = application;
    world.network.onEvent = world.network.onEvent.andThen(this::onEvent);
  }

  void onRunning(OfferedActor actor) {
    if (actor.spawn.mesh().equals(application.feeds)) {
      if (actor.spawn.epoch() != epoch) {
        epoch = actor.spawn.epoch();
        count = actor.spawn.extent().ranks();
      }
      send(actor);
    }
  }

  private void onEvent(MeshEvent event) {
    if (event.kind() == MeshEvent.Kind.RESIZED && event.mesh().equals(application.feeds)) {
      count = event.ranks().size();
      application.check.serving(application.feeds).forEach(this::send);
    }
  }

  /** Sends each key that the current count gives to this instance. */
  private void send(OfferedActor actor) {
    for (Key key : KEYS) {
      if (actor.isServing() && key.mapping().rankOf(key.text(), count) == actor.rank) {
        OfferedActor earlier = met.put(key, actor);
        if (earlier != null && earlier.rank != actor.rank) {
          moves++;
          compare(key, earlier, actor);
        }
      }
    }
  }

  private void compare(Key key, OfferedActor earlier, OfferedActor later) {
    ApplicationCheck check = application.check;
    if (earlier.spawn.fencingToken() > later.spawn.fencingToken()
        && !check.mayBeApart(earlier, later)
        && !check.haveFormedApart(earlier, later)
        && !check.mayHaveLowerToken(earlier, later)) {
      world.fail(
          Invariant.RISING_TOKENS,
          "a key meets a lower token",
          key + ": " + later + " after " + earlier);
    }
  }
}
