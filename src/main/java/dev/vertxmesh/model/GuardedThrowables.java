package dev.vertxmesh.model;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Calls the methods of exceptions that applications define, which may throw or never return. */
public final class GuardedThrowables {

  /** How long a method of an exception may take. */
  private static final long TIMEOUT_MILLIS = 2000;

  private static final int MAX_PRINTED_CAUSES = 50;

  /** Runs application code that may never return. */
  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "mesh-exception");
            thread.setDaemon(true);
            return thread;
          });

  /** Whether an exception class inherits these methods from the JDK, so they are safe to call. */
  private static final ClassValue<Boolean> USES_JDK_METHODS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return Stream.of("getMessage", "getCause", "getStackTrace", "toString")
              .allMatch(method -> isDeclaredByJdk(type, method));
        }
      };

  /** The exception types with a method that has hung. Their methods are not called again. */
  private static final Set<String> HANGING_TYPES = ConcurrentHashMap.newKeySet();

  private GuardedThrowables() {}

  /** Whether a logger can print {@code throwable} with its causes, without throwing or hanging. */
  public static boolean isPrintable(Throwable throwable) {
    Throwable next = throwable;
    for (int depth = 0; next != null; depth++) {
      if (depth == MAX_PRINTED_CAUSES
          || !call(next, GuardedThrowables::describesItself, broken -> false)) {
        return false;
      }
      next = next.getCause();
    }
    return true;
  }

  private static boolean describesItself(Throwable throwable) {
    return throwable.toString() != null
        && !throwable.equals(throwable.getCause())
        && Stream.of(throwable.getStackTrace()).allMatch(Objects::nonNull);
  }

  /**
   * Calls a method of an exception.
   *
   * @param fallback supplies the result if the method throws or hangs, given a description of the
   *     problem
   */
  static <T> T call(
      Throwable throwable, Function<Throwable, T> method, Function<String, T> fallback) {
    String type = throwable.getClass().getName();
    Supplier<T> call =
        () -> {
          try {
            return method.apply(throwable);
          } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError broken) {
            return fallback.apply("threw " + broken.getClass().getName());
          }
        };
    if (USES_JDK_METHODS.get(throwable.getClass())) {
      return call.get();
    }
    if (HANGING_TYPES.contains(type)) {
      return fallback.apply("does not return");
    }
    try {
      return CompletableFuture.supplyAsync(call, THREADS)
          .get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException hung) {
      HANGING_TYPES.add(type);
    }
    return fallback.apply("does not return");
  }

  private static boolean isDeclaredByJdk(Class<?> type, String method) {
    try {
      ClassLoader loader = type.getMethod(method).getDeclaringClass().getClassLoader();
      return loader == null || loader == ClassLoader.getPlatformClassLoader();
    } catch (NoSuchMethodException | LinkageError unknown) {
      return false;
    }
  }
}
