package examples.tutorial;

// tag::tutorial-test[]
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.vertxmesh.Mesh;
import io.vertx.core.Vertx;
import io.vertx.ext.web.client.WebClient;
import io.vertx.junit5.VertxExtension;
import java.io.IOException;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class WebTest {
  @Test
  void badRequestHarmsNobody(Vertx vertx) throws IOException {
    int port = freePort();
    Mesh.create(vertx).deployVerticle(() -> new Web(port)).await();
    WebClient client = WebClient.create(vertx);

    assertEquals(500, client.get(port, "localhost", "/?n=many").send().await().statusCode());
    assertEquals("42", client.get(port, "localhost", "/?n=21").send().await().bodyAsString());
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }
}
// end::tutorial-test[]
