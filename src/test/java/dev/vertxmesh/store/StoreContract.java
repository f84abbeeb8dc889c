package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.NONE;
import static dev.vertxmesh.store.StoreSession.Verdict.CONFLICT;
import static dev.vertxmesh.store.StoreSession.Verdict.EXPIRED;
import static dev.vertxmesh.store.StoreSession.Verdict.STORED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.store.StoreSession.Attempt;
import dev.vertxmesh.store.StoreSession.Backlog;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.DueCall;
import dev.vertxmesh.store.StoreSession.FailingCall;
import dev.vertxmesh.store.StoreSession.Key;
import dev.vertxmesh.store.StoreSession.NewCall;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Row;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** What every store must do. Each test is an application of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@SuppressWarnings("BadImport")
abstract class StoreContract {

  static final Key ANN = wallet("ann");
  static final Key BOB = wallet("bob");
  static final Key EVE = wallet("eve");
  static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");
  static final Instant FUTURE = Instant.parse("9999-12-31T23:59:59.999Z");

  Vertx vertx;
  Context context;
  String application;
  StoreSession session;

  abstract EntityStore store();

  @BeforeAll
  void startVertx() {
    vertx = Vertx.vertx();
    context = vertx.getOrCreateContext();
  }

  @AfterAll
  void closeVertx() {
    vertx.close().await();
  }

  @BeforeEach
  void openSession() {
    application = "shop " + UUID.randomUUID();
    session = open(store());
  }

  StoreSession open(EntityStore store) {
    return call(() -> store.open(vertx, application));
  }

  <T> T call(Supplier<Future<T>> request) {
    return begin(request).await();
  }

  /** Makes a request on the session's event loop, and requires that it ends there. */
  <T> Future<T> begin(Supplier<Future<T>> request) {
    Promise<T> result = Promise.promise();
    context.runOnContext(
        begun -> {
          Thread loop = Thread.currentThread();
          Future.succeededFuture()
              .compose(ready -> request.get())
              .andThen(ended -> assertThat(Thread.currentThread()).isSameAs(loop))
              .onComplete(result);
        });
    return result.future();
  }

  static Key wallet(String id) {
    return new Key("wallets", id);
  }

  static Change set(Key key, long expected, long next, String value, NewCall... calls) {
    return new Change(
        key, expected, Optional.of(new Row(next, value)), NONE, List.of(), List.of(calls));
  }

  /** The change of an entity without a row. */
  static Change send(Key key, NewCall... calls) {
    List<String> labels = Stream.of(calls).flatMap(call -> call.label().stream()).toList();
    return new Change(key, NONE, Optional.empty(), NONE, labels, List.of(calls));
  }

  static Change consume(DueCall call, Change change) {
    return new Change(
        change.key(),
        change.expected(),
        change.next(),
        call.number(),
        change.forgotten(),
        change.calls());
  }

  static NewCall deposit(Key receiver, String arguments) {
    return new NewCall(receiver, 1, Optional.empty(), Optional.empty(), "deposit", arguments, "");
  }

  static NewCall reminder(Key owner, String label, Instant due) {
    return new NewCall(owner, 1, Optional.of(label), Optional.of(due), "ring", "[]", "");
  }

  static Map<String, BitSet> shards(int... numbers) {
    BitSet shards = new BitSet();
    IntStream.of(numbers).forEach(shards::set);
    return Map.of("wallets", shards);
  }

  /** A busy machine may let a write expire, which its callers repeat too. */
  List<Result> results(Change... changes) {
    while (true) {
      List<Result> results = call(() -> session.write(List.of(changes)));
      if (results.get(0).verdict() != EXPIRED) {
        return results;
      }
    }
  }

  List<Verdict> write(Change... changes) {
    return results(changes).stream().map(Result::verdict).toList();
  }

  void store(Change... changes) {
    assertThat(results(changes)).containsOnly(Result.STORED);
  }

  Map<Key, Row> load(Key... keys) {
    return call(() -> session.load(List.of(keys)));
  }

  List<DueCall> due(Key... receivers) {
    return call(() -> session.readDue(List.of(receivers), 100_000, Integer.MAX_VALUE));
  }

  List<FailingCall> failing() {
    return call(() -> session.survey()).keySet().stream()
        .flatMap(name -> call(() -> session.failing(name, 10)).stream())
        .toList();
  }

  void postpone(DueCall call, String cause, Duration delay) {
    call(() -> session.postpone(List.of(new Attempt(call.number(), cause, delay))));
  }

  @Test
  void aRowIsCreatedReplacedKeptAndDeleted() {
    assertThat(load(ANN)).isEmpty();
    store(set(ANN, NONE, 5, "1"), set(BOB, NONE, Long.MIN_VALUE, "2"));
    store(set(ANN, 5, Long.MAX_VALUE, "3"), set(BOB, Long.MIN_VALUE, Long.MIN_VALUE, "4"));
    assertThat(load(ANN, BOB, EVE))
        .isEqualTo(Map.of(ANN, new Row(Long.MAX_VALUE, "3"), BOB, new Row(Long.MIN_VALUE, "2")));

    store(new Change(ANN, Long.MAX_VALUE, Optional.empty(), NONE, List.of(), List.of()), send(EVE));
    assertThat(load(ANN, BOB, EVE)).containsOnlyKeys(BOB);
  }

  @Test
  void aConflictStoresNothingOfItsOwnChangeAndHoldsUpNoOther() {
    Key dan = wallet("dan");
    Key gone = wallet("gone");
    store(set(ANN, NONE, 1, "1", reminder(ANN, "a", PAST)), set(BOB, NONE, 1, "1"));
    store(set(dan, NONE, 1, "1"));

    assertThat(
            write(
                new Change(ANN, 2, Optional.empty(), NONE, List.of("a"), List.of()),
                set(BOB, NONE, 2, "2", deposit(EVE, "[1]")),
                set(EVE, NONE, 1, "3", deposit(EVE, "[2]")),
                send(dan, deposit(EVE, "[3]")),
                set(gone, 1, 2, "4", deposit(EVE, "[4]"))))
        .containsExactly(CONFLICT, CONFLICT, STORED, CONFLICT, CONFLICT);
    Row first = new Row(1, "1");
    assertThat(load(ANN, BOB, EVE, dan, gone))
        .isEqualTo(Map.of(ANN, first, BOB, first, dan, first, EVE, new Row(1, "3")));
    assertThat(due(ANN, EVE)).extracting(DueCall::arguments).containsExactly("[]", "[2]");
  }

  @Test
  void aCallIsConsumedOnceAndOnlyWithItsChange() {
    NewCall sent =
        new NewCall(BOB, 7, Optional.empty(), Optional.empty(), "zählen", "[1]", "{\"t\":\"ü\"}");
    store(send(ANN, sent));
    DueCall call = due(BOB).get(0);
    assertThat(call)
        .isEqualTo(
            new DueCall(call.number(), BOB, Optional.empty(), "zählen", "[1]", sent.headers(), 0));

    assertThat(write(consume(call, set(BOB, 9, 1, "1")))).containsExactly(CONFLICT);
    store(consume(call, set(BOB, NONE, 1, "1")));
    assertThat(write(consume(call, set(BOB, 1, 2, "2")))).containsExactly(CONFLICT);
    assertThat(load(BOB)).containsEntry(BOB, new Row(1, "1"));
    assertThat(due(BOB)).isEmpty();

    store(send(ANN, sent));
    assertThat(due(BOB).get(0).number()).isGreaterThan(call.number());
  }

  @Test
  void namesIdsAndLabelsAreComparedExactly() {
    List<String> texts =
        List.of("a", "A", "á", "a\u0301", "a ", "😀", "😁", "'; --\\", "?{state}$1", "NULL", "1");
    Key[] keys =
        texts.stream()
            .flatMap(text -> Stream.of(new Key(text, "x"), new Key("x", text)))
            .toArray(Key[]::new);
    store(
        IntStream.range(0, keys.length)
            .mapToObj(i -> set(keys[i], NONE, i + 1, "" + i, deposit(keys[i], "[" + i + "]")))
            .toArray(Change[]::new));
    store(send(ANN, texts.stream().map(text -> reminder(ANN, text, PAST)).toArray(NewCall[]::new)));

    for (int i = 0; i < keys.length; i++) {
      assertThat(load(keys[i])).isEqualTo(Map.of(keys[i], new Row(i + 1, "" + i)));
    }
    assertThat(due(keys)).extracting(DueCall::receiver).containsExactly(keys);
    store(new Change(ANN, NONE, Optional.empty(), NONE, List.of("a", "none"), List.of()));
    assertThat(due(ANN))
        .extracting(call -> call.label().orElseThrow())
        .isEqualTo(texts.subList(1, texts.size()));
  }

  @Test
  void theLongestNamesAndValuesArriveAsTheyWereWritten() {
    // Random characters cannot be compressed to fit into an index.
    String longest = new String(new Random(1).ints(256, 0x20000, 0x2a000).toArray(), 0, 256);
    application = longest.substring(0, 2 * 119) + UUID.randomUUID();
    session = open(store());
    Key key = new Key(longest, new StringBuilder(longest).reverse().toString());
    String value =
        "{\"z\": 1.10,\"a\":\"😀\\n\\\\%s\",\"z\":1e400}".formatted("x".repeat(1_048_000));
    String arguments = "[\"\\u0000\\ud800é" + "y".repeat(1_048_000) + "\"]";
    NewCall large = deposit(key, arguments);

    store(
        set(key, NONE, 1, value, large, large, large, large, large, large, large),
        send(ANN, reminder(ANN, longest, PAST)));
    store(set(key, 1, 1, value, reminder(key, longest, PAST)));

    assertThat(load(key).get(key).value().equals(value)).isTrue();
    assertThat(due(key))
        .extracting(call -> call.label().orElse("" + call.arguments().equals(arguments)))
        .containsExactly("true", "true", "true", "true", "true", "true", "true", longest);
  }

  @Test
  void aLargeBatchKeepsTheOrderOfItsCalls() {
    List<String> arguments = IntStream.range(0, 12_000).mapToObj(i -> "[" + i + "]").toList();
    List<Key> keys = IntStream.range(0, 1200).mapToObj(i -> wallet("w" + i)).toList();
    store(
        IntStream.range(0, keys.size())
            .mapToObj(
                i ->
                    set(
                        keys.get(i),
                        NONE,
                        1,
                        "1",
                        arguments.subList(10 * i, 10 * i + 10).stream()
                            .map(one -> deposit(BOB, one))
                            .toArray(NewCall[]::new)))
            .toArray(Change[]::new));
    store(keys.stream().map(key -> set(key, 1, 2, "2", deposit(key, "[]"))).toArray(Change[]::new));

    assertThat(due(BOB)).extracting(DueCall::arguments).isEqualTo(arguments);
    assertThat(load(keys.toArray(Key[]::new)).values()).hasSize(1200).containsOnly(new Row(2, "2"));
    store(
        due(keys.toArray(Key[]::new)).stream()
            .map(call -> consume(call, set(call.receiver(), 2, 3, "3")))
            .toArray(Change[]::new));
    assertThat(due(keys.toArray(Key[]::new))).isEmpty();
  }

  @Test
  void applicationsAreKeptApartAndShareTheIdentity() {
    store(set(ANN, NONE, 1, "1", deposit(ANN, "[1]"), reminder(ANN, "a", PAST)));
    DueCall call = due(ANN).get(0);
    postpone(call, "broken", Duration.ZERO);
    StoreSession first = session;
    application += " ";
    session = open(store());

    assertThat(session.identity()).isNotEmpty().isEqualTo(first.identity());
    assertThat(load(ANN)).isEmpty();
    assertThat(due(ANN)).isEmpty();
    assertThat(failing()).isEmpty();
    assertThat(call(() -> session.survey())).isEmpty();
    assertThat(call(() -> session.findDue(shards(1), Set.of(), 10))).isEmpty();
    assertThat(call(() -> session.discard(call.number()))).isFalse();
    call(() -> session.checkOwner("wallets"));
    store(send(ANN, reminder(ANN, "a", FUTURE)));

    session = first;
    assertThat(due(ANN)).hasSize(2);
  }

  @Test
  void aReminderReplacesTheOneWithItsLabelEvenWhileThatRuns() {
    store(send(ANN, reminder(ANN, "a", PAST)), send(BOB, reminder(BOB, "a", PAST)));
    DueCall first = due(ANN).get(0);
    store(consume(first, send(ANN, reminder(ANN, "a", Instant.EPOCH))));
    DueCall second = due(ANN).get(0);
    assertThat(second.number()).isGreaterThan(first.number());

    store(send(ANN, reminder(ANN, "a", FUTURE)));
    assertThat(write(consume(second, send(ANN)))).containsExactly(CONFLICT);
    assertThat(due(ANN, BOB)).extracting(DueCall::receiver).containsExactly(BOB);
  }

  @Test
  void sentCallsComeFirstAndTheOthersByTheirTimes() {
    store(
        send(
            ANN,
            reminder(ANN, "later", PAST.plusMillis(1)),
            reminder(ANN, "earlier", PAST),
            reminder(ANN, "never", FUTURE),
            deposit(ANN, "[1]"),
            deposit(ANN, "[2]"),
            deposit(ANN, "[3]")));
    postpone(due(ANN).get(0), "broken", Duration.ZERO);

    assertThat(due(ANN))
        .extracting(call -> call.label().orElse(call.arguments()))
        .containsExactly("[2]", "[3]", "earlier", "later", "[1]");
  }

  @Test
  void aReadEndsAtItsCountOrItsLength() {
    NewCall toAnn = deposit(ANN, "[\"😀é\"]");
    NewCall toBob = deposit(BOB, "[\"😀é\"]");
    store(send(EVE, toAnn, toAnn, toAnn, toBob, toBob, toBob));
    int length = toAnn.arguments().length();

    assertThat(call(() -> session.readDue(List.of(BOB, EVE, ANN), 2, 1000)))
        .extracting(DueCall::receiver)
        .containsExactly(BOB, BOB, ANN, ANN);
    assertThat(call(() -> session.readDue(List.of(BOB, ANN), 2, 2 * length))).hasSize(2);
    assertThat(call(() -> session.readDue(List.of(BOB, ANN), 2, 2 * length + 1))).hasSize(3);
    assertThat(call(() -> session.readDue(List.of(BOB, ANN), 2, 1))).hasSize(1);
  }

  @Test
  void findsTheReceiversOfTheOldestCallsInTheGivenShards() {
    Key cart = new Key("carts", "ann");
    NewCall elsewhere =
        new NewCall(EVE, 300, Optional.of("a"), Optional.of(Instant.EPOCH), "ring", "[]", "");
    store(
        send(ANN, reminder(ANN, "a", PAST.plusMillis(2)), reminder(ANN, "b", FUTURE)),
        send(BOB, reminder(BOB, "a", PAST), deposit(ANN, "[]")),
        send(EVE, elsewhere),
        send(cart, reminder(cart, "a", PAST.plusMillis(1))));
    Map<String, BitSet> both =
        Map.of("wallets", shards(0, 1).get("wallets"), "carts", shards(1).get("wallets"));

    assertThat(call(() -> session.findDue(shards(1), Set.of(), 9))).containsExactly(BOB, ANN, ANN);
    assertThat(call(() -> session.findDue(both, Set.of(), 3))).containsExactly(BOB, cart, ANN);
    assertThat(call(() -> session.findDue(both, Set.of(ANN, BOB), 1))).containsExactly(cart);
    assertThat(call(() -> session.findDue(shards(300), Set.of(), 9))).containsExactly(EVE);
    assertThat(call(() -> session.findDue(shards(), Set.of(), 9))).isEmpty();
    assertThat(call(() -> session.findDue(Map.of(), Set.of(), 9))).isEmpty();
  }

  @Test
  void aFailingCallWaitsAndCanBeRetriedOrDiscarded() {
    store(send(ANN, deposit(BOB, "[1]"), deposit(BOB, "[2]"), deposit(BOB, "[3]")));
    List<DueCall> calls = due(BOB);
    long first = calls.get(0).number();
    long second = calls.get(1).number();
    long sound = calls.get(2).number();
    Instant before = Instant.now();
    call(
        () ->
            session.postpone(
                List.of(
                    new Attempt(second, "zwei 😀", Duration.ofDays(2)),
                    new Attempt(first, "one", Duration.ofDays(1)),
                    new Attempt(Long.MAX_VALUE, "gone", Duration.ZERO))));

    assertThat(due(BOB)).containsExactly(calls.get(2));
    assertThat(failing()).extracting(FailingCall::cause).containsExactly("one", "zwei 😀");
    assertThat(call(() -> session.failing("other", 1))).isEmpty();
    FailingCall listed = call(() -> session.failing(BOB.name(), 1)).get(0);
    assertThat(listed)
        .isEqualTo(
            new FailingCall(first, BOB, Optional.empty(), "deposit", 1, "one", listed.due()));
    assertThat(listed.due().minus(Duration.ofDays(1)))
        .isBetween(before.minusMillis(1), Instant.now());

    assertThat(call(() -> session.retry(sound))).isFalse();
    assertThat(call(() -> session.discard(sound))).isFalse();
    assertThat(call(() -> session.retry(first))).isTrue();
    assertThat(call(() -> session.retry(first))).isTrue();
    assertThat(call(() -> session.discard(second))).isTrue();
    assertThat(call(() -> session.discard(second))).isFalse();
    assertThat(due(BOB)).extracting(DueCall::number).containsExactly(sound, first);
    assertThat(due(BOB)).extracting(DueCall::attempts).containsExactly(0, 1);
  }

  @Test
  void unservedCallsGetACauseAndKeepTheirOrder() {
    store(send(ANN, deposit(ANN, "[1]"), deposit(ANN, "[2]"), deposit(ANN, "[3]")));
    store(send(BOB, reminder(BOB, "a", FUTURE), deposit(new Key("carts", "x"), "[]")));

    call(() -> session.markUnserved("wallets", "nobody", 2));
    assertThat(failing()).hasSize(2);
    call(() -> session.markUnserved("wallets", "nobody", 9));
    call(() -> session.markUnserved("wallets", "again", 9));
    assertThat(failing()).extracting(FailingCall::cause).hasSize(3).containsOnly("nobody");
    assertThat(due(ANN)).extracting(DueCall::arguments).containsExactly("[1]", "[2]", "[3]");
  }

  @Test
  void aSurveyHasTheNamesThatAreBehind() {
    Key cart = new Key("carts", "x");
    Key idle = new Key("idle", "x");
    store(
        send(ANN, reminder(ANN, "a", PAST), reminder(ANN, "b", PAST), deposit(cart, "[]")),
        send(idle, reminder(idle, "a", FUTURE)));
    postpone(due(cart).get(0), "broken", Duration.ofDays(1));
    postpone(due(ANN).get(0), "broken", Duration.ofDays(1));

    Instant before = Instant.now();
    Map<String, Backlog> names = call(() -> session.survey());
    assertThat(names).containsOnlyKeys("wallets", "carts");
    assertThat(names.get("carts")).isEqualTo(new Backlog(Duration.ZERO, 1));
    assertThat(names.get("wallets").failing()).isEqualTo(1);
    assertThat(PAST.plus(names.get("wallets").oldestDue()))
        .isBetween(before.minusMillis(1), Instant.now());
  }
}
