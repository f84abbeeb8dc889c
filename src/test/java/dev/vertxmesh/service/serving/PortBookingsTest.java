package dev.vertxmesh.service.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortBookingsTest {

  private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

  private final List<Process> holders = new ArrayList<>();

  @AfterEach
  void killHolders() {
    holders.forEach(Process::destroyForcibly);
  }

  @Test
  @DisplayName(
      "A port that another JVM has booked is shared with its mesh only, until that JVM dies")
  void acrossProcesses() throws Exception {
    try (ServerSocket reserved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = reserved.getLocalPort();
      Process holder = start(List.of(), TEMPORARY, port, "shop");
      try {
        assertThat(hasBooked(holder)).isTrue();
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

  @Test
  @Tag("slow")
  void networkNamespacesAreIndependent(@TempDir Path temporary) throws Exception {
    assumeTrue(Lan.isPermitted(), "a network namespace needs root and the command ip");
    int port = FreePorts.one();
    assertThat(hasBooked(start(List.of("unshare", "--net"), temporary, port, "shop"))).isTrue();
    assertThat(hasBooked(start(List.of(), temporary, port, "blog"))).isTrue();
    assertThat(PortBookings.book(temporary, port, "shop")).isFalse();

    try (ServerSocket ofBlog = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertThat(PortBookings.book(temporary, ofBlog.getLocalPort(), "blog")).isTrue();
      PortBookings.release(port);
    }
  }

  private Process start(List<String> prefix, Path temporary, int port, String group)
      throws IOException {
    List<String> command = new ArrayList<>(prefix);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Holder.class.getName()));
    command.addAll(List.of(temporary.toString(), Integer.toString(port), group));
    Process holder = new ProcessBuilder(command).redirectErrorStream(true).start();
    holders.add(holder);
    return holder;
  }

  private static boolean hasBooked(Process holder) {
    return holder
        .inputReader()
        .lines()
        .filter(line -> line.startsWith("booked"))
        .findFirst()
        .orElseThrow()
        .endsWith("true");
  }

  /** Books a port until its input closes. */
  static final class Holder {
    private Holder() {}

    public static void main(String[] arguments) throws IOException {
      System.out.println(
          "booked: "
              + PortBookings.book(
                  Path.of(arguments[0]), Integer.parseInt(arguments[1]), arguments[2]));
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }
}
