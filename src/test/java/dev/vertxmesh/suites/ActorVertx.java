package dev.vertxmesh.suites;

import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.proc.ScriptedActor;
import dev.vertxmesh.proc.intercept.Proxies;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The Vertx of a running actor, for tests that expect one of their own. Calls from the test's
 * thread count as the actor's, so what they create is supervised. The test may close it, and does
 * not see the deployments of the agent and the actor.
 */
final class ActorVertx {

  private final Vertx plain;
  private final ScriptedActor actor;
  private final Set<String> ownDeployments;
  private final Object eventBus;

  private ActorVertx(Vertx plain, boolean injected) {
    this.plain = plain;
    // Many tests throw on purpose, and keep using their Vertx.
    this.actor =
        ScriptedActor.running(ProcBench.on(plain, Map.of("mesh.on-escape", "report")), idle -> {});
    this.ownDeployments = plain.deploymentIDs();
    shareEventLoopWithTest();
    Object bus = (injected ? plain : actor.vertx()).eventBus();
    this.eventBus = Proxies.of(bus, (method, arguments) -> callAsActor(bus, method, arguments));
  }

  static Vertx on(Vertx plain) {
    return new ActorVertx(plain, false).proxy();
  }

  /** As {@link #on}, but the actor uses Vert.x's own event bus, as if that were injected. */
  static Vertx withInjectedEventBus(Vertx plain) {
    return new ActorVertx(plain, true).proxy();
  }

  /**
   * Vert.x gives all calls of a plain thread one event loop, and tests rely on the resulting order.
   * So calls that bypass this class, such as a consumer's {@code unregister}, need the actor's
   * loop.
   */
  private void shareEventLoopWithTest() {
    try {
      Field sticky = plain.getClass().getDeclaredField("stickyEventLoop");
      sticky.setAccessible(true);
      Arrays.fill(
          (Object[]) sticky.get(plain), ((ContextInternal) actor.context()).nettyEventLoop());
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("Vert.x has changed how it assigns event loops", changed);
    }
  }

  private Vertx proxy() {
    return (Vertx) Proxies.of(actor.vertx(), this::call);
  }

  private Object call(Method method, Object[] arguments) throws ReflectiveOperationException {
    return switch (method.getName()) {
      case "close" -> plain.close();
      case "eventBus" -> eventBus;
      case "deploymentIDs" -> {
        Set<String> ids = new HashSet<>(plain.deploymentIDs());
        ids.removeAll(ownDeployments);
        yield ids;
      }
      default -> callAsActor(actor.vertx(), method, arguments);
    };
  }

  private Object callAsActor(Object target, Method method, Object[] arguments)
      throws ReflectiveOperationException {
    if (Vertx.currentContext() != null) {
      return method.invoke(target, arguments);
    }
    ContextInternal context = (ContextInternal) actor.context();
    ContextInternal previous = context.beginDispatch();
    try {
      return method.invoke(target, arguments);
    } finally {
      context.endDispatch(previous);
    }
  }
}
