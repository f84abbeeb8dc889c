package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.PlatformFrames;
import dev.vertxmesh.protocol.JvmMessages.Thrown;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The latest exceptions of one name, counted for each place in the code and each verticle. Many
 * verticles that throw at one place do not displace those of another.
 */
final class RecentExceptions {

  private static final int KEPT_PER_PLACE = 50;
  private static final int LISTED_PER_PLACE = 3;

  private record Place(String type, List<String> frames) {}

  private record Verticle(int rank, Optional<String> key) {}

  private record Entry(Verticle verticle, Instant since, Instant time, long count, Cause cause) {}

  private static final class Throwers {
    final Map<Verticle, Entry> latestLast = new LinkedHashMap<>();
    long total;
  }

  private final String mesh;
  private final Map<Place, Throwers> places = new LinkedHashMap<>();

  RecentExceptions(String mesh) {
    this.mesh = mesh;
  }

  void add(int rank, Optional<String> key, Cause cause, Instant now) {
    Throwers throwers =
        Journal.touch(places, placeOf(cause), Throwers::new, Journal.MAX_EXCEPTIONS);
    Verticle verticle = new Verticle(rank, key);
    Entry earlier =
        Journal.touch(
            throwers.latestLast,
            verticle,
            () -> new Entry(verticle, now, now, 0, cause),
            KEPT_PER_PLACE);
    throwers.latestLast.put(
        verticle, new Entry(verticle, earlier.since(), now, earlier.count() + 1, cause));
    throwers.total++;
  }

  /** The frames of Netty differ between the first request of a connection and later ones. */
  private static Place placeOf(Cause cause) {
    Cause.ExceptionInfo thrown = cause.thrown().orElseThrow();
    return new Place(
        thrown.type(),
        thrown.stack().stream().filter(frame -> !PlatformFrames.contains(frame)).toList());
  }

  /** Those of one key, and up to {@code limit} others: first the latest of each place. */
  List<Thrown> select(String key, int limit) {
    List<Thrown> selected = new ArrayList<>();
    List<List<Thrown>> newestFirst = new ArrayList<>();
    for (Throwers throwers : places.values()) {
      List<Thrown> others = new ArrayList<>();
      for (Entry entry : throwers.latestLast.values()) {
        boolean isWanted = entry.verticle().key().equals(Optional.of(key));
        (isWanted ? selected : others).add(0, thrown(entry, throwers.total));
      }
      newestFirst.add(0, others);
    }
    int size = selected.size() + limit;
    for (int round = 0; round < LISTED_PER_PLACE; round++) {
      for (List<Thrown> ofPlace : newestFirst) {
        if (round < ofPlace.size() && selected.size() < size) {
          selected.add(ofPlace.get(round));
        }
      }
    }
    selected.sort(Comparator.comparing(Thrown::time));
    return selected;
  }

  private Thrown thrown(Entry entry, long total) {
    return new Thrown(
        mesh,
        entry.verticle().rank(),
        entry.verticle().key(),
        entry.time(),
        entry.count(),
        entry.cause(),
        Optional.of(entry.since()),
        Optional.of(total));
  }
}
