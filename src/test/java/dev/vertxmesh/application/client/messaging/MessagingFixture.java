package dev.vertxmesh.application.client.messaging;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.Wiretap;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.Batches;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** A sender and proc agents on two nodes of a real cluster, with real controllers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class MessagingFixture {

  /** The numbers that all actors have received, in order. */
  static final Queue<Integer> RECEIVED = new ConcurrentLinkedQueue<>();

  private final AtomicInteger names = new AtomicInteger();
  private final List<Runnable> cleanup = new ArrayList<>();
  private TestCluster cluster;
  Vertx sender;
  Vertx receiver;
  Mesh mesh;

  /**
   * Echoes the body with the codec in the header "codec", unless the header "do" says otherwise.
   */
  public static final class Echo extends VerticleBase {
    private MessageConsumer<Object> inbox;

    @Override
    public Future<?> start() {
      inbox = vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::handle);
      vertx.eventBus().localConsumer("resume", message -> inbox.resume());
      return inbox.completion();
    }

    private void handle(Message<Object> message) {
      if (message.body() instanceof Integer number) {
        RECEIVED.add(number);
      }
      switch (String.valueOf(message.headers().get("do"))) {
        case "nothing" -> {}
        case "hold" -> vertx.eventBus().localConsumer("resume", go -> message.reply(null));
        case "throw" -> throw new IllegalStateException("told to");
        case "fail" -> message.fail(42, "no");
        case "fail-empty" -> message.fail(404, "");
        case "fail-null" -> message.fail(503, null);
        case "forward" -> vertx.eventBus().request("nobody", "").onFailure(message::reply);
        case "unregister" -> inbox.unregister().onSuccess(message::reply);
        case "headers" -> message.reply(message.headers().getAll("action").toString());
        case "rank" -> message.reply(MeshContext.of(context).rank());
        case "pause" -> {
          inbox.pause();
          message.reply(null);
        }
        default ->
            message.reply(
                message.body(), new DeliveryOptions().setCodecName(message.headers().get("codec")));
      }
    }
  }

  @BeforeAll
  void startCluster() {
    cluster = TestCluster.of(2);
    sender = cluster.node(0);
    receiver = cluster.node(1);
    mesh = Mesh.create(sender);
  }

  @AfterEach
  void reset() {
    cleanup.forEach(Runnable::run);
    cleanup.clear();
    RECEIVED.clear();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  String newName() {
    return "n" + names.incrementAndGet();
  }

  /** Returns the id of the deployment. */
  String deployProc(String name) {
    // Tests leave asks unanswered, for which the stop of the proc would wait.
    JsonObject config = JsonObject.of("mesh.proc.name", name, "mesh.cleanup-timeout", "3s");
    return await(
        receiver.deployVerticle(new ProcAgent(), new DeploymentOptions().setConfig(config)));
  }

  ActorMesh spawn(int ranks) {
    return spawn(ranks, UnaryOperator.identity());
  }

  ActorMesh spawn(int ranks, UnaryOperator<ActorSpec> options) {
    String proc = newName();
    deployProc(proc);
    ActorSpec spec = ActorSpec.of(newName(), Echo.class).perProc(Extent.of("actors", ranks));
    return await(await(mesh.procs(newName(), proc)).spawn(options.apply(spec)));
  }

  /** Drops the batches of the sender for which {@code lost} holds, until the test is over. */
  void dropBatches(Predicate<Batches.Requests> lost) {
    Handler<DeliveryContext<Object>> interceptor =
        delivery -> {
          if (!(delivery.body() instanceof Batches.Requests batch && lost.test(batch))) {
            delivery.next();
          }
        };
    sender.eventBus().addOutboundInterceptor(Wiretap.of(interceptor));
    cleanup.add(() -> sender.eventBus().removeOutboundInterceptor(interceptor));
  }

  static DeliveryOptions doing(String what) {
    return new DeliveryOptions().addHeader("do", what);
  }

  static <T> List<Future<T>> sendEach(int from, int to, IntFunction<Future<T>> send) {
    return IntStream.range(from, to).mapToObj(send).toList();
  }

  static void assertReceivedOnceInOrder(int count) {
    Awaitility.await().until(() -> RECEIVED.size() >= count);
    assertThat(List.copyOf(RECEIVED)).isEqualTo(IntStream.range(0, count).boxed().toList());
  }
}
