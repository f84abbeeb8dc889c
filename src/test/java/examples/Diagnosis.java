package examples;

// tag::diagnosis[]
import dev.vertxmesh.Mesh;
import io.vertx.core.Future;

final class Diagnosis {
  static Future<String> of(Mesh mesh) {
    return Future.future(mesh.readiness()).map("ready").otherwise(Throwable::getMessage);
  }
}
// end::diagnosis[]
