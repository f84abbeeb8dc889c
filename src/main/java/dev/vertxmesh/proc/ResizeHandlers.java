package dev.vertxmesh.proc;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.ProcMessages.ResizeActors;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The handlers that notify the actors of one Vert.x instance of a new extent. Thread-safe. */
public final class ResizeHandlers implements Shareable {

  private final Set<Registration> registrations = ConcurrentHashMap.newKeySet();

  private ResizeHandlers() {}

  public static ResizeHandlers of(Vertx vertx) {
    LocalMap<String, ResizeHandlers> all =
        vertx.sharedData().getLocalMap(ResizeHandlers.class.getName());
    return all.computeIfAbsent("", absent -> new ResizeHandlers());
  }

  /** Calls {@code handler} on {@code context}, until its verticle is undeployed. */
  public void add(String mesh, Context context, Handler<Extent> handler) {
    Registration registration = new Registration(mesh, context, handler);
    registrations.add(registration);
    CloseHooks.onClose(context, () -> registrations.remove(registration));
  }

  /** Completes once each handler of the mesh has returned or thrown. */
  Future<?> call(ResizeActors request) {
    return Future.join(
        registrations.stream()
            .filter(one -> one.mesh.equals(request.mesh()))
            .map(one -> one.call(request))
            .toList());
  }

  private static final class Registration {

    private final String mesh;
    private final Context context;
    private final Handler<Extent> handler;
    private ResizeActors latest;

    Registration(String mesh, Context context, Handler<Extent> handler) {
      this.mesh = mesh;
      this.context = context;
      this.handler = handler;
    }

    Future<Void> call(ResizeActors request) {
      Promise<Void> called = Promise.promise();
      context.runOnContext(
          turn -> {
            try {
              if (admitsWork() && (latest == null || request.follows(latest))) {
                latest = request;
                handler.handle(request.extent());
              }
            } finally {
              called.complete();
            }
          });
      return called.future();
    }

    private boolean admitsWork() {
      return Caller.of(context).map(actor -> actor.gate().isOpen()).orElse(true);
    }
  }
}
