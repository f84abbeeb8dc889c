package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import java.util.Set;

/** A verticle whose children may come from an injected Vertx, of which no proxy learns. */
public interface InjectedParent {

  /** Whether a child has come that way, and is therefore not supervised yet. */
  boolean isInjected(Deployable child);

  /** Takes a deployment that has just started. */
  void onChild(String id, Set<Context> contexts);

  /** Returns the outcome that Vert.x is given in place of that of a child's undeployment. */
  Future<?> onChildStop(Future<?> undeployed);

  /** Parents with the same owner are interchangeable. */
  Object owner();
}
