package dev.vertxmesh.availability;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;

/** One connection to an {@link Echo}. Unlike an HTTP library, it never reconnects or retries. */
final class EchoClient implements AutoCloseable {

  private static final String LENGTH = "content-length: ";

  private final Socket socket;
  private final BufferedReader in;

  EchoClient(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(20_000);
    in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
  }

  static String postOnce(int port, String body) throws IOException {
    try (EchoClient client = new EchoClient(port)) {
      return client.post(body);
    }
  }

  static String request(String body) {
    return "POST / HTTP/1.1\r\nhost: echo\r\n" + LENGTH + body.length() + "\r\n\r\n" + body;
  }

  String post(String body) throws IOException {
    write(request(body));
    return response();
  }

  void write(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(US_ASCII));
  }

  String response() throws IOException {
    String status = line();
    if (!status.equals("HTTP/1.1 200 OK")) {
      throw new IOException(status);
    }
    int length = 0;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.startsWith(LENGTH)) {
        length = Integer.parseInt(header.substring(LENGTH.length()));
      }
    }
    StringBuilder body = new StringBuilder();
    while (body.length() < length) {
      body.append((char) in.read());
    }
    return body.toString();
  }

  String line() throws IOException {
    String line = in.readLine();
    if (line == null) {
      throw new EOFException("the server has closed the connection");
    }
    return line;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
