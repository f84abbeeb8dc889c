package examples;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;

/**
 * The same without a class of ours: JSON on the event bus, as in {@code
 * docs/reference/event-bus.md}.
 */
public final class PlainJson {

  private PlainJson() {}

  /** Spawns one verticle on each proc of the mesh "pool". */
  public static Future<JsonObject> spawn(Vertx vertx) {
    // tag::json-spawn[]
    JsonObject mesh =
        new JsonObject()
            .put("mesh", "plain-scores")
            .put("kind", "actors")
            .put("on", "pool")
            .put("type", "examples.ScoreVerticle");
    DeliveryOptions spawn = new DeliveryOptions().addHeader("action", "spawn-mesh");
    Future<JsonObject> state =
        vertx.eventBus().<JsonObject>request("mesh.spawn", mesh, spawn).map(Message::body);
    // end::json-spawn[]
    return state;
  }

  /** Asks the ranks on the first proc. */
  public static Future<JsonObject> ask(Vertx vertx, JsonObject state) {
    // tag::json-ask[]
    JsonObject agent = state.getJsonArray("agents").getJsonObject(0);
    DeliveryOptions ask =
        new DeliveryOptions()
            .addHeader("action", "ask")
            .addHeader("mesh", "plain-scores")
            .addHeader("ranks", agent.getString("ranks"));
    JsonObject question = new JsonObject().put("text", "hello");
    Future<JsonObject> answers =
        vertx
            .eventBus()
            .<JsonObject>request(agent.getString("address"), question, ask)
            .map(Message::body);
    // end::json-ask[]
    return answers;
  }

  /** Receives the events; a reply of any kind acknowledges each message. */
  public static Future<JsonObject> subscribe(Vertx vertx) {
    // tag::json-subscribe[]
    vertx
        .eventBus()
        .<JsonObject>consumer(
            "my-page",
            notice -> {
              System.out.println(notice.body().getJsonArray("failures").encode());
              notice.reply(new JsonObject());
            });
    JsonObject subscriber = new JsonObject().put("mesh", "plain-scores").put("address", "my-page");
    DeliveryOptions subscribe = new DeliveryOptions().addHeader("action", "subscribe");
    Future<JsonObject> present =
        vertx
            .eventBus()
            .<JsonObject>request("mesh.controller.plain-scores", subscriber, subscribe)
            .map(Message::body);
    // end::json-subscribe[]
    return present;
  }
}
