package dev.vertxmesh.platform;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells from stack traces whose code has thrown an exception, and what it was handling. */
public final class Stacks {

  /** Where Vert.x calls a handler, and catches its exceptions. */
  private static final Pattern DISPATCH =
      Pattern.compile(
          "io\\.vertx\\.core\\..*(Context\\w*\\.(dispatch|(lambda\\$)?emit.*)|\\.FutureBase[.$].*)");

  private static final Pattern LIBRARY =
      Pattern.compile(
          "(java|jdk|sun|io\\.netty|(com\\.fasterxml|tools)\\.jackson"
              + "|io\\.vertx\\.(core|ext|grpc|openapi|json|rxjava3|lang|sqlclient|\\w+client|redis)"
              + "|dev\\.vertxmesh\\.(platform|proc\\.intercept\\.TrackedServer))\\..*");

  private static final Pattern SERVER =
      Pattern.compile(
          "io\\.vertx\\.(ext\\.web\\.(.*[hH]andler|impl\\.Route|.*\\.(next|fail)$)|grpc\\.server"
              + "|core\\.http\\..*Server(Request|Connection|WebSocket)).*");

  /** The methods with which Vert.x decodes a part of a request on its first use. */
  private static final Pattern DECODER =
      Pattern.compile(
          "io\\.vertx\\..*(ServerRequest|RoutingContext)\\w*"
              + "\\.(params|getParam|queryParams?|normalizedPath|setExpectMultipart)");

  private static final Pattern SOCKET_READ =
      Pattern.compile(
          "io\\.vertx\\.core\\..*(\\.receiveFrame|\\.handlePacket|DataMessageHandler\\.handle"
              + "|NetSocketImpl\\$\\d+\\.handleMessage)");

  private static final Pattern TIMER =
      Pattern.compile("io\\.(vertx|netty)\\..*(InternalTimerHandler|ScheduledFutureTask)\\..*");

  private static final Pattern RX = Pattern.compile("io\\.reactivex\\..*");
  private static final Pattern RX_STREAM =
      Pattern.compile("io\\.reactivex\\..*(Flowable|Observable|Subscriber|\\.LambdaObserver).*");
  private static final Pattern COROUTINE = Pattern.compile("kotlinx\\.coroutines\\..*");

  /** Each exception is examined, and matching {@link #DISPATCH} would be most of the cost. */
  private static final Map<String, Boolean> DISPATCH_FRAMES = new ConcurrentHashMap<>();

  private Stacks() {}

  /** Whether Vert.x has thrown {@code failure} in its own handling of a client's input. */
  public static boolean isFromServer(Throwable failure) {
    List<String> handler = handlerOf(failure);
    List<String> library = handler.stream().takeWhile(LIBRARY.asMatchPredicate()).toList();
    return has(library, DECODER) || (library.size() == handler.size() && has(library, SERVER));
  }

  /** Whether the handler that has thrown {@code failure} is known to be one of Vert.x's own. */
  public static boolean isFromLibrary(Throwable failure) {
    List<String> handler = handlerOf(failure);
    return !handler.isEmpty() && handler.stream().allMatch(LIBRARY.asMatchPredicate());
  }

  /** Whether the current handler has been called with the data of a socket or a WebSocket. */
  public static boolean isReadingSocket() {
    return methods(Thread.currentThread().getStackTrace())
        .dropWhile(frame -> !isDispatch(frame))
        .dropWhile(Stacks::isDispatch)
        .limit(1)
        .anyMatch(SOCKET_READ.asMatchPredicate());
  }

  /** Whether RxJava is delivering a single result on this thread, as opposed to a stream's. */
  public static boolean isInRxSingle() {
    List<String> frames = current();
    return has(frames, RX) && !has(frames, RX_STREAM);
  }

  /** Whether the callback of a timer has just thrown {@code failure} on this thread. */
  public static boolean isFromTimer(Throwable failure) {
    return has(handlerOf(failure), TIMER) || has(current(), TIMER);
  }

  public static boolean isInCoroutine() {
    return has(current(), COROUTINE);
  }

  /** The frames from the throw to the innermost handler that Vert.x has called. */
  private static List<String> handlerOf(Throwable failure) {
    return methods(failure.getStackTrace()).takeWhile(frame -> !isDispatch(frame)).toList();
  }

  private static boolean isDispatch(String frame) {
    return frame.startsWith("io.vertx.core.")
        && DISPATCH_FRAMES.computeIfAbsent(frame, first -> DISPATCH.matcher(first).matches());
  }

  private static List<String> current() {
    return methods(Thread.currentThread().getStackTrace()).toList();
  }

  private static Stream<String> methods(StackTraceElement[] frames) {
    return Arrays.stream(frames).map(frame -> frame.getClassName() + "." + frame.getMethodName());
  }

  private static boolean has(List<String> frames, Pattern method) {
    return frames.stream().anyMatch(method.asMatchPredicate());
  }
}
