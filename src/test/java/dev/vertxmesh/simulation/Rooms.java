package dev.vertxmesh.simulation;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.proc.entity.EntityStates;
import dev.vertxmesh.proc.entity.EntityStates.Entity;
import dev.vertxmesh.proc.entity.EntityStates.Refusal;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Entities on the shipped {@link EntityStates}, whose shards the shipped controller places. Random
 * calls race against idle stops, failures, evictions and moves. Applies checks 1 and 2 to each id,
 * and check 20. Some calls are long, and the planned stops of a JVM queue at one connection.
 */
final class Rooms implements Workload {

  static final String MESH = "rooms";
  static final int SHARDS = 6;

  private static final int IDS = 24;
  private static final int AT_MOST = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration LONG_CALL = Duration.ofSeconds(12);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);
  private static final Cause THROWN = Cause.of(DetectedBy.ESCAPE, "it has thrown");

  /** What the run has reached. */
  final Set<String> reached = new TreeSet<>();

  private final Application application;
  private final World world;
  private final Dice dice;
  private final EntityStates.Limits limits;
  private final Map<ApplicationJvm, EntityStates<Call>> hosts = new LinkedHashMap<>();

  /** The end of the latest stop that is queued at the connection of each JVM. */
  private final Map<ApplicationJvm, Future<?>> connections = new HashMap<>();

  /** When each JVM has last continued after a freeze. */
  private final Map<ApplicationJvm, Long> thawedAt = new HashMap<>();

  private final Map<OfferedActor, Shard> shards = new LinkedHashMap<>();
  private final Map<String, List<Room>> instances = new HashMap<>();
  private final Map<String, Room> latest = new HashMap<>();
  private final Set<Call> unanswered = new LinkedHashSet<>();
  private long numbers;
  private boolean calling = true;

  private enum Effect {
    ANSWERS,
    ANSWERS_LATE,
    THROWS,
    HANGS,
    UNDEPLOYS
  }

  private final class Call extends EntityStates.Call {
    private final long number = ++numbers;
    private final long deadline = now() + TIMEOUT.toNanos();
    private final String id;
    private final Effect effect;
    private final boolean cast;
    private Shard shard;
    private long arrival;
    private long arrivedAt;
    private boolean taken;

    Call(String id, Effect effect, boolean cast) {
      this.id = id;
      this.effect = effect;
      this.cast = cast;
    }

    @Override
    protected boolean isCast() {
      return cast;
    }

    @Override
    protected long deadline() {
      return deadline;
    }

    @Override
    public String toString() {
      return "call " + number + " of " + id;
    }
  }

  Rooms(Application application, Dice dice) {
    this.application = application;
    this.world = application.world;
    this.dice = dice;
    this.limits =
        new EntityStates.Limits(
            dice.between(50, 2_000), AT_MOST, dice.chance(0.3), TIMEOUT, STOP_TIMEOUT);
    callLater();
  }

  private long now() {
    return Duration.ofMillis(world.timeline.now()).toNanos();
  }

  @Override
  public boolean owns(String mesh) {
    return mesh.equals(MESH);
  }

  @Override
  public Future<?> call(ApplicationJvm jvm) {
    EntityStates<Call> states = new EntityStates<>(limits);
    hosts.put(jvm, states);
    tick(jvm, states);
    return jvm.onDemand(MESH, SHARDS);
  }

  private void tick(ApplicationJvm jvm, EntityStates<Call> states) {
    states.onTick(now());
    long latest = now() + TICK.multipliedBy(2).toNanos();
    jvm.jvm.after(
        TICK,
        () -> {
          if (now() > latest) {
            thawedAt.put(jvm, now());
          }
          tick(jvm, states);
        });
  }

  @Override
  public void onChange(OfferedActor actor) {
    if (owns(actor.spawn.mesh()) && actor.isServing()) {
      shards.computeIfAbsent(actor, Shard::new);
    } else if (!actor.isLive() && shards.containsKey(actor)) {
      Shard shard = shards.remove(actor);
      shard.states.terminate(shard.rules, now());
      shard.handOver();
    }
  }

  // The callers

  private void callLater() {
    world.timeline.after(
        dice.between(0, dice.pick(List.of(2, 30, 400))),
        () -> {
          if (calling) {
            String id = "room-" + dice.random.nextInt(1 + dice.random.nextInt(IDS));
            send(new Call(id, randomEffect(), dice.chance(0.2)));
            callLater();
          }
        });
  }

  private Effect randomEffect() {
    if (dice.chance(0.002)) {
      return Effect.HANGS;
    }
    if (dice.chance(0.004)) {
      return Effect.ANSWERS_LATE;
    }
    return dice.chance(0.1) ? dice.pick(List.of(Effect.THROWS, Effect.UNDEPLOYS)) : Effect.ANSWERS;
  }

  /** Sometimes makes one id fail so often that its shard needs further tokens. */
  @Override
  public void step(Dice steps) {
    if (dice.chance(0.15)) {
      poison(1_100);
    }
  }

  private List<Call> poison(int count) {
    List<Call> calls =
        Stream.generate(() -> new Call("poison", Effect.THROWS, false)).limit(count).toList();
    calls.forEach(this::send);
    return calls;
  }

  /** Stops the random calls, gives one id so many instances, and returns their shard. */
  OfferedActor restartOneId(int instances) {
    calling = false;
    List<Call> calls = poison(instances);
    world.await("an instance for each call", () -> calls.get(instances - 1).taken);
    return latest.get("poison").shard.actor;
  }

  private void send(Call call) {
    unanswered.add(call);
    call.shard = null;
    int rank = KeyMapping.MODULO.rankOf(call.id, SHARDS);
    Optional<Shard> target =
        shards.values().stream()
            .filter(shard -> shard.actor.rank == rank && shard.actor.isServing())
            .findFirst();
    if (target.isPresent()) {
      call.shard = target.get();
      call.shard.actor.owner.jvm.execute(() -> target.get().receive(call));
    } else if (now() < call.deadline) {
      world.timeline.after(Duration.ofMillis(500), () -> send(call));
    } else {
      unanswered.remove(call);
    }
  }

  private void require(boolean holds, String rule, Object details) {
    if (!holds) {
      world.fail(Invariant.ENTITIES, rule, details.toString());
    }
  }

  @Override
  public void awaitConvergence() {
    calling = false;
    world.await(
        "an outcome for each call, unless its JVM has exited",
        () -> {
          unanswered.removeIf(call -> call.shard != null && !call.shard.actor.owner.jvm.isAlive());
          return unanswered.isEmpty();
        });
    world.run(Duration.ofMinutes(2));
    hosts.forEach(
        (jvm, states) ->
            require(
                !jvm.jvm.isAlive() || (states.size() == 0 && states.counts().active() == 0),
                "ids take memory long after their last call",
                jvm));
  }

  /** Stands in for {@code ShardVerticle}. */
  private final class Shard implements EntityStates.Effects<Call>, OfferedActor.Parts {
    private final OfferedActor actor;
    private final EntityStates<Call> states;
    private final EntityStates.Shard<Call> rules;
    private final Promise<Void> empty = Promise.promise();
    private final Map<String, Long> lastTaken = new HashMap<>();
    private final Set<Call> kept = new LinkedHashSet<>();
    private final Set<Call> asks = new LinkedHashSet<>();
    private final Promise<Void> vacated = Promise.promise();
    private Optional<Call> oldestAsk = Optional.empty();
    private long arrivals;

    Shard(OfferedActor actor) {
      this.actor = actor;
      this.states = hosts.get(actor.owner);
      this.rules = new EntityStates.Shard<>(actor.spawn.fencingToken(), this);
      actor.parts = this;
      actor.stopMethod =
          Optional.of(
              () -> {
                after(dice.between(0, 5), () -> states.close(rules, now()));
                return empty.future();
              });
    }

    @Override
    public Future<?> drain() {
      after(
          dice.between(0, 5),
          () -> states.vacate(rules, now(), () -> after(Duration.ZERO, vacated::tryComplete)));
      return vacated.future();
    }

    @Override
    public boolean areStopping() {
      return states.isStopping(rules);
    }

    private Optional<Call> oldestAsk() {
      asks.removeIf(
          ask ->
              ask.shard != this
                  || ask.isConfirmed()
                  || !unanswered.contains(ask)
                  || now() >= ask.deadline);
      return asks.stream().findFirst();
    }

    @Override
    public boolean haveAskFrom(long millis) {
      return oldestAsk().filter(ask -> ask.arrivedAt <= millis).isPresent();
    }

    @Override
    public boolean keepItsOldestAsk() {
      Optional<Call> before = oldestAsk;
      oldestAsk = oldestAsk();
      return oldestAsk.isPresent() && oldestAsk.equals(before);
    }

    void after(Duration delay, Runnable task) {
      actor.owner.jvm.after(delay, task);
    }

    void receive(Call call) {
      call.arrival = ++arrivals;
      call.arrivedAt = world.timeline.now();
      asks.add(call);
      if (call.isConfirmed()) {
        kept.add(call);
      }
      states.onCall(rules, call.id, call, now());
      if (shards.get(actor) != this) {
        handOver();
      }
    }

    /** Stands in for the handover of its inbox. */
    void handOver() {
      List<Call> left = List.copyOf(kept);
      kept.clear();
      for (Call cast : left) {
        reached.add("HANDED_OVER");
        send(cast);
      }
    }

    @Override
    public boolean hasSuccessor() {
      return actor.rank % 2 == 0;
    }

    @Override
    public EntityStates.Instance start(Entity<Call> entity, long token, Call first) {
      Room room = new Room(this, entity, token);
      after(dice.between(0, entity.id().equals("poison") ? 1 : 40), room::start);
      return room;
    }

    @Override
    public void confirm(Call cast) {
      require(unanswered.contains(cast), "a cast is confirmed after its refusal", cast);
      require(kept.add(cast), "a cast is confirmed twice", cast);
    }

    @Override
    public void refuse(Call call, Refusal reason, Cause cause) {
      reached.add(reason.name());
      require(unanswered.remove(call), "a call has two outcomes", call);
      boolean begun = reason == Refusal.FAILED || reason == Refusal.INTERRUPTED;
      require(begun == call.taken, "a refusal is wrong about the begin of its call", call);
      require(begun || !call.isConfirmed(), "a confirmed cast is dropped", call);
      require(
          reason != Refusal.INTERRUPTED || actor.hasFixedDeadline || now() >= call.deadline,
          "a move interrupts a call",
          call);
      if (reason == Refusal.SHARD_STOPPED) {
        unanswered.add(call);
        call.shard = null;
        world.timeline.after(Duration.ofMillis(50), () -> send(call));
      }
    }

    @Override
    public void renewTokens() {
      ApplicationJvm jvm = actor.owner;
      new ControllerCalls(
              jvm.transport(0),
              Duration.ofSeconds(5),
              jvm.name,
              Optional.empty(),
              new LineLimiter(() -> 0))
          .reserveToken(actor.spawn)
          .onComplete(
              token -> {
                reached.add("RENEWED");
                states.onToken(rules, token);
              },
              failure -> after(Duration.ofMillis(250), () -> states.onToken(rules, 0)));
    }

    @Override
    public void onEmpty() {
      require(empty.tryComplete(), "a shard is empty twice", actor);
    }
  }

  /** Stands in for {@code EntityActor} and its verticle. */
  private final class Room implements EntityStates.Instance {
    private final Shard shard;
    private final EntityStates<Call> states;
    private final Entity<Call> entity;
    private final long token;
    private int open;
    private boolean terminated;
    private boolean stopping;
    private boolean stopped;

    /** When a planned stop that does not hang has begun. */
    private Optional<Long> savingSince = Optional.empty();

    Room(Shard shard, Entity<Call> entity, long token) {
      this.shard = shard;
      this.states = shard.states;
      this.entity = entity;
      this.token = token;
    }

    boolean admitsWork() {
      return !terminated && !stopped && shard.actor.mayWork();
    }

    void start() {
      if (!admitsWork()) {
        return;
      }
      List<Room> earlier = instances.computeIfAbsent(entity.id(), id -> new ArrayList<>());
      earlier.removeIf(room -> room.stopped || !room.shard.actor.owner.jvm.isAlive());
      for (Room other : earlier) {
        if (other.shard == shard || (other.admitsWork() && !areApart(other))) {
          world.fail(Invariant.SINGLE_INSTANCE, "an id has two instances", other + " and " + this);
        }
      }
      earlier.add(this);
      checkToken(latest.put(entity.id(), this));
      require(states.counts().active() <= AT_MOST, "a JVM has too many entities", this);
      if (dice.chance(0.05) && !entity.id().equals("poison")) {
        states.onFailed(entity, this, THROWN, now());
      } else if (entity.id().equals("poison") || !dice.chance(0.001)) {
        states.onStarted(entity, this, now());
      }
    }

    private boolean areApart(Room other) {
      return application.check.mayBeApart(other.shard.actor, shard.actor)
          || application.check.haveFormedApart(other.shard.actor, shard.actor);
    }

    private void checkToken(Room before) {
      if (before == null) {
        return;
      }
      if (before.shard.actor.owner != shard.actor.owner) {
        reached.add("MOVED");
      }
      if (before.token >= token
          && (before.shard == shard
              || !(areApart(before)
                  || application.check.mayHaveLowerToken(before.shard.actor, shard.actor)))) {
        world.fail(
            Invariant.RISING_TOKENS, "an entity has no higher token", this + " after " + before);
      }
    }

    @Override
    public void wake() {
      shard.actor.owner.jvm.execute(
          () -> {
            Call call = admitsWork() ? states.take(entity, this, now()) : null;
            if (call != null) {
              begin(call);
            }
          });
    }

    private void begin(Call call) {
      require(!call.taken && unanswered.contains(call), "a call is repeated", call);
      require(!stopping, "a call begins in an entity that is stopping", call);
      require(open == 0 || limits.interleaved(), "two turns overlap", call);
      Long previous = shard.lastTaken.put(call.id, call.arrival);
      require(previous == null || previous < call.arrival, "a call is overtaken", call);
      require(shard.kept.remove(call) == call.cast, "a cast is taken without its shard", call);
      call.taken = true;
      open++;
      if (call.effect == Effect.THROWS) {
        states.onFailed(entity, this, THROWN, now());
      } else if (call.effect == Effect.ANSWERS_LATE) {
        shard.after(LONG_CALL, () -> answer(call));
      } else if (call.effect != Effect.HANGS) {
        shard.after(dice.between(0, dice.pick(List.of(1, 20, 200))), () -> answer(call));
      }
    }

    private void answer(Call call) {
      if (unanswered.remove(call)) {
        boolean late = call.effect == Effect.ANSWERS_LATE && shard.actor.wasMoved();
        reached.add(late ? "LONG_CALL_IN_A_MOVE" : "ANSWERED");
      }
      open--;
      if (call.effect == Effect.UNDEPLOYS && open == 0 && admitsWork() && !stopping) {
        states.onUndeploying(entity, this, now());
        undeploy();
      }
      states.onAnswered(entity, call, now());
    }

    @Override
    public void stop() {
      require(open == 0 || !shard.actor.isServing(), "an entity stops during a call", this);
      reached.add(states.counts().active() == AT_MOST ? "EVICTED" : "STOPPED");
      if (stopping || terminated || open > 0 || dice.chance(0.01)) {
        undeploy();
        return;
      }
      stopping = true;
      savingSince = Optional.of(now());
      shard.after(dice.between(0, 5), this::save);
    }

    /** Each stop alone is within the stop timeout. */
    private void save() {
      states.onUndeploying(entity, this, now());
      Duration time = dice.between(0, dice.pick(List.of(1, 1, 100, 900)));
      Promise<Void> saved = Promise.promise();
      Future<?> earlier = connections.put(shard.actor.owner, saved.future());
      Objects.requireNonNullElse(earlier, Future.succeededFuture())
          .onComplete(free -> shard.after(stopped ? Duration.ZERO : time, saved::complete));
      saved
          .future()
          .onComplete(
              done -> {
                if (now() - savingSince.orElseThrow() > STOP_TIMEOUT.toNanos()) {
                  reached.add(shard.actor.wasMoved() ? "SLOW_STOP_IN_A_MOVE" : "SLOW_STOP");
                }
                release();
              });
    }

    @Override
    public void fence() {
      terminated = true;
    }

    @Override
    public void terminate() {
      fence();
      undeploy();
    }

    private void undeploy() {
      if (!stopping) {
        stopping = true;
        if (entity.id().equals("poison")) {
          shard.after(Duration.ZERO, this::release);
        } else if (!dice.chance(0.01)) {
          shard.after(dice.between(0, dice.pick(List.of(1, 100))), this::release);
        }
      }
    }

    @Override
    public void abandon() {
      reached.add("ABANDONED");
      long thawed = thawedAt.getOrDefault(shard.actor.owner, -1L);
      require(
          shard.actor.hasFixedDeadline || savingSince.filter(since -> since > thawed).isEmpty(),
          "an idle stop, an eviction or a move abandons a stop that does not hang",
          this);
      terminated = true;
      shard.after(Duration.ZERO, this::release);
    }

    private void release() {
      stopped = true;
      states.onStopped(entity, this, now());
    }

    @Override
    public void onOverdue(boolean starting) {
      reached.add("OVERDUE");
      shard.after(Duration.ZERO, () -> states.onFailed(entity, this, THROWN, now()));
    }

    @Override
    public String toString() {
      return entity.id() + " with token " + token + " in " + shard.actor;
    }
  }
}
