package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.http.ApiFixture.Listening;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.parsetools.RecordParser;
import io.vertx.ext.web.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients of event streams that take less than they are given, or come in numbers. */
@Tag("slow")
final class SlowClientTest {
  private static final String EVENTS = "/api/v1/events";
  private static final int EVENTS_AT_A_TIME = 1000;
  private static final int MOST_EVENTS = 100_000;
  private static final int MOST_STREAMS = 64;

  private final ApiFixture api = new ApiFixture(false, 8);

  private final NetClient sockets =
      api.vertx.createNetClient(new NetClientOptions().setLocalAddress("127.0.0.2"));

  @AfterEach
  void end() {
    api.close();
  }

  /** Tells of so many failures, each of another rank. */
  private void kill(int from, int to) {
    FakeCluster.Follower told = api.cluster.followers.get(0);
    api.onServer(
        () -> {
          for (int rank = from; rank < to; rank++) {
            told.handler.handle(FakeCluster.killed(rank));
          }
        });
  }

  @Test
  @DisplayName(
      "a client that does not read is disconnected and counted, and other clients miss nothing")
  void slow() {
    Listening slow = api.listen(EVENTS);
    Awaitility.await().until(() -> slow.frames().size() == 1);
    slow.response().pause();
    AtomicInteger events = new AtomicInteger();
    ApiFixture.await(
        api.client()
            .request(api.options(HttpMethod.GET, EVENTS))
            .compose(request -> request.send().onSuccess(begun -> begun.handler(count(events)))));
    Awaitility.await().until(() -> events.get() == 1);
    assertThat(api.server.streams.open.size()).isEqualTo(2);

    int killed = 2;
    while (killed < MOST_EVENTS && api.server.streams.open.size() == 2) {
      kill(killed, killed + EVENTS_AT_A_TIME);
      killed += EVENTS_AT_A_TIME;
      int told = killed - 1;
      Awaitility.await().until(() -> events.get() >= told);
    }
    assertThat(api.server.streams.open.size()).isEqualTo(1);
  }

  private static Handler<Buffer> count(AtomicInteger events) {
    return RecordParser.newDelimited(
        "\n\n",
        frame -> {
          if (frame.toString().startsWith("event: ")) {
            events.incrementAndGet();
          }
        });
  }

  @Test
  @DisplayName("a client that disconnects during authentication occupies no stream slot")
  void goneEarly() {
    SseResponse.Streams streams = new SseResponse.Streams(1, 1);
    Promise<Void> asked = Promise.promise();
    Promise<Integer> left = Promise.promise();
    Router router = Router.router(api.vertx);
    router
        .get("/")
        .handler(
            request -> {
              request
                  .response()
                  .closeHandler(
                      gone -> {
                        new SseResponse(request, streams);
                        left.complete(streams.open.size());
                      });
              asked.complete();
            });
    HttpServer server =
        ApiFixture.await(
            api.vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1"));
    NetSocket client = ApiFixture.await(sockets.connect(server.actualPort(), "127.0.0.1"));
    ApiFixture.await(client.write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    ApiFixture.await(asked.future());
    ApiFixture.await(client.close());
    assertThat(ApiFixture.await(left.future())).isZero();
  }

  @Test
  @DisplayName("a disconnected client releases its slot exactly once, so the stream limit holds")
  void places() {
    for (int visit = 0; visit < 3; visit++) {
      Listening listening = api.listen(EVENTS);
      Awaitility.await().until(() -> !listening.frames().isEmpty());
      listening.leave();
      Awaitility.await().until(() -> api.server.streams.open.size() == 0);
    }
    List<Listening> all = new ArrayList<>();
    for (int count = 0; count < MOST_STREAMS; count++) {
      Listening listening = api.listen(EVENTS);
      assertThat(listening.response().statusCode()).isEqualTo(200);
      all.add(listening);
    }
    ApiFixture.Answer refused = api.get(EVENTS);
    assertThat(refused.status()).isEqualTo(503);
    assertThat(refused.error().getString("message"))
        .contains("64 event streams of one client already");
    NetSocket other = ApiFixture.await(sockets.connect(api.port(), "127.0.0.1"));
    ApiFixture.await(other.write("GET " + EVENTS + " HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    Awaitility.await().until(() -> api.server.streams.open.size() == MOST_STREAMS + 1);
    ApiFixture.await(other.close());
    Awaitility.await().until(() -> api.server.streams.open.size() == MOST_STREAMS);
    assertThat(api.server.streams.open.size()).isEqualTo(MOST_STREAMS);
    all.get(0).leave();
    Awaitility.await().until(() -> api.server.streams.open.size() == MOST_STREAMS - 1);
    assertThat(api.listen(EVENTS).response().statusCode()).isEqualTo(200);
  }
}
