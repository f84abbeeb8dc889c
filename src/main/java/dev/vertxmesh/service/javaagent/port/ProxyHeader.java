package dev.vertxmesh.service.javaagent.port;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the header of the PROXY protocol, with which a load balancer may begin a connection to name
 * its client. Version 1 is a line of text, and version 2 is binary.
 */
final class ProxyHeader {

  private static final String TEXT = "PROXY ";
  private static final String BINARY = "\r\n\r\n\0\r\nQUIT\n";
  private static final int MAX_TEXT_BYTES = 107;
  private static final Pattern TCP =
      Pattern.compile("PROXY TCP[46] ([\\p{XDigit}:.]+) \\S+ (\\d{1,5}) \\d+\r\n");

  // Positions and values in version 2
  private static final int COMMAND_AT = 12;
  private static final int FAMILY_AT = 13;
  private static final int LENGTH_AT = 14;
  private static final int ADDRESSES_AT = 16;
  private static final int RELAYED = 0x21;
  private static final int TCP4 = 0x11;
  private static final int TCP6 = 0x21;

  /** The first bytes; the extensions of a long binary header are only counted. */
  private final StringBuilder taken = new StringBuilder();

  private int length;
  private boolean binary;

  /** Consumes a byte, unless it shows that the connection has no such header. */
  boolean take(byte next) {
    binary |= length == 0 && next == BINARY.charAt(0);
    String signature = binary ? BINARY : TEXT;
    boolean fits =
        length < signature.length()
            ? next == signature.charAt(length)
            : binary || length < MAX_TEXT_BYTES;
    if (fits && length++ < MAX_TEXT_BYTES) {
      taken.append((char) Byte.toUnsignedInt(next));
    }
    return fits;
  }

  /** The bytes that were consumed before {@link #take} refused one. */
  byte[] taken() {
    return taken.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  boolean isComplete() {
    return binary
        ? length >= ADDRESSES_AT && length == ADDRESSES_AT + shortAt(LENGTH_AT)
        : length > 0 && taken.charAt(length - 1) == '\n';
  }

  /** The client that a complete header names. A load balancer's own health check names none. */
  Optional<InetSocketAddress> client() {
    try {
      return binary ? binaryClient() : textClient();
    } catch (UnknownHostException | IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  private Optional<InetSocketAddress> textClient() throws UnknownHostException {
    Matcher line = TCP.matcher(taken);
    if (!line.matches()) {
      return Optional.empty();
    }
    // In brackets, a malformed address is refused instead of being looked up in the DNS.
    String literal = (line.group(1).contains(":") ? "[" : "[::ffff:") + line.group(1) + "]";
    return Optional.of(
        new InetSocketAddress(
            InetAddress.getAllByName(literal)[0], Integer.parseInt(line.group(2))));
  }

  private Optional<InetSocketAddress> binaryClient() throws UnknownHostException {
    int size =
        switch (taken.charAt(FAMILY_AT)) {
          case TCP4 -> 4;
          case TCP6 -> 16;
          default -> 0;
        };
    int portAt = ADDRESSES_AT + 2 * size;
    if (taken.charAt(COMMAND_AT) != RELAYED || size == 0 || length < portAt + Short.BYTES) {
      return Optional.empty();
    }
    byte[] address = Arrays.copyOfRange(taken(), ADDRESSES_AT, ADDRESSES_AT + size);
    return Optional.of(new InetSocketAddress(InetAddress.getByAddress(address), shortAt(portAt)));
  }

  private int shortAt(int position) {
    return (taken.charAt(position) << Byte.SIZE) | taken.charAt(position + 1);
  }
}
