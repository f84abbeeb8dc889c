package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What every arbiter must do. */
@Timeout(180)
abstract class ArbiterContract {

  final String application = "shop-" + UUID.randomUUID();
  private final List<Session> sessions = new CopyOnWriteArrayList<>();

  /** An arbiter on the store of this test. */
  abstract Arbiter arbiter();

  final Session open() {
    return open(arbiter());
  }

  final Session open(Arbiter arbiter) {
    return open(arbiter, application);
  }

  final Session open(Arbiter arbiter, String name) {
    Session session = arbiter.open(name);
    sessions.add(session);
    return session;
  }

  static String create(Session session, String text) {
    return session.compareAndSet(Optional.empty(), text).await().orElseThrow();
  }

  static Optional<String> replace(Session session, String version, String text) {
    return session.compareAndSet(Optional.of(version), text).await();
  }

  @AfterEach
  final void closeSessions() {
    Future.all(sessions.stream().map(Session::close).toList()).await();
  }

  @Test
  void writesOnlyOverTheExpectedVersion() {
    Session one = open();
    Session other = open();
    assertThat(replace(one, "it's unknown", "{}")).isEmpty();
    assertThat(one.read().await()).isEmpty();
    String first = create(one, "{}");
    assertThat(other.compareAndSet(Optional.empty(), "[1]").await()).isEmpty();

    String second = replace(other, first, "{}").orElseThrow();

    assertThat(second).as("the version after a write of the same text").isNotEqualTo(first);
    assertThat(replace(one, first, "[2]")).isEmpty();
    assertThat(one.read().await()).contains(new Versioned(second, "{}"));
  }

  @Test
  void oneOfConcurrentWritersWins() {
    List<Session> writers = Stream.generate(this::open).limit(4).toList();
    Optional<String> version = Optional.empty();
    for (int round = 0; round < 10; round++) {
      version = Optional.of(race(writers, version));
    }
  }

  /** Lets all write at once, and returns the version of the only winner. */
  static String race(List<Session> writers, Optional<String> expected) {
    List<Future<Optional<Versioned>>> writes = new ArrayList<>();
    for (Session writer : writers) {
      String text = "[" + writes.size() + "]";
      writes.add(
          writer
              .compareAndSet(expected, text)
              .map(won -> won.map(version -> new Versioned(version, text))));
    }
    List<Versioned> winners = writes.stream().flatMap(write -> write.await().stream()).toList();
    assertThat(winners).containsExactly(writers.get(0).read().await().orElseThrow());
    return winners.get(0).version();
  }

  @Test
  void eachNameHasItsOwnRecord() {
    List<String> names =
        List.of(
            "shop",
            "Shop",
            "shop ",
            "shöp",
            "shop-",
            "shop.jobs",
            "shop\tjobs",
            "",
            "Bob's \\ \"shop\"; -- $1 ?",
            "../a/b?c=%2F#d",
            "店".repeat(127) + "🙂",
            "店".repeat(127) + "🙃");
    for (String name : names) {
      Session session = open(arbiter(), name);
      String text = JsonArray.of(name).encode();
      assertThat(session.read().await()).as(name).isEmpty();
      String version = create(session, text);
      assertThat(session.read().await()).contains(new Versioned(version, text));
    }
  }

  @Test
  void aSessionBesideAnotherHasTheRecordOfItsOwnName() {
    for (String name : List.of(application, application + "店".repeat(87))) {
      Arbiter arbiter = arbiter();
      Session first = open(arbiter, name);
      Session second = arbiter.openBeside(first, name + "\tjobs");
      sessions.add(second);
      String version = create(first, "[1]");
      assertThat(second.read().await()).isEmpty();
      String other = replace(second, create(second, "[2]"), "[3]").orElseThrow();

      assertThat(first.read().await()).contains(new Versioned(version, "[1]"));
      assertThat(open(arbiter, name + "\tjobs").read().await())
          .contains(new Versioned(other, "[3]"));
    }
  }

  @Test
  void keepsALargeTextExactly() {
    Session session = open();
    String text = " {\"b\": 1.0,\r\n\t\"a\": \"" + "é'\\\\<🙂".repeat(18_000) + "\"} ";
    String version = create(session, text);
    assertThat(session.read().await()).contains(new Versioned(version, text));
  }

  @Test
  void worksWhileTheApplicationIsBlockedAndWhileItCloses() {
    Arbiter arbiter = arbiter();
    Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    VerticleBase verticle =
        new VerticleBase() {
          private Session session;
          private Optional<String> version;

          @Override
          public Future<?> start() {
            session = open(arbiter);
            version =
                session
                    .compareAndSet(Optional.empty(), "[1]")
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
            return Future.succeededFuture();
          }

          @Override
          public Future<?> stop() {
            return session.compareAndSet(version, "[2]");
          }
        };
    try {
      vertx.deployVerticle(verticle).await();
    } finally {
      vertx.close().await();
    }
    assertThat(open().read().await()).map(Versioned::text).contains("[2]");
  }

  @Test
  void anUnknownJvmIsNotProvedTerminated() {
    assertThat(open().terminated(Set.of("", "of/another arbiter")).await()).isEmpty();
  }

  @Test
  void aClosedSessionFailsAndLeavesTheRecord() {
    Session session = open();
    String version = create(session, "{}");
    session.close().await();
    assertThatThrownBy(() -> replace(session, version, "[]")).hasMessageContaining("closed");
    assertThat(open().read().await()).contains(new Versioned(version, "{}"));
  }
}
