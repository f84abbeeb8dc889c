package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** What the author of an application reads in its log, at the level INFO. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ApplicationLogTest {

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.vertxmesh");
  private final Level levelBefore = logger.getLevel();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private Vertx vertx;
  private Mesh mesh;

  private static final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), this::book)
          .completion();
    }

    private void book(Message<String> amount) {
      if (amount.body().equals("unprintable")) {
        throw new UnprintableException();
      }
      amount.reply(100 / Integer.parseInt(amount.body()));
    }
  }

  private static final class UnprintableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    @Override
    public String getMessage() {
      throw new IllegalStateException("no message");
    }
  }

  @BeforeAll
  void start() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.INFO);
    vertx = OwnVertx.clustered();
    mesh = Mesh.create(vertx);
  }

  @AfterAll
  void stop() {
    vertx.close().await();
    logger.setLevel(levelBefore);
    logger.detachAppender(log);
  }

  @ParameterizedTest
  @ValueSource(strings = {"orders", "billing"})
  void hasOneLineForAStartOrStopAndTheStackTraceOfAFailure(String name) {
    ActorMesh actor =
        (name.equals("billing")
                ? mesh.singleton(name, Billing::new)
                : mesh.supervise(name, Billing::new))
            .await();

    ask(actor, "0").await();
    assertThat(ask(actor, "4").await()).isEqualTo(25);
    actor.stop("the shop is closed").await();

    await()
        .untilAsserted(
            () ->
                assertThat(lines(name))
                    .containsExactly(
                        "[INFO] " + name + " has started",
                        "[ERROR] " + name + " has failed: java.lang.ArithmeticException: / by zero",
                        "[INFO] " + name + " has started",
                        "[INFO] " + name + " has stopped (asked to stop: the shop is closed)"));
    assertThat(
            entries(name).get(1).getThrowableProxy().getStackTraceElementProxyArray()[0].toString())
        .containsPattern("Billing.book\\(ApplicationLogTest.java:\\d+\\)");
    assertThat(lines("")).noneMatch(line -> line.matches("\\[INFO].*\\b(proc|epoch|lease)\\b.*"));
  }

  @Test
  void hasNoLineForASuccessfulRunAndAPlainOneForTheLastJvm() {
    mesh.schedule("purge", "0 0 29 2 *", run -> Future.succeededFuture()).await().trigger().await();
    mesh.withdraw("purge").await();

    await()
        .untilAsserted(
            () ->
                assertThat(lines("purge"))
                    .containsExactly(
                        "[INFO] purge has started",
                        "[INFO] purge has stopped (asked to stop: its last JVM is shutting down,"
                            + " or has withdrawn it)"));
  }

  @Test
  void countsARepeatedExceptionAndStillShowsADifferentOne() {
    ActorMesh actor =
        mesh.supervise(ActorSpec.of("flooded", Billing::new).onEscape(EscapeAction.REPORT)).await();

    Future.all(IntStream.range(0, 100).mapToObj(any -> ask(actor, "many")).toList()).await();
    ask(actor, "0").await();

    assertThat(lines("flooded")).anyMatch(line -> line.endsWith("/ by zero"));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !lines("(further exceptions in 10 s: 97, restarts: 0)").isEmpty());
    assertThat(lines("NumberFormatException")).hasSize(4);
  }

  @Test
  void namesTheLineOfAnExceptionThatCannotBePrinted() {
    ActorMesh actor = mesh.supervise("odd", Billing::new).await();

    ask(actor, "unprintable").await();

    assertThat(ask(actor, "4").await()).isEqualTo(25);
    assertThat(lines("odd has failed"))
        .singleElement()
        .asString()
        .contains("Billing.book(ApplicationLogTest.java:");
  }

  private static Future<Integer> ask(ActorMesh actor, String amount) {
    return actor.ask(0, amount, Integer.class).otherwiseEmpty();
  }

  private List<ILoggingEvent> entries(String text) {
    return log.list.stream()
        .filter(
            entry ->
                !entry.getLoggerName().endsWith("audit")
                    || !entry.getFormattedMessage().startsWith("stop of"))
        .filter(entry -> entry.getFormattedMessage().contains(text))
        .toList();
  }

  private List<String> lines(String text) {
    return entries(text).stream()
        .map(entry -> "[" + entry.getLevel() + "] " + entry.getFormattedMessage())
        .toList();
  }
}
