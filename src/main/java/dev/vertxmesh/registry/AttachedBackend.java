package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.RecordMap.Call;
import dev.vertxmesh.registry.RecordMap.Verb;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The registry of a proc, which delegates each call to the host that it is attached to. */
record AttachedBackend(Vertx vertx, Membership.Source members) implements Backend {

  /** Extra time for an attached node, so that it still receives a late reply from its host. */
  private static final Duration ANSWER_GRACE = Duration.ofSeconds(2);

  @Override
  public <R> RecordMap<R> map(RecordMap.Kind<R> kind) {
    return new HostMap<>(kind);
  }

  @Override
  public Leases leases() {
    return new HostLeases();
  }

  /** The host takes the lower bound from its own clock. */
  @Override
  public Future<Long> nextEpoch(long least) {
    return askHost("next epoch", new Call(EPOCHS, Verb.CLAIM, List.of(), List.of()))
        .map(answer -> Long.parseLong(answer.get(0)));
  }

  /** Delegates an operation to this node's host, and returns the records in their stored form. */
  private Future<List<String>> askHost(String operation, Call call) {
    String host = Members.memberOf(members.getNodeId());
    DeliveryOptions options =
        new DeliveryOptions().setSendTimeout(CALL_DEADLINE.plus(ANSWER_GRACE).toMillis());
    return InternalMessages.bus(vertx)
        .<JsonArray>request(Addresses.registry(host), Json.toBuffer(call), options)
        .map(answer -> answer.body().stream().map(Object::toString).toList())
        .recover(
            cause ->
                Future.failedFuture(
                    cause instanceof ReplyException refused
                            && refused.failureType() == ReplyFailure.RECIPIENT_FAILURE
                        ? new RegistryException(refused.getMessage(), refused)
                        : RegistryException.of(operation, cause.getMessage(), cause)));
  }

  /** A map of the host. The proc has no cache of it, and is not notified of changes. */
  private final class HostMap<R> extends RecordMap<R> {

    HostMap(Kind<R> kind) {
      super(kind, vertx());
    }

    @Override
    Future<List<R>> call(String operation, Verb verb, Collection<String> keys, List<R> records) {
      return askHost(operation, new Call(name(), verb, List.copyOf(keys), texts(records)))
          .map(
              answer ->
                  answer.stream().flatMap(text -> ifReadable(() -> parse(text)).stream()).toList());
    }

    @Override
    public List<R> cached() {
      return List.of();
    }
  }

  /**
   * Gives a proc access to the leases through its host. The host watches for expiries, so the proc
   * is not notified of them.
   */
  private final class HostLeases implements Leases {

    @Override
    public Future<Void> renew(LeaseRecord record) {
      return call(Verb.PUT, record.mesh(), List.of(RecordMap.text(record))).mapEmpty();
    }

    @Override
    public Future<Void> remove(LeaseRecord record) {
      return call(Verb.REMOVE, record.mesh(), List.of(RecordMap.text(record))).mapEmpty();
    }

    @Override
    public Future<Optional<Entry>> get(String mesh) {
      return call(Verb.GET, mesh, List.of())
          .map(
              found -> found.stream().findFirst().map(text -> Json.readLenient(Entry.class, text)));
    }

    @Override
    public Future<Void> onExpiry(Consumer<LeaseRecord> listener) {
      return Future.succeededFuture();
    }

    private Future<List<String>> call(Verb verb, String mesh, List<String> records) {
      return askHost(
          verb + " " + mesh + " in " + LeaseMap.NAME,
          new Call(LeaseMap.NAME, verb, List.of(mesh), records));
    }
  }
}
