package dev.vertxmesh.model;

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
final class GuardedThrowables {

  /** How long a method of an exception may take. */
  private static final long TIMEOUT_MILLIS = 2000;

  /** Calls methods that others have written, and which may never return. */
  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "mesh-exception");
            thread.setDaemon(true);
            return thread;
          });

  /** Whether the methods of an exception are those of the JDK: they return. */
  private static final ClassValue<Boolean> PLAIN =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return Stream.of("getMessage", "getCause", "getStackTrace")
              .allMatch(method -> isOfJdk(type, method));
        }
      };

  /** The types of exceptions of which a method did not return: none is called again. */
  private static final Set<String> ENDLESS = ConcurrentHashMap.newKeySet();

  private GuardedThrowables() {}

  /**
   * What a method of an exception returns.
   *
   * @param otherwise the answer if it "threw X" or "did not return"
   */
  static <T> T call(
      Throwable throwable, Function<Throwable, T> method, Function<String, T> otherwise) {
    String type = throwable.getClass().getName();
    Supplier<T> call =
        () -> {
          try {
            return method.apply(throwable);
          } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError broken) {
            return otherwise.apply("threw " + broken.getClass().getName());
          }
        };
    if (PLAIN.get(throwable.getClass())) {
      return call.get();
    }
    if (ENDLESS.contains(type)) {
      return otherwise.apply("does not return");
    }
    try {
      return CompletableFuture.supplyAsync(call, THREADS)
          .get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException hurried) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException endless) {
      ENDLESS.add(type);
    }
    return otherwise.apply("does not return");
  }

  private static boolean isOfJdk(Class<?> type, String method) {
    try {
      ClassLoader loader = type.getMethod(method).getDeclaringClass().getClassLoader();
      return loader == null || loader == ClassLoader.getPlatformClassLoader();
    } catch (NoSuchMethodException | LinkageError unknown) {
      return false;
    }
  }
}
