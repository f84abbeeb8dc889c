package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.DatabindCodec;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("an actor configures the event bus and the JSON mapper of its whole JVM")
class GlobalStateIT {

  /** Expects every message to be a JSON object of a tenant, and writes numbers as strings. */
  public static final class Tenants extends VerticleBase {

    @Override
    public Future<?> start() {
      DatabindCodec.mapper()
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.USE_BIG_INTEGER_FOR_INTS)
          .registerModule(
              new SimpleModule().addSerializer(Number.class, ToStringSerializer.instance));
      for (EventBus bus : List.of(vertx.eventBus(), context.owner().eventBus())) {
        bus.codecSelector(body -> "missing");
        bus.addInboundInterceptor(
            delivery -> {
              if (delivery.message().headers().contains("tenant")) {
                delivery.next();
              } else {
                delivery.message().fail(403, "no tenant");
              }
            });
        bus.addOutboundInterceptor(
            delivery -> {
              ((JsonObject) delivery.body()).put("checked", true);
              delivery.next();
            });
      }
      return vertx.eventBus().consumer(MeshContext.of(context).inbox(), this::count).completion();
    }

    private void count(Message<Object> request) {
      vertx
          .sharedData()
          .getCounter("tenants")
          .compose(counter -> counter.incrementAndGet())
          .onSuccess(count -> request.reply(JsonObject.of("count", count)));
    }
  }

  @Test
  @DisplayName(
      "an actor that changes global state starts, answers, uses shared data, restarts and stops")
  void staysSupervised() {
    ProcMesh proc = await(MESH.spawn(1, ProcSpec.named("tenants-proc")));
    ActorMesh actor = await(proc.spawn(ActorSpec.of("tenants", Tenants.class)));
    DeliveryOptions tenant = new DeliveryOptions().addHeader("tenant", "acme");

    JsonObject first = await(actor.ask(0, new JsonObject(), JsonObject.class, tenant));
    await(actor.restart("a test"));
    JsonObject second = await(actor.ask(0, new JsonObject(), JsonObject.class, tenant));
    await(actor.stop("the test is over"));
    await(proc.stop("the test is over"));

    assertThat(first).isEqualTo(JsonObject.of("count", 1, "checked", true));
    assertThat(second).isEqualTo(JsonObject.of("count", 2, "checked", true));
  }
}
