package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.Replica;
import dev.vertxmesh.service.javaagent.port.Unread;
import dev.vertxmesh.service.serving.Call;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * Drains a connection whose protocol is unknown. If its last operation was a read, a request is
 * assumed to be open.
 */
final class Tcp implements Protocol {

  private final ShutdownHandler application;
  private final Channel channel;
  private final Replica replica;
  private boolean counts;
  private Unread unread;
  private boolean unanswered;

  /**
   * Counts traffic only on a fixed port, because an ephemeral one may carry a cluster's internal
   * traffic.
   */
  Tcp(Channel channel, Replica replica, boolean fixedPort) {
    this.application = new ShutdownHandler(channel);
    this.channel = channel;
    this.replica = replica;
    this.counts = fixedPort;
  }

  @Override
  public Call onRead(Object message) {
    unanswered = true;
    if (counts && unread == null) {
      counts =
          !(channel.remoteAddress() instanceof InetSocketAddress peer
              && replica.ports().isProbe(peer));
      int first =
          message instanceof ByteBuf bytes && bytes.isReadable()
              ? bytes.getByte(bytes.readerIndex())
              : 0;
      unread = counts ? new Unread(replica.recorder(), first) : null;
    }
    if (unread != null) {
      unread.onRead();
    }
    return null;
  }

  @Override
  public void onWrite(Object message) {
    unanswered = false;
    if (unread != null) {
      unread.onWrite();
    }
  }

  @Override
  public void onClose() {
    if (unread != null) {
      unread.onClose();
    }
  }

  @Override
  public int openRequests() {
    return unanswered ? 1 : 0;
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    return !application.takesOver(left) && idle;
  }
}
