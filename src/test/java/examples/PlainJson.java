package examples;

// tag::json[]
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

public final class PlainJson {

  private static final Promise<Void> ENDED = Promise.promise();

  public static void main(String[] arguments) {
    Vertx vertx = Vertx.builder().buildClustered().await();
    try {
      run(vertx.eventBus());
    } finally {
      vertx.close().await();
    }
  }

  private static void run(EventBus bus) {
    JsonObject procs = JsonObject.of("mesh", "crew", "kind", "procs");
    request(bus, "mesh.spawn", procs, action("spawn-mesh"));
    JsonObject actors =
        JsonObject.of("mesh", "tally", "kind", "actors", "on", "crew")
            .put("type", "dev.vertxmesh.cli.PiVerticle");
    JsonObject state = request(bus, "mesh.spawn", actors, action("spawn-mesh"));

    bus.consumer("my-events", PlainJson::onNotice).completion().await();
    JsonObject subscriber = JsonObject.of("mesh", "tally", "address", "my-events");
    request(bus, "mesh.controller.tally", subscriber, action("subscribe"));

    JsonObject agent = state.getJsonArray("agents").getJsonObject(0);
    DeliveryOptions ask = action("ask").addHeader("mesh", "tally").addHeader("ranks", "0");
    JsonObject answer = request(bus, agent.getString("address"), new JsonObject(), ask);
    System.out.println(answer.getJsonArray("replies"));

    request(bus, "mesh.controller.tally", JsonObject.of("mesh", "tally"), action("stop"));
    ENDED.future().await();
    request(bus, "mesh.controller.crew", JsonObject.of("mesh", "crew"), action("stop"));
  }

  private static void onNotice(Message<JsonObject> notice) {
    notice.reply(new JsonObject()); // A subscriber that does not reply is removed.
    JsonArray events = notice.body().getJsonArray("failures"); // A heartbeat has none.
    for (int i = 0; i < events.size(); i++) {
      String kind = events.getJsonObject(i).getJsonObject("event").getString("kind");
      System.out.println("event: " + kind);
      if (kind.equals("ended")) {
        ENDED.tryComplete();
      }
    }
  }

  private static DeliveryOptions action(String name) {
    return new DeliveryOptions().addHeader("action", name).setSendTimeout(60_000);
  }

  private static JsonObject request(EventBus bus, String to, JsonObject body, DeliveryOptions as) {
    return bus.<JsonObject>request(to, body, as).await().body();
  }
}
// end::json[]
