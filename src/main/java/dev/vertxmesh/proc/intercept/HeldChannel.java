package dev.vertxmesh.proc.intercept;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.List;

/**
 * A listening socket that can report its address before it binds. The kernel sends connections to
 * every socket that listens on a shared port, so one that is not ready must not listen yet.
 */
final class HeldChannel extends NioServerSocketChannel {

  private volatile SocketAddress reserved;

  /** Reserves the address without listening; fails as a bind would if the address is in use. */
  void reserve(InetSocketAddress address) throws IOException {
    try (SocketChannel trial = SocketChannel.open()) {
      for (SocketOption<Boolean> option :
          List.of(StandardSocketOptions.SO_REUSEADDR, StandardSocketOptions.SO_REUSEPORT)) {
        trial.setOption(option, javaChannel().getOption(option));
      }
      trial.bind(address);
    }
    reserved = address;
  }

  @Override
  protected SocketAddress localAddress0() {
    SocketAddress bound = super.localAddress0();
    return bound == null ? reserved : bound;
  }
}
