package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import dev.vertxmesh.service.javaagent.port.Http1Parser.Event;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Shedding;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import java.io.FileDescriptor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * An accepted connection of a server that is not built on Netty. Plain HTTP/1 is recorded from its
 * bytes. In any other protocol, servlets may report the requests; if none does, {@link Unread} only
 * counts the traffic, and a request is assumed to be open if the last operation was a read.
 *
 * <p>The server does not know that a {@link LastResponse} has announced the close, so this class
 * closes in stages (RFC 9112, 9.6): it discards further requests, and shuts the output down after
 * that response. The server closes the socket when the client does.
 */
public final class Conversation {

  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int FIRST_FINAL_STATUS = 200;
  private static final int NO_CONTENT = 204;
  private static final int NOT_MODIFIED = 304;
  private static final int MAX_PIPELINED = 1024;

  private enum Mode {
    HTTP1,
    SERVLETS,
    UNKNOWN,
    CLOSED
  }

  /** An open request. {@code call} is null for a health probe. */
  private record Exchange(Call call, String method, boolean pipelined) {
    boolean asksForTunnel() {
      return method.equals("CONNECT");
    }
  }

  /** The client as the server knows it: the socket's peer, unless a PROXY header names another. */
  volatile InetSocketAddress peer;

  private final FileDescriptor socket;
  private final boolean fixedPort;
  private final boolean probe;
  private final Recorder recorder;
  private final Shedding shedding;
  private final Http1Parser requests = new Http1Parser(true);
  private final Http1Parser responses = new Http1Parser(false);
  private final Deque<Exchange> open = new ArrayDeque<>(2);
  private Mode mode = Mode.HTTP1;
  private KeptAlive keptAlive;
  private Unread unread;
  private int firstByte = -1;
  private int openServletRequests;
  private boolean shed;
  private boolean unanswered;
  private boolean active;

  /** Whether a request has begun since the last poll. */
  private boolean requestSinceLastPoll;

  private int quietPolls;

  /** Whether the client keeps sending requests in a drain. */
  private boolean keepsSending;

  /** Null once the connection is known to have no PROXY header, or is past it. */
  private ProxyHeader proxyHeader = new ProxyHeader();

  /** The response that should be the last, until its head is written; otherwise null. */
  private LastResponse last;

  /** Whether a response has been given {@code Connection: close}. */
  private boolean closing;

  /** Whether a response that should have been the last could not be changed. */
  private boolean keptOpen;

  Conversation(
      FileDescriptor socket,
      InetSocketAddress peer,
      Listener listener,
      Recorder recorder,
      Shedding shedding) {
    this.socket = socket;
    this.peer = peer;
    this.fixedPort = listener.hasFixedPort();
    this.probe = listener.isProbe(peer);
    this.recorder = recorder;
    this.shedding = shedding;
  }

  // Bytes

  /** Observes a read, and returns how many of its bytes the server may see. */
  synchronized long onRead(Memory memory, long bytes) {
    long admitted = mode == Mode.HTTP1 ? parse(true, memory, bytes) : bytes;
    if (admitted == 0 || (closing && mode == Mode.CLOSED)) {
      return 0;
    }
    requestSinceLastPoll |= !unanswered;
    unanswered = true;
    active = true;
    if (unread != null) {
      unread.onRead();
    }
    return admitted;
  }

  /** Observes a write. {@code memory} is null for bytes that the kernel has sent from a file. */
  synchronized void onWritten(Memory memory, long bytes) {
    if (mode == Mode.HTTP1) {
      if (open.isEmpty()) {
        giveUp();
      } else if (memory != null) {
        parse(false, memory, bytes);
      } else {
        on(false, bytes <= responses.skippable() ? responses.skip(bytes) : Event.NOT_HTTP);
      }
    }
    if (last != null && !closing) {
      last.onSent(memory.text((int) Math.min(bytes, LastResponse.MAX_HEAD_BYTES)));
    }
    unanswered = false;
    active = true;
    if (unread != null) {
      unread.onWrite();
    }
  }

  /** Returns the number of bytes, without those that follow the connection's last request. */
  private long parse(boolean inbound, Memory memory, long bytes) {
    Http1Parser parser = inbound ? requests : responses;
    long left = bytes;
    for (int buffer = 0; left > 0 && buffer < memory.buffers(); buffer++) {
      long at = memory.start(buffer);
      long end = at + Math.min(left, memory.size(buffer));
      left -= end - at;
      while (proxyHeader != null && at < end && takeProxyHeader(Memory.byteAt(at))) {
        at++;
      }
      if (firstByte < 0 && at < end) {
        firstByte = Byte.toUnsignedInt(Memory.byteAt(at));
      }
      while (at < end && mode == Mode.HTTP1) {
        if (closing && inbound && !requests.isInBody()) {
          return bytes - left - (end - at);
        }
        long body = Math.min(parser.skippable(), end - at);
        at = body > 0 ? at : parser.takeText(at, end - 1);
        Event event = body > 0 ? parser.skip(body) : parser.next(Memory.byteAt(at));
        at += Math.max(body, 1);
        if (event != Event.NONE) {
          on(inbound, event);
        }
      }
    }
    return bytes;
  }

  /** Returns false if there is no PROXY header, and then parses what looked like its beginning. */
  private boolean takeProxyHeader(byte next) {
    boolean taken = proxyHeader.take(next);
    if (!taken) {
      for (byte earlier : proxyHeader.taken()) {
        firstByte = firstByte < 0 ? earlier : firstByte;
        on(true, requests.next(earlier));
      }
      proxyHeader = null;
    } else if (proxyHeader.isComplete()) {
      peer = proxyHeader.client().orElse(peer);
      proxyHeader = null;
    }
    return taken;
  }

  private void on(boolean inbound, Event event) {
    if (event == Event.NOT_HTTP || (inbound ? open.size() > MAX_PIPELINED : open.isEmpty())) {
      giveUp();
    } else if (event == Event.HEAD && inbound) {
      requests.beginBody(true);
      Call call = requests.probe ? null : record(requests.method, requests.target);
      open.add(new Exchange(call, requests.method, !open.isEmpty()));
    } else if (event == Event.HEAD) {
      onResponse(open.element(), responses.status);
    } else if (event == Event.END && !inbound) {
      onResponseEnd();
    }
  }

  private void onResponse(Exchange exchange, int status) {
    keptOpen |= last != null && !closing && status >= FIRST_FINAL_STATUS;
    last = null;
    if (status < FIRST_FINAL_STATUS && status != SWITCHING_PROTOCOLS) {
      responses.beginBody(false);
      return;
    }
    if (exchange.call() != null) {
      exchange.call().responded(status);
    }
    boolean empty =
        status == NO_CONTENT || status == NOT_MODIFIED || exchange.method().equals("HEAD");
    if (status == SWITCHING_PROTOCOLS && responses.upgradesToHttp2) {
      firstByte = 'P';
      giveUp();
    } else if (status == SWITCHING_PROTOCOLS || (exchange.asksForTunnel() && status / 100 == 2)) {
      leave(Mode.UNKNOWN);
    } else if (!responses.beginBody(!empty)) {
      onResponseEnd();
    }
  }

  private void onResponseEnd() {
    open.remove();
    try {
      if (closing) {
        Natives.shutDownOutput(socket);
      }
    } catch (IOException reset) {
      // The client has already disconnected.
    }
  }

  private Call record(String method, String target) {
    if (keptAlive == null) {
      keptAlive = shedding.add();
    }
    return recorder.request(method, target, keptAlive);
  }

  /**
   * Stops parsing HTTP/1. Further traffic is counted only on a fixed port, because an ephemeral one
   * may carry a cluster's internal traffic.
   */
  synchronized void giveUp() {
    if (mode == Mode.HTTP1) {
      leave(Mode.UNKNOWN);
      // A probe that has timed out before its accept is known only by its header.
      unread = fixedPort && !probe && !requests.probe ? new Unread(recorder, firstByte) : null;
      if (unread != null && unanswered) {
        unread.onRead();
      }
    }
  }

  private void leave(Mode next) {
    mode = next;
    // A head that is being replaced must be completed in any mode.
    last = closing ? last : null;
    for (Exchange exchange = open.poll(); exchange != null; exchange = open.poll()) {
      if (exchange.call() != null) {
        exchange.call().dropped();
      }
    }
    if (keptAlive != null) {
      keptAlive.remove();
      keptAlive = null;
    }
  }

  /**
   * Notes that the socket is closing. Must be called before the descriptor can be reused for
   * another socket.
   */
  synchronized void onClose() {
    if (unread != null) {
      unread.onClose();
    }
    leave(Mode.CLOSED);
  }

  /** Returns the response that must make this write in place of the server; usually null. */
  synchronized LastResponse takeOver(long address, int length, boolean vectored) {
    if (!closing && mayClose()) {
      if (last == null && responses.isBetweenMessages() && shouldClose()) {
        last = new LastResponse();
      }
      closing =
          last != null
              && last.takeOver(new SocketWrite(socket, new Memory(address, length, vectored)));
    }
    return last != null && last.isUnfinished() ? last : null;
  }

  /** Pipelined requests that the server has read are answered first. */
  private boolean mayClose() {
    return open.size() == 1 && !open.element().pipelined() && !open.element().asksForTunnel();
  }

  /** Whether the connection should close, because of a drain or connection shedding. */
  public synchronized boolean shouldClose() {
    shed = shed || (keptAlive != null && keptAlive.isShed());
    return shed || Hooks.isDraining();
  }

  // Servlets

  /** Whether the connection is parsed as plain HTTP/1. */
  public synchronized boolean isPlain() {
    return mode == Mode.HTTP1;
  }

  /** The plain request that the server is handling; null for a health probe. */
  public synchronized Call current() {
    return open.isEmpty() ? null : open.element().call();
  }

  /**
   * Records a servlet request that is not plain HTTP/1; {@link #onServletEnd} must follow.
   *
   * @return null for a health probe
   */
  public synchronized Call onServletRequest(String method, String target, boolean isProbe) {
    openServletRequests++;
    unread = null;
    if (mode == Mode.CLOSED) {
      return null;
    }
    mode = Mode.SERVLETS;
    return isProbe ? null : record(method, target);
  }

  public synchronized void onServletEnd() {
    openServletRequests--;
  }

  // Draining

  synchronized int openRequests() {
    return open.size() + openServletRequests;
  }

  /** See {@link Conversations#poll}. */
  synchronized boolean poll(int lingerPolls, boolean lingered) {
    quietPolls = active ? 0 : quietPolls + 1;
    keepsSending |= (mode != Mode.HTTP1 || keptOpen) && requestSinceLastPoll && lingered;
    active = false;
    requestSinceLastPoll = false;
    boolean quiet = quietPolls > lingerPolls;
    return switch (mode) {
      case HTTP1 ->
          open.isEmpty()
              && (keepsSending || (keptAlive == null && !fixedPort) || (quiet && closeIfIdle()));
      case SERVLETS -> openServletRequests == 0 && (keepsSending || quiet);
      case UNKNOWN -> !fixedPort || keepsSending || (quiet && !unanswered);
      case CLOSED -> true;
    };
  }

  /**
   * Returns whether the connection is idle, and then closes it if it was kept alive. Its client
   * must reconnect now, because the server may refuse requests while it shuts down.
   */
  private boolean closeIfIdle() {
    try {
      if (!closing && (requests.isInHead() || Natives.available(socket) > 0)) {
        return false;
      } else if (keptAlive != null) {
        leave(Mode.CLOSED);
        Natives.shutDown(socket);
      }
    } catch (IOException reset) {
      // The client has already disconnected.
    }
    return true;
  }
}
