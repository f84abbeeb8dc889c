package dev.vertxmesh.real.application;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.vertxmesh.platform.machine.Interfaces;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/** A DNS server for the machines of a test, which may give each of them another answer. */
final class NameServer implements AutoCloseable {

  private static final int HEADER = 12;
  private static final short TYPE_A = 1;
  private static final short TYPE_AAAA = 28;
  private static final short ANSWER = (short) 0x8580;
  private static final short UNKNOWN_NAME = ANSWER | 3;
  private static final short NAME_OF_QUESTION = (short) (0xc000 | HEADER);

  private final Vertx vertx = Vertx.vertx();
  private final BiFunction<String, String, List<String>> zone;

  /** {@code zone} takes the address of a client and a name, and returns the name's addresses. */
  NameServer(String address, BiFunction<String, String, List<String>> zone) {
    this.zone = zone;
    DatagramSocket socket = vertx.createDatagramSocket();
    socket
        .handler(
            query -> {
              String client = query.sender().host();
              socket.send(answer(client, query.data()), query.sender().port(), client);
            })
        .listen(53, address)
        .await();
  }

  private Buffer answer(String client, Buffer query) {
    List<String> labels = new ArrayList<>();
    int end = HEADER;
    for (int length = query.getByte(end); length > 0; length = query.getByte(end)) {
      labels.add(new String(query.getBytes(end + 1, end + 1 + length), US_ASCII));
      end += 1 + length;
    }
    short type = query.getShort(end + 1);
    List<String> all = zone.apply(client, String.join(".", labels));
    List<byte[]> found =
        all.stream()
            .map(literal -> Interfaces.all(literal).get(0).getAddress())
            .filter(bytes -> type == (bytes.length == 4 ? TYPE_A : TYPE_AAAA))
            .toList();
    Buffer answer =
        query
            .getBuffer(0, end + 5)
            .setShort(2, all.isEmpty() ? UNKNOWN_NAME : ANSWER)
            .setShort(6, (short) found.size())
            .setInt(8, 0);
    for (byte[] bytes : found) {
      answer.appendShort(NAME_OF_QUESTION).appendShort(type).appendShort((short) 1).appendInt(0);
      answer.appendShort((short) bytes.length).appendBytes(bytes);
    }
    return answer;
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
