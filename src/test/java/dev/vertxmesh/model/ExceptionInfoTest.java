package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import io.vertx.core.Future;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ExceptionInfoTest {

  /** An exception none of whose methods can be trusted. */
  private static final class Hostile extends RuntimeException {
    private static final long serialVersionUID = 1L;

    @Override
    public String getMessage() {
      throw new IllegalStateException("no message");
    }

    @Override
    public synchronized Throwable getCause() {
      throw new IllegalStateException("no cause");
    }

    @Override
    public StackTraceElement[] getStackTrace() {
      throw new IllegalStateException("no stack");
    }
  }

  @Test
  @DisplayName("class, message and frames are kept, causes nearest first")
  void evidence() {
    Throwable root = new IllegalArgumentException("root");
    ExceptionInfo thrown =
        ExceptionInfo.of(new IllegalStateException("top", new RuntimeException("mid", root)));
    assertThat(thrown).hasToString("java.lang.IllegalStateException: top");
    assertThat(thrown.causes()).extracting(ExceptionInfo::message).containsExactly("mid", "root");
    assertThat(thrown.stack().get(0)).contains("ExceptionInfoTest.evidence");
  }

  @Test
  @DisplayName("a Future that failed with a string is reported by that string, without a class")
  void text() {
    Throwable failure = Future.failedFuture("no room").cause();
    assertThat(ExceptionInfo.of(failure)).hasToString("no room");
  }

  @Test
  @DisplayName("exception details are limited to 4,096 characters, 32 frames, 8 causes")
  void bounded() {
    Throwable chain = new RuntimeException("x".repeat(5_000));
    StackTraceElement frame = new StackTraceElement("Type", "method", "File", 1);
    StackTraceElement[] deep = new StackTraceElement[100];
    Arrays.fill(deep, frame);
    for (int depth = 0; depth < 20; depth++) {
      chain = new RuntimeException("x".repeat(5_000), chain);
      chain.setStackTrace(deep);
    }
    ExceptionInfo thrown = ExceptionInfo.of(chain);
    assertThat(thrown.message()).hasSize(4_096);
    assertThat(thrown.stack()).hasSize(32);
    assertThat(thrown.causes()).hasSize(8).allMatch(cause -> cause.causes().isEmpty());
  }

  @Test
  @DisplayName("an exception whose methods recurse endlessly is still captured")
  void endless() {
    Throwable endless =
        new RuntimeException() {
          private static final long serialVersionUID = 1L;

          @Override
          public String getMessage() {
            return "I am " + getLocalizedMessage();
          }

          @Override
          public synchronized Throwable getCause() {
            throw new StackOverflowError();
          }
        };
    ExceptionInfo thrown = ExceptionInfo.of(endless);
    assertThat(thrown.message()).isEqualTo("(its getMessage threw java.lang.StackOverflowError)");
    assertThat(thrown.causes()).isEmpty();
  }

  @Test
  @Timeout(30)
  @DisplayName("an exception whose methods never return is still captured")
  void neverReturns() {
    Throwable silent =
        new RuntimeException() {
          private static final long serialVersionUID = 1L;

          @Override
          public String getMessage() {
            while (true) {
              LockSupport.park();
            }
          }
        };
    ExceptionInfo thrown = ExceptionInfo.of(new IllegalStateException("top", silent));
    assertThat(thrown.message()).isEqualTo("top");
    assertThat(thrown.causes())
        .extracting(ExceptionInfo::message)
        .containsExactly("(its getMessage does not return)");
    assertThat(ExceptionInfo.of(silent).type()).isEqualTo(silent.getClass().getName());
  }

  @Test
  @DisplayName("an exception whose methods throw is still captured")
  void hostile() {
    ExceptionInfo thrown = ExceptionInfo.of(new Hostile());
    assertThat(thrown.type()).isEqualTo(Hostile.class.getName());
    assertThat(thrown.message())
        .isEqualTo("(its getMessage threw java.lang.IllegalStateException)");
    assertThat(thrown.stack()).isEmpty();
    assertThat(thrown.causes()).isEmpty();
  }

  @Test
  @DisplayName("an exception without a message is shown as its class name")
  void withoutMessage() {
    assertThat(ExceptionInfo.of(new RuntimeException())).hasToString("java.lang.RuntimeException");
  }
}
