package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.protocol.KeyMessages.FindKeys;
import dev.vertxmesh.protocol.KeyMessages.FoundKeys;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.runtime.keys.KeyEntry;
import dev.vertxmesh.runtime.keys.KeyRead;
import dev.vertxmesh.runtime.keys.KeySource;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the rank of a key in a copy of the controller's table. The copy may be outdated, so each
 * message names its key, and an inbox refuses those of any other. Any thread may read it.
 */
public final class KeyRouter {

  /** The controller of the keys. */
  public interface Table {

    String name();

    long epoch();

    /** Completes on the event loop of the event bus. */
    Future<FoundKeys> find(FindKeys query);

    /** Whether messages wait after this failure of {@link #find}, as during a failover. */
    boolean isTemporary(Throwable failure);

    /** The outcome of a message that gives up after this failure of {@link #find}. */
    Outcome outcomeOf(Throwable failure);
  }

  /**
   * The ranks by id, as requested when {@code source} had the read with the number {@code asOf}.
   */
  private record Copy(
      long epoch,
      String version,
      Optional<KeySource> source,
      long asOf,
      Map<String, Integer> ranks) {}

  private final Table table;

  /** Empty if this JVM only calls the keys. */
  private volatile Optional<KeySource> source = Optional.empty();

  private volatile Copy copy = new Copy(-1, "", Optional.empty(), 0, Map.of());

  /** The last call that was made before the latest conclusive request for the table. */
  private long decided;

  private Optional<Outcome> lastFailure = Optional.empty();

  public KeyRouter(Table table) {
    this.table = table;
  }

  /** Lets the reads of this JVM reveal that the copy is outdated, before an inbox does. */
  public void readFrom(KeySource own) {
    source = Optional.of(own);
  }

  private KeyRead latestRead() {
    Optional<KeySource> own = source;
    return own.isPresent() ? own.get().latest() : KeyRead.NONE;
  }

  String idOf(String key) {
    KeyEntry entry = latestRead().entries().get(key);
    return entry == null ? KeyTable.idOf(key) : entry.id();
  }

  /** Whether this JVM has read the keys, and has not found this one. */
  boolean isAbsentHere(String key) {
    KeyRead read = latestRead();
    return read.exists() && !read.entries().containsKey(key);
  }

  /** Returns null if the copy lacks the key, or is known to be outdated for it. */
  Integer currentRank(String key, String id) {
    KeyRead read = latestRead();
    KeyEntry entry = read.entries().get(key);
    Copy known = copy;
    // A key that has left the set since the copy was made may have another rank, or none.
    boolean current =
        known.epoch() >= table.epoch()
            && (entry == null
                ? !read.exists()
                : known.source().equals(source) && entry.since() <= known.asOf());
    return current ? known.ranks().get(id) : null;
  }

  /** Returns null if the copy lacks the key. */
  Integer copiedRank(String id) {
    return copy.ranks().get(id);
  }

  /** Whether a key is still at {@code rank}. Each epoch has a table of its own. */
  boolean isAt(String id, int rank) {
    return copy.epoch() >= table.epoch() && Integer.valueOf(rank).equals(copiedRank(id));
  }

  /** Whether the table was requested after the call with this number, with a conclusive result. */
  boolean hasDecided(long sequence) {
    return sequence <= decided;
  }

  /** Why the latest request for the table has failed, if it has. */
  Optional<Outcome> lastFailure() {
    return lastFailure;
  }

  /** Requests the table for the calls up to {@code latestCall}, and returns whether it is new. */
  Future<Boolean> fetch(long latestCall) {
    Optional<KeySource> reader = source;
    long asOf = latestRead().number();
    return table
        .find(new FindKeys(table.name(), copy.version()))
        .andThen(
            (found, failure) -> {
              lastFailure = Optional.ofNullable(failure).map(table::outcomeOf);
              if (failure == null || !table.isTemporary(failure)) {
                decided = latestCall;
              }
            })
        .map(
            found -> {
              Map<String, Integer> ranks = found.table().map(KeyTable::index).orElse(copy.ranks());
              copy = new Copy(found.epoch(), found.version(), reader, asOf, ranks);
              return found.table().isPresent();
            });
  }
}
