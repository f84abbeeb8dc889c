package dev.vertxmesh.application;

import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Future;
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
    String application, Optional<Supplier<Future<Set<String>>>> nodes, Optional<Arbiter> arbiter) {

  public static final FailoverOptions NONE =
      new FailoverOptions("", Optional.empty(), Optional.empty());
}
