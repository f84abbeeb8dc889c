package dev.vertxmesh.bench;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** Forwards connections to a server on loopback, and adds a delay to each round trip. */
final class DelayedLink implements AutoCloseable {

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ScheduledExecutorService later = Executors.newSingleThreadScheduledExecutor();
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();

  DelayedLink(int serverPort, Duration delay) throws IOException {
    inThread(
        () -> {
          while (true) {
            Socket near = listener.accept();
            Socket far = new Socket(listener.getInetAddress(), serverPort);
            sockets.addAll(List.of(near, far));
            inThread(() -> forward(near, far, Duration.ZERO));
            inThread(() -> forward(far, near, delay));
          }
        });
  }

  private Void forward(Socket from, Socket to, Duration delay) throws Exception {
    to.setTcpNoDelay(true);
    byte[] buffer = new byte[1 << 16];
    for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
      byte[] bytes = Arrays.copyOf(buffer, read);
      Callable<Void> write =
          () -> {
            to.getOutputStream().write(bytes);
            return null;
          };
      Object unused =
          delay.isZero() ? write.call() : later.schedule(write, delay.toNanos(), NANOSECONDS);
    }
    return null;
  }

  private static void inThread(Callable<Void> work) {
    Thread thread =
        new Thread(
            () -> {
              try {
                work.call();
              } catch (Exception closed) {
                // One of the sides has ended.
              }
            });
    thread.setDaemon(true);
    thread.start();
  }

  int port() {
    return listener.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    later.shutdownNow();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
