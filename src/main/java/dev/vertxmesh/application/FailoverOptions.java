package dev.vertxmesh.application;

import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The options that decide with which other JVMs this one runs singletons and spread verticles.
 *
 * @param application the name of the application, which may be any text; "" if it has none
 * @param nodes supplies the names of the application's JVMs that exist
 * @param arbiter decides instead of a vote
 */
public record FailoverOptions(
    String application, Optional<Supplier<Future<Set<String>>>> nodes, Optional<Arbiter> arbiter)
    implements Shareable {

  public static final FailoverOptions NONE =
      new FailoverOptions("", Optional.empty(), Optional.empty());

  /** The options with which that Vertx has joined its cluster. */
  public static FailoverOptions defaultOf(Vertx vertx) {
    return defaults(vertx).getOrDefault("", NONE);
  }

  public void setDefault(Vertx vertx) {
    defaults(vertx).put("", this);
  }

  private static LocalMap<String, FailoverOptions> defaults(Vertx vertx) {
    return vertx.sharedData().getLocalMap(FailoverOptions.class.getName());
  }

  /** Whether there is an arbiter that other JVMs can share. */
  public boolean isShared() {
    return arbiter.filter(one -> one.getClass() != Arbiter.alone().getClass()).isPresent();
  }
}
