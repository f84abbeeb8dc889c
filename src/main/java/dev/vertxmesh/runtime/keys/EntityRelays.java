package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;

/**
 * Lets the proc agent of a JVM pass the requests of JSON clients to the handles of its entities,
 * which it cannot know. Thread-safe.
 */
public final class EntityRelays {

  /** Makes the requests for one name. */
  public interface Relay extends Shareable {

    Future<KeyAnswer> ask(AskKey request);

    Future<KeyStates> state(KeyQuery query);

    Future<?> restart(RestartKey request);

    /** Called once this JVM no longer offers the name. */
    void close();
  }

  private EntityRelays() {}

  private static LocalMap<String, Relay> byName(Vertx vertx) {
    return vertx.sharedData().getLocalMap(EntityRelays.class.getName());
  }

  public static void add(Vertx vertx, String name, Relay relay) {
    byName(vertx).put(name, relay);
  }

  public static void remove(Vertx vertx, String name) {
    Optional.ofNullable(byName(vertx).remove(name)).ifPresent(Relay::close);
  }

  public static Relay require(Vertx vertx, String name) {
    return Optional.ofNullable(byName(vertx).get(name))
        .orElseThrow(() -> ErrorCode.UNAVAILABLE.because("this JVM does not offer '" + name + "'"));
  }
}
