package examples;

// tag::throttle[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;

final class Throttle extends VerticleBase {
  interface Permits {
    Future<Boolean> tryAcquire();
  }

  private long used;

  static Future<Permits> deploy(Mesh mesh) {
    return mesh.singleton("throttle", Throttle::new).map(handle -> handle.proxy(Permits.class));
  }

  @Override
  public Future<?> start() {
    vertx.setPeriodic(60_000, tick -> used = 0);
    return MeshContext.of(context).serve(Permits.class, this::tryAcquire);
  }

  private Future<Boolean> tryAcquire() {
    return Future.succeededFuture(++used <= 100);
  }
}
// end::throttle[]
