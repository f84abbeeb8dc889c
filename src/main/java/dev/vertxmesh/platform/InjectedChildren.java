package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.impl.ContextBuilderImpl;
import io.vertx.core.impl.deployment.DefaultDeploymentManager;
import io.vertx.core.impl.verticle.JavaVerticleFactory;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextBuilder;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.deployment.Deployment;
import io.vertx.core.internal.deployment.DeploymentContext;
import io.vertx.core.internal.deployment.DeploymentManager;
import io.vertx.core.spi.VerticleFactory;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Learns of the children that an injected Vertx deploys, by standing in for their parent in the
 * registry of deployments. Vert.x 5.0 takes the parent from the context instead.
 */
public final class InjectedChildren {

  private static final Class<?> MANAGER = DefaultDeploymentManager.class;
  private static final VarHandle DEPLOYED = PrivateMembers.field(MANAGER, "deployments");
  private static final VarHandle STARTING = PrivateMembers.field(MANAGER, "deploying");
  private static final VarHandle PARENT =
      PrivateMembers.field(MANAGER.getName() + "$DeploymentContextImpl", "parent");
  private static final Method WITH_DEPLOYMENT =
      PrivateMembers.method(ContextBuilderImpl.class, "withDeployment|withDeploymentContext", 1);

  private static final boolean HAS_ID_IN_CONTEXT =
      WITH_DEPLOYMENT.getParameterTypes()[0] == String.class;

  /**
   * The observers of starting deployments, because Vert.x drops them at the end. Their ids are
   * unique among all Vert.x instances of a JVM.
   */
  private static final Map<String, Observed> PENDING = new ConcurrentHashMap<>();

  private static final AtomicLong ALIASES = new AtomicLong();

  private InjectedChildren() {}

  /** The factory that Vert.x uses if no other has the prefix of a name. It also takes sources. */
  public static VerticleFactory defaultFactory() {
    return new JavaVerticleFactory();
  }

  /**
   * Puts the context of {@code builder} into a deployment, and observes it until the result is run.
   * Contexts with one deployment id cannot tell their children apart. So once a deployment has had
   * such a child, each further context gets an id of its own.
   */
  static Runnable observe(
      Vertx vertx, DeploymentContext present, ContextBuilder builder, InjectedParent parent) {
    if (!HAS_ID_IN_CONTEXT) {
      Observed observed = new Observed(present, Role.ALIAS);
      PrivateMembers.call(WITH_DEPLOYMENT, builder, observed);
      return observed.add(parent);
    }
    if (present instanceof Observed shared && shared.needsAlias()) {
      Observed observed = new Observed(shared.actual, Role.ALIAS);
      String alias = present.id() + "." + ALIASES.incrementAndGet();
      deployed(vertx).put(alias, observed);
      PrivateMembers.call(WITH_DEPLOYMENT, builder, alias);
      Runnable remove = observed.add(parent);
      return () -> {
        deployed(vertx).remove(alias);
        remove.run();
      };
    }
    PrivateMembers.call(WITH_DEPLOYMENT, builder, present.id());
    return standIn(vertx, present).add(parent);
  }

  /** Returns the one observer of a deployment, which takes its place where Vert.x keeps it. */
  private static Observed standIn(Vertx vertx, DeploymentContext present) {
    Map<String, DeploymentContext> deploying = deploying(vertx);
    synchronized (deploying) {
      if (managerOf(vertx).deployment(present.id()) instanceof Observed known) {
        return known;
      }
      Observed observed = new Observed(present, Role.LISTED);
      if (!deployed(vertx).replace(present.id(), present, observed)) {
        observed.role = Role.STARTING;
        observed.pending = new PendingStart(vertx, observed);
        if (closeHooksOfVertx(vertx).add(observed.pending)) {
          deploying.replace(present.id(), present, observed);
          PENDING.put(present.id(), observed);
        }
      }
      return observed;
    }
  }

  /**
   * Puts the observer of a deployment back, because Vert.x replaces it after a successful start.
   */
  static void afterStart(Vertx vertx, String id) {
    Observed observed = PENDING.get(id);
    if (observed == null) {
      return;
    }
    Map<String, DeploymentContext> deploying = deploying(vertx);
    synchronized (deploying) {
      if (observed.pending != null && deployed(vertx).replace(id, observed.actual, observed)) {
        observed.role = Role.LISTED;
        observed.withdraw();
      }
    }
  }

  /** Completes when the children that are starting on {@code context} have started or failed. */
  public static Future<?> started(Context context) {
    return ((ContextInternal) context).deployment() instanceof Observed observed
        ? Future.join(starting(context, observed).stream().map(observed::outcomeOf).toList())
        : Future.succeededFuture();
  }

  /** Fails the starts of the children of {@code context}, unless they may be those of another. */
  public static void failStarts(Context context) {
    if (((ContextInternal) context).deployment() instanceof Observed observed
        && observed.owners().size() == 1) {
      starting(context, observed).forEach(child -> child.deployment().undeploy());
    }
  }

  /**
   * Removes the children of observed parents that have failed to start, or have started too late.
   * Vert.x would keep them until it closes, each with the instance of its parent.
   */
  static void forgetFailed(Vertx vertx) {
    Map<String, DeploymentContext> all = deploying(vertx);
    synchronized (all) {
      all.values().removeIf(one -> hasObservedAncestor(one) && isClosed(one));
    }
  }

  private static boolean hasObservedAncestor(DeploymentContext deployment) {
    if (deployment instanceof Observed) {
      return false;
    }
    DeploymentContext parent = (DeploymentContext) PARENT.get(deployment);
    return parent != null && (parent instanceof Observed || hasObservedAncestor(parent));
  }

  /** A deployment that has just been listed has no contexts yet. */
  private static boolean isClosed(DeploymentContext deployment) {
    Set<Context> contexts = deployment.deployment().contexts();
    return !contexts.isEmpty()
        && contexts.stream().allMatch(one -> CloseHooks.closed(one).isComplete());
  }

  private static List<DeploymentContext> starting(Context context, Observed parent) {
    Map<String, DeploymentContext> all = deploying(context.owner());
    synchronized (all) {
      // Vert.x does not remove a deployment that has failed.
      return all.values().stream()
          .map(child -> child instanceof Observed observed ? observed.actual : child)
          .filter(child -> (DeploymentContext) PARENT.get(child) == parent)
          .filter(
              child ->
                  parent.isInjected(child) && !deployed(context.owner()).containsKey(child.id()))
          .filter(child -> !closedOf(child).isComplete())
          .toList();
    }
  }

  private static Future<?> closedOf(DeploymentContext child) {
    return Future.join(child.deployment().contexts().stream().map(CloseHooks::closed).toList());
  }

  private static Map<String, DeploymentContext> deployed(Vertx vertx) {
    return (Map<String, DeploymentContext>) DEPLOYED.get(managerOf(vertx));
  }

  /** The deployments that are starting, or have failed. Vert.x locks the map itself. */
  private static Map<String, DeploymentContext> deploying(Vertx vertx) {
    return (Map<String, DeploymentContext>) STARTING.get(managerOf(vertx));
  }

  private static CloseFuture closeHooksOfVertx(Vertx vertx) {
    return ((VertxInternal) vertx).closeFuture();
  }

  private static DeploymentManager managerOf(Vertx vertx) {
    return ((VertxInternal) vertx).deploymentManager();
  }

  private enum Role {
    STARTING,
    LISTED,
    ALIAS
  }

  /** Gives a starting deployment its place back, where a closing Vert.x expects its own class. */
  private static final class PendingStart implements Closeable {

    private final Vertx vertx;
    private final Observed observed;

    PendingStart(Vertx vertx, Observed observed) {
      this.vertx = vertx;
      this.observed = observed;
    }

    @Override
    public void close(Completable<Void> closed) {
      Map<String, DeploymentContext> deploying = deploying(vertx);
      synchronized (deploying) {
        deploying.replace(observed.id(), observed, observed.actual);
        PENDING.remove(observed.id(), observed);
      }
      closeHooksOfVertx(vertx).remove(this);
      closed.succeed();
    }
  }

  private static final class Observed extends Forwarding {

    private volatile Role role;

    /** Null unless this stands in for a deployment that is starting. */
    private volatile PendingStart pending;

    private final List<InjectedParent> parents = new ArrayList<>(1);

    /** Null until the first child. */
    private Map<DeploymentContext, Child> children;

    Observed(DeploymentContext actual, Role role) {
      super(actual);
      this.role = role;
    }

    /** Returns what removes the parent again. */
    synchronized Runnable add(InjectedParent parent) {
      parents.add(parent);
      return () -> remove(parent);
    }

    /** Undeploys the children that had several possible parents, once the last has closed. */
    void remove(InjectedParent parent) {
      List<Child> orphans;
      synchronized (this) {
        parents.remove(parent);
        orphans =
            children == null
                ? List.of()
                : children.values().stream()
                    .filter(child -> child.parents.remove(parent) && child.parents.isEmpty())
                    .toList();
      }
      orphans.forEach(child -> child.actual.undeploy(child.anyContext()));
      if (owners().isEmpty()) {
        withdraw();
      }
    }

    synchronized List<Object> owners() {
      return parents.stream().map(InjectedParent::owner).distinct().toList();
    }

    synchronized boolean needsAlias() {
      return children != null && role == Role.LISTED;
    }

    synchronized boolean isInjected(DeploymentContext child) {
      return !parents.isEmpty()
          && child.deployment().instances().stream().anyMatch(parents.get(0)::isInjected);
    }

    private synchronized Child childOf(DeploymentContext deployment) {
      children = children == null ? new HashMap<>() : children;
      return children.computeIfAbsent(deployment, Child::new);
    }

    Future<?> outcomeOf(DeploymentContext deployment) {
      Promise<Void> started = childOf(deployment).started;
      closedOf(deployment).onComplete(failed -> started.tryComplete());
      return started.future();
    }

    void withdraw() {
      PendingStart start = pending;
      pending = null;
      if (start != null) {
        start.close(Promise.promise());
      }
    }

    @Override
    public boolean addChild(DeploymentContext deployment) {
      if (!isInjected(deployment)) {
        return actual.addChild(deployment);
      }
      Child child = childOf(deployment);
      if (!actual.addChild(child)) {
        return false;
      }
      synchronized (this) {
        if (owners().size() == 1) {
          child.parent = parents.get(0);
        } else {
          child.parents.addAll(parents);
        }
      }
      if (child.parent != null) {
        child.parent.onChild(deployment.id(), deployment.deployment().contexts());
      }
      child.started.tryComplete();
      return true;
    }

    @Override
    public boolean removeChild(DeploymentContext deployment) {
      Child child;
      synchronized (this) {
        child = children == null ? null : children.remove(deployment);
      }
      return actual.removeChild(child == null ? deployment : child);
    }

    /** Vert.x undeploys all that are no children when it closes. */
    @Override
    public boolean isChild() {
      return role == Role.ALIAS || actual.isChild();
    }

    @Override
    public Future<Void> undeploy(ContextInternal caller) {
      return actual.undeploy(caller);
    }
  }

  private static final class Child extends Forwarding {

    private final Promise<Void> started = Promise.promise();

    /** The possible parents, if there are several. */
    private final List<InjectedParent> parents = new ArrayList<>();

    private volatile InjectedParent parent;

    Child(DeploymentContext actual) {
      super(actual);
    }

    ContextInternal anyContext() {
      return (ContextInternal) Contexts.eventBus(deployment().contexts().iterator().next().owner());
    }

    @Override
    public Future<Void> undeploy(ContextInternal caller) {
      Future<Void> undeployed = actual.undeploy(caller);
      return parent == null ? undeployed : parent.onChildStop(undeployed).mapEmpty();
    }
  }

  private abstract static class Forwarding implements DeploymentContext {

    final DeploymentContext actual;

    Forwarding(DeploymentContext actual) {
      this.actual = actual;
    }

    @Override
    public boolean addChild(DeploymentContext child) {
      return actual.addChild(child);
    }

    @Override
    public boolean removeChild(DeploymentContext child) {
      return actual.removeChild(child);
    }

    @Override
    public boolean isChild() {
      return actual.isChild();
    }

    @Override
    public String id() {
      return actual.id();
    }

    @Override
    public Deployment deployment() {
      return actual.deployment();
    }
  }
}
