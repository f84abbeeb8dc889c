package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Notice;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;

/**
 * Who passes notices on to the handlers of a node. A controller on the same node gives them to it
 * as they are, in its own turn: as messages they would be written, wait for the rest of what the
 * controller does, and be read again.
 */
@FunctionalInterface
public interface LocalHub extends Shareable {

  void take(Notice notice);

  /** That of a node, if it has one. */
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
