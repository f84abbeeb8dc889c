package examples;

// tag::average[]
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;

final class Average extends VerticleBase {
  private long count;
  private long sum;

  static Future<ActorMesh> deploy(Mesh mesh) {
    return mesh.supervise("average", Average::new);
  }

  @Override
  public Future<?> start() {
    return vertx.eventBus().localConsumer("readings", this::add).completion();
  }

  private void add(Message<String> reading) {
    count++;
    sum += Long.parseLong(reading.body()); // If this throws, the count is wrong.
    reading.reply(sum / count);
  }
}
// end::average[]
