package dev.vertxmesh.service.javaagent.netty;

import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.javaagent.port.Ports;
import io.netty.channel.AbstractChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A listening socket of a native transport, which bypasses the JDK. */
final class NativeListener extends Listener {

  private static final long EVENT_LOOP_SECONDS = 5;

  private final Channel channel;
  private final Socket nativeSocket;

  private NativeListener(Channel channel, Socket socket, InetSocketAddress wanted)
      throws IOException {
    super(socket.intValue(), wanted);
    this.channel = channel;
    this.nativeSocket = socket;
  }

  static boolean manages(Channel channel) {
    return channel instanceof UnixChannel unix && unix.fd() instanceof Socket;
  }

  /** Binds the channel of {@code context}, and completes {@code promise}. */
  static Listener bind(
      ChannelHandlerContext context, InetSocketAddress wanted, ChannelPromise promise, Ports ports)
      throws IOException {
    Channel channel = context.channel();
    NativeListener listener =
        new NativeListener(channel, (Socket) ((UnixChannel) channel).fd(), wanted);
    channel.closeFuture().addListener(closed -> ports.onClose(listener));
    promise.addListener(
        bound -> {
          if (!bound.isSuccess()) {
            ports.onBindFailure(listener, bound.cause());
          }
        });
    context
        .bind(ports.prepare(listener))
        .addListener(
            bound -> {
              if (bound.isSuccess()) {
                listener.onBound(ports, wanted, promise);
              } else {
                promise.tryFailure(bound.cause());
              }
            });
    return listener;
  }

  private void onBound(Ports ports, InetSocketAddress wanted, ChannelPromise promise) {
    try {
      if (isHeld()) {
        // Servers read their port from the channel, so it must report the requested address.
        Field cached = AbstractChannel.class.getDeclaredField("localAddress");
        cached.setAccessible(true);
        cached.set(channel, wanted);
      }
      onListening(channel.config().getOption(ChannelOption.SO_BACKLOG));
      ports.openIfDue(this);
      promise.trySuccess();
    } catch (IOException | ReflectiveOperationException | RuntimeException failure) {
      promise.tryFailure(failure);
    }
  }

  @Override
  protected void bind(InetSocketAddress address) throws IOException {
    nativeSocket.bind(address);
  }

  @Override
  protected void open() throws IOException {
    onEventLoop(
        () -> {
          super.open();
          return true;
        });
  }

  /**
   * Stops listening. The channel is deregistered first, or its event loop would keep trying to
   * accept.
   */
  @Override
  protected boolean withdraw() throws IOException {
    return onEventLoop(
        () -> {
          channel.config().setAutoRead(false);
          channel.deregister().addListener(deregistered -> {});
          return super.withdraw();
        });
  }

  /** Runs a step on the event loop, which excludes a concurrent accept or close. */
  private boolean onEventLoop(Callable<Boolean> step) throws IOException {
    try {
      Callable<Boolean> unlessClosed = () -> channel.isOpen() && step.call();
      return channel.eventLoop().inEventLoop()
          ? unlessClosed.call()
          : channel.eventLoop().submit(unlessClosed).get(EVENT_LOOP_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException failed) {
      throw new IOException(failed.getCause().getMessage(), failed);
    } catch (TimeoutException | RejectedExecutionException blocked) {
      throw new IOException("its event loop does not respond", blocked);
    } catch (Exception failure) {
      throw new IOException(failure.getMessage(), failure);
    }
  }
}
