package dev.vertxmesh.platform;

import io.vertx.core.Completable;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.impl.future.FutureImpl;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Releases what depends on a future or a handler that will never be completed or called. */
public final class Continuations {

  private static final Field LISTENER = PrivateMembers.field(FutureImpl.class, "listener");
  private static final String SQL_CLIENT = "io.vertx.sqlclient.";
  private static final int MAX_SEARCHED = 1000;

  private Continuations() {}

  /**
   * Fails the promises that a handler has captured, as in {@code id -> promise.complete()}. A SQL
   * pool never answers a query whose timeout was cancelled, so that query is failed too.
   */
  static void failPromises(Object handler, Throwable failure) {
    for (Object value : capturedBy(handler)) {
      if (value instanceof Promise<?> promise) {
        promise.tryFail(failure);
      } else if (value instanceof Completable<?> query && isOfSqlClient(handler)) {
        query.fail(failure);
      }
    }
  }

  /**
   * Closes the connections that {@code withTransaction} and {@code withConnection} would close
   * after {@code continuation}, which rolls their transactions back.
   */
  public static void closeSqlConnections(Object continuation) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> open = new ArrayDeque<>(List.of(continuation));
    while (!open.isEmpty() && seen.size() < MAX_SEARCHED) {
      Object step = open.remove();
      for (Object next : successorsOf(step)) {
        if (next instanceof Completable<?> || next instanceof Handler<?>) {
          if (seen.add(next)) {
            open.add(next);
          }
        } else if (isOfSqlClient(step) && seen.add(next)) {
          closeIfConnection(next);
        }
      }
    }
  }

  /** Uses reflection, because this library does not depend on the SQL client. */
  private static void closeIfConnection(Object value) {
    try {
      Class<?> type =
          Class.forName(SQL_CLIENT + "SqlConnection", false, value.getClass().getClassLoader());
      if (type.isInstance(value)) {
        PrivateMembers.call(type.getMethod("close"), value);
      }
    } catch (ClassNotFoundException | NoSuchMethodException other) {
      // Its class loader does not know the SQL client, so it is not a connection.
    }
  }

  private static List<?> successorsOf(Object step) {
    if (!(step instanceof FutureImpl<?>)) {
      return capturedBy(step);
    }
    synchronized (step) {
      Object listener = PrivateMembers.read(LISTENER, step);
      if (listener instanceof List<?> several) {
        return List.copyOf(several);
      }
      return listener == null ? List.of() : List.of(listener);
    }
  }

  /** The values that a lambda or an anonymous class refers to; empty for other objects. */
  private static List<Object> capturedBy(Object handler) {
    Class<?> type = handler.getClass();
    if (!type.isSynthetic() && !type.isAnonymousClass()) {
      return List.of();
    }
    return Arrays.stream(type.getDeclaredFields())
        .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
        .map(field -> PrivateMembers.read(field, handler))
        .filter(Objects::nonNull)
        .toList();
  }

  private static boolean isOfSqlClient(Object handler) {
    return handler.getClass().getName().startsWith(SQL_CLIENT);
  }
}
