package dev.vertxmesh.runtime.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("Identifying the user of a loopback connection")
class PeerUserTest {

  @ParameterizedTest
  @CsvSource({"127.0.0.1, 127.0.0.1", "::1, ::1", "0.0.0.0, 127.0.0.1", "::, 127.0.0.1"})
  @DisplayName("a connection of this user is recognized on each kind of address, until it closes")
  void own(String listens, String connects) throws IOException {
    InetSocketAddress client;
    InetSocketAddress server;
    try (ServerSocket listening = new ServerSocket(0, 1, InetAddress.getByName(listens))) {
      server = new InetSocketAddress(connects, listening.getLocalPort());
      assertThat(PeerUser.listensAt(server)).isTrue();
      try (Socket socket = new Socket(server.getAddress(), server.getPort())) {
        client = (InetSocketAddress) socket.getLocalSocketAddress();
        assertThat(PeerUser.hasConnected(server, client).toCompletableFuture().join()).isTrue();
      }
    }
    assertThat(PeerUser.hasConnected(server, client).toCompletableFuture().join()).isFalse();
    assertThat(PeerUser.listensAt(server)).isFalse();
  }

  @Test
  @SuppressWarnings("LockOnNonEnclosingClassLiteral")
  @DisplayName(
      "concurrent lookups share one read of the socket table, and later ones read it again")
  void together() {
    CompletableFuture<Set<String>> first;
    synchronized (PeerUser.class) {
      first = PeerUser.sockets();
      assertThat(PeerUser.sockets()).isSameAs(first);
    }
    first.join();
    assertThat(PeerUser.sockets()).isNotSameAs(first);
  }
}
