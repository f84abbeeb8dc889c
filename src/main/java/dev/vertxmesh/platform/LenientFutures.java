package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Futures for those places where Vert.x would throw that its own promise is already completed. */
final class LenientFutures {

  private LenientFutures() {}

  /** Returns {@code outcome}, except that it only tries to complete a promise that listens. */
  static Future<?> of(Future<?> outcome) {
    return of(outcome, () -> {});
  }

  /** Also runs {@code afterSuccess} directly after the callbacks of that promise. */
  static Future<?> of(Future<?> outcome, Runnable afterSuccess) {
    InvocationHandler lenient =
        (self, method, arguments) ->
            method.getName().equals("onComplete") && arguments[0] instanceof Promise<?> ofVertx
                ? outcome.onComplete(
                    done -> {
                      ofVertx.tryComplete();
                      afterSuccess.run();
                    },
                    ofVertx::tryFail)
                : PrivateMembers.call(method, outcome, arguments);
    return (Future<?>)
        Proxy.newProxyInstance(
            Future.class.getClassLoader(), new Class<?>[] {Future.class}, lenient);
  }
}
