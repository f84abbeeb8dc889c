package dev.vertxmesh.protocol;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageCodec;
import java.util.EnumSet;
import java.util.Set;

/**
 * The body of a message between a controller and an agent or a sender that always share a JVM, so
 * their immutable records need no JSON.
 */
record ByReference(Object value) {

  private static final String CODEC = "vertx-mesh.reference";

  private static final Set<Action> TO_CONTROLLERS =
      EnumSet.of(Action.REPORT, Action.FIND_SUCCESSORS, Action.FIND_RANKS);

  private static final Set<Action> TO_AGENTS =
      EnumSet.of(
          Action.SPAWN_ACTORS,
          Action.REPLACE_ACTORS,
          Action.STOP_ACTORS,
          Action.KILL_ACTORS,
          Action.GET_STATES,
          Action.STREAM_STATES,
          Action.WAIT_STATUS);

  /** Whether such a request goes to the other party in this JVM. */
  static boolean suits(Vertx vertx, String address, Action action) {
    return (TO_CONTROLLERS.contains(action) || TO_AGENTS.contains(action))
        && InternalMessages.isServedHere(vertx, address);
  }

  /** Adds the codec for such a body to {@code options}, and returns them. */
  static DeliveryOptions withCodec(Vertx vertx, DeliveryOptions options) {
    InternalMessages.registerCodec(vertx, new Codec());
    return options.setCodecName(CODEC);
  }

  <T> T as(Class<T> type) {
    return type.isInstance(value) ? type.cast(value) : Json.readLenient(type, Json.toBuffer(value));
  }

  private static final class Codec implements MessageCodec<ByReference, ByReference> {

    @Override
    public void encodeToWire(Buffer buffer, ByReference body) {
      throw new UnsupportedOperationException(CODEC + " is for local delivery only");
    }

    @Override
    public ByReference decodeFromWire(int position, Buffer buffer) {
      throw new UnsupportedOperationException(CODEC + " is for local delivery only");
    }

    @Override
    public ByReference transform(ByReference body) {
      return body;
    }

    @Override
    public String name() {
      return CODEC;
    }

    @Override
    public byte systemCodecID() {
      return Payload.USER_CODEC;
    }
  }
}
