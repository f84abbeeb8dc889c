package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Pacer;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import java.util.function.Supplier;

/** The verticles that this JVM offers for the keys of one name. */
public final class KeyedVerticles {

  /** How many of them start at a time. */
  private static final int MAX_STARTING = 64;

  /** If none of those finishes within this time, the next ones start beside them. */
  private static final Duration PATIENCE = Duration.ofMillis(500);

  private final KeySource source;
  private final Function<String, ? extends Deployable> factory;
  private final Pacer starts;

  /** The starts that wait for their turn. */
  private final Map<Start, Promise<String>> queued = new HashMap<>();

  private record Start(Bound keys, int rank) {}

  public KeyedVerticles(
      KeySource source, Function<String, ? extends Deployable> factory, Scheduler scheduler) {
    this.source = source;
    this.factory = factory;
    this.starts = new Pacer(scheduler, MAX_STARTING, PATIENCE);
  }

  public KeySource source() {
    return source;
  }

  /** Binds the ranks of a start to their keys, or refuses it. */
  public Bound bind(SpawnActors request) {
    return new Bound(source.entriesFor(request));
  }

  /**
   * The keys of the ranks that start together. Starts are confined to the event loop of the agent.
   */
  public final class Bound {

    private final Map<Integer, KeyEntry> entries;

    private Bound(Map<Integer, KeyEntry> entries) {
      this.entries = Map.copyOf(entries);
    }

    public KeyEntry entry(int rank) {
      return entries.get(rank);
    }

    public Deployable create(int rank) {
      return Objects.requireNonNull(
          factory.apply(entry(rank).key()), "the factory has returned null");
    }

    /** Runs the start of one verticle in its turn. */
    public Future<String> inTurn(int rank, Supplier<Future<String>> start) {
      Promise<String> deployed = Promise.promise();
      queued.put(new Start(this, rank), deployed);
      starts.run(
          () ->
              queued.remove(new Start(this, rank)) == null
                  ? Future.succeededFuture()
                  : Future.succeededFuture().compose(turn -> start.get()).onComplete(deployed));
      return deployed.future();
    }

    /** Fails the starts of these ranks that have not had their turn. */
    public void cancel(Ranks ranks) {
      ranks.stream()
          .mapToObj(rank -> queued.remove(new Start(this, rank)))
          .filter(Objects::nonNull)
          .forEach(start -> start.fail(new CancellationException()));
    }

    /** The first of these keys, for a log line. */
    public String describe(Ranks ranks) {
      return LogText.firstOf(ranks.stream().mapToObj(rank -> entry(rank).key()), ranks.size());
    }
  }
}
