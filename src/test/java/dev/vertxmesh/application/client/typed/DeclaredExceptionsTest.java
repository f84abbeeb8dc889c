package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.RemoteFailure;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import io.vertx.serviceproxy.ServiceException;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The exceptions of a typed call, from the verticle over the wire to the caller. */
class DeclaredExceptionsTest {

  private static final DeclaredExceptions DECLARED = DeclaredExceptions.of(Shop.class);
  private static final Method ORDER = Shop.class.getMethods()[0];

  interface Shop {
    Future<Void> order()
        throws Refusal,
            Unknown,
            Invalid,
            NoCredit,
            Stamped,
            Unsendable,
            Denied,
            ServiceException,
            IOException;
  }

  record Line(String item, LocalDate day) {}

  abstract static sealed class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final long order;

    Refusal(String message, long order, Throwable cause) {
      super(message, cause);
      this.order = order;
    }
  }

  /** Its constructor computes the message, and takes the fields in another order. */
  static final class Moved extends Refusal {
    private static final long serialVersionUID = 1L;
    final String from;
    final String to;

    Moved(String to, String from, long order, Exception cause) {
      super("moved to " + to, order, cause);
      this.from = from;
      this.to = to;
    }
  }

  static final class Late extends Refusal {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial")
    final List<Line> lines;

    Late(String message, List<Line> lines) {
      super(message, 0, null);
      this.lines = List.copyOf(lines);
    }
  }

  /** It keeps nothing of its argument but the message. */
  static final class Unknown extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unknown(String customer) {
      super("there is no customer " + customer);
    }
  }

  static final class Invalid extends Exception {
    private static final long serialVersionUID = 1L;
    int line;

    Invalid at(int number) {
      line = number;
      return this;
    }

    @Override
    public String getMessage() {
      return "line " + line + " is invalid";
    }
  }

  static final class NoCredit extends ReplyException {
    private static final long serialVersionUID = 1L;
    final long missing;

    NoCredit(long missing) {
      super(ReplyFailure.RECIPIENT_FAILURE, 402, "no credit");
      this.missing = missing;
    }
  }

  /** No constructor can restore its field. */
  static final class Stamped extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final int length;

    Stamped(List<String> items) {
      length = items.size();
    }
  }

  static final class Unsendable extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final Unsendable self = this;
  }

  static final class Denied extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final String user;
    final transient String password;
    @JsonIgnore final String token;
    private String pin = "hush";

    @SuppressWarnings("serial")
    final Runnable retry;

    Denied(String password, String token, String user, Runnable retry) {
      super("denied " + user);
      this.user = user;
      this.password = password;
      this.token = token;
      this.retry = retry;
    }

    @JsonIgnore
    public String getPin() {
      return pin;
    }
  }

  @Test
  void excludedFieldsAndHelpersStayBehind() {
    Denied denied = new Denied("hush", "hush", "ada", () -> {});

    assertThat(send(denied).value().orElseThrow()).doesNotContain("hush");
    assertThat(receive(denied))
        .hasMessage("denied ada")
        .extracting("user", "password", "token", "retry")
        .containsExactly("ada", null, null, null);
  }

  @Test
  void parametersNeedNoNames(@TempDir Path folder) throws Exception {
    String source =
        """
        public interface Bank {
          Object pay() throws Late;

          class Late extends RuntimeException {
            final String from, to;
            final transient String password;
            int days;

            public Late(String to, String message, String password, int days, String from) {
              super(message);
              this.from = from;
              this.to = to;
              this.password = password;
              this.days = days;
            }
          }
        }
        """;
    Path file = Files.writeString(folder.resolve("Bank.java"), source);
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "" + file))
        .isZero();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {folder.toUri().toURL()})) {
      Method pay = loader.loadClass("Bank").getMethod("pay");
      DeclaredExceptions bank = DeclaredExceptions.of(pay.getDeclaringClass());
      Throwable sent =
          (Throwable)
              pay.getExceptionTypes()[0].getConstructors()[0].newInstance(
                  "b", "late", "hush", 3, "a");

      assertThat(
              bank.decode(
                  pay,
                  new FailureDetails(
                      RemoteFailure.describe(sent, Secrets.NONE),
                      bank.encode(pay, sent, Secrets.NONE))))
          .hasMessage("late")
          .extracting("from", "to", "password", "days")
          .containsExactly("a", "b", null, 3);
    }
  }

  private static FailureDetails send(Throwable failure) {
    FailureDetails details =
        new FailureDetails(
            RemoteFailure.describe(failure, Secrets.NONE),
            DECLARED.encode(ORDER, failure, Secrets.NONE));
    return Json.readLenient(FailureDetails.class, Json.toBuffer(details));
  }

  private static Throwable receive(Throwable failure) {
    return DECLARED.decode(ORDER, send(failure));
  }

  static Stream<Throwable> declared() {
    return Stream.of(
        new Moved("b", "a", Long.MAX_VALUE, null),
        new Moved(null, "a", 1, null),
        new Late("x".repeat(5_000), List.of(new Line("tea", LocalDate.EPOCH))),
        new Unknown("ada"),
        new Invalid().at(7),
        new NoCredit(1200),
        new ServiceException(404, "none", JsonObject.of("id", 7)),
        new IOException(),
        new IOException("full"));
  }

  @ParameterizedTest
  @MethodSource("declared")
  void declaredExceptionArrivesEqual(Throwable sent) {
    Throwable received = receive(sent);

    assertThat(received).isExactlyInstanceOf(sent.getClass()).hasMessage(sent.getMessage());
    assertThat(DECLARED.encode(ORDER, received, Secrets.NONE))
        .isEqualTo(DECLARED.encode(ORDER, sent, Secrets.NONE));
    assertThat(Stream.of(received.getStackTrace()).map(String::valueOf))
        .containsExactlyElementsOf(send(sent).thrown().stack());
  }

  @Test
  void declaredExceptionHasItsFieldsAndItsCause() {
    assertThat(receive(new Moved("b", "a", 3, new IllegalStateException("closed"))))
        .hasRootCauseMessage("java.lang.IllegalStateException: closed")
        .extracting("from", "to", "order")
        .containsExactly("a", "b", 3L);
    assertThat(receive(new Unknown("ada").initCause(new IOException())))
        .hasRootCauseMessage("java.io.IOException");
  }

  @Test
  void anotherVersionMayHaveOtherFieldsAndAnotherWording() {
    ExceptionInfo thrown = send(new Moved("b", "a", 3, null)).thrown();
    String value = "{\"message\": \"gone\", \"fields\": {\"to\": \"b\"}}";
    String added = value.replace("}}", ", \"order\": 3, \"reason\": 1}}");
    String renamed = value.replace("}}", ", \"number\": 3}}");

    assertThat(DECLARED.decode(ORDER, new FailureDetails(thrown, Optional.of(added))))
        .extracting("order")
        .isEqualTo(3L);
    assertThat(DECLARED.decode(ORDER, new FailureDetails(thrown, Optional.of(renamed))))
        .isInstanceOf(RemoteFailure.class);

    assertThat(DECLARED.decode(ORDER, new FailureDetails(thrown, Optional.of(value))))
        .extracting("from", "to", "order")
        .containsExactly(null, "b", 0L);
  }

  static Stream<Throwable> others() {
    return Stream.of(
        new Stamped(List.of("tea")), new Unsendable(), new EOFException(), new Error());
  }

  @ParameterizedTest
  @MethodSource("others")
  void whatCannotArriveEqualIsASubstitute(Throwable sent) {
    assertThat(receive(sent))
        .isInstanceOf(RemoteFailure.class)
        .hasMessage(sent.getClass().getName());
  }

  @Test
  void nameOnTheWireSelectsNoUndeclaredClass() {
    FailureDetails forged =
        new FailureDetails(
            send(new IllegalStateException()).thrown(), send(new IOException()).value());

    assertThat(DECLARED.decode(ORDER, forged)).isInstanceOf(RemoteFailure.class);
  }

  @Test
  void substituteHasABoundedSizeAndKeepsTheRootCause() {
    Throwable failure = new IOException("the root");
    for (int depth = 0; depth < 50; depth++) {
      failure = new IllegalStateException("x".repeat(100_000), failure);
    }

    assertThat(Json.toBuffer(send(failure)).length()).isLessThan(100_000);
    assertThat(receive(receive(failure))).hasRootCauseMessage("java.io.IOException: the root");
  }

  @Test
  void circularCausesAndABrokenMessageStillArrive() {
    Exception broken =
        new IllegalStateException() {
          private static final long serialVersionUID = 1L;

          @Override
          public String getMessage() {
            throw new UnsupportedOperationException();
          }
        };
    Exception outer = new IllegalArgumentException("outer", broken);
    broken.initCause(outer);

    assertThat(receive(outer).getCause()).hasMessageContaining("getMessage threw").hasNoCause();
  }
}
