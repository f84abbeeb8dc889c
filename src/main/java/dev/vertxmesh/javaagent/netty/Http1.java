package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.javaagent.HealthCheck;
import dev.vertxmesh.javaagent.boot.Hooks;
import dev.vertxmesh.serving.TrafficCounters;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * HTTP/1: a drain answers with {@code Connection: close}, and closes connections that stay idle.
 */
final class Http1 implements Protocol {

  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int FIRST_FINAL_STATUS = 200;

  private final TrafficCounters routes;
  private final Deque<Exchange> open = new ArrayDeque<>(2);
  private boolean first = true;
  private boolean responding;

  Http1(TrafficCounters routes) {
    this.routes = routes;
  }

  @Override
  public void onRead(Object message) {
    if (message != LastHttpContent.EMPTY_LAST_CONTENT && message instanceof HttpRequest request) {
      boolean isProbe =
          first && HealthCheck.USER_AGENT.equals(request.headers().get(HttpHeaderNames.USER_AGENT));
      first = false;
      open.add(new Exchange(request.method().name(), request.uri(), isProbe));
    }
  }

  @Override
  public void onWrite(Object message) {
    if (!responding && !open.isEmpty() && message instanceof HttpResponse response) {
      int status = response.status().code();
      if (status == SWITCHING_PROTOCOLS) {
        open.remove().count(routes, status);
      } else if (status >= FIRST_FINAL_STATUS) {
        responding = true;
        open.element().count(routes, status);
        // Pipelined requests are answered first.
        if (Hooks.isDraining() && open.size() == 1) {
          response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        }
      }
    }
    if (responding && message instanceof LastHttpContent) {
      responding = false;
      open.poll();
    }
  }

  @Override
  public void onRoute(int stream, String template) {
    if (!open.isEmpty()) {
      open.element().template = template;
    }
  }

  @Override
  public void onClose() {
    while (!open.isEmpty()) {
      open.remove().count(routes, 0);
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
