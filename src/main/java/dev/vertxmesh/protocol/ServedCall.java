package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Duplicates;
import io.vertx.core.Context;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The call that a verticle serves. Its duplicated context knows it, also in later callbacks. */
public interface ServedCall {

  /** The headers of the library that do not begin with "mesh-". */
  Set<String> RESERVED = Set.of(Action.Headers.ACTION, Action.Headers.METHOD);

  /** All headers, including those of the library. */
  MultiMap headers();

  /** The turns of entities that may wait for what this call sends. */
  default List<String> chain() {
    return headers().getAll(EntityMessages.CHAIN);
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

  /** The {@link #chain} for a call that is sent from {@code context}, which may be null. */
  static List<String> chainOf(Context context) {
    Optional<ServedCall> served = of(context);
    if (served.isPresent()) {
      return served.get().chain();
    }
    return CloseHooks.observerOf(context) instanceof LocalActor.Member member
        ? member.actor().chainOutsideOfCalls()
        : List.of();
  }
}
