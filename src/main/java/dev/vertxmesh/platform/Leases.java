package dev.vertxmesh.platform;

import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the SQL connection that the callbacks of a wait hold. Only they may close it, because a
 * closed connection still passes their queries on, outside of its transaction.
 */
public final class Leases {

  private Leases() {}

  /** The first connection that the callbacks of {@code wait} refer to. */
  public static Optional<Object> heldBy(Wait wait) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> pending = new ArrayDeque<>(List.of(wait.continuation()));
    while (!pending.isEmpty()) {
      Object next = pending.remove();
      if (!seen.add(next)) {
        continue;
      }
      if (isCallback(next)) {
        pending.addAll(referencesOf(next));
      } else if (isConnection(next)) {
        return Optional.of(next);
      }
    }
    return Optional.empty();
  }

  private static boolean isCallback(Object value) {
    return value instanceof Future<?> future
        ? !future.isComplete()
        : value instanceof Completable<?>
            || value instanceof Handler<?>
            || value.getClass().isSynthetic()
            || value.getClass().isAnonymousClass();
  }

  /** The SQL client is optional, and its versions have this class in different packages. */
  private static boolean isConnection(Object value) {
    return classesOf(value)
        .map(Class::getName)
        .anyMatch(name -> name.startsWith("io.vertx.") && name.endsWith(".SqlConnectionBase"));
  }

  private static List<Object> referencesOf(Object value) {
    // A future keeps several listeners in a list that is a listener itself.
    if (value instanceof List<?> listeners) {
      return new ArrayList<>(listeners);
    }
    return classesOf(value)
        .flatMap(type -> Stream.of(type.getDeclaredFields()))
        .filter(field -> !Modifier.isStatic(field.getModifiers()))
        .map(field -> PrivateMembers.read(field, value))
        .filter(Objects::nonNull)
        .toList();
  }

  private static Stream<Class<?>> classesOf(Object value) {
    return Stream.iterate(value.getClass(), Objects::nonNull, Class::getSuperclass);
  }
}
