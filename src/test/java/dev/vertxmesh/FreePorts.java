package dev.vertxmesh;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Ports for servers that a test starts later. They are below the ephemeral range, where the kernel
 * may give a free port to another socket at any moment. A foreign server among the ports of a
 * cluster would also delay each join.
 */
public final class FreePorts {

  private static final BitSet GIVEN = new BitSet();

  private FreePorts() {}

  public static int one() {
    return firstOf(1);
  }

  /** The first of {@code count} consecutive ports, none of which this JVM was given before. */
  public static synchronized int firstOf(int count) {
    int first =
        ThreadLocalRandom.current()
            .ints(10_000, 30_000)
            .filter(port -> IntStream.range(port, port + count).allMatch(FreePorts::isFree))
            .findFirst()
            .orElseThrow();
    GIVEN.set(first, first + count);
    return first;
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port)) {
      return socket.isBound() && !GIVEN.get(port);
    } catch (IOException taken) {
      return false;
    }
  }
}
