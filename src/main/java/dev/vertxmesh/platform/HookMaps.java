package dev.vertxmesh.platform;

import dev.vertxmesh.platform.CloseHooks.Observer;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Replaces the map in which Vert.x keeps the close hooks of a context that it has built itself. */
public final class HookMaps {

  private static final VarHandle HOOKS = PrivateMembers.field(CloseFuture.class, "children");

  private HookMaps() {}

  /** Passes the present and the later hooks of {@code context} to {@code observer}. */
  public static void observe(Context context, Observer observer) {
    CloseFuture owner = ((ContextInternal) context).closeFuture();
    owner.future().onComplete(done -> observer.onClosed());
    context.put(Observer.class, observer);
    List<Closeable> present;
    synchronized (owner) {
      present = List.copyOf(hooksOf(owner).keySet());
      HOOKS.set(owner, new Observed(hooksOf(owner), observer));
    }
    present.forEach(observer::onAdded);
  }

  /** Makes the hooks of {@code owner} wait for {@code step}. */
  static void runFirst(CloseFuture owner, Supplier<Future<?>> step) {
    synchronized (owner) {
      HOOKS.set(owner, new Delayed(hooksOf(owner), step));
    }
  }

  private static Map<Closeable, CloseFuture> hooksOf(CloseFuture owner) {
    Map<Closeable, CloseFuture> present = (Map<Closeable, CloseFuture>) HOOKS.get(owner);
    return present == null ? Map.of() : present;
  }

  /** Vert.x calls {@code keySet} once, to run the hooks. */
  private static final class Observed extends HashMap<Closeable, CloseFuture> {

    private static final long serialVersionUID = 1L;

    private final transient Observer observer;

    Observed(Map<Closeable, CloseFuture> present, Observer observer) {
      super(present);
      this.observer = observer;
    }

    @Override
    public CloseFuture put(Closeable hook, CloseFuture owner) {
      if (CloseHooks.cancelsTimerOfClient(hook)) {
        return null;
      }
      observer.onAdded(hook);
      return super.put(hook, owner);
    }

    @Override
    public CloseFuture remove(Object hook) {
      observer.onRemoved((Closeable) hook);
      return super.remove(hook);
    }

    @Override
    public Set<Closeable> keySet() {
      observer.onClosing();
      return super.keySet();
    }
  }

  private static final class Delayed extends HashMap<Closeable, CloseFuture> {

    private static final long serialVersionUID = 1L;

    private final transient Supplier<Future<?>> step;

    Delayed(Map<Closeable, CloseFuture> present, Supplier<Future<?>> step) {
      super(present);
      this.step = step;
    }

    @Override
    public Set<Closeable> keySet() {
      List<Closeable> hooks = List.copyOf(super.keySet());
      return Set.of(
          closed ->
              Future.succeededFuture()
                  .compose(begun -> step.get())
                  .transform(done -> Future.join(hooks.stream().map(Delayed::close).toList()))
                  .onComplete(done -> closed.succeed()));
    }

    private static Future<Void> close(Closeable hook) {
      return Future.future(hook::close);
    }
  }
}
