package dev.vertxmesh.real;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;

/**
 * A client that greets the ports of a host in each of its protocols, and prints those in which it
 * was answered. It needs only the JDK, because another user cannot read the test's class path.
 */
final class PortProbe {

  private static final int TIMEOUT_MILLISECONDS = 10_000;

  private PortProbe() {}

  /** The arguments are an address, and the ports of Hazelcast, the event bus and the HTTP API. */
  public static void main(String[] arguments) {
    Set<String> answered = new TreeSet<>();
    if (answers(arguments[0], arguments[1], bytes("HZC"), bytes("HZC"))) {
      answered.add("hazelcast");
    }
    if (answers(arguments[0], arguments[2], ping(), new byte[] {1})) {
      answered.add("bus");
    }
    String request = "GET /api/v1/hosts HTTP/1.1\r\nHost: localhost\r\n\r\n";
    if (answers(arguments[0], arguments[3], bytes(request), bytes("HTTP/1.1 200"))) {
      answered.add("api");
    }
    System.out.println(answered);
  }

  /** A message with the codec of pings, a sender and no headers. */
  private static byte[] ping() {
    ByteBuffer frame = ByteBuffer.allocate(32).putInt(28);
    frame.put(new byte[] {1, 1, 0}).putInt(4).put(bytes("ping")).putInt(0);
    return frame.putInt(0).putInt(1).put(bytes("x")).putInt(4).array();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static boolean answers(String address, String port, byte[] greeting, byte[] expected) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address, Integer.parseInt(port)), TIMEOUT_MILLISECONDS);
      socket.setSoTimeout(TIMEOUT_MILLISECONDS);
      socket.getOutputStream().write(greeting);
      return Arrays.equals(socket.getInputStream().readNBytes(expected.length), expected);
    } catch (IOException refused) {
      return false;
    }
  }
}
