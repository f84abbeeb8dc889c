package examples;

import io.smallrye.mutiny.infrastructure.Infrastructure;

/** Makes the errors that Mutiny would only log fail their actor. */
public final class MutinyErrors {

  private MutinyErrors() {}

  public static void forward() {
    // tag::forward[]
    Infrastructure.setDroppedExceptionHandler(
        failure -> {
          Thread thread = Thread.currentThread();
          thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        });
    // end::forward[]
  }
}
