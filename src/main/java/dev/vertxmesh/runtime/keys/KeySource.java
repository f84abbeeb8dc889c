package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyReading;
import dev.vertxmesh.protocol.KeyMessages.OutdatedRanks;
import dev.vertxmesh.protocol.KeyMessages.ReadKeys;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * The keys of one name, as this JVM reads them. The controller requests the reads, and learns the
 * keys and which instances have outdated values. Confined to the context that starts it, except
 * where a method says otherwise.
 */
public final class KeySource {

  /** How often the keys are read by default. */
  public static final Duration INTERVAL = Duration.ofSeconds(10);

  /** How long a read may take, and how long it may wait for the one before. */
  public static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final Logger LOG = StderrLogging.logger(KeySource.class);

  /**
   * A JVM without a controller, such as a standby, reads by itself this long after the interval.
   */
  private static final Duration OWN_DELAY = Duration.ofSeconds(2);

  private static final String IDS = "keys";
  private static final int MAX_FAILURE_LENGTH = 500;

  private final String name;
  private final Duration interval;
  private final Scheduler scheduler;
  private final Executor reader;

  /** What the latest instance of each rank in this JVM was given. Guarded by this. */
  private final Map<Integer, Given> given = new HashMap<>();

  /** The outcome of the read whose future is pending. After its timeout, that is known already. */
  private Optional<Promise<Void>> open = Optional.empty();

  /** Completes with the outcome of the read that begins once the open one has finished. */
  private Optional<Promise<Void>> queued = Optional.empty();

  /** Empty once this source is closed. */
  private Optional<Supplier<Future<Map<String, JsonObject>>>> supplier;

  private volatile KeyRead latest = KeyRead.NONE;
  private volatile Optional<String> failure = Optional.empty();
  private volatile Function<AskKey, Future<KeyAnswer>> asker =
      early -> Future.failedFuture(ErrorCode.UNAVAILABLE.because("this JVM is starting"));
  private KeySet previous = KeySet.EMPTY;
  private Future<?> firstRead = Future.succeededFuture();
  private long queueTimer = Scheduler.NO_TIMER;
  private final Promise<Void> closed = Promise.promise();
  private long begun;
  private long timer = Scheduler.NO_TIMER;

  private record Start(long epoch, long incarnation) {

    boolean isAfter(Start other) {
      return epoch == other.epoch ? incarnation > other.incarnation : epoch > other.epoch;
    }
  }

  private record Given(Start start, KeyEntry entry) {}

  /** Creates a source that calls {@code supplier}, which may block, with {@code reader}. */
  public KeySource(
      String name,
      Supplier<Future<Map<String, JsonObject>>> supplier,
      Duration interval,
      Scheduler scheduler,
      Executor reader) {
    this.interval = interval;
    this.name = name;
    this.supplier = Optional.of(supplier);
    this.scheduler = scheduler;
    this.reader = reader;
  }

  void start() {
    firstRead = read();
  }

  /** Continues the source of an earlier call for this name, whose instances keep running. */
  synchronized void succeed(KeySource earlier) {
    given.putAll(earlier.given);
    latest = earlier.latest;
    begun = earlier.begun;
    earlier.close();
  }

  synchronized void close() {
    scheduler.cancel(timer);
    supplier = Optional.empty();
    latest = KeyRead.NONE;
    given.clear();
    closed.tryComplete();
    open.ifPresent(Promise::tryComplete);
    dequeue().ifPresent(Promise::complete);
  }

  /** Completes once this source is withdrawn or replaced. Thread-safe. */
  public Future<Void> closed() {
    return closed.future();
  }

  /** The latest successful read. Thread-safe. */
  public KeyRead latest() {
    return latest;
  }

  /** Why this JVM cannot run any key yet. Thread-safe. */
  Optional<String> problem() {
    return latest.exists()
        ? Optional.empty()
        : Optional.of(
            "the keys of '"
                + name
                + "' have not been read yet"
                + failure.map(why -> ": " + why).orElse(""));
  }

  // Reading

  /**
   * Succeeds once a read that begins after this call has an outcome, or could not begin in time. At
   * most one is open, so a locked table takes only one of the application's connections.
   */
  private Future<Void> read() {
    scheduler.cancel(timer);
    timer = scheduler.after(interval.plus(OWN_DELAY), this::read);
    if (open.isEmpty()) {
      return begin();
    }
    if (queued.isEmpty()) {
      queued = Optional.of(Promise.promise());
      queueTimer = scheduler.after(TIMEOUT, this::onQueueTimeout);
    }
    return queued.get().future();
  }

  private void onQueueTimeout() {
    onFailed(
        "an earlier read has not finished within %s s, and no other begins until it has"
            .formatted(TIMEOUT.toSeconds()));
    dequeue().ifPresent(Promise::complete);
  }

  private Optional<Promise<Void>> dequeue() {
    Optional<Promise<Void>> waiting = queued;
    queued = Optional.empty();
    scheduler.cancel(queueTimer);
    return waiting;
  }

  private Future<Void> begin() {
    long number = ++begun;
    Promise<Void> outcome = Promise.promise();
    open = Optional.of(outcome);
    SupplierCall call = new SupplierCall();
    long deadline =
        scheduler.after(
            TIMEOUT,
            () -> {
              call.interrupt();
              onFailed("the read took longer than " + TIMEOUT.toSeconds() + " s");
              outcome.tryComplete();
            });
    Executor context = scheduler.currentExecutor();
    Supplier<Future<Map<String, JsonObject>>> rows = supplier.orElseThrow();
    // The result is copied on the thread that delivers it, before the application can change it.
    reader.execute(
        () ->
            call.run(rows)
                .map(result -> latest.next(number, result))
                .onComplete(read -> context.execute(() -> onFinished(outcome, read))));
    return outcome.future().andThen(done -> scheduler.cancel(deadline));
  }

  private void onFinished(Promise<Void> outcome, AsyncResult<KeyRead> read) {
    if (!outcome.future().isComplete()) {
      if (read.succeeded()) {
        onRead(read.result());
      } else {
        onFailed(describe(read.cause()));
      }
      outcome.complete();
    }
    open = Optional.empty();
    dequeue().ifPresent(waiting -> begin().onComplete(waiting));
  }

  private void onRead(KeyRead read) {
    if (failure.isPresent()) {
      LOG.info("{}: its keys can be read again", name);
    }
    failure = Optional.empty();
    if (!read.keys().digest().equals(latest.keys().digest())) {
      previous = latest.keys();
    }
    latest = read;
  }

  private void onFailed(String why) {
    if (failure.isEmpty()) {
      LOG.warn("{}: cannot read its keys, and keeps those that it has: {}", name, why);
    }
    failure = Optional.of(why);
  }

  /** A driver may quote its URL, and a parser the value that it could not read. */
  private static String describe(Throwable cause) {
    if (cause instanceof DecodeException) {
      return "a value is not valid JSON (DecodeException)";
    }
    String text = Objects.requireNonNullElseGet(cause.getMessage(), cause::toString);
    String masked = new Secrets.Builder("").credentialsIn("value", text).build().mask(text);
    return LogText.escape(LogText.truncate(masked, MAX_FAILURE_LENGTH));
  }

  // The controller

  Future<KeyReading> report(ReadKeys request, LongSupplier sequence) {
    return (request.fresh() ? read() : firstRead)
        .map(done -> reading(request.known(), sequence.getAsLong()));
  }

  private KeyReading reading(List<String> known, long sequence) {
    if (supplier.isEmpty()) {
      throw ErrorCode.UNAVAILABLE.because("this JVM has withdrawn or replaced '" + name + "'");
    }
    KeySet base =
        Stream.of(latest.keys(), previous)
            .filter(set -> known.contains(set.digest()))
            .findFirst()
            .orElse(KeySet.EMPTY);
    return new KeyReading(
        sequence,
        Optional.of(latest).filter(KeyRead::exists).map(read -> read.keys().changesFrom(base)),
        failure,
        outdated(),
        Optional.of(interval).filter(own -> !own.equals(INTERVAL)));
  }

  private synchronized List<OutdatedRanks> outdated() {
    Map<Start, Ranks.Builder> outdated = new LinkedHashMap<>();
    given.forEach(
        (rank, one) -> {
          KeyEntry now = latest.entries().get(one.entry().key());
          if (now != null && !now.hasValueOf(one.entry())) {
            outdated.computeIfAbsent(one.start(), first -> Ranks.builder()).add(rank);
          }
        });
    return outdated.entrySet().stream()
        .map(
            one ->
                new OutdatedRanks(
                    one.getKey().epoch(), one.getKey().incarnation(), one.getValue().build()))
        .toList();
  }

  /** Adds the ids of its keys to the request for a start. */
  public static SpawnActors withKeys(SpawnActors request, KeyTable table) {
    return request.withConfig(
        JsonObject.of(IDS, new JsonArray(request.ranks().stream().mapToObj(table::idAt).toList())));
  }

  /**
   * Returns the entry of each rank of a start; the same ones if the request is repeated. Refuses
   * the start if this JVM lacks one of its keys. Thread-safe.
   */
  public synchronized Map<Integer, KeyEntry> entriesFor(SpawnActors request) {
    Start start = new Start(request.epoch(), request.incarnation());
    JsonArray ids = Checks.require(IDS, request.config().getJsonArray(IDS));
    Map<Integer, KeyEntry> entries = new HashMap<>();
    for (int rank : request.ranks().stream().toArray()) {
      Given before = given.get(rank);
      String id = ids.getString(entries.size());
      KeyEntry entry =
          before != null && before.start().equals(start)
              ? before.entry()
              : latest
                  .withId(id)
                  .orElseThrow(
                      () ->
                          ErrorCode.UNAVAILABLE.because(
                              "the latest read of this JVM lacks a key of '" + name + "'"));
      if (before == null || start.isAfter(before.start())) {
        given.put(rank, new Given(start, entry));
      }
      entries.put(rank, entry);
    }
    return entries;
  }

  /** Sets how this JVM sends the asks of JSON clients. Thread-safe. */
  public void askWith(Function<AskKey, Future<KeyAnswer>> sender) {
    asker = sender;
  }

  Future<KeyAnswer> ask(AskKey request) {
    return asker.apply(request);
  }
}
