package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.Duplicates;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.StreamSupport;

/** The call that a verticle serves. Its duplicated context knows it, also in later callbacks. */
public interface ServedCall {

  /** The headers of the library that do not begin with "mesh-". */
  Set<String> RESERVED = Set.of(Action.Headers.ACTION, Action.Headers.METHOD);

  /** All headers, including those of the library. */
  MultiMap headers();

  /** The entities whose calls have led to this one, the earliest first. */
  default List<String> chain() {
    return headers().getAll(EntityMessages.CHAIN);
  }

  /** The arguments of a stored call, as a proxy has written them; null for any other call. */
  default JsonText storedArguments() {
    return null;
  }

  /**
   * Completes after its reply, once its effect is stored; at once unless its verticle is durable.
   */
  default Future<Void> stored() {
    return Future.succeededFuture();
  }

  /** A copy of the headers that the caller has set. */
  default MultiMap callerHeaders() {
    MultiMap own = MultiMap.caseInsensitiveMultiMap();
    headers()
        .forEach(
            (name, value) -> {
              String lower = name.toLowerCase(Locale.ROOT);
              if (!lower.startsWith("mesh-") && !RESERVED.contains(lower)) {
                own.add(name, value);
              }
            });
    return own;
  }

  /** Whether a message with these headers can be a call of a served interface. */
  static boolean namesMethod(Iterable<Map.Entry<String, String>> headers) {
    return StreamSupport.stream(headers.spliterator(), false)
        .anyMatch(header -> RESERVED.contains(header.getKey().toLowerCase(Locale.ROOT)));
  }

  /** Makes {@code call} that of the current context. */
  static void begin(ServedCall call) {
    Context context = Vertx.currentContext();
    if (Duplicates.isDuplicate(context)) {
      Duplicates.setCall(context, call);
    }
  }

  /** The call of {@code context}, which may be null. */
  static Optional<ServedCall> of(Context context) {
    return Duplicates.isDuplicate(context) && Duplicates.callOf(context) instanceof ServedCall call
        ? Optional.of(call)
        : Optional.empty();
  }
}
