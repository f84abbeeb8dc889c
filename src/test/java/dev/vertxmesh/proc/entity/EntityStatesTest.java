package dev.vertxmesh.proc.entity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityTokens;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.entity.EntityStates.Entity;
import dev.vertxmesh.proc.entity.EntityStates.Refusal;
import dev.vertxmesh.protocol.EntityMessages;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of a shard that depend on numbers which the simulation does not reach. */
class EntityStatesTest implements EntityStates.Effects<EntityStatesTest.Call> {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Cause THROWN = Cause.of(Cause.DetectedBy.START, "no database");

  private EntityStates<Call> states = withAtMost(3);
  private final EntityStates.Shard<Call> shard = new EntityStates.Shard<>(7, this);
  private final Map<String, Verticle> latest = new HashMap<>();
  private final List<Refusal> refusals = new ArrayList<>();
  private final Queue<Verticle> stopRequests = new ArrayDeque<>();
  private int renewals;
  private boolean empty;

  /** Close to the overflow of {@link System#nanoTime}. */
  private long now = Long.MAX_VALUE - Duration.ofSeconds(1).toNanos();

  final class Call extends EntityStates.Call {
    private final long deadline = now + TIMEOUT.toNanos();
    private boolean cast;

    @Override
    protected boolean isCast() {
      return cast;
    }

    @Override
    protected long deadline() {
      return deadline;
    }
  }

  private final class Verticle implements EntityStates.Instance {
    private final Entity<Call> entity;
    private final long token;
    private boolean stopping;
    private boolean fenced;
    private boolean abandoned;
    private int stateLength;

    Verticle(Entity<Call> entity, long token) {
      this.entity = entity;
      this.token = token;
    }

    Call take() {
      return states.take(entity, this, now);
    }

    void failAndGo() {
      states.onFailed(entity, this, THROWN, now);
      states.onStopped(entity, this, now);
    }

    @Override
    public void wake() {}

    @Override
    public int stateLength() {
      return stateLength;
    }

    @Override
    public void stop() {
      stopping = true;
      stopRequests.add(this);
    }

    @Override
    public void fence() {
      fenced = true;
    }

    @Override
    public void abandon() {
      abandoned = true;
    }

    @Override
    public void onOverdue(boolean starting) {}
  }

  @Override
  public EntityStates.Instance start(Entity<Call> entity, long token, Call first) {
    latest.put(entity.id(), new Verticle(entity, token));
    return latest.get(entity.id());
  }

  @Override
  public void confirm(Call cast) {}

  @Override
  public boolean hasSuccessor() {
    return true;
  }

  @Override
  public void refuse(Call call, Refusal reason, Cause cause) {
    refusals.add(reason);
  }

  @Override
  public void renewTokens() {
    renewals++;
  }

  @Override
  public void onEmpty() {
    empty = true;
  }

  private static EntityStates<Call> withAtMost(int atMost) {
    return new EntityStates<>(
        new EntityStates.Limits(
            Duration.ofMinutes(2), atMost, false, TIMEOUT, Duration.ofSeconds(10)));
  }

  private Verticle call(String id) {
    states.onCall(shard, id, new Call(), now);
    return latest.get(id);
  }

  private Verticle running(String id) {
    Verticle verticle = call(id);
    states.onStarted(verticle.entity, verticle, now);
    return verticle;
  }

  private Verticle idle(String id) {
    Verticle verticle = running(id);
    states.onAnswered(verticle.entity, verticle.take(), now);
    return verticle;
  }

  private void pass(long millis) {
    now += Duration.ofMillis(millis).toNanos();
    states.onTick(now);
  }

  /** JVMs of different versions must agree on these, or an id would run twice. */
  @Test
  void shardOfAnIdNeverChanges() {
    assertThat(EntityMessages.SHARDS).isEqualTo(256);
    assertThat(Stream.of("a", "acme/lobby", "cart-4711", "Zürich 🚲", "x".repeat(256)))
        .map(EntityMessages::shardOf)
        .containsExactly(28, 6, 248, 44, 91);
  }

  @Test
  void failedStartsOfManyIdsTakeBoundedMemoryAndAreForgotten() {
    IntStream.range(0, 100_000).forEach(id -> call("id-" + id).failAndGo());

    assertThat(states.size()).isEqualTo(EntityStates.MAX_FAILED);
    assertThat(renewals).isZero();
    pass(61_000);
    assertThat(states.size()).isZero();
  }

  @Test
  void startsDoNotPileUpInAnOutageAndTheFirstSuccessEndsIt() {
    states = withAtMost(100_000);
    Verticle active = idle("active");
    IntStream.range(0, EntityStates.OUTAGE).forEach(id -> call("failing-" + id).failAndGo());
    refusals.clear();

    IntStream.range(0, 5_000).forEach(id -> call("id-" + id));

    assertThat(refusals).hasSize(4_000).containsOnly(Refusal.OUTAGE);
    assertThat(states.size()).isEqualTo(1 + EntityStates.OUTAGE + 1_000);
    assertThat(call("active").take()).isNotNull();
    assertThat(active.stopping).isFalse();
    latest.get("id-0").failAndGo();
    assertThat(call("in-its-place")).isNotNull();
    assertThat(call("refused")).isNull();

    states.onStarted(latest.get("id-1").entity, latest.get("id-1"), now);

    assertThat(IntStream.range(0, 5_000).mapToObj(id -> call("later-" + id))).doesNotContainNull();
  }

  @Test
  void startsDoNotPileUpWhileAllOfThemHang() {
    states = withAtMost(100_000);
    call("hangs-alone");
    pass(20_000);
    assertThat(IntStream.range(0, 2_000).mapToObj(id -> call("id-" + id))).doesNotContainNull();
    pass(EntityStates.STALL.toMillis() - 1);
    assertThat(call("in-time")).isNotNull();

    pass(1);

    assertThat(call("refused")).isNull();
    assertThat(refusals).containsExactly(Refusal.OUTAGE);
    states.onStarted(latest.get("id-1").entity, latest.get("id-1"), now);
    assertThat(call("later")).isNotNull();
  }

  @Test
  void shardStopsAFewEntitiesAtATimeAndWaitsForNoSlowStop() {
    states = withAtMost(100);
    List<Verticle> all = IntStream.range(0, 100).mapToObj(id -> idle("id-" + id)).toList();
    AtomicBoolean vacated = new AtomicBoolean();

    states.vacate(shard, now, () -> vacated.set(true));

    Set<Verticle> begun = new HashSet<>();
    while (begun.size() < all.size()) {
      List<Verticle> queued =
          all.stream().filter(one -> one.stopping && !begun.contains(one)).toList();
      assertThat(queued).hasSize(Math.min(EntityStates.MAX_QUEUED_STOPS, 100 - begun.size()));
      queued.forEach(one -> states.onUndeploying(one.entity, one, now));
      begun.addAll(queued);
    }
    assertThat(vacated).isFalse();
    all.forEach(one -> states.onStopped(one.entity, one, now));
    assertThat(vacated).isTrue();
  }

  @Test
  void terminatedShardFencesAllAtOnceAndAbandonsWhatIsLeftAfterTheStopTimeout() {
    states = withAtMost(100);
    List<Verticle> all = IntStream.range(0, 100).mapToObj(id -> idle("id-" + id)).toList();

    states.terminate(shard, now);

    assertThat(all).allMatch(one -> one.fenced);
    assertThat(all).filteredOn(one -> one.stopping).hasSize(EntityStates.MAX_QUEUED_STOPS);
    pass(9_999);
    assertThat(all).noneMatch(one -> one.abandoned);
    assertThat(empty).isFalse();
    pass(1);
    assertThat(empty).as("the successor waits for no undeployment").isTrue();
    assertThat(states.takeUnstopped())
        .as("those that were not logged singly")
        .isEqualTo(100 - EntityStates.MAX_QUEUED_STOPS);
    for (int round = 0; round < all.size(); round++) {
      all.stream()
          .filter(one -> one.abandoned)
          .forEach(one -> states.onStopped(one.entity, one, now));
    }
    assertThat(states.size()).isZero();
    assertThat(all).filteredOn(one -> one.stopping).hasSize(EntityStates.MAX_QUEUED_STOPS);
  }

  @Test
  void oneIdThatKeepsFailingIsNoOutage() {
    states = withAtMost(100_000);
    for (int attempt = 0; attempt < 2 * EntityStates.OUTAGE; attempt++) {
      call("bad").failAndGo();
      pass(5_000);
    }

    assertThat(states.counts().failures()).isEqualTo(2 * EntityStates.OUTAGE);
    assertThat(IntStream.range(0, 5_000).mapToObj(id -> call("id-" + id))).doesNotContainNull();
  }

  @Test
  void backOffDoublesUpToFiveSeconds() {
    List<Long> delays = new ArrayList<>();
    Verticle attempt = call("a");
    while (delays.size() < 8) {
      attempt.failAndGo();
      call("a");
      long waited = 0;
      for (; latest.get("a") == attempt; waited += 100) {
        assertThat(states.stateOf(shard, "a").status()).isEqualTo(Status.FAILED);
        pass(100);
      }
      delays.add(waited);
      attempt = latest.get("a");
    }

    assertThat(delays).containsExactly(100L, 200L, 400L, 800L, 1_600L, 3_200L, 5_000L, 5_000L);
  }

  @Test
  void idWaitsWithoutATokenWhileOthersStart() {
    for (int start = 0; start < EntityTokens.BLOCK; start++) {
      Verticle verticle = idle("a");
      assertThat(verticle.token).isEqualTo(7_000 + start);
      verticle.failAndGo();
    }

    assertThat(call("a").token).isEqualTo(7_999);
    assertThat(call("b").token).isEqualTo(7_000);
    assertThat(renewals).isOne();
    states.onToken(shard, 6);
    pass(100);
    assertThat(latest.get("a").token).as("a superseded controller is ignored").isEqualTo(7_999);
    states.onToken(shard, 9);
    pass(100);
    assertThat(latest.get("a").token).isEqualTo(9_000);
  }

  @Test
  void tokensNeverOverflow() {
    assertThatThrownBy(() -> new EntityTokens(Long.MAX_VALUE / 1_000))
        .hasMessageContaining("clock");
  }

  @Test
  void queueOfAnIdIsBounded() {
    IntStream.rangeClosed(0, EntityStates.MAX_WAITING).forEach(n -> call("a"));

    assertThat(refusals).containsExactly(Refusal.TOO_MANY_CALLS);
  }

  @ParameterizedTest(name = "each call takes {0} ms")
  @ValueSource(ints = {200, 10_000})
  void overloadedEntityStillAnswersInTime(int millis) {
    Verticle verticle = running("a");
    int inTime = 0;
    for (int turn = 0; turn < 1_000; turn++) {
      Call taken = verticle.take();
      for (int arrival = 0; arrival < 10; arrival++) {
        call("a");
        pass(millis / 10);
      }
      states.onAnswered(verticle.entity, taken, now);
      inTime += now - taken.deadline < 0 ? 1 : 0;
    }

    assertThat(inTime).isGreaterThan(990);
    assertThat(refusals).contains(Refusal.LATE);
  }

  /** Begins each stop as soon as it is requested, as an event loop does, and completes none. */
  private List<Verticle> beginStops() {
    List<Verticle> begun = new ArrayList<>();
    while (!stopRequests.isEmpty()) {
      assertThat(stopRequests).hasSizeLessThanOrEqualTo(EntityStates.MAX_QUEUED_STOPS);
      Verticle next = stopRequests.remove();
      states.onUndeploying(next.entity, next, now);
      begun.add(next);
    }
    return begun;
  }

  @Test
  void onlyAFewIdleEntitiesStopAtATime() {
    states = withAtMost(100);
    IntStream.range(0, 100).forEach(id -> idle("id-" + id));

    pass(120_000);

    assertThat(beginStops()).hasSize(EntityStates.MAX_IDLE_STOPS);
  }

  /** Completes the requested stops one after the other, as a single thread or connection does. */
  private void stopInTurn(long millisEach) {
    while (!stopRequests.isEmpty()) {
      Verticle next = stopRequests.remove();
      states.onUndeploying(next.entity, next, now);
      for (long left = millisEach; left > 0; left -= 100) {
        pass(Math.min(left, 100));
      }
      states.onStopped(next.entity, next, now);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {40, 9_900})
  void idleEntitiesStopAtThePaceOfTheirStops(int millis) {
    states = withAtMost(5_000);
    List<Verticle> all = IntStream.range(0, 5_000).mapToObj(id -> idle("id-" + id)).toList();

    pass(120_000);
    stopInTurn(millis);

    assertThat(all).allMatch(one -> one.stopping && !one.abandoned);
    assertThat(states.size()).isZero();
  }

  /** The stops reach the pool in another order than they were requested. */
  @Test
  void leavingEntitiesThatQueueAtAPoolAreWaitedForAndOnlyOneThatHangsIsAbandoned() {
    states = withAtMost(1_000);
    List<Verticle> all = IntStream.range(0, 1_000).mapToObj(id -> idle("id-" + id)).toList();
    states.vacate(shard, now, () -> {});
    Verticle late = stopRequests.remove();
    List<Verticle> queue = beginStops();
    states.onUndeploying(late.entity, late, now);
    queue.add(late);
    Verticle hung = queue.remove(500);

    for (Verticle next : queue) {
      assertThat(states.isStopping(shard)).isTrue();
      pass(200);
      states.onStopped(next.entity, next, now);
    }

    assertThat(all).filteredOn(one -> one.abandoned).containsExactly(hung);
    assertThat(states.isStopping(shard)).isFalse();
  }

  @Test
  void instanceThatACallHasStartedDuringTheDrainDoesNotProlongIt() {
    running("busy").take();
    states.vacate(shard, now, () -> {});

    Verticle late = idle("late");

    assertThat(late.stopping).isTrue();
    assertThat(states.isStopping(shard)).isFalse();
    states.close(shard, now);
    assertThat(states.isStopping(shard)).isTrue();
  }

  @Test
  void entityThatWaitsForItsIdleStopTakesACallAndStays() {
    states = withAtMost(100);
    List<Verticle> all = IntStream.range(0, 100).mapToObj(id -> idle("id-" + id)).toList();
    pass(120_000);

    Verticle last = call("id-99");
    states.onAnswered(last.entity, last.take(), now);
    stopInTurn(40);

    assertThat(all).filteredOn(one -> !one.stopping).containsExactly(last);
  }

  @Test
  void evictionsFollowThePaceOfTheStopsAndEachMakesRoomForOneId() {
    states = withAtMost(1_000);
    List<Verticle> all = IntStream.range(0, 1_000).mapToObj(id -> idle("id-" + id)).toList();

    IntStream.range(0, 500).forEach(id -> call("new-" + id));
    stopInTurn(40);

    assertThat(all).filteredOn(one -> one.stopping).isEqualTo(all.subList(0, 500));
    assertThat(all).noneMatch(one -> one.abandoned);
    assertThat(latest).hasSize(1_500);
    assertThat(refusals).isEmpty();
  }

  @Test
  void evictionsRunSideBySideAndOneThatHangsCostsThoseBehindItNothing() {
    states = withAtMost(500);
    List<Verticle> all = IntStream.range(0, 500).mapToObj(id -> idle("id-" + id)).toList();
    IntStream.range(0, 500).forEach(id -> call("new-" + id));
    assertThat(beginStops()).isEqualTo(all);

    for (Verticle next : all.subList(1, 500)) {
      pass(40);
      states.onStopped(next.entity, next, now);
    }

    assertThat(all).filteredOn(one -> one.abandoned).containsExactly(all.get(0));
  }

  @Test
  void evictionsThatAllHangAreAbandonedTogether() {
    states = withAtMost(10_000);
    List<Verticle> all = IntStream.range(0, 10_000).mapToObj(id -> idle("id-" + id)).toList();
    IntStream.range(0, 10_000).forEach(id -> call("new-" + id));
    beginStops();

    pass(9_999);
    assertThat(all).noneMatch(one -> one.abandoned);
    pass(1);

    assertThat(all).allMatch(one -> one.abandoned);
  }

  @Test
  void idsBeyondTheIdleEntitiesAreRefusedAtOnce() {
    states = withAtMost(100);
    IntStream.range(0, 100).forEach(id -> idle("id-" + id));

    IntStream.range(0, 150).forEach(id -> call("new-" + id));

    assertThat(refusals).hasSize(50).containsOnly(Refusal.NO_ROOM);
  }

  @Test
  void idleStopThatHangsIsAbandonedAfterItsTimeoutAndHoldsUpNoOther() {
    states = withAtMost(1_000);
    List<Verticle> all = IntStream.range(0, 1_000).mapToObj(id -> idle("id-" + id)).toList();
    pass(120_000);
    Verticle hung = stopRequests.remove();
    pass(5_000);
    states.onUndeploying(hung.entity, hung, now);

    stopInTurn(10);
    assertThat(states.size()).as("after 9,990 ms of its stop").isOne();
    assertThat(hung.abandoned).isFalse();
    // The others that waited for a thread with it were ahead of it until they had one.
    pass(10 * EntityStates.MAX_QUEUED_STOPS);

    assertThat(all).filteredOn(one -> one.abandoned).containsExactly(hung);
  }

  @Test
  void slowStopDoesNotHoldUpTheEntityThatReplacesIt() {
    Verticle slow = idle("a");
    Verticle quick = idle("b");
    idle("c");
    assertThat(call("d")).isNull();
    assertThat(slow.stopping).isTrue();

    pass(100);
    assertThat(quick.stopping).isTrue();
    states.onStopped(quick.entity, quick, now);
    assertThat(latest).containsKey("d");
  }

  private Call cast(String id) {
    Call cast = new Call();
    cast.cast = true;
    states.onCall(shard, id, cast, now);
    return cast;
  }

  @Test
  void castIsConfirmedOnceItsEntityRunsAndThenNeverExpires() {
    List<Call> casts = new ArrayList<>(List.of(cast("a")));
    Verticle verticle = latest.get("a");
    assertThat(casts.get(0).isConfirmed()).isFalse();
    states.onStarted(verticle.entity, verticle, now);
    IntStream.range(0, 2 * EntityStates.MAX_WAITING).forEach(n -> casts.add(cast("a")));
    assertThat(casts).allMatch(Call::isConfirmed);

    for (Call cast : casts) {
      assertThat(verticle.take()).isSameAs(cast);
      pass(100);
      states.onAnswered(verticle.entity, cast, now);
    }

    assertThat(refusals).isEmpty();
  }

  @Test
  void entityIsIdleOnlyAfterTheLastMessageOfItsOtherConsumers() {
    Verticle reader = idle("a");
    for (int message = 0; message < 1_000; message++) {
      pass(500);
      states.onUsed(reader.entity, now);
    }

    pass(119_999);
    assertThat(reader.stopping).isFalse();
    pass(1);
    assertThat(reader.stopping).isTrue();
  }

  @Test
  void confirmedCastWaitsForRoom() {
    states = withAtMost(1);
    Verticle first = idle("a");
    Call cast = cast("a");
    call("b");
    refusals.clear();
    states.onFailed(first.entity, first, THROWN, now);
    call("b");
    states.onStopped(first.entity, first, now);
    pass(100);
    assertThat(latest.get("a")).isSameAs(first);

    latest.get("b").failAndGo();
    pass(100);

    Verticle second = latest.get("a");
    states.onStarted(second.entity, second, now);
    assertThat(second.take()).isSameAs(cast);
  }

  @Test
  void callForAVacatedIdFollowsTheCastsThatItHasLeft() {
    Verticle first = idle("a");
    Call cast = cast("a");
    AtomicBoolean vacated = new AtomicBoolean();
    states.vacate(shard, now, () -> vacated.set(true));
    assertThat(first.take()).isNull();
    states.onStopped(first.entity, first, now);
    assertThat(vacated).isTrue();

    assertThat(running("a").take()).isSameAs(cast);
  }

  @Test
  void closedShardFinishesAnOpenCastAndReturnsOnlyTheAsksThatNoCastFollows() {
    Verticle verticle = idle("a");
    Call open = cast("a");
    verticle.take();
    call("a");
    cast("a");
    call("a");

    states.close(shard, now);

    assertThat(refusals).containsExactly(Refusal.OVERTAKEN, Refusal.SHARD_STOPPED);
    assertThat(verticle.stopping).isFalse();
    states.onAnswered(verticle.entity, open, now);
    assertThat(verticle.stopping).isTrue();
    assertThat(empty).isFalse();
    states.onStopped(verticle.entity, verticle, now);
    assertThat(empty).isTrue();
  }

  @Test
  void largeStatesStopTheLongestIdleEntitiesButNoBusyOne() {
    Duration hour = Duration.ofHours(1);
    states = new EntityStates<>(new EntityStates.Limits(hour, 100, false, TIMEOUT, TIMEOUT), 1_000);

    for (String id : List.of("busy", "a", "b", "c", "d")) {
      states.onCall(shard, id, new Call(), now);
      Verticle verticle = latest.get(id);
      states.onStarted(verticle.entity, verticle, now);
      Call call = verticle.take();
      verticle.stateLength = 400;
      if (!id.equals("busy")) {
        states.onAnswered(verticle.entity, call, now);
      }
    }

    assertThat(stopRequests).extracting(one -> one.entity.id()).containsExactly("a", "b");
    assertThat(refusals).isEmpty();
  }
}
