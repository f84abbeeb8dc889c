package dev.vertxmesh.runtime.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * A process that passes on all that it gets to a port of this machine, and back. As another user it
 * makes a stranger of whoever goes through it.
 */
public final class Relay implements AutoCloseable {

  private static final String NOBODY = "65534";

  private final Process process;
  private final int port;

  private Relay(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  /** Whether this JVM may start processes of other users. */
  public static boolean canBeStranger() {
    return System.getProperty("user.name").equals("root")
        && Files.exists(Path.of("/usr/bin/setpriv"));
  }

  /** Starts one; a stranger may not be able to read the test's class path. */
  public static Relay to(int target, boolean stranger, Path directory) throws IOException {
    Path classes = directory.resolve("relay");
    Path copy = classes.resolve(Relay.class.getName().replace('.', '/') + ".class");
    Files.createDirectories(copy.getParent());
    try (InputStream code = Relay.class.getResourceAsStream("Relay.class")) {
      Files.write(copy, code.readAllBytes());
    }
    List<String> command = new ArrayList<>();
    if (stranger) {
      command.addAll(List.of("setpriv", "--reuid", NOBODY, "--regid", NOBODY, "--clear-groups"));
    }
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    command.addAll(List.of(java, "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-cp"));
    command.addAll(List.of(classes.toString(), Relay.class.getName(), Integer.toString(target)));
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    BufferedReader output = process.inputReader();
    return new Relay(process, Integer.parseInt(output.readLine()));
  }

  public int port() {
    return port;
  }

  /** Ends with its input, and so with the test. */
  public static void main(String[] target) throws IOException {
    InetAddress here = InetAddress.getLoopbackAddress();
    ServerSocket server = new ServerSocket(0, 0, here);
    start(
        () -> {
          while (true) {
            Socket client = server.accept();
            Socket there = new Socket(here, Integer.parseInt(target[0]));
            start(() -> pass(client, there));
            start(() -> pass(there, client));
          }
        });
    System.out.println(server.getLocalPort());
    System.in.read();
    System.exit(0);
  }

  private static Void pass(Socket from, Socket to) throws IOException {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    }
    return null;
  }

  private static void start(Callable<Void> work) {
    new Thread(
            () -> {
              try {
                work.call();
              } catch (Exception ended) {
                Thread.currentThread().interrupt();
              }
            })
        .start();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
