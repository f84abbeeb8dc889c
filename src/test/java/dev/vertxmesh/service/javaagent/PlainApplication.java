package dev.vertxmesh.service.javaagent;

import com.sun.net.httpserver.HttpServer;
import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.LogManager;

/**
 * Applications on the JDK alone. Arguments: the kind, a port, and a directory of signals. Servers
 * answer with their pid; {@code /health} fails while the file {@code sick} exists, and {@code
 * /slow} waits for the file {@code go}.
 */
public final class PlainApplication {

  static final String SLOW = "GET /slow HTTP/1.1\r\n\r\n";

  private static final long PID = ProcessHandle.current().pid();
  private static final int BALLAST_KILOBYTES = 108 * 1024;
  private static final List<byte[]> BALLAST = new ArrayList<>();
  private static Path signals;
  private static DatagramSocket datagrams;

  private PlainApplication() {}

  /** Takes effect only if nothing has used java.util.logging before {@code main}. */
  public static final class OwnLogManager extends LogManager {
    public OwnLogManager() {}
  }

  public static void main(String[] arguments) throws Exception {
    int port = Integer.parseInt(arguments[1]);
    signals = Path.of(arguments[2]);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("hook")));
    switch (arguments[0]) {
      case "socket" -> serveSocket(port);
      case "selector" -> serveSelector(port);
      case "late" -> {
        new ServerSocket(0).close();
        System.out.println("closed a port");
        awaitFile(signals.resolve("go"));
        serveSocket(port);
      }
      case "channel" -> serveChannel(port);
      case "mismatched" -> {
        for (int hook = 0; hook < Hook.values().length; hook++) {
          Hooks.onEntry("self", null, "second", 0, PlainApplication.class, hook);
          Hooks.wrap("handler", PlainApplication.class, hook);
          Hooks.onExit(null, PlainApplication.class);
        }
        serveSocket(port);
      }
      case "crowded" -> {
        while (BALLAST.size() < BALLAST_KILOBYTES) {
          BALLAST.add(new byte[1024]);
        }
        long before = collections();
        Runtime.getRuntime()
            .addShutdownHook(
                new Thread(() -> System.out.println("collections " + (collections() - before))));
        serveChannel(port);
      }
      case "twins" -> serveTwice(port);
      case "narrow" -> {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> awaitFile(signals.resolve("end"))));
        serveNarrowly(port);
      }
      case "metrics" -> {
        HttpServer metrics =
            HttpServer.create(new InetSocketAddress(Integer.parseInt(arguments[3])), 0);
        metrics.createContext("/", exchange -> exchange.sendResponseHeaders(200, -1));
        metrics.start();
        awaitFile(signals.resolve("go"));
        serveSocket(port);
      }
      case "udp" -> {
        try (DatagramSocket socket = new DatagramSocket(port)) {
          System.out.println(socket.getLocalPort());
          new CountDownLatch(1).await();
        }
      }
      case "optional-udp" -> {
        for (String candidate : List.of(arguments).subList(3, arguments.length)) {
          try {
            datagrams = new DatagramSocket(Integer.parseInt(candidate));
            System.out.println(datagrams.getLocalPort());
            break;
          } catch (IOException taken) {
            System.out.println(taken);
          }
        }
        serveSocket(port);
      }
      case "parent" -> {
        System.out.println("child " + new ProcessBuilder("sleep", "600").start().pid());
        serveSocket(port);
      }
      case "forking" -> {
        System.out.println("child exited with " + startJvm("forked", port).waitFor());
        serveSocket(port);
      }
      case "forked" -> System.exit(startJvm("threads", port).waitFor());
      case "threads" ->
          System.exit(
              Thread.getAllStackTraces().keySet().stream()
                      .anyMatch(thread -> thread.getName().startsWith("mesh-"))
                  ? 1
                  : 0);
      case "stubborn" -> {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> awaitFile(signals.resolve("go"))));
        serveSocket(port);
      }
      default -> {
        System.setProperty("java.util.logging.manager", OwnLogManager.class.getName());
        System.out.println(LogManager.getLogManager().getClass().getSimpleName());
        new Thread(() -> Integer.parseInt("seven"), "worker").start();
        new CountDownLatch(1).await();
      }
    }
  }

  private static long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  /** Starts this class with the options and the environment of this JVM. */
  private static Process startJvm(String kind, int port) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(PlainApplication.class.getName(), kind, "" + port, signals.toString()));
    return new ProcessBuilder(command).inheritIO().start();
  }

  static void awaitFile(Path file) {
    while (!Files.exists(file)) {
      LockSupport.parkNanos(10_000_000);
    }
  }

  static int healthStatus(Path signals) {
    return Files.exists(signals.resolve("sick")) ? 503 : 200;
  }

  private static int status(String path) {
    if (path.equals("/slow")) {
      System.out.println("slow");
      awaitFile(signals.resolve("go"));
    }
    return path.equals("/health") ? healthStatus(signals) : 200;
  }

  private static void serveSocket(int port) throws IOException {
    try (ServerSocket server = new ServerSocket(port)) {
      System.out.println("port " + server.getLocalPort());
      accept(server);
    }
  }

  private static void accept(ServerSocket server) {
    try {
      while (true) {
        Socket client = server.accept();
        new Thread(() -> answer(client)).start();
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Binds two sockets with {@code SO_REUSEPORT}, and tries a third one without it. */
  private static void serveTwice(int port) throws IOException {
    List<ServerSocket> servers = List.of(new ServerSocket(), new ServerSocket());
    for (ServerSocket server : servers) {
      server.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(new InetSocketAddress(port));
    }
    try {
      new ServerSocket(port).close();
    } catch (BindException taken) {
      System.out.println("the third is refused");
    }
    servers.forEach(server -> new Thread(() -> accept(server)).start());
  }

  /**
   * Answers one client with the file {@code response}, without blocking and through a small buffer.
   */
  private static void serveNarrowly(int port) throws IOException {
    String response = Files.readString(signals.resolve("response"));
    try (ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(port));
        SocketChannel client = server.accept().setOption(StandardSocketOptions.SO_SNDBUF, 1)) {
      while (client.socket().getInputStream().readNBytes(SLOW.length()).length > 0) {
        status("/slow");
        client.configureBlocking(false);
        ByteBuffer unsent = StandardCharsets.UTF_8.encode(response);
        while (client.write(unsent) == 0 || unsent.hasRemaining()) {
          System.out.println("full");
          LockSupport.parkNanos(10_000_000);
        }
        client.configureBlocking(true);
      }
      System.out.println("disconnected");
    }
  }

  private static void answer(Socket client) {
    try (client) {
      BufferedReader request =
          new BufferedReader(
              new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
      String first = request.readLine();
      if (first != null) {
        request.lines().takeWhile(line -> !line.isEmpty()).forEach(header -> {});
        String response = "HTTP/1.1 " + status(first.split(" ", -1)[1]) + " -\r\n\r\n" + PID;
        client.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException | UncheckedIOException gone) {
      // A test that only looks whether the port is open may reset its connection.
    }
  }

  /** Serves the file {@code body} to one connection after the other. */
  private static void serveChannel(int port) throws IOException {
    try (ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(port));
        FileChannel body = FileChannel.open(signals.resolve("body"))) {
      while (true) {
        try (SocketChannel client = server.accept()) {
          BufferedReader request =
              new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
          for (String first = request.readLine(); first != null; first = request.readLine()) {
            if (!first.startsWith("PROXY ")) {
              request.lines().takeWhile(line -> !line.isEmpty()).forEach(header -> {});
              send(body, first, client);
            }
          }
        }
      }
    }
  }

  /** Sends one half with the head in a gathering write, and the other with {@code sendfile}. */
  private static void send(FileChannel body, String request, SocketChannel client)
      throws IOException {
    String head =
        "HTTP/1.1 %s -\r\nConnection: keep-alive\r\nContent-Length: %s\r\n\r\n"
            .formatted(request.contains("/fail") ? 500 : 200, body.size());
    long sent = request.startsWith("HEAD") ? 0 : body.size() / 2;
    client.write(
        new ByteBuffer[] {
          StandardCharsets.UTF_8.encode(head), body.map(MapMode.READ_ONLY, 0, sent)
        });
    if (request.contains("/pause")) {
      awaitFile(signals.resolve("go"));
    }
    while (sent > 0 && sent < body.size()) {
      sent += body.transferTo(sent, body.size() - sent, client);
    }
  }

  private static void serveSelector(int port) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress(port), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestMethod().equals("PUT")) {
            System.out.println("put " + exchange.getRequestBody().readAllBytes().length);
          }
          byte[] body = Long.toString(PID).getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(status(exchange.getRequestURI().getPath()), body.length);
          if (exchange.getRequestURI().getPath().equals("/pause")) {
            exchange.getResponseBody().flush();
            status("/slow");
          }
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    System.out.println("port " + server.getAddress().getPort());
  }
}
