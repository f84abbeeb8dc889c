package dev.vertxmesh.proc.intercept;

import static dev.vertxmesh.proc.ProcBench.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.proc.ScriptedActor;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The global handlers and the checks of Vert.x in an actor")
class VertxBehaviourTest {

  private static final Ranks ACTOR = Ranks.of(ScriptedActor.RANK);

  private final ProcBench bench = ProcBench.foreign();
  private final List<String> seen = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    bench.close();
  }

  private Handler<DeliveryContext<Object>> recording(String direction) {
    return delivery -> {
      seen.add(direction + " " + delivery.message().body());
      delivery.next();
    };
  }

  @ParameterizedTest(name = "injected: {0}")
  @ValueSource(booleans = {false, true})
  @DisplayName("Interceptors see an ask and the actor's reply, and no message of the mesh")
  void onlyMessagesOfTheApplication(boolean injected) {
    ScriptedActor.running(
        bench,
        actor -> {
          EventBus bus = (injected ? bench.vertx : actor.vertx()).eventBus();
          bus.addInboundInterceptor(recording("in")).addOutboundInterceptor(recording("out"));
          bus.localConsumer(MeshContext.of(actor.context()).inbox(), ask -> ask.reply("pong"));
        });
    if (injected) {
      // These are filtered at the mesh's next send, so they may see a message that is under way.
      seen.clear();
    }

    AskReply reply = bench.deliver(Action.ASK, ACTOR, "ping", AskReply.class, ProcBench.PATIENCE);
    assertThatThrownBy(() -> get(bench.ask(Action.STOP_ACTORS, new JsonObject(), Ack.class)));
    bench.stop(ACTOR, ProcBench.PATIENCE);
    bench.waitFor(Status.STOPPED);

    assertThat(reply.replies()).hasSize(1);
    assertThat(seen).containsExactly("out ping", "in ping", "out pong");
  }

  @Test
  @DisplayName("An interceptor is removed with its actor, and the application can remove its own")
  void removal() {
    EventBus bus = bench.vertx.eventBus();
    Handler<DeliveryContext<Object>> ofApplication = recording("application");
    bus.addOutboundInterceptor(ofApplication);
    ScriptedActor.running(
        bench, actor -> actor.vertx().eventBus().addOutboundInterceptor(recording("actor")));

    bus.send("mesh.orders", 1);
    bench.stop(ACTOR, ProcBench.PATIENCE);
    bench.waitFor(Status.STOPPED);
    bus.send("mesh.orders", 2);
    bus.removeOutboundInterceptor(ofApplication).send("mesh.orders", 3);

    assertThat(seen).containsExactly("application 1", "actor 1", "application 2");
  }

  @Test
  @DisplayName("Every address of the mesh is hidden from interceptors")
  void allAddressesAreInternal() throws ReflectiveOperationException {
    for (Method method : Addresses.class.getDeclaredMethods()) {
      if (Modifier.isPublic(method.getModifiers()) && method.getReturnType() == String.class) {
        Object[] names = Collections.nCopies(method.getParameterCount(), "name").toArray();
        assertThat((String) method.invoke(null, names)).matches(Addresses::isInternal);
      }
    }
  }

  @Test
  @DisplayName("vertx.exceptionHandler is called, and the actor fails even if that handler throws")
  void globalExceptionHandler() {
    RuntimeException planted = new IllegalStateException("planted");
    Promise<Throwable> handled = Promise.promise();
    ScriptedActor actor = ScriptedActor.running(bench, idle -> {});
    actor
        .vertx()
        .exceptionHandler(
            failure -> {
              handled.complete(failure);
              throw new IllegalStateException("thrown by the handler");
            });

    actor
        .context()
        .runOnContext(
            turn -> {
              throw planted;
            });

    assertThat(get(handled.future())).isSameAs(planted);
    assertThat(
            bench
                .awaitStatus(ScriptedActor.RANK, Status.FAILED)
                .event()
                .orElseThrow()
                .cause()
                .message())
        .contains("planted");
  }

  @Test
  @DisplayName("A supplier that returns one verticle twice is refused")
  void sameVerticleTwice() {
    ScriptedActor actor = ScriptedActor.running(bench, idle -> {});
    Deployable child = context -> Future.succeededFuture();
    DeploymentOptions two = new DeploymentOptions().setInstances(2);

    Future<String> deployed =
        Contexts.on(actor.context(), () -> actor.vertx().deployVerticle(() -> child, two));

    assertThatThrownBy(() -> get(deployed)).hasMessageContaining("supplied more than once");
  }
}
