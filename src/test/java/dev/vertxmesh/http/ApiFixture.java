package dev.vertxmesh.http;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The server of a fake cluster, on a free port, and a client of it. */
final class ApiFixture implements AutoCloseable {
  static final String TOKEN = "s3cret";
  private static final int MOST_CONNECTIONS = 100;

  final FakeCluster cluster = new FakeCluster("production");
  final Vertx vertx = Vertx.vertx();
  final ApiServer server;
  private final HttpClient client =
      vertx.createHttpClient(
          new HttpClientOptions().setReceiveBufferSize(4096).setTrustAll(true).setVerifyHost(false),
          new PoolOptions().setHttp1MaxSize(MOST_CONNECTIONS));

  /** Kept, as every client: Vert.x closes the connections of one that is garbage. */
  final NetClient sockets = vertx.createNetClient();

  private Context context;
  private boolean closed;

  /** What came back. */
  record Answer(int status, MultiMap headers, Buffer body) {
    JsonObject json() {
      return body.toJsonObject();
    }

    JsonObject error() {
      return json().getJsonObject("error");
    }
  }

  ApiFixture(boolean writes, int concurrency) {
    this(writes, concurrency, router -> {});
  }

  ApiFixture(boolean writes, int concurrency, Consumer<Router> more) {
    this(settings(writes, concurrency), more);
  }

  ApiFixture(Settings settings, Consumer<Router> more) {
    server = serverOf(cluster, settings, Optional.empty(), more);
    await(
        vertx.deployVerticle(
            new Deployable() {
              @Override
              public Future<?> deploy(Context deployed) throws Exception {
                context = Contexts.avoidEventBus(deployed);
                return server.deploy(context);
              }

              @Override
              public Future<?> undeploy(Context deployed) throws Exception {
                return server.undeploy(deployed);
              }
            }));
  }

  static ApiServer serverOf(
      FakeCluster cluster, Settings settings, Optional<String> host, Consumer<Router> more) {
    return new ApiServer(settings, host, List.of(more), cluster::addJar) {
      @Override
      Cluster connect() {
        return cluster;
      }
    };
  }

  static Settings settings(boolean writes, int concurrency) {
    return Settings.of(
        SettingsLayer.commandLine(
            Map.of(
                "mesh.admin.port",
                "0",
                "mesh.admin.writes",
                String.valueOf(writes),
                "mesh.admin.token",
                TOKEN,
                "mesh.admin.concurrency",
                String.valueOf(concurrency),
                "mesh.admin.timeout",
                "1m")));
  }

  /** Runs a task where the server runs. */
  void onServer(Runnable task) {
    context.runOnContext(now -> task.run());
  }

  static <T> T await(Future<T> future) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    } catch (Exception failure) {
      throw new AssertionError("the future did not succeed: " + failure, failure);
    }
  }

  HttpClient client() {
    return client;
  }

  int port() {
    return URI.create(server.url().orElseThrow()).getPort();
  }

  RequestOptions options(HttpMethod method, String path) {
    return new RequestOptions()
        .setServer(SocketAddress.inetSocketAddress(port(), "127.0.0.1"))
        .setHost("127.0.0.1")
        .setPort(port())
        .setMethod(method)
        .setURI(path);
  }

  Answer get(String path) {
    return send(options(HttpMethod.GET, path), "");
  }

  /** Handlers are set where the answer arrives: set later, they may miss it. */
  Answer send(RequestOptions options, String body) {
    return await(
        client.request(options).compose(request -> request.send(body).compose(ApiFixture::answer)));
  }

  private static Future<Answer> answer(HttpClientResponse response) {
    return response
        .body()
        .map(bytes -> new Answer(response.statusCode(), response.headers(), bytes));
  }

  Answer post(String path, String body) {
    return post(path, "Bearer " + TOKEN, body);
  }

  Answer post(String path, String authorization, String body) {
    RequestOptions options = options(HttpMethod.POST, "/api/v1/" + path);
    if (!authorization.isEmpty()) {
      options.putHeader("Authorization", authorization);
    }
    return send(options, body);
  }

  /** Begins to listen; what comes is collected. */
  Listening listen(String path) {
    RequestOptions options = options(HttpMethod.GET, path);
    Listening listening = new Listening();
    HttpClientResponse response =
        await(
            client
                .request(options)
                .compose(
                    request -> request.send().onSuccess(begun -> begun.handler(listening::take))));
    listening.response = response;
    return listening;
  }

  /** What a listener has heard. */
  static final class Listening {
    private final Buffer heard = Buffer.buffer();
    private HttpClientResponse response;

    private synchronized void take(Buffer part) {
      heard.appendBuffer(part);
    }

    synchronized String text() {
      return heard.toString();
    }

    /** The frames so far, without comments. */
    List<String> frames() {
      List<String> frames = new ArrayList<>();
      for (String frame : text().split("\n\n", -1)) {
        if (!frame.isBlank() && !frame.startsWith(":")) {
          frames.add(frame);
        }
      }
      return frames;
    }

    HttpClientResponse response() {
      return response;
    }

    void leave() {
      await(response.request().connection().close());
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      await(vertx.close());
    }
  }
}
