package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.HealthVerdict;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Shedding;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import dev.vertxmesh.service.serving.netty.LastExchange;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Records and drains an HTTP/1 connection. A drain answers with {@code Connection: close}, and
 * closes connections that stay idle.
 */
final class Http1 implements Protocol {

  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int FIRST_FINAL_STATUS = 200;

  private final Channel channel;
  private final Recorder recorder;
  private final Shedding shedding;

  /** The requests that await a response. The entry of a health probe is empty. */
  private final Deque<Optional<Call>> open = new ArrayDeque<>(2);

  private KeptAlive keptAlive;
  private boolean responding;
  private boolean requestRead;
  private boolean asksForTunnel;
  private Class<?> lastContent;

  Http1(Channel channel, Recorder recorder, Shedding shedding) {
    this.channel = channel;
    this.recorder = recorder;
    this.shedding = shedding;
  }

  @Override
  public Call onRead(Object message) {
    if (message == LastHttpContent.EMPTY_LAST_CONTENT) {
      requestRead = true;
      return null;
    }
    requestRead = message instanceof LastHttpContent;
    if (!(message instanceof HttpRequest request)) {
      return null;
    }
    asksForTunnel = request.method().equals(HttpMethod.CONNECT);
    if (keptAlive == null) {
      if (HealthVerdict.USER_AGENT.equals(request.headers().get(HttpHeaderNames.USER_AGENT))) {
        open.add(Optional.empty());
        return null;
      }
      keptAlive = shedding.add();
    }
    Call call = recorder.request(request.method().name(), request.uri(), keptAlive);
    open.add(Optional.of(call));
    return call;
  }

  @Override
  public void onWrite(Object message) {
    if (!responding && !open.isEmpty() && message instanceof HttpResponse response) {
      int status = response.status().code();
      if (status == SWITCHING_PROTOCOLS) {
        onUpgrade();
      } else if (status >= FIRST_FINAL_STATUS) {
        responding = true;
        open.element().ifPresent(call -> call.responded(status));
        // Pipelined requests are answered first.
        if (open.size() == 1 && !asksForTunnel && shouldClose()) {
          closeAfter(response);
        }
      }
    }
    if (responding && isLast(message)) {
      responding = false;
      open.poll();
    }
  }

  private boolean shouldClose() {
    return Hooks.isDraining() || (keptAlive != null && keptAlive.isShed());
  }

  private void closeAfter(HttpResponse response) {
    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE).remove("keep-alive");
    channel
        .pipeline()
        .addBefore(Connection.HANDLER_NAME, null, new LastExchange(() -> requestRead));
  }

  /**
   * Whether a message is the last content of a response. Avoids a slow instanceof: the JVM caches
   * one interface per class, and a full response was just checked for another.
   */
  private boolean isLast(Object message) {
    if (message.getClass() != lastContent && message instanceof LastHttpContent) {
      lastContent = message.getClass();
    }
    return message.getClass() == lastContent;
  }

  @Override
  public void withCall(int stream, Consumer<Call> action, Runnable answered) {
    if (open.isEmpty()) {
      answered.run();
    } else {
      open.element().ifPresent(action);
    }
  }

  @Override
  public void onUpgrade() {
    end(call -> call.responded(SWITCHING_PROTOCOLS));
  }

  @Override
  public void onClose() {
    end(Call::dropped);
  }

  private void end(Consumer<Call> outcome) {
    while (!open.isEmpty()) {
      open.remove().ifPresent(outcome);
    }
    if (keptAlive != null) {
      keptAlive.remove();
    }
  }

  @Override
  public int openRequests() {
    return open.size();
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    return idle;
  }
}
