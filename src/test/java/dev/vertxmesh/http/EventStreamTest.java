package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.http.ApiFixture.Listening;
import dev.vertxmesh.registry.HostRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class EventStreamTest {
  private final ApiFixture api = new ApiFixture(false, 8);

  @AfterEach
  void end() {
    api.close();
  }

  private static void awaitFrames(Listening listening, int count) {
    Awaitility.await(count + " frames").until(() -> listening.frames().size() >= count);
  }

  private void kill(int rank) {
    FakeCluster.Follower told = api.cluster.followers.get(0);
    api.onServer(() -> told.handler.handle(FakeCluster.killed(rank)));
  }

  @Test
  @DisplayName("the stream starts with hello, omits past events, and delivers new ones at once")
  void failures() {
    Listening listening = api.listen("/api/v1/events");
    awaitFrames(listening, 1);
    assertThat(listening.response().getHeader("Content-Type")).startsWith("text/event-stream");
    assertThat(listening.frames().get(0))
        .contains("event: hello", "data: {\"cluster\":\"production\",\"host\":\"alpha\"");
    kill(0);
    awaitFrames(listening, 2);
    assertThat(listening.frames().get(1))
        .contains("event: failure", "\"mesh\":\"scores\"", "\"ranks\":\"0\"", "\"signal\":9");
    assertThat(listening.frames()).hasSize(2);
  }

  @Test
  @DisplayName("rows are sent when they change or are removed")
  void rows() {
    Listening listening = api.listen("/api/v1/events");
    awaitFrames(listening, 1);
    HostRecord beta = FakeCluster.host("beta", 18);
    api.cluster.hosts = List.of(api.cluster.hosts.get(0), beta);
    awaitFrames(listening, 2);
    assertThat(listening.frames().get(1)).contains("event: host\n", "\"host\":\"beta\"");
    api.cluster.hosts = List.of(api.cluster.hosts.get(0));
    awaitFrames(listening, 3);
    assertThat(listening.frames().get(2)).contains("event: host-gone", "{\"host\":\"beta\"}");
  }

  @Test
  @DisplayName("a heartbeat follows hello if it is asked for, and names the silent controllers")
  void heartbeat() {
    Listening listening = api.listen("/api/v1/events?heartbeat=true");
    awaitFrames(listening, 2);
    assertThat(listening.frames().get(1)).contains("event: heartbeat", "{\"unanswered\":[]}");
    api.cluster.orphanExpiry = Optional.of(Duration.ofMinutes(1));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> String.join("", listening.frames()).contains("\"unanswered\":[\"scores\"]"));
  }

  @Test
  @DisplayName("a page gets each host and mesh once, although they have not changed")
  void baseline() {
    Listening listening = api.listen("/api/v1/events?heartbeat=true");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(String.join("", listening.frames()))
                    .contains("event: host\n", "event: mesh\n"));
  }

  @Test
  @DisplayName("a stream can be limited to one mesh")
  void oneMesh() {
    Listening listening = api.listen("/api/v1/events?mesh=scores");
    awaitFrames(listening, 1);
    api.cluster.hosts = List.of();
    Awaitility.await().until(() -> api.cluster.polls.get() > 3);
    kill(0);
    awaitFrames(listening, 2);
    assertThat(listening.frames().get(1)).contains("event: failure");
  }

  @Test
  @DisplayName("without clients, the stream neither polls nor subscribes")
  void quiet() {
    assertThat(api.cluster.polls.get()).isZero();
    assertThat(api.cluster.followers).isEmpty();
    Listening listening = api.listen("/api/v1/events");
    awaitFrames(listening, 1);
    assertThat(api.cluster.followers).hasSize(1);
    ApiFixture.await(api.vertx.undeploy(api.server.deploymentID()));
    Awaitility.await().until(() -> api.cluster.followers.get(0).cancelled);
  }
}
