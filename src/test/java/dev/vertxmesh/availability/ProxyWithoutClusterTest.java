package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code Mesh.proxy} on a plain {@code Vertx}. */
@Tag("slow")
@Timeout(60)
class ProxyWithoutClusterTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);

  interface Greeter {
    Future<String> greet();
  }

  private static Deployable serving(Greeter greeter) {
    return context -> MeshContext.of(context).serve(Greeter.class, greeter);
  }

  private static MeshException failureOf(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void callsWaitForASupervisedVerticleAndForLocalKeys() {
    Future<String> supervised = mesh.proxy("one", Greeter.class).greet();
    Future<String> keyed = mesh.proxy("many", Greeter.class, "ada").greet();

    mesh.supervise("one", () -> serving(() -> Future.succeededFuture("hello")));
    mesh.perKey(
        "many",
        () -> Future.succeededFuture(Map.of("ada", new JsonObject())),
        new KeyOptions().local(),
        key -> serving(() -> Future.succeededFuture(key)));

    assertThat(List.of(supervised.await(), keyed.await())).containsExactly("hello", "ada");
    assertThat(failureOf(mesh.proxy("many", Greeter.class, "bob").greet()).code()).isEqualTo(404);
  }

  @Test
  void optionsAreCopiedAndReplaceTheTimeoutOfTheJvm() {
    Mesh hasty = Mesh.separate(vertx, new MeshOptions().askTimeout(Duration.ofMillis(1)));
    DeliveryOptions options =
        new DeliveryOptions()
            .setSendTimeout(Long.MAX_VALUE)
            .setCodecName("unknown")
            .addHeader("action", "other")
            .addHeader("tenant", "acme");
    Greeter patient = hasty.proxy("headers", Greeter.class, options);
    options.getHeaders().set("tenant", "changed");
    Future<String> answer = patient.greet();

    assertThat(failureOf(hasty.proxy("headers", Greeter.class).greet()).mayHaveBeenProcessed())
        .isFalse();
    mesh.supervise(
        "headers",
        () ->
            context ->
                vertx
                    .eventBus()
                    .localConsumer(
                        MeshContext.of(context).inbox(),
                        ask ->
                            ask.reply(
                                ask.headers().getAll("action") + " " + ask.headers().get("tenant")))
                    .completion());

    assertThat(answer.await()).isEqualTo("[greet] acme");
  }

  @Test
  void callToAVerticleThatWasGivenUpFailsWithItsCause() {
    Greeter broken =
        () -> {
          throw new IllegalStateException("out of words");
        };
    mesh.supervise(ActorSpec.of("broken", () -> serving(broken)).restart(Restart.never())).await();
    Greeter greeter =
        mesh.proxy("broken", Greeter.class, new DeliveryOptions().setSendTimeout(600_000));
    assertThat(failureOf(greeter.greet()).kind()).isEqualTo(FailureKind.THREW);

    for (int call = 0; call < 3; call++) {
      MeshException later = failureOf(greeter.greet());
      assertThat(later).hasMessageContaining("out of words");
      assertThat(later.mayHaveBeenProcessed()).isFalse();
    }
  }

  @Test
  void closingVertxFailsTheCallsThatWait() {
    Greeter greeter =
        mesh.proxy("missing", Greeter.class, new DeliveryOptions().setSendTimeout(600_000));
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    greeter.greet().onFailure(failure::complete);

    vertx.close().await();

    assertThat(failure.join()).hasMessageContaining("closed");
    assertThat(failureOf(greeter.greet()).mayHaveBeenProcessed()).isFalse();
  }

  @Test
  void nameIsForgottenWithItsLastProxyAndCall() {
    String name = "missing-" + System.nanoTime();
    WeakReference<String> remembered = new WeakReference<>(name);
    failureOf(mesh.proxy(name, Greeter.class, new DeliveryOptions().setSendTimeout(1)).greet());
    name = null;

    await()
        .until(
            () -> {
              System.gc();
              // The next new name clears the table.
              mesh.proxy("other-" + System.nanoTime(), Greeter.class);
              return remembered.refersTo(null);
            });
  }
}
