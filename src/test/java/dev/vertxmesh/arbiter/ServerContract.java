package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What every arbiter on a server must also do. */
@Tag("slow")
abstract class ServerContract extends ArbiterContract {

  /** A deadline that a busy machine does not reach. */
  static final Duration PATIENT = Duration.ofMinutes(1);

  abstract int serverPort();

  abstract Arbiter arbiter(int port, Duration deadline);

  abstract void deleteRecord();

  /** Makes a backup, and returns what restores it. */
  abstract Runnable backUp();

  /** Lets the application's pools close each connection that is or becomes idle. */
  void emptyPools() {}

  @Override
  final Arbiter arbiter() {
    return arbiter(serverPort(), PATIENT);
  }

  static AbstractThrowableAssert<?, ?> assertMisconfigured(Future<?> call) {
    return assertThatThrownBy(call::await)
        .isInstanceOf(ArbiterConfigurationException.class)
        .hasNoCause();
  }

  static AbstractThrowableAssert<?, ?> assertOutage(Future<?> call) {
    return assertThatThrownBy(call::await).isNotInstanceOf(ArbiterConfigurationException.class);
  }

  @Test
  void aWriteDoesNotReviveADeletedRecord() {
    Session session = open();
    String old = create(session, "{}");
    deleteRecord();
    assertThat(replace(session, old, "[]")).isEmpty();
    assertThat(session.read().await()).isEmpty();
    assertThat(create(session, "{}")).isNotEqualTo(old);
    assertThat(replace(session, old, "[]")).isEmpty();
  }

  @Test
  void noVersionRecursAfterARestore() {
    Session stale = open();
    Session other = open();
    String saved = create(stale, "[1]");
    Runnable restore = backUp();
    String lost = replace(stale, saved, "[2]").orElseThrow();
    restore.run();
    Versioned restored = other.read().await().orElseThrow();
    assertThat(restored.text()).isEqualTo("[1]");
    assertThat(replace(other, restored.version(), "[2]")).get().isNotIn(saved, lost);
    assertThat(replace(stale, lost, "[3]")).isEmpty();
  }

  @Test
  void anOutageEndsWithoutHelp() {
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      link.setDown(true);
      Session session = open(arbiter(link.port(), PATIENT));
      assertOutage(session.read());
      link.setDown(false);
      assertThat(session.read().await()).isEmpty();
    }
  }

  @Test
  void aHungConnectionIsReplacedAndClosed() {
    String version = create(open(), "[1]");
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      Session session = open(arbiter(link.port(), Duration.ofSeconds(1)));
      awaitRecord(session);
      link.loseAnswers();
      assertOutage(session.compareAndSet(Optional.of(version), "[2]"))
          .hasMessageContaining("no answer within 1000 ms");
      // A session may have a second connection, and notices that it hangs only when it uses it.
      await()
          .atMost(PATIENT)
          .ignoreExceptions()
          .until(() -> session.read().await().isPresent() && !link.hasHungConnection());
    }
  }

  /** On a busy machine, even a healthy connection may miss the short deadline. */
  static void awaitRecord(Session session) {
    await().atMost(PATIENT).ignoreExceptions().until(() -> session.read().await().isPresent());
  }

  @Test
  void closingFailsAHungCallAndReleasesEverything() {
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      Set<Thread> earlier = Thread.getAllStackTraces().keySet();
      Session session = open(arbiter(link.port(), Duration.ofSeconds(1)));
      await().atMost(PATIENT).ignoreExceptions().until(() -> session.read().await().isEmpty());
      List<Thread> loops =
          Thread.getAllStackTraces().keySet().stream()
              .filter(
                  thread -> !earlier.contains(thread) && thread.getName().equals("mesh-arbiter"))
              .toList();
      assertThat(loops).singleElement().matches(Thread::isDaemon);
      link.loseAnswers();
      Future<?> hung = session.read();

      session.close().await();

      assertThat(hung.failed()).isTrue();
      emptyPools();
      await().atMost(PATIENT).until(() -> link.connections() == 0);
      await().atMost(PATIENT).until(() -> !loops.get(0).isAlive());
    }
  }
}
