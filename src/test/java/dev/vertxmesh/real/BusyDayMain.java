package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.real.RealActors.Obedient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A host that serves HTTP, its procs, and a client, which do once what they are there for. A {@link
 * Sleeper} runs in this JVM and in each proc; all three have told of it before one is killed.
 */
public final class BusyDayMain {

  private BusyDayMain() {}

  /**
   * Runs it.
   *
   * @param arguments one: the directory of the host
   */
  public static void main(String[] arguments) {
    try (WatchedHost host = new WatchedHost(Path.of(arguments[0]), Map.of())) {
      Mesh mesh = host.mesh();
      ProcMesh procs =
          await(mesh.spawn(1, ProcSpec.named("workers").perHost(Extent.of("procs", 2))));
      Promise<MeshEvent> procEnded = Promise.promise();
      await(procs.subscribe(procEnded::tryComplete));
      work(mesh, procs);
      await(procs.spawn(ActorSpec.of("sleepers", Sleeper.class)));
      await(host.node().vertx().deployVerticle(new Sleeper()));
      List.of("/metrics", "/api/v1/hosts", "/api/v1/meshes", "/health/ready").forEach(host::get);
      EventLoopGuard.awaitWritten(Sleeper.PROBE, 3);
      ProcessList.kill(await(mesh.procList()).get(0).pid());
      await(procEnded.future());
      await(procs.stop("the day is over"));
    }
    System.exit(0);
  }

  private static void work(Mesh mesh, ProcMesh procs) {
    ActorMesh actors =
        await(procs.spawn(ActorSpec.of("scores", Obedient.class).perProc(Extent.of("each", 20))));
    Promise<MeshEvent> actorEnded = Promise.promise();
    await(actors.subscribe(actorEnded::tryComplete));
    await(actors.ask("who"));
    await(actors.cast("silent"));
    await(actors.cast(Ranks.of(3), "throw"));
    await(actorEnded.future());
    await(actors.state());
    await(procs.logs(0).tail(LogStream.OUT, 10));
    await(Future.all(mesh.list(), mesh.hostList(), mesh.procList()));
    await(actors.stop("enough"));
  }

  /** Blocks its loop briefly as it starts, in a task that a thread pool runs in the caller. */
  public static final class Sleeper extends VerticleBase {

    /** How a stack names its blocking call. */
    static final String PROBE = Sleeper.class.getName() + ".start";

    @Override
    public Future<?> start() throws Exception {
      ThreadPoolExecutor rejecting =
          new ThreadPoolExecutor(
              0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), (task, pool) -> task.run());
      rejecting.shutdown();
      boolean woken =
          rejecting.submit(() -> new CountDownLatch(1).await(300, TimeUnit.MILLISECONDS)).get();
      return woken ? Future.failedFuture("nobody wakes it") : Future.succeededFuture();
    }
  }
}
