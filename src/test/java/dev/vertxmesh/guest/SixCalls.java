package dev.vertxmesh.guest;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An application that checks what the library promises without any capability. It uses only the API
 * and the JDK, so that it can be compiled as a module.
 */
public final class SixCalls {

  private static final long PATIENCE_S = 60;

  private final int port;
  private final Arbiter arbiter = Arbiter.alone();
  private final AtomicInteger webStarts = new AtomicInteger();
  private final Promise<Void> firstWebStopped = Promise.promise();
  private volatile boolean sick;

  /** The interface of a typed call. */
  public interface Greeter {
    Future<List<String>> greet(List<String> names);
  }

  private record Replica(List<ActorMesh> meshes, KeyedMesh keys, Future<Void> jobRan) {}

  private SixCalls(int port) {
    this.port = port;
  }

  /** Takes a free port, and throws if a promise is broken. */
  public static void main(String[] arguments) throws IOException, TimeoutException {
    SixCalls application = new SixCalls(Integer.parseInt(arguments[0]));
    Vertx active = Vertx.vertx();
    Vertx standby = Vertx.vertx();
    try {
      application.run(active, standby);
    } finally {
      get(Future.join(active.close(), standby.close()));
    }
  }

  private void run(Vertx active, Vertx standby) throws IOException, TimeoutException {
    Mesh mesh = Mesh.create(active, new MeshOptions().arbiter(arbiter));
    checkServer(mesh);
    checkSupervision(mesh);
    checkFailedStarts(mesh);

    Replica first = offer(mesh, "active");
    check(first, "active");
    Replica second = offer(Mesh.create(standby, new MeshOptions().arbiter(arbiter)), "standby");
    get(active.close());
    check(second, "standby");
  }

  private void checkServer(Mesh mesh) throws IOException, TimeoutException {
    get(mesh.deployVerticle(Web::new));
    expect(request("/bad"), "500 Internal Server Error");
    expect(request("/7"), "instance 1");

    sick = true;
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_S);
    while (!firstWebStopped.future().isComplete() && System.nanoTime() < deadline) {
      request("/7");
    }
    expect(request("/7"), "instance 2");
  }

  private static void checkSupervision(Mesh mesh) throws TimeoutException {
    ActorMesh parser = get(mesh.supervise("parser", () -> new Answering("parser")));
    get(parser.running());
    expect(get(parser.ask(0, "bad", String.class).otherwise(Throwable::getMessage)), "planted");
    expect(get(parser.ask(0, "good", String.class)), "parser");

    ActorMesh greeter = get(mesh.supervise("greeter", Greeting::new));
    get(greeter.running());
    expect(get(greeter.proxy(Greeter.class).greet(List.of("Ada"))).get(0), "Hello, Ada");
  }

  /** Vert.x would keep each instance that has failed to start, and its context. */
  private static void checkFailedStarts(Mesh mesh) throws TimeoutException {
    List<WeakReference<Context>> failed = new CopyOnWriteArrayList<>();
    class Fragile extends VerticleBase {
      @Override
      public Future<?> start() {
        return failed.size() < 20 && failed.add(new WeakReference<>(context))
            ? Future.failedFuture("planted")
            : Future.succeededFuture();
      }
    }
    Duration soon = Duration.ofMillis(1);
    Restart policy = Restart.onFailure().forever().backoff(soon, soon);
    get(
        mesh.supervise(ActorSpec.of("fragile", Fragile::new).restart(policy))
            .compose(ActorMesh::running));

    // Pooled objects of Netty, and threads, may still refer to a few.
    System.gc();
    long kept = failed.stream().filter(context -> context.get() != null).count();
    expect(
        failed.size() + " failed, " + (kept < 10 ? "few" : kept) + " kept", "20 failed, few kept");
  }

  private static Replica offer(Mesh mesh, String jvm) throws TimeoutException {
    Promise<Void> jobRan = Promise.promise();
    ActorMesh singleton = get(mesh.singleton("billing", () -> new Answering(jvm)));
    ActorMesh spread = get(mesh.spread("shards", 2, () -> new Answering(jvm)));
    KeyedMesh keys =
        get(
            mesh.perKey(
                "devices",
                () -> Future.succeededFuture(Map.of("lamp", JsonObject.of())),
                key -> new Answering(jvm)));
    get(mesh.schedule("purge", "* * * * * *", run -> Future.succeededFuture(jobRan.tryComplete())));
    return new Replica(List.of(singleton, spread), keys, jobRan.future());
  }

  private static void check(Replica replica, String jvm) throws TimeoutException {
    for (ActorMesh mesh : replica.meshes()) {
      get(mesh.running());
      expect(get(mesh.ask(0, "good", String.class)), jvm);
    }
    get(replica.keys().running());
    expect(get(replica.keys().ask("lamp", "good", String.class)), jvm);
    get(replica.jobRan());
  }

  /** Throws if the port is closed. A server that stops may still drop what it has just accepted. */
  private String request(String path) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(PATIENCE_S));
      try {
        socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), US_ASCII);
      } catch (SocketException dropped) {
        return dropped.toString();
      }
    }
  }

  private static void expect(String actual, String part) {
    if (!actual.contains(part)) {
      throw new AssertionError("expected '" + part + "' in: " + actual);
    }
  }

  private static <T> T get(Future<T> future) throws TimeoutException {
    return future.await(PATIENCE_S, TimeUnit.SECONDS);
  }

  private final class Web extends VerticleBase {
    private final int number = webStarts.incrementAndGet();

    @Override
    public Future<?> start() {
      MeshContext.of(context)
          .healthCheck(
              Duration.ofMillis(50),
              Duration.ofSeconds(PATIENCE_S),
              () -> sick && number == 1 ? Future.failedFuture("sick") : Future.succeededFuture());
      return vertx
          .createHttpServer()
          .requestHandler(
              request -> {
                int id = Integer.parseInt(request.path().substring(1));
                request.response().end(id + " from instance " + number);
              })
          .listen(port, "127.0.0.1");
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(firstWebStopped.tryComplete());
    }
  }

  private static final class Answering extends VerticleBase {
    private final String answer;

    Answering(String answer) {
      this.answer = answer;
    }

    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .<String>localConsumer(
              MeshContext.of(context).inbox(),
              ask -> {
                if (ask.body().equals("bad")) {
                  throw new IllegalArgumentException("planted");
                }
                ask.reply(answer);
              })
          .completion();
    }
  }

  private static final class Greeting extends VerticleBase {
    @Override
    public Future<?> start() {
      return MeshContext.of(context)
          .serve(Greeter.class, names -> Future.succeededFuture(List.of("Hello, " + names.get(0))));
    }
  }
}
