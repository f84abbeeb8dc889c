package dev.vertxmesh.service.javaagent.vertx;

import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.Recorder;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Records the messages that the consumers of one copy of Vert.x handle. */
final class Consumers {

  private static final int MIN_PRUNE_SIZE = 1000;

  private final Recorder recorder;

  /** The requests without a reply, by reply address. */
  private final Map<String, Call> open = new ConcurrentHashMap<>();

  private volatile int pruneAt = MIN_PRUNE_SIZE;

  Consumers(Recorder recorder) {
    this.recorder = recorder;
  }

  <T> Handler<T> wrapHandler(Handler<T> handler) {
    return message ->
        process(
            message,
            same -> {
              handler.handle(same);
              return null;
            });
  }

  /** Vert.x 5.2 has processors, whose future says when they have finished. */
  <T, R> Function<T, R> wrapProcessor(Function<T, R> processor) {
    return message -> process(message, processor);
  }

  private <T, R> R process(T delivered, Function<T, R> consumer) {
    Message<?> message = (Message<?>) delivered;
    Call call = recorder.message(message.address());
    String replyAddress = message.replyAddress();
    if (replyAddress != null) {
      awaitReply(replyAddress, call);
    }
    try {
      R result = consumer.apply(delivered);
      if (replyAddress == null && result instanceof Future<?> processing) {
        processing.onComplete(done -> call.replied(done.failed()));
      } else if (replyAddress == null) {
        call.replied(false);
      }
      return result;
    } catch (Throwable escaped) {
      call.threw(escaped);
      throw escaped;
    }
  }

  private void awaitReply(String replyAddress, Call call) {
    open.put(replyAddress, call);
    if (open.size() >= pruneAt) {
      open.values().removeIf(known -> !known.isOpen());
      pruneAt = Math.max(MIN_PRUNE_SIZE, 2 * open.size());
    }
  }

  void onReply(Message<?> request, boolean failed) {
    Call call = request.replyAddress() == null ? null : open.remove(request.replyAddress());
    if (call != null) {
      call.replied(failed);
    }
  }
}
