package dev.vertxmesh.proc.entity;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.delivery.Declined;
import dev.vertxmesh.proc.entity.EntityStates.Entity;
import dev.vertxmesh.proc.entity.EntityStates.Refusal;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The verticle of one rank of {@code Mesh.onDemand}. It passes its inbox to {@link EntityStates},
 * and carries out what those decide. Its entities terminate with its gate, and its successor waits
 * until they have stopped.
 */
final class ShardVerticle extends VerticleBase
    implements EntityStates.Effects<Turn>, DurableShards.Shard {

  private static final Logger LOG = LoggerFactory.getLogger(ShardVerticle.class);
  private static final Duration TOKEN_RETRY = Duration.ofMillis(250);

  private final EntityHost host;
  private final Promise<Void> empty = Promise.promise();
  private ShardActor actor;
  private ActorAddress address;
  private EntityStates.Shard<Turn> shard;

  /** On the event loop of this verticle, but outside of it, because its entities stop after it. */
  private Context home;

  ShardVerticle(EntityHost host) {
    this.host = host;
  }

  @Override
  public Future<?> start() {
    String inbox = ActorAddress.of(context).orElseThrow();
    actor = (ShardActor) Caller.of(context).orElseThrow();
    address = ActorAddress.parse(inbox);
    home = Contexts.detachedBeside(context);
    shard = new EntityStates.Shard<>(address.incarnation(), this);
    host.onShardStarted(this);
    durable().ifPresent(all -> all.add(address.rank(), this, host.limits().atMost()));
    actor.gate().onClose(this::terminate);
    if (!actor.gate().isOpen()) {
      return terminate();
    }
    actor.gate().stopping().onSuccess(begun -> later(this::announceStop));
    actor.gate().onDrained(this::vacate, () -> states().isStopping(shard));
    return context.owner().eventBus().localConsumer(inbox, this::onMessage).completion();
  }

  /** No entity waits with its stop for the call of another. */
  private void announceStop() {
    states().instances(shard).forEach(one -> ((EntityActor) one).gate().beginStop());
    states().vacate(shard, System.nanoTime(), () -> {});
  }

  private Future<?> vacate() {
    if (states().isEmpty(shard)) {
      return Future.succeededFuture();
    }
    Promise<Void> vacated = Promise.promise();
    later(() -> states().vacate(shard, System.nanoTime(), () -> later(vacated::complete)));
    return vacated.future();
  }

  @Override
  public Future<?> stop() {
    states().close(shard, System.nanoTime());
    return empty.future();
  }

  private Future<?> terminate() {
    states().terminate(shard, System.nanoTime());
    return empty.future();
  }

  /** Abandons its entities, and completes once they are undeployed. */
  Future<?> abandon() {
    List<Future<?>> closed = new ArrayList<>();
    states()
        .instances(shard)
        .forEach(one -> closed.add(((EntityActor) one).gate().contextClosed()));
    states().abandon(shard, System.nanoTime());
    return Future.join(closed);
  }

  private void onMessage(Message<Object> message) {
    String id = message.headers().get(EntityMessages.ID);
    String problem = problemOf(id);
    if (problem != null) {
      message.reply(
          new Declined(declined(FailureKind.REFUSED, ErrorCode.BAD_REQUEST.code(), problem)));
      return;
    }
    long now = System.nanoTime();
    String operation = message.headers().get(EntityMessages.OPERATION);
    if (operation == null || operation.equals(EntityMessages.CAST)) {
      long deadline = now + host.limits().patience().toNanos();
      states().onCall(shard, id, new Turn(message, this, id, operation != null, deadline), now);
      return;
    }
    if (operation.equals(EntityMessages.STOP)) {
      states().retire(shard, id, now);
    }
    EntityStates.State state = states().stateOf(shard, id);
    host.jvmName()
        .otherwise("")
        .map(jvm -> new KeyState(id, address.rank(), state.status(), jvm, state.failure()))
        .onSuccess(found -> message.reply(EntityMessages.toJson(found)));
  }

  private Optional<DurableShards> durable() {
    return host.factory() instanceof EntityFactory.Durable<?> factory
        ? Optional.of(factory.shards())
        : Optional.empty();
  }

  @Override
  public boolean takesStoredCalls() {
    return actor.gate().isOpen() && !actor.gate().stopping().isComplete();
  }

  @Override
  public void deliver(StoredCallMessage call) {
    long now = System.nanoTime();
    long deadline = now + host.limits().patience().toNanos();
    states().onCall(shard, call.id(), new Turn(call, this, call.id(), false, deadline), now);
  }

  /** Returns null for a valid id of this shard. */
  private String problemOf(String id) {
    if (id == null) {
      return "'%s' takes messages only by id: use proxy(name, type, id), or the action ask-key"
          .formatted(host.name());
    }
    if (id.isEmpty() || id.codePointCount(0, id.length()) > EntityMessages.MAX_ID_LENGTH) {
      return "an id of '%s' must have from 1 to %s characters of valid Unicode"
          .formatted(host.name(), EntityMessages.MAX_ID_LENGTH);
    }
    if (durable().isPresent() && !EntityMessages.isStorable(id)) {
      return "an id of '%s' cannot be stored with the character NUL".formatted(host.name());
    }
    return EntityMessages.shardOf(id) == address.rank()
        ? null
        : "%s does not belong to shard %s: send it by its id".formatted(nameOf(id), address.rank());
  }

  EntityHost host() {
    return host;
  }

  EntityStates<Turn> states() {
    return host.states();
  }

  ShardActor actor() {
    return actor;
  }

  ActorAddress address() {
    return address;
  }

  /** Whether its successor may run. */
  boolean isReleased() {
    return empty.future().isComplete();
  }

  Context home() {
    return home;
  }

  String nameOf(String id) {
    return host.name() + "[" + LogText.escape(id) + "]";
  }

  /** Runs {@code task} outside of all locks, unless Vert.x is closed. */
  void later(Runnable task) {
    try {
      home.runOnContext(turn -> task.run());
    } catch (RejectedExecutionException closed) {
      LOG.debug("Vert.x has closed before the entities of {}", host.name(), closed);
    }
  }

  // Effects

  @Override
  public EntityStates.Instance start(Entity<Turn> entity, long token, Turn first) {
    EntityActor instance = new EntityActor(this, entity, token, first);
    instance.start();
    return instance;
  }

  @Override
  public void confirm(Turn cast) {
    cast.keep();
    later(cast::confirm);
  }

  @Override
  public boolean hasSuccessor() {
    return actor.gate().lifecycle().hasSuccessor();
  }

  @Override
  public void refuse(Turn call, Refusal reason, Cause cause) {
    boolean dropped = call.isConfirmed() && reason != Refusal.FAILED;
    call.release();
    later(
        () -> {
          Outcome refusal = refusal(call, reason, cause);
          if (dropped) {
            LineLimiter.of(home.owner())
                .log("entity cast", LOG.atWarn(), () -> "a cast is dropped: " + refusal.describe());
          }
          call.decline(refusal, DurableTurns.isToBlame(reason, cause));
        });
  }

  private Outcome refusal(Turn call, Refusal reason, Cause cause) {
    String name = nameOf(call.id());
    int busy = ErrorCode.UNAVAILABLE.code();
    return switch (reason) {
      case NO_ROOM ->
          declined(
              FailureKind.BUSY,
              busy,
              "%s cannot start: its JVM has %s entities, and none is idle. Add JVMs, or raise EntityOptions.atMost"
                  .formatted(name, host.limits().atMost()));
      case OUTAGE ->
          declined(
              FailureKind.BUSY,
              busy,
              "%s cannot start now: the starts of %s keep failing or hang in its JVM, and %s are still open. Check what their start() waits for"
                  .formatted(name, host.name(), EntityStates.MAX_STARTING_IN_OUTAGE));
      case TOO_MANY_CALLS ->
          declined(
              FailureKind.BUSY,
              busy,
              "%s is busy: %s calls are already queued".formatted(name, EntityStates.MAX_WAITING));
      case TOO_MANY_BYTES ->
          declined(
              FailureKind.BUSY,
              busy,
              name + " is busy: its queued messages have reached their share of the JVM's memory");
      case LATE ->
          declined(
              FailureKind.BUSY,
              busy,
              name + " is busy: the call was queued for too long to be answered in time");
      case EXPIRED -> declined(FailureKind.TIMEOUT, Outcome.NO_CODE, "did not begin it in time");
      case NO_CONSUMER ->
          declined(
              FailureKind.NO_CONSUMER,
              Outcome.NO_CODE,
              call.isCast()
                  ? name + " has no consumer for casts: call a served interface through a proxy"
                  : name + " takes no calls: its start() needs MeshContext.of(context).serve");
      case START_FAILED -> failed(name, cause).notDelivered();
      case SHARD_STOPPED ->
          Outcome.refused(AskReply.Refused.stopping(host.name(), Ranks.of(address.rank())))
              .asReturned();
      case OVERTAKEN ->
          declined(
              FailureKind.RANK_DOWN,
              Outcome.NO_CODE,
              name + " was stopped before it had begun the call, and later casts have passed it");
      case INTERRUPTED ->
          Outcome.failed(FailureKind.RANK_DOWN, name + " was stopped before it had answered");
      case FAILED -> failed(name, cause);
    };
  }

  private Outcome failed(String entity, Cause cause) {
    Subject subject = new Subject(Subject.Kind.ACTOR, entity);
    MeshEvent end = MeshEvent.ended(subject, Status.FAILED, cause, Instant.now());
    return Outcome.ended(new MeshEvent(host.name(), Ranks.of(address.rank()), end));
  }

  private static Outcome declined(FailureKind kind, int code, String problem) {
    return Outcome.refused(Ranks.none(), kind, code, problem).notDelivered();
  }

  @Override
  public void renewTokens() {
    later(
        () ->
            actor
                .reserveToken()
                .onComplete(
                    token -> states().onToken(shard, token),
                    failure -> {
                      LOG.debug("{} has got no further fencing tokens", host.name(), failure);
                      Contexts.after(home, TOKEN_RETRY, () -> states().onToken(shard, 0));
                    }));
  }

  @Override
  public void onEmpty() {
    later(
        () -> {
          host.onShardEmpty(this);
          durable().ifPresent(all -> all.remove(address.rank(), this));
          empty.complete();
        });
  }
}
