package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.Secrets;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/** Lets an actor report its own failure to the proc agent of its JVM. */
public final class ActorFailures implements Shareable {

  private final List<BiConsumer<String, Throwable>> agents = new CopyOnWriteArrayList<>();

  private ActorFailures() {}

  /** Returns the instance that belongs to {@code vertx}. */
  public static ActorFailures of(Vertx vertx) {
    LocalMap<String, ActorFailures> map = vertx.sharedData().getLocalMap("dev.vertxmesh.protocol");
    return map.computeIfAbsent(ActorFailures.class.getName(), absent -> new ActorFailures());
  }

  /**
   * Calls {@code agent} with the inbox address of each actor that fails, and its exception.
   *
   * @return an action that removes the listener
   */
  public Runnable listen(BiConsumer<String, Throwable> agent) {
    agents.add(agent);
    return () -> agents.remove(agent);
  }

  public boolean report(String inbox, Throwable failure) {
    agents.forEach(agent -> agent.accept(inbox, failure));
    return !agents.isEmpty();
  }

  /** The reply to a message whose handler threw. Its type distinguishes it from a refusal. */
  public static final class Thrown extends ReplyException {

    private static final long serialVersionUID = 1L;

    public Thrown(Throwable escaped, Secrets secrets) {
      super(
          ReplyFailure.RECIPIENT_FAILURE,
          Outcome.NO_CODE,
          secrets.mask(ExceptionInfo.of(escaped).toString()));
    }
  }
}
