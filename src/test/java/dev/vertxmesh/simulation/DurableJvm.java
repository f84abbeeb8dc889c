package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.proc.entity.DueCalls;
import dev.vertxmesh.proc.entity.DueCalls.Delivery;
import dev.vertxmesh.proc.entity.DurableShards;
import dev.vertxmesh.proc.entity.DurableTurns;
import dev.vertxmesh.proc.entity.EntityFactory;
import dev.vertxmesh.proc.entity.EntityStates;
import dev.vertxmesh.proc.entity.EntityStates.Entity;
import dev.vertxmesh.proc.entity.EntityStates.Refusal;
import dev.vertxmesh.proc.entity.EntityStorage;
import dev.vertxmesh.proc.entity.StoredState;
import dev.vertxmesh.proc.entity.WriteCounter;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.NewCall;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** A JVM with durable entities, on the shipped rules. Its verticles and its leases are fakes. */
final class DurableJvm implements DueCalls.Entities {

  static final String NAME = "journals";
  static final int SHARDS = 4;
  static final int IDS = 12;

  private static final int AT_MOST = 6;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration TICK = Duration.ofMillis(100);

  private static final StoredState.Codec<String> TEXT =
      new StoredState.Codec<>() {
        @Override
        public String read(String json) {
          return json;
        }

        @Override
        public String write(String value) {
          return value;
        }

        @Override
        public String toStore(String value, String stored, String before, String after) {
          return after;
        }

        @Override
        public boolean isImmutable() {
          return false;
        }
      };

  final Jvm jvm;
  private final Timeline timeline;
  private final Journals journals;
  private final SimulatedStore store;
  private final EntityStates<Call> states;
  private final Map<Integer, Shard> shards = new TreeMap<>();
  private EntityStorage storage;

  DurableJvm(
      Timeline timeline,
      Journals journals,
      SimulatedStore store,
      BiConsumer<String, Collection<String>> notifier) {
    this.jvm = new Jvm(timeline, "jvm");
    this.timeline = timeline;
    this.journals = journals;
    this.store = store;
    this.states =
        new EntityStates<>(
            new EntityStates.Limits(
                timeline.between(20, 5_000), AT_MOST, false, TIMEOUT, Duration.ofSeconds(10)));
    execute(
        () -> {
          storage = new EntityStorage(store, jvm, notifier);
          storage.add(NAME, this);
          jvm.every(TICK, this::tick);
        });
  }

  static int shardOf(String id) {
    return Integer.parseInt(id) % SHARDS;
  }

  private void execute(Runnable task) {
    jvm.main.execute(task);
  }

  private long now() {
    return Duration.ofMillis(timeline.now()).toNanos();
  }

  private void tick() {
    shards.values().stream().toList().forEach(Shard::isOpen);
    states.onTick(now());
  }

  void onNotified(Collection<String> ids) {
    execute(() -> storage.onNotified(NAME, ids));
  }

  // Shards

  /** Starts a shard, which admits work until its lease expires. */
  Shard start(int rank) {
    Shard shard = new Shard(rank);
    execute(() -> shards.put(rank, shard));
    return shard;
  }

  final class Shard implements EntityStates.Effects<Call> {
    private final int rank;
    private final EntityStates.Shard<Call> rules = new EntityStates.Shard<>(1, this);
    long leaseEnd = Long.MAX_VALUE;
    boolean stopping;

    /** Whether its entities have stopped, so that its successor may start. */
    boolean empty;

    private Shard(int rank) {
      this.rank = rank;
    }

    DurableJvm host() {
      return DurableJvm.this;
    }

    private boolean isOpen() {
      boolean valid = timeline.now() < leaseEnd;
      if (!valid && shards.remove(rank, this)) {
        journals.reached.add("FENCED");
        execute(() -> states.terminate(rules, now()));
      }
      return valid;
    }

    void stop() {
      stopping = true;
      execute(() -> states.vacate(rules, now(), () -> execute(() -> states.close(rules, now()))));
      timeline.schedule(jvm.main, 3_000, () -> states.close(rules, now()));
    }

    void call(String id, String name) {
      Call call = new Call(id, name, null);
      execute(() -> states.onCall(rules, id, call, now()));
    }

    @Override
    public EntityStates.Instance start(Entity<Call> entity, long token, Call first) {
      return new Journal(this, entity);
    }

    @Override
    public void confirm(Call cast) {
      throw new AssertionError("nobody casts");
    }

    @Override
    public boolean hasSuccessor() {
      return true;
    }

    @Override
    public void refuse(Call call, Refusal reason, Cause cause) {
      boolean begun = reason == Refusal.FAILED || reason == Refusal.INTERRUPTED;
      if (cause != null && cause.learned() == DetectedBy.ESCAPE) {
        journals.onBlamed(call.name);
      }
      execute(() -> call.fail(begun, DurableTurns.isToBlame(reason, cause)));
    }

    @Override
    public void renewTokens() {
      execute(() -> states.onToken(rules, now()));
    }

    @Override
    public void onEmpty() {
      empty = true;
    }
  }

  private Optional<Shard> serving(int rank) {
    return Optional.ofNullable(shards.get(rank)).filter(one -> one.isOpen() && !one.stopping);
  }

  @Override
  public BitSet shards() {
    BitSet ranks = new BitSet();
    for (int rank = 0; rank < SHARDS; rank++) {
      ranks.set(rank, serving(rank).isPresent());
    }
    return ranks;
  }

  @Override
  public boolean has(String id) {
    return serving(shardOf(id)).isPresent();
  }

  @Override
  public int room() {
    return AT_MOST / 2;
  }

  @Override
  public void deliver(Delivery delivery) {
    String id = delivery.call().receiver().id();
    Call call = new Call(id, delivery.call().arguments(), delivery);
    serving(shardOf(id))
        .ifPresentOrElse(
            shard -> states.onCall(shard.rules, id, call, now()),
            () -> execute(delivery::onReturned));
  }

  // Calls

  final class Call extends EntityStates.Call implements DurableTurns.Call {
    private final String id;
    private final String name;
    private final int floor;
    private final long deadline = now() + TIMEOUT.toNanos();

    /** Null for a live call. */
    private final Delivery delivery;

    private Runnable onEnded;
    private boolean answered;

    private Call(String id, String name, Delivery delivery) {
      this.id = id;
      this.name = name;
      this.floor = journals.floorOf(id);
      this.delivery = delivery;
    }

    private void answer(Runnable live, Runnable stored) {
      if (!answered) {
        answered = true;
        if (delivery == null) {
          live.run();
        } else {
          execute(stored);
        }
      }
    }

    void succeed(String before, String after) {
      answer(() -> journals.onConfirmed(id, floor, before, after), () -> delivery.onDone());
    }

    void fail(boolean mayBeStored, boolean toBlame) {
      answer(
          mayBeStored ? () -> {} : () -> journals.onRefused(name),
          toBlame ? () -> delivery.onFailed("as simulated") : () -> delivery.onReturned());
    }

    @Override
    protected boolean isCast() {
      return false;
    }

    @Override
    protected long deadline() {
      return deadline;
    }

    @Override
    public long consumed() {
      return delivery == null ? StoreSession.NONE : delivery.call().number();
    }

    @Override
    public String describe() {
      return name;
    }

    @Override
    public void decline(Outcome refusal, boolean toBlame) {
      if (store.wasFaultOf(id)) {
        journals.onBlamed(name);
      }
      fail(refusal.mayHaveBeenProcessed(), toBlame);
    }

    @Override
    public void onEnded() {
      onEnded.run();
    }
  }

  // Instances

  /** Adds the name of each call to its value. */
  private final class Journal implements EntityStates.Instance, DurableTurns.Owner {
    private final Shard shard;
    private final Entity<Call> entity;
    private final DurableTurns<String> turns;
    private StoredState<String> state;
    private boolean loading = true;
    private boolean stopRequested;
    private boolean fenced;

    Journal(Shard shard, Entity<Call> entity) {
      this.shard = shard;
      this.entity = entity;
      EntityFactory.Durable<String> factory =
          new EntityFactory.Durable<>(
              new DurableShards(storage, new WriteCounter(AgentMetrics.NONE.writes(""))),
              TEXT,
              loaded -> {
                state = loaded;
                return context -> Future.succeededFuture();
              });
      this.turns = new DurableTurns<>(factory, new StoreSession.Key(NAME, entity.id()), this);
      turns.load(() -> execute(this::deploy));
    }

    private void deploy() {
      loading = false;
      try {
        turns.create();
        states.onStarted(entity, this, now());
      } catch (RuntimeException unloaded) {
        fail(DetectedBy.START, unloaded);
      }
      if (stopRequested) {
        release();
      }
    }

    @Override
    public void wake() {
      execute(
          () -> {
            Call call = fenced || !shard.isOpen() ? null : states.take(entity, this, now());
            if (call != null) {
              call.onEnded = () -> states.onAnswered(entity, call, now());
              begin(call);
            }
          });
    }

    private void begin(Call call) {
      if (call.delivery != null && call.delivery.isCancelled()) {
        journals.reached.add("CANCELLED");
        call.succeed("", "");
        call.onEnded();
        return;
      }
      DurableTurns.Ending ending = turns.begin(call, jvm.main::execute);
      StoredState<String>.Transaction turn = state.transactionOf(call).orElseThrow();
      String before = turn.get().orElse(Journals.ABSENT);
      change(call, turn, before);
      String after = turn.get().orElse(Journals.ABSENT);
      if (store.faulty && timeline.chance(0.01)) {
        // An exception of another handler, before or during the write.
        jvm.after(
            timeline.between(0, 30), () -> fail(DetectedBy.ESCAPE, new IllegalStateException()));
      }
      boolean succeeds = !store.faulty || timeline.chance(0.95);
      if (!succeeds) {
        journals.onBlamed(call.name);
      }
      jvm.after(
          timeline.between(0, timeline.chance(0.02) ? 5_000 : 10),
          () ->
              ending.end(
                  succeeds,
                  succeeds ? () -> call.succeed(before, after) : () -> call.fail(false, true)));
    }

    private void change(Call call, StoredState<String>.Transaction turn, String before) {
      boolean live = call.delivery == null;
      if (live && timeline.chance(0.3)) {
        return;
      }
      turn.set(live && timeline.chance(0.2) ? null : before + " " + call.name);
      for (int sent = 0; timeline.chance(live ? 0.5 : 0.1); sent++) {
        String name = call.name + "." + timeline.now() + "." + sent;
        Optional<String> label = Optional.of("label").filter(any -> timeline.chance(0.3));
        String id = label.isPresent() ? call.id : String.valueOf(timeline.random.nextInt(IDS));
        turn.send(
            new NewCall(
                new StoreSession.Key(NAME, id),
                shardOf(id),
                label,
                label.map(any -> timeline.instant().plus(timeline.between(0, 1_000))),
                "add",
                name,
                ""));
      }
      if (timeline.chance(0.05)) {
        turn.forget("label");
      }
    }

    private void fail(DetectedBy learned, Throwable failure) {
      states.onFailed(entity, this, Cause.thrown(learned, failure), now());
    }

    @Override
    public void stop() {
      stopRequested = true;
      execute(this::release);
    }

    private void release() {
      if (loading) {
        return;
      }
      if (turns.seal(false)) {
        states.onStopped(entity, this, now());
      } else {
        journals.reached.add("STOP_AWAITS_WRITE");
        jvm.after(TICK, this::release);
      }
    }

    @Override
    public void fence() {
      fenced = true;
    }

    @Override
    public void abandon() {
      terminate();
    }

    @Override
    public void onOverdue(boolean starting) {
      execute(() -> fail(DetectedBy.ESCAPE, new IllegalStateException("overdue")));
    }

    @Override
    public String name() {
      return entity.id();
    }

    @Override
    public boolean mayStore() {
      return shard.isOpen() && !fenced;
    }

    @Override
    public void onFailed(Throwable failure) {
      fail(DetectedBy.SELF, failure);
    }

    @Override
    public void reportFailedCall(String method, Throwable failure) {
      throw new AssertionError(failure);
    }
  }
}
