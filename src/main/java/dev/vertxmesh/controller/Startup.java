package dev.vertxmesh.controller;

import dev.vertxmesh.controller.loop.CurrentMesh;
import dev.vertxmesh.controller.loop.StartupBarrier;
import dev.vertxmesh.controller.member.MemberSteps;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.reconciler.Change.Reason;
import io.vertx.core.Future;
import java.util.Optional;

/** The order in which a spawn starts the ranks, and lets the mesh count as running. */
interface Startup {

  static Startup of(CurrentMesh mesh, PlanLoop loop, MemberSteps steps, StartupBarrier barrier) {
    return mesh.scope().isOffered()
        ? new MeshFirst(mesh, loop, steps, barrier)
        : new RanksFirst(mesh, barrier);
  }

  void onStored();

  void onPrepared();

  /** Why the mesh counts as running. */
  String reason();

  /** Completes once the spawn may succeed. */
  Future<Void> onRunning();

  /** The mesh runs once all its ranks do, so a failed start fails the spawn. */
  record RanksFirst(CurrentMesh mesh, StartupBarrier barrier) implements Startup {

    @Override
    public void onStored() {
      mesh.holdBack(Optional.empty());
    }

    @Override
    public void onPrepared() {
      barrier.prepared();
    }

    @Override
    public String reason() {
      return "all ranks run";
    }

    @Override
    public Future<Void> onRunning() {
      return Future.succeededFuture();
    }
  }

  /** An offered mesh runs before its ranks do, so a failed start is retried like any failure. */
  record MeshFirst(CurrentMesh mesh, PlanLoop loop, MemberSteps steps, StartupBarrier barrier)
      implements Startup {

    @Override
    public void onStored() {}

    @Override
    public void onPrepared() {
      barrier.pass();
    }

    @Override
    public String reason() {
      return "it is offered";
    }

    /** Only a supervised verticle is waited for, until its first attempt is over. */
    @Override
    public Future<Void> onRunning() {
      mesh.holdBack(Optional.empty());
      loop.run();
      return mesh.policy().direct()
          ? Future.succeededFuture()
          : loop.await(
                  any -> mesh.ranks(slot -> slot.is(Reason.SPAWN)).isEmpty(), steps.startLimit())
              .mapEmpty();
    }
  }
}
