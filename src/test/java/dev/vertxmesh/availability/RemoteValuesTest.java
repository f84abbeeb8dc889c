package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The values of typed calls between two nodes of a cluster. */
@Tag("slow")
@Timeout(120)
class RemoteValuesTest {

  sealed interface Receipt {}

  record Stored(int bytes) implements Receipt {}

  interface Uploads {
    Future<Receipt> store(byte[] content);
  }

  static final class UploadsVerticle extends VerticleBase {
    @Override
    public Future<?> start() {
      return MeshContext.of(context)
          .serve(Uploads.class, content -> Future.succeededFuture(new Stored(content.length)));
    }
  }

  @Test
  void largeArgumentAndSealedResultArriveFromEachNode() {
    List<Vertx> nodes = OwnVertx.cluster(2);
    try {
      byte[] content = new byte[16 << 20];
      for (Vertx node : nodes) {
        Uploads uploads =
            Mesh.create(node)
                .singleton("uploads", UploadsVerticle::new)
                .await()
                .proxy(Uploads.class);

        assertThat(uploads.store(content).await()).isEqualTo(new Stored(content.length));
      }
    } finally {
      nodes.forEach(node -> node.close().await());
    }
  }
}
