package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.impl.ConnectionBase;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The duplicated contexts that Vert.x creates for each request, message and periodic tick. */
public final class Duplicates {

  private static final Field CONTEXT = PrivateMembers.field(ConnectionBase.class, "context");

  private Duplicates() {}

  /** Whether {@code context}, which may be null, is a duplicate. */
  public static boolean isDuplicate(Context context) {
    return context != null && ((ContextInternal) context).isDuplicate();
  }

  /** Creates a duplicate of the context of a verticle. */
  public static Context of(Context context) {
    return ((ContextInternal) context).duplicate();
  }

  /** The data that a context shares neither with its original nor with other duplicates. */
  public static Map<Object, Object> locals(Context context) {
    return ContextInternal.LOCAL_MAP.get(context, () -> new ConcurrentHashMap<>(2));
  }

  /** Gives a new socket a duplicate of its own, as a WebSocket has, and returns that. */
  public static Context assignTo(NetSocket socket) {
    Context own = ((ConnectionBase) socket).context().duplicate();
    PrivateMembers.write(CONTEXT, socket, own);
    return own;
  }
}
