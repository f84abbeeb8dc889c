package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.EventLoopShares;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The one Vert.x deployment in which all actors of a call of {@code Mesh.deployVerticle} run.
 *
 * <p>Vert.x deploys a slot in place of each verticle, so the id, the options, the parent and the
 * rollback of a failed start are Vert.x's own. The instances of a rank come and go within their
 * slot. Thread-safe.
 */
public final class SharedDeployment {

  private final Owner owner;
  private final EventLoopShares loops;
  private final List<Slot> slots = new ArrayList<>();
  private final AtomicInteger openSlots;

  private volatile boolean closing;

  /** The mesh of a deployment. */
  public interface Owner {

    /** Creates a further verticle, as Vert.x has created the first ones. */
    Future<Deployable> createVerticle();

    /** Starts the controller unless the mesh has one, and completes once it has. */
    Future<?> requireController();

    /** Drains and stops the remaining actors, and frees the name. May be called repeatedly. */
    Future<?> stop();
  }

  /** Creates a slot for each of the verticles, which become the first instances. */
  public SharedDeployment(Owner owner, EventLoopShares loops, List<Deployable> verticles) {
    this.owner = owner;
    this.loops = loops;
    this.openSlots = new AtomicInteger(verticles.size());
    for (Deployable verticle : verticles) {
      slots.add(new Slot(verticle));
    }
  }

  /** What Vert.x deploys, once each rank has its first instance. */
  public List<Deployable> slots() {
    return List.copyOf(slots);
  }

  public Future<?> requireController() {
    return owner.requireController();
  }

  /** Leaves the instances to Vert.x, which stops them in its own order and without a deadline. */
  public void markClosing() {
    closing = true;
  }

  public boolean isClosing() {
    return closing;
  }

  /** Starts {@code actor} beside the other instances of its rank, under a unique {@code id}. */
  public <A extends Deployable & Caller> Future<?> deploy(int rank, String id, A actor) {
    return slots.get(rank).add(id, new DeployedInstance(actor));
  }

  /** Stops an instance, unless it is gone already. */
  public Future<?> undeploy(int rank, String id) {
    DeployedInstance instance = slots.get(rank).instances.get(id);
    return instance == null ? Future.succeededFuture() : instance.stop();
  }

  /** Stops all instances of a rank. */
  public void vacate(int rank) {
    slots.get(rank).instances.values().forEach(DeployedInstance::stop);
  }

  /** Releases the slots if Vert.x has refused the deployment before it has started any. */
  public void onRefused() {
    if (slots.stream().allMatch(Slot::isUnused)) {
      slots.forEach(slot -> slot.onClose(Promise.promise()));
    }
  }

  /** Fails the start of an instance, and returns false if that is over. */
  public boolean failStart(int rank, String id, Throwable failure) {
    DeployedInstance instance = slots.get(rank).instances.get(id);
    return instance != null && instance.failStart(failure);
  }

  /** The place of one rank. */
  private final class Slot implements Deployable, DeployedInstance.Drainable {

    private final Map<String, DeployedInstance> instances = new ConcurrentHashMap<>();

    /** Null once Vert.x has deployed this slot. */
    private Deployable firstVerticle;

    /** Null until Vert.x has deployed this slot. */
    private Context context;

    Slot(Deployable firstVerticle) {
      this.firstVerticle = firstVerticle;
    }

    synchronized Future<?> add(String id, DeployedInstance instance) {
      if (context != null && closing) {
        return Future.failedFuture("it is being undeployed");
      }
      instances.put(id, instance);
      instance.closed().onComplete(closed -> instances.remove(id));
      if (context != null) {
        instance.start(context, () -> owner.createVerticle().map(this::requireNew));
      }
      return instance.started();
    }

    synchronized boolean isUnused() {
      return context == null;
    }

    /** Refuses a verticle that still runs, unless it is a lambda, which has no state or stop(). */
    private Deployable requireNew(Deployable verticle) {
      if (!verticle.getClass().isSynthetic()
          && slots.stream()
              .flatMap(slot -> slot.instances.values().stream())
              .anyMatch(instance -> instance.runs(verticle))) {
        throw new IllegalStateException(
            "the supplier has returned a verticle that is running, but a restart needs a new one:"
                + " call the constructor in the supplier");
      }
      return verticle;
    }

    @Override
    public synchronized Future<?> deploy(Context given) {
      context = loops.place(given);
      DeployedInstance first = instances.values().iterator().next();
      Deployable verticle = firstVerticle;
      firstVerticle = null;
      first.start(context, () -> Future.succeededFuture(verticle));
      // Vert.x does not undeploy a slot whose start has failed or is pending; it only closes it.
      if (!CloseHooks.add(given, this::onClose)) {
        onClose(Promise.promise());
      }
      return Deployments.forVertx(given, first.started());
    }

    @Override
    public Future<?> undeploy(Context given) {
      List<DeployedInstance> remaining;
      synchronized (this) {
        closing = true;
        remaining = List.copyOf(instances.values());
      }
      return Future.join(remaining.stream().map(DeployedInstance::undeploy).toList());
    }

    private void onClose(Completable<Void> closed) {
      undeploy(context)
          .eventually(
              () -> openSlots.decrementAndGet() == 0 ? owner.stop() : Future.succeededFuture())
          .onComplete(done -> closed.succeed());
    }

    @Override
    public Future<?> drain() {
      return owner.stop();
    }
  }
}
