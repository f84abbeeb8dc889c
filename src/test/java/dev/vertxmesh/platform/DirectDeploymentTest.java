package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A direct deployment ends as one of Vert.x does, which is the control. */
@Timeout(30)
class DirectDeploymentTest {

  enum Way {
    PLAIN,
    DIRECT
  }

  private final Vertx vertx = Vertx.vertx();
  private final List<String> events = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @EnumSource
  void childStopsBeforeItsParent(Way way) {
    Deployable child = new Recording("child", own -> Future.succeededFuture());
    String id = deploy(way, new Recording("parent", own -> vertx.deployVerticle(child))).await();

    vertx.undeploy(id).await();

    assertThat(events)
        .containsExactly("child stops", "child closes", "parent stops", "parent closes");
    assertThat(vertx.deploymentIDs()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void failedStartIsRolledBackWithItsChildren(Way way) {
    Deployable child = new Recording("child", own -> Future.succeededFuture());
    Function<Context, Future<?>> start =
        own -> vertx.deployVerticle(child).compose(id -> Future.failedFuture("no"));

    assertThatThrownBy(deploy(way, new Recording("web", start))::await).hasMessage("no");
    assertThat(events).containsExactly("child stops", "child closes", "web closes");
    assertThat(vertx.deploymentIDs()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void failedStopStillClosesTheResources(Way way) {
    Deployable verticle =
        new Recording("web", own -> Future.succeededFuture()) {
          @Override
          public Future<?> stop() {
            throw new NoClassDefFoundError("shop/Driver");
          }
        };
    String id = deploy(way, verticle).await();

    assertThatThrownBy(vertx.undeploy(id)::await).hasMessage("shop/Driver");
    assertThat(events).containsExactly("web closes");
    assertThat(vertx.deploymentIDs()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void closeEndsAPendingStart(Way way) {
    Promise<Void> begun = Promise.promise();
    Function<Context, Future<?>> endless =
        own -> {
          begun.complete();
          return Promise.promise().future();
        };
    deploy(way, new Recording("web", endless));
    begun.future().await();
    assertThat(vertx.deploymentIDs()).isEmpty();

    vertx.close().await();

    assertThat(events).containsExactly("web closes");
  }

  @ParameterizedTest
  @EnumSource
  void closedVertxRefusesIt(Way way) {
    vertx.close().await();

    assertThat(deploy(way, own -> Future.succeededFuture()).cause()).hasMessage("Vert.x closed");
  }

  private Future<String> deploy(Way way, Deployable verticle) {
    return way == Way.PLAIN
        ? vertx.deployVerticle(verticle)
        : DirectDeployment.deploy(
            vertx,
            verticle,
            new DeploymentOptions(),
            new IdleOwner(),
            Contexts.nextLoopBesideEventBus(vertx));
  }

  private class Recording extends VerticleBase {

    private final String name;
    private final Function<Context, Future<?>> start;

    Recording(String name, Function<Context, Future<?>> start) {
      this.name = name;
      this.start = start;
    }

    @Override
    public Future<?> start() {
      CloseHooks.onClose(context, () -> events.add(name + " closes"));
      return start.apply(context);
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(events.add(name + " stops"));
    }
  }

  private static final class IdleOwner implements DirectDeployment.Owner {

    private Context context;

    @Override
    public void onContext(Context built) {
      context = built;
    }

    @Override
    public Future<Void> close() {
      return Deployments.close(context);
    }

    @Override
    public void onAdded(Closeable hook) {}

    @Override
    public void onRemoved(Closeable hook) {}

    @Override
    public void onClosing() {}

    @Override
    public void onClosed() {}

    @Override
    public boolean isInjected(Deployable child) {
      return false;
    }

    @Override
    public void onChild(String id, Set<Context> contexts) {}

    @Override
    public Future<?> onChildStop(Future<?> undeployed) {
      return undeployed;
    }

    @Override
    public Object owner() {
      return this;
    }
  }
}
