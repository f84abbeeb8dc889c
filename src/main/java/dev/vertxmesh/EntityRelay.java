package dev.vertxmesh;

import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.runtime.keys.EntityRelays;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/** Serves the entities of one name to JSON clients, and their counts to Micrometer. */
record EntityRelay(ActorMesh shards, Runnable removeMeters) implements EntityRelays.Relay {

  /**
   * Replaces what an earlier call for that name has registered in this JVM, and returns the handle.
   */
  static ActorMesh register(Vertx vertx, ActorMesh shards) {
    String name = shards.name();
    EntityHosts hosts = EntityHosts.of(vertx);
    EntityRelays.remove(vertx, name);
    Runnable removeMeters = ApplicationMeters.of(vertx).entities(name, () -> hosts.counts(name));
    EntityRelays.add(vertx, name, new EntityRelay(shards, removeMeters));
    return shards;
  }

  @Override
  public Future<KeyAnswer> ask(AskKey request) {
    DeliveryOptions options =
        ActorMesh.options(request.timeout().orElse(shards.mesh().askTimeout()));
    request.method().ifPresent(name -> options.addHeader(Action.Headers.ACTION, name));
    return shards
        .askKey(request.key(), request.plainBody(), Object.class, options)
        .map(KeyAnswer::of)
        .recover(
            failure ->
                failure instanceof MeshException known
                    ? Future.succeededFuture(
                        KeyAnswer.failed(
                            known.getMessage(),
                            known.kind(),
                            known.code(),
                            known.mayHaveBeenProcessed()))
                    : Future.failedFuture(failure));
  }

  @Override
  public Future<KeyStates> state(KeyQuery query) {
    String id =
        query
            .key()
            .orElseThrow(
                () ->
                    ErrorCode.BAD_REQUEST.because(
                        "'%s' is from onDemand, and has no list of its ids: name one as 'key'"
                            .formatted(shards.name())));
    return operate(id, EntityMessages.STATE)
        .map(
            state ->
                new KeyStates(
                    shards.name(),
                    1,
                    state.status() == Status.RUNNING ? 1 : 0,
                    List.of(state),
                    Optional.empty(),
                    true,
                    false,
                    Optional.empty()));
  }

  @Override
  public Future<?> restart(RestartKey request) {
    return operate(request.key(), EntityMessages.STOP).map(Ack.YES);
  }

  private Future<KeyState> operate(String id, String operation) {
    DeliveryOptions options =
        ActorMesh.options(shards.mesh().askTimeout())
            .addHeader(EntityMessages.OPERATION, operation);
    return shards
        .askKey(id, null, JsonObject.class, options)
        .map(EntityMessages::stateOf)
        .recover(failure -> Future.failedFuture(codeOf(failure).because(failure.getMessage())));
  }

  private static ErrorCode codeOf(Throwable failure) {
    return failure instanceof MeshException known && known.code() != ErrorCode.BAD_REQUEST.code()
        ? ErrorCode.UNAVAILABLE
        : ErrorCode.BAD_REQUEST;
  }

  @Override
  public void close() {
    removeMeters.run();
  }
}
