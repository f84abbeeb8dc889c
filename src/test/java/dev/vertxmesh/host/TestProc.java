package dev.vertxmesh.host;

import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.runtime.process.ControlSocket;
import dev.vertxmesh.runtime.process.ProcessGroup;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * A proc for tests: speaks the lifeline, and ends, or complains of a hang, when the test tells it
 * so over a socket. Its arguments: its id, how to behave, and the port of the test.
 */
public final class TestProc {

  private static final CountDownLatch NEVER = new CountDownLatch(1);

  private TestProc() {}

  public static void main(String[] arguments) throws Exception {
    String id = arguments[0];
    String behaviour = arguments[1];
    ControlSocket lifeline =
        ControlSocket.fromEnvironment(
                System.getenv(),
                Duration.ofMillis(20),
                message -> obey(behaviour, message),
                ProcessGroup::killOwnGroup)
            .orElseThrow();
    System.err.println("proc " + id + " is here");
    switch (behaviour) {
      case "ready", "obedient" -> lifeline.send(Verb.READY, "");
      case "deaf" -> {
        Runtime.getRuntime().addShutdownHook(new Thread(TestProc::waitForEver));
        lifeline.send(Verb.READY, "");
      }
      case "silent" -> {}
      case "greedy" -> System.err.println(new long[Integer.MAX_VALUE].length);
      default -> throw new IllegalArgumentException("What is " + behaviour + "?");
    }
    try (Socket socket =
            new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[2]));
        BufferedReader commands =
            new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))) {
      socket.getOutputStream().write((id + "\n").getBytes(StandardCharsets.UTF_8));
      String command = commands.readLine();
      while (command.startsWith("{")) {
        lifeline.send(Verb.HANG, command);
        command = commands.readLine();
      }
      int code = Integer.parseInt(command);
      lifeline.send(Verb.LAST_WORDS, "told to exit");
      lifeline.flush(Duration.ofSeconds(10));
      Runtime.getRuntime().halt(code);
    }
  }

  private static void obey(String behaviour, ControlMessage message) {
    if (behaviour.equals("obedient") && message.verb() == Verb.STOP) {
      Runtime.getRuntime().halt(0);
    }
  }

  private static void waitForEver() {
    try {
      NEVER.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
