package dev.vertxmesh.service.serving;

import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import dev.vertxmesh.service.serving.Tally.Outcome;
import java.util.List;

/**
 * Records one HTTP request or event-bus message. Only its first outcome counts, which may be
 * reported from any thread.
 */
public final class Call {

  private static final int FIRST_CLIENT_ERROR = 400;
  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;
  private static final int FIRST_SERVER_ERROR = 500;

  /** The HTTP method; null for a message. */
  final String method;

  /** The request target, or the address. */
  final String target;

  /** The connection of the request; null if it is unknown. */
  final KeptAlive connection;

  final long start;
  final OpenCalls list;

  /** The previous open call. Guarded by {@link #list}, and null once the call has an outcome. */
  Call previous;

  Call next;

  /** The highest waiting threshold that this call was seen to exceed, in microseconds. */
  long waited;

  /**
   * The tallies in which this call counts as a connection's first request; null unless it was seen
   * waiting.
   */
  volatile List<Tally> firsts;

  /**
   * The template of the matching route, or null. It ends with {@code *} if the route covers a whole
   * subtree.
   */
  String template;

  private final Recorder recorder;
  private String subtree;
  private Throwable failure;

  Call(
      Recorder recorder,
      OpenCalls list,
      String method,
      String target,
      KeptAlive connection,
      long start) {
    this.recorder = recorder;
    this.list = list;
    this.method = method;
    this.target = target;
    this.connection = connection;
    this.start = start;
  }

  /**
   * Records that a route with a path has matched.
   *
   * @param mount where its router is mounted, with the values of any parameters; null for the root
   */
  public void routed(String mount, String path, boolean exact) {
    String full = mount == null || mount.length() <= 1 ? path : declared(mount) + path;
    if (exact) {
      template = full;
    } else if (full.indexOf(':') >= 0) {
      subtree = full;
      template = full + '*';
    } else if (full.length() > 1 && (template == null || template.endsWith("*"))) {
      // Ignore a root wildcard: frameworks with their own routing register it, and all requests
      // would count as one route.
      template = full + '*';
    }
  }

  /** The mount point without a final slash, and with the names of its parameters. */
  private String declared(String mount) {
    String point = mount.endsWith("/") ? mount.substring(0, mount.length() - 1) : mount;
    if (subtree == null) {
      return point;
    }
    String[] segments = point.split("/", -1);
    String[] names = subtree.split("/", -1);
    for (int at = 0; at < Math.min(segments.length, names.length); at++) {
      segments[at] = names[at].indexOf(':') >= 0 ? names[at] : segments[at];
    }
    return String.join("/", segments);
  }

  /**
   * Notes an exception that a router has caught. It is recorded unless a failure handler turns it
   * into a response other than a server error.
   */
  public void caught(Throwable exception, int status) {
    if (isOpen()) {
      failure = failure == null ? exception : failure;
    } else if (status >= FIRST_SERVER_ERROR && !exception.equals(failure)) {
      failure = exception;
      recorder.thrown(exception, this);
    }
  }

  /**
   * Records an exception of the handler. It fails a message, whereas an HTTP request may still get
   * a response.
   */
  public void threw(Throwable exception) {
    recorder.escaped(exception, this);
    if (method == null) {
      replied(true);
    }
  }

  /** Records that the response has begun. */
  public void responded(int status) {
    end(outcome(status), status);
  }

  private static Outcome outcome(int status) {
    if (status == UNAUTHORIZED || status == FORBIDDEN) {
      return Outcome.DENIED;
    }
    return status >= FIRST_SERVER_ERROR
        ? Outcome.FAILED
        : status >= FIRST_CLIENT_ERROR ? Outcome.REJECTED : Outcome.SERVED;
  }

  /** Records that a message was answered, or was handled if it expects no reply. */
  public void replied(boolean failed) {
    end(failed ? Outcome.FAILED : Outcome.SERVED, 0);
  }

  /** Records that the connection or stream was closed without a response. */
  public void dropped() {
    end(Outcome.DROPPED, 0);
  }

  /** When it arrived, by the clock of its recorder. */
  public long arrival() {
    return start;
  }

  public boolean isOpen() {
    return list.contains(this);
  }

  void end(Outcome outcome, int status) {
    if (list.remove(this)) {
      recorder.count(this, outcome, status);
      if (failure != null
          && outcome != Outcome.SERVED
          && outcome != Outcome.REJECTED
          && outcome != Outcome.DENIED) {
        recorder.thrown(failure, this);
      }
    }
  }
}
