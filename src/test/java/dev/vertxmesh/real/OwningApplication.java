package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.ControllerVerticle;
import dev.vertxmesh.HostMeshController;
import dev.vertxmesh.HostSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshHandle;
import dev.vertxmesh.ProcMeshController;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.real.RealActors.Diarist;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * An application that owns one stop-first {@link Diarist}, and the proc mesh below it. Its
 * configuration has the {@code name}, the {@code diary}, the {@code lease-ms}, and a {@code host}
 * or an external {@code proc}. With {@code verticles} it deploys the three controllers itself.
 */
public final class OwningApplication extends VerticleBase {

  static final String OWNS = "owns its meshes";

  private static final Duration POLL = Duration.ofSeconds(2);

  static JsonObject config(String name, Path diary, Duration lease) {
    return JsonObject.of(
        "name", name, RealActors.DIARY, diary.toString(), "lease-ms", lease.toMillis());
  }

  /** Asserts that so many instances have started, and each but the last stopped before the next. */
  static void assertRanInTurn(Path diary, int instances) {
    List<String> expected = new ArrayList<>(List.of(RealActors.STARTED + 0));
    for (int later = 1; later < instances; later++) {
      expected.addAll(List.of(RealActors.STOPPED + 0, RealActors.STARTED + 0));
    }
    assertThat(diary).content().isEqualToIgnoringNewLines(String.join("", expected));
  }

  @Override
  public Future<?> start() {
    String name = config().getString("name");
    Duration lease = Duration.ofMillis(config().getLong("lease-ms"));
    ProcSpec procs =
        ProcSpec.named(name + "-procs").lease(lease).poll(POLL).restart(Restart.always());
    ActorSpec actors =
        ActorSpec.of(name, Diarist.class)
            .config(config())
            .lease(lease)
            .poll(POLL)
            .restart(Restart.always());
    return spawn(name, procs, actors).onSuccess(spawned -> System.out.println(OWNS));
  }

  private Future<?> spawn(String name, ProcSpec procs, ActorSpec actors) {
    Mesh mesh = Mesh.create(vertx);
    if (config().containsKey("proc")) {
      return mesh.procs(name + "-procs", config().getString("proc"))
          .compose(pool -> pool.spawn(actors));
    }
    HostSpec hosts = HostSpec.of(config().getString("host")).named(name + "-hosts");
    if (config().getBoolean("verticles", false)) {
      return deploy(new HostMeshController(hosts))
          .compose(rack -> deploy(new ProcMeshController(rack, procs)))
          .compose(pool -> deploy(new ActorMeshController(pool, actors)));
    }
    return mesh.hosts(hosts).compose(rack -> rack.spawn(procs)).compose(pool -> pool.spawn(actors));
  }

  private <M extends MeshHandle<M>> Future<M> deploy(ControllerVerticle<M> controller) {
    return vertx.deployVerticle(controller).map(deployed -> controller.mesh());
  }
}
