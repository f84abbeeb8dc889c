package dev.vertxmesh.serving;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PortBookingsTest {

  private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

  @Test
  @DisplayName(
      "A port that another JVM has booked is shared with its mesh only, until that JVM dies")
  void acrossProcesses() throws Exception {
    try (ServerSocket reserved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = reserved.getLocalPort();
      Process holder =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                  "-cp",
                  System.getProperty("java.class.path"),
                  Holder.class.getName(),
                  Integer.toString(port))
              .redirectErrorStream(true)
              .start();
      try {
        assertThat(
                holder.inputReader().lines().filter(line -> line.startsWith("booked")).findFirst())
            .contains("booked: true");
        assertThat(PortBookings.book(TEMPORARY, port, "blog")).isFalse();
        assertThat(PortBookings.describeHolder(port)).isEqualTo("; shop uses that port");
        assertThat(PortBookings.book(TEMPORARY, port, "shop")).isTrue();
        assertThat(PortBookings.describeHolder(port)).isEmpty();
        PortBookings.release(port);
      } finally {
        holder.destroyForcibly().waitFor();
      }
      assertThat(PortBookings.book(TEMPORARY, port, "blog")).isTrue();
      PortBookings.release(port);
    }
  }

  /** Books a port for "shop" until its input closes. */
  static final class Holder {
    private Holder() {}

    public static void main(String[] arguments) throws IOException {
      System.out.println(
          "booked: " + PortBookings.book(TEMPORARY, Integer.parseInt(arguments[0]), "shop"));
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }
}
