package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Notice;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;

/**
 * Dispatches notices to the handlers of a node. A controller on the same node calls it directly,
 * which avoids encoding and decoding them, and queueing them behind the controller's other work.
 */
@FunctionalInterface
public interface LocalHub extends Shareable {

  void deliver(Notice notice);

  /** The hub of a node, if it has one. */
  static Optional<LocalHub> of(Vertx vertx) {
    return Optional.ofNullable(map(vertx).get(""));
  }

  static void install(Vertx vertx, LocalHub hub) {
    map(vertx).put("", hub);
  }

  private static LocalMap<String, LocalHub> map(Vertx vertx) {
    return vertx.sharedData().getLocalMap(LocalHub.class.getName());
  }
}
