package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hazelcast.cluster.Address;
import com.hazelcast.cluster.Member;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.internal.server.ServerConnection;
import com.hazelcast.internal.server.ServerConnectionManager;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Membership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemberSuspicionTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  @DisplayName("A JVM that has exited is removed for that reason, and not for missing heartbeats")
  void namesTheExitAsTheReason() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Member other = MemberChannel.nodeOf(cluster.node(1)).getLocalMember();
      ServerConnection connection =
          MemberChannel.nodeOf(cluster.node(0))
              .getServer()
              .getConnectionManager(EndpointQualifier.MEMBER)
              .get(other.getAddress());

      new MemberSuspicion(cluster.node(0), Membership.NODE_ATTRIBUTE)
          .suspect(other.getAttribute(Membership.NODE_ATTRIBUTE));

      // Hazelcast logs the reason with which it closes the connection.
      assertThat(await().atMost(LIMIT).until(connection::getCloseReason, Objects::nonNull))
          .isEqualTo("its process has terminated");
    }
  }

  @Test
  @DisplayName("A connection to a frozen JVM is closed, and the one to a member stays open")
  void closesUnansweredConnections() throws IOException {
    try (TestCluster cluster = TestCluster.of(2);
        ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      MemberSuspicion suspicion = new MemberSuspicion(cluster.node(0), Membership.NODE_ATTRIBUTE);
      ServerConnectionManager connections =
          MemberChannel.nodeOf(cluster.node(0))
              .getServer()
              .getConnectionManager(EndpointQualifier.MEMBER);
      ServerConnection member =
          connections.get(MemberChannel.nodeOf(cluster.node(1)).getThisAddress());
      Address address = new Address(frozen.getInetAddress(), frozen.getLocalPort());
      connections.getOrConnect(address);
      ServerConnection unanswered =
          await()
              .atMost(LIMIT)
              .until(
                  () ->
                      connections.getConnections().stream()
                          .filter(one -> address.equals(one.getRemoteAddress()))
                          .findAny()
                          .orElse(null),
                  Objects::nonNull);

      suspicion.closeUnansweredConnections();
      suspicion.closeUnansweredConnections();

      await().atMost(LIMIT).until(() -> !unanswered.isAlive());
      assertThat(member.isAlive()).isTrue();
    }
  }
}
