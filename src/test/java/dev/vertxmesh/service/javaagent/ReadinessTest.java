package dev.vertxmesh.service.javaagent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.service.javaagent.Readiness.Observation;
import dev.vertxmesh.service.javaagent.Readiness.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReadinessTest {

  /** The verdict after so many seconds in which the words in {@code seen} hold. */
  private static Verdict after(Readiness readiness, int seconds, String seen) {
    return readiness.judge(
        Duration.ofSeconds(seconds),
        new Observation(
            seen.contains("listens"),
            seen.contains("listens") || seen.contains("ephemeral"),
            seen.contains("active"),
            seen.contains("deploying"),
            seen.contains("initializing"),
            seen.contains("failed"),
            seen.contains("deaf"),
            Optional.of("status 503").filter(why -> seen.contains("sick")),
            List.of()));
  }

  @Test
  @DisplayName("Without a port, an application is ready only after it has been quiet")
  void stayedUp() {
    Readiness readiness = new Readiness(false, false);
    assertThat(after(readiness, 2, "")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 60, "active")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 60, "initializing")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 1, "")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 60, "deploying")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 1, "")).isEqualTo(Verdict.READY);
  }

  @Test
  @DisplayName("Readiness waits for an expected port, and accepts an ephemeral one")
  void expectedPort() {
    Readiness readiness = new Readiness(true, false);
    assertThat(after(readiness, 600, "")).isEqualTo(Verdict.WAITING);
    assertThat(readiness.waitingFor()).contains("no port");
    assertThat(after(readiness, 1, "ephemeral active")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 2, "ephemeral")).isEqualTo(Verdict.READY);
  }

  @Test
  @DisplayName("A server is ready although its verticle never completes its start")
  void forgottenPromise() {
    Readiness readiness = new Readiness(false, false);
    assertThat(after(readiness, 9, "listens deploying")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 1, "listens deploying")).isEqualTo(Verdict.READY);
  }

  @Test
  @DisplayName("An application with a health path is ready only once that path passes")
  void health() {
    Readiness readiness = new Readiness(false, true);
    assertThat(after(readiness, 600, "sick")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 600, "listens sick")).isEqualTo(Verdict.WAITING);
    assertThat(readiness.waitingFor()).isEqualTo("status 503");
    assertThat(after(readiness, 1, "listens")).isEqualTo(Verdict.READY);
  }

  @Test
  @DisplayName("A startup error fails readiness unless the application listens on a port anyway")
  void failure() {
    Readiness readiness = new Readiness(false, false);
    assertThat(after(readiness, 5, "failed active")).isEqualTo(Verdict.WAITING);
    assertThat(after(readiness, 2, "failed")).isEqualTo(Verdict.FAILED);
    Readiness surviving = new Readiness(false, false);
    assertThat(after(surviving, 5, "failed listens active")).isEqualTo(Verdict.WAITING);
    assertThat(after(surviving, 2, "failed listens")).isEqualTo(Verdict.READY);
  }
}
