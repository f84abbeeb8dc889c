package dev.vertxmesh.service.javaagent.vertx;

import dev.vertxmesh.service.javaagent.Hook;
import dev.vertxmesh.service.javaagent.Reflection;
import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.javaagent.netty.NettyHooks;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.net.NetServer;
import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.function.Function;

/**
 * Observes one copy of Vert.x. It takes none of the handlers or SPIs that the application may use.
 */
public final class VertxHooks implements Hook.Receiver {

  private static final String HTTP = "io.vertx.core.http.impl.";

  private final Replica replica;
  private final Consumers consumers;

  public VertxHooks(Replica replica) {
    this.replica = replica;
    this.consumers = new Consumers(replica.recorder());
  }

  @Override
  public void on(Hook hook, Object self, Object first, Object second, int number) {
    switch (hook) {
      case ROUTE_MATCHED -> Routes.onMatch(first);
      case ROUTE_THREW -> Routes.onThrown(self, number, (Throwable) first, replica);
      case ROUTE_FAILED -> Routes.onFailure(number, (Throwable) first, replica);
      case QUARKUS_ROUTE_FAILED -> Routes.onQuarkusFailure(first, replica);
      case GRPC_FAILED -> onGrpcFailure(self, (Throwable) first);
      case TCP_SERVER_CREATED -> onTcpServer((NetServer) first);
      case MESSAGE_ANSWERED, MESSAGE_CONTINUED ->
          consumers.onReply((Message<?>) self, first instanceof ReplyException);
      case CONSUMER_REGISTERED -> {
        if (self instanceof MessageConsumer<?> consumer) {
          replica.onConsumer(consumer, consumer.address());
        }
      }
      case CONSUMER_UNREGISTERED -> replica.onConsumerGone(self);
      case CONTEXT_EXCEPTION -> onException((Throwable) first);
      case DEPLOYMENT_REQUESTED -> replica.onVerticles();
      case DEPLOYMENT -> onDeployment((Future<?>) first);
      default -> throw new IllegalArgumentException(hook + " is not a Vert.x hook");
    }
  }

  @Override
  public Object wrap(Hook hook, Object handler) {
    return hook == Hook.MESSAGE_PROCESSED
        ? consumers.wrapProcessor((Function<?, ?>) handler)
        : consumers.wrapHandler((Handler<?>) handler);
  }

  /**
   * Records the exception of a gRPC call. Those of Vert.x gRPC itself are ignored, because they
   * only carry a status that the application has chosen.
   */
  private void onGrpcFailure(Object response, Throwable failure) {
    if (!failure.getClass().getName().startsWith("io.vertx.grpc.")) {
      Object method = Reflection.get(Reflection.field(response, "request"), "fullMethodName");
      replica.recorder().thrown(failure, "POST /" + method);
    }
  }

  private void onException(Throwable exception) {
    NettyHooks.dispatching().ifPresent(call -> call.threw(exception));
    replica.onException(exception);
  }

  /** Notes a TCP server, unless it is the one on which Vert.x 5.0 builds an HTTP server. */
  private void onTcpServer(NetServer server) {
    boolean forHttp =
        StackWalker.getInstance()
            .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith(HTTP)));
    if (!forHttp) {
      WeakReference<NetServer> known = new WeakReference<>(server);
      replica.onTcpServer(
          () -> Optional.ofNullable(known.get()).map(NetServer::actualPort).orElse(-1));
    }
  }

  private void onDeployment(Future<?> deployment) {
    if (replica.isStarting()) {
      replica.onDeployment();
      deployment.onComplete(result -> replica.onDeployed(result.cause()));
    }
  }
}
