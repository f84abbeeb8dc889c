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
 *
 * <p>Each test JVM of a build has a range of its own, so no two of them choose the same free port.
 */
public final class FreePorts {

  private static final int RANGES = 8;
  private static final int RANGE_SIZE = 2_500;

  /** A few hundred scattered ports leave no gap for a block, so they spare the end of the range. */
  private static final int RESERVED_FOR_BLOCKS = 600;

  private static final int MIN_BLOCK = 5;

  /** Maven numbers its forks. A JVM outside of a build chooses its range by its pid. */
  private static final int FORK =
      Integer.getInteger("test.fork", (int) ProcessHandle.current().pid());

  private static final int FIRST = 10_000 + (FORK % RANGES) * RANGE_SIZE;
  private static final BitSet GIVEN = new BitSet();

  private FreePorts() {}

  public static int one() {
    return firstOf(1);
  }

  /** The first of {@code count} consecutive ports, none of which this JVM was given before. */
  public static synchronized int firstOf(int count) {
    int size = count < MIN_BLOCK ? RANGE_SIZE - RESERVED_FOR_BLOCKS : RANGE_SIZE;
    int first =
        ThreadLocalRandom.current()
            .ints(RANGE_SIZE, FIRST, FIRST + size - count)
            .filter(port -> IntStream.range(port, port + count).allMatch(FreePorts::isFree))
            .findFirst()
            .orElseThrow(
                () ->
                    new IllegalStateException(
                        "no " + count + " consecutive ports are free in the range from " + FIRST));
    GIVEN.set(first, first + count);
    return first;
  }

  /** Lets a port be given again, for a test that would otherwise use up the range. */
  public static synchronized void release(int port) {
    GIVEN.clear(port);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port)) {
      return socket.isBound() && !GIVEN.get(port);
    } catch (IOException taken) {
      return false;
    }
  }
}
