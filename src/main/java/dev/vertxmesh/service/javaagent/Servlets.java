package dev.vertxmesh.service.javaagent;

import static dev.vertxmesh.service.javaagent.Reflection.call;

import dev.vertxmesh.service.javaagent.port.Conversation;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.HealthVerdict;
import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * Observes the outermost filter or servlet of each request. A plain HTTP/1 request is recorded by
 * its {@link Conversation}, and this class only adds the exception and Spring's route pattern.
 * Requests over TLS or HTTP/2 are recorded here.
 */
final class Servlets implements Hook.Receiver {

  private static final int SERVER_ERROR = 500;
  private static final String CALL = "dev.vertxmesh.call";
  private static final String PATTERN =
      "org.springframework.web.servlet.HandlerMapping.bestMatchingPattern";
  private static final ThreadLocal<Dispatch> DISPATCH = new ThreadLocal<>();

  private final Replica replica;

  /** The passage of a request through the filters and servlets, on one thread. */
  private static final class Dispatch {
    int depth = 1;
    ServletApi api;
    Object request;
    Object response;
    boolean routed;

    /** Null if the request is not recorded. */
    Call call;

    /** The connection to notify when the request finishes; null if none needs that. */
    Conversation conversation;
  }

  Servlets(Replica replica) {
    this.replica = replica;
  }

  @Override
  public void on(Hook hook, Object self, Object first, Object second, int number) {
    Dispatch dispatch = DISPATCH.get();
    if (hook.observesExit() && dispatch != null) {
      dispatch.depth++;
    } else if (hook.observesExit()) {
      dispatch = new Dispatch();
      DISPATCH.set(dispatch);
      begin(dispatch, first, second);
    } else if (dispatch != null && dispatch.call != null) {
      if (hook == Hook.SPRING_ROUTED) {
        route(dispatch, first);
      } else {
        caught(dispatch.call, (Throwable) first);
      }
    }
  }

  private void begin(Dispatch dispatch, Object request, Object response) {
    ServletApi api = ServletApi.OF.get(request.getClass()).orElse(null);
    Conversation conversation = api == null ? null : conversation(api, request);
    if (conversation == null) {
      return;
    }
    boolean first = api.isFirstDispatch(request);
    dispatch.api = api;
    dispatch.request = request;
    dispatch.response = response;
    dispatch.routed = !first;
    if (conversation.isPlain()) {
      dispatch.call = conversation.current();
    } else if (!first) {
      dispatch.call = (Call) call(api.attribute, request, CALL);
    } else {
      dispatch.call =
          conversation.onServletRequest(
              (String) call(api.method, request),
              (String) call(api.uri, request),
              HealthVerdict.USER_AGENT.equals(call(api.header, request, "User-Agent")));
      dispatch.conversation = conversation;
      if ("HTTP/1.1".equals(call(api.protocol, request))
          && call(api.header, request, "Upgrade") == null
          && conversation.shouldClose()) {
        call(api.setHeader, response, "Connection", "close");
      }
    }
  }

  private Conversation conversation(ServletApi api, Object request) {
    int port = (Integer) call(api.remotePort, request);
    // Undertow has replaced the peer by the client that X-Forwarded-For names.
    if (port == 0
        && request.getClass().getName().startsWith("io.undertow.")
        && Reflection.get(request, "getExchange", "getConnection", "getPeerAddress")
            instanceof InetSocketAddress peer) {
      return replica.conversations().of(peer.getPort(), peer.getAddress()::getHostAddress);
    }
    return replica.conversations().of(port, () -> (String) call(api.remoteAddress, request));
  }

  /**
   * Records Spring's route pattern. The pattern {@code /**} of static files is ignored, because it
   * would merge them all into one route.
   */
  private static void route(Dispatch dispatch, Object request) {
    if (!dispatch.routed
        && call(dispatch.api.attribute, request, PATTERN) instanceof String pattern
        && !pattern.equals("/**")) {
      String context = (String) call(dispatch.api.contextPath, dispatch.request);
      dispatch.call.routed(context, pattern, true);
    }
    dispatch.routed = true;
  }

  /**
   * Records an exception. An I/O error after the response has begun is ignored, because it usually
   * means that the client has disconnected.
   */
  private static void caught(Call call, Throwable failure) {
    if (call.isOpen() || !(failure instanceof IOException)) {
      call.caught(failure, SERVER_ERROR);
    }
  }

  /** Called when an observed method returns, or throws {@code failure}. */
  void onExit(Throwable failure) {
    Dispatch dispatch = DISPATCH.get();
    if (dispatch == null || --dispatch.depth > 0) {
      return;
    }
    DISPATCH.set(null);
    if (failure != null && dispatch.call != null) {
      caught(dispatch.call, failure);
    }
    if (dispatch.conversation != null) {
      boolean continues = false;
      try {
        continues = failure == null && awaitCompletion(dispatch);
      } finally {
        if (!continues) {
          end(dispatch, failure != null);
        }
      }
    }
  }

  /** If the request is asynchronous, registers for its completion and returns true. */
  private boolean awaitCompletion(Dispatch dispatch) {
    ServletApi api = dispatch.api;
    if (!(Boolean) call(api.isAsync, dispatch.request)) {
      return false;
    }
    call(api.setAttribute, dispatch.request, CALL, dispatch.call);
    if ((Boolean) call(api.isCommitted, dispatch.response)) {
      count(dispatch, false);
    }
    api.onComplete(
        dispatch.request,
        () -> end(dispatch, false),
        failure -> replica.warn("The agent cannot observe an asynchronous request: " + failure));
    return true;
  }

  private static void end(Dispatch dispatch, boolean threw) {
    dispatch.conversation.onServletEnd();
    count(dispatch, threw && !(Boolean) call(dispatch.api.isCommitted, dispatch.response));
  }

  private static void count(Dispatch dispatch, boolean failed) {
    if (dispatch.call != null) {
      dispatch.call.responded(
          failed ? SERVER_ERROR : (Integer) call(dispatch.api.status, dispatch.response));
    }
  }
}
