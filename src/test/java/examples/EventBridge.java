package examples;

import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.bridge.BridgeEventType;
import io.vertx.ext.bridge.PermittedOptions;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.sockjs.BridgeEvent;
import io.vertx.ext.web.handler.sockjs.SockJSBridgeOptions;
import io.vertx.ext.web.handler.sockjs.SockJSHandler;

/** A SockJS bridge through which clients can observe meshes, but not change them. */
final class EventBridge {

  private EventBridge() {}

  // tag::bridge[]
  static void mount(Vertx vertx, Router router) {
    SockJSBridgeOptions options =
        new SockJSBridgeOptions()
            .addOutboundPermitted(new PermittedOptions().setAddressRegex("mesh\\.events\\..+"))
            .addOutboundPermitted(new PermittedOptions().setAddressRegex("subscriber\\..+"))
            .addInboundPermitted(new PermittedOptions().setAddressRegex("mesh\\.controller\\..+"));
    Router bridge = SockJSHandler.create(vertx).bridge(options, EventBridge::check);
    router.route("/eventbus/*").subRouter(bridge);
  }

  static void check(BridgeEvent event) {
    JsonObject message = event.getRawMessage();
    if (event.type() == BridgeEventType.REGISTERED) {
      event.socket().write(JsonObject.of("event", "registered").encode());
    }
    event.complete(
        switch (event.type()) {
          case SEND -> !message.getString("address").startsWith("mesh.") || isSubscription(message);
          case PUBLISH -> false;
          default -> true;
        });
  }

  static boolean isSubscription(JsonObject message) {
    return message.getValue("headers") instanceof JsonObject headers
        && headers.size() == 1 // Header names ignore case, so "Action" would count too.
        && headers.getValue("action") instanceof String action
        && action.matches("subscribe|unsubscribe")
        && message.getValue("body") instanceof JsonObject body
        && body.getValue("address") instanceof String address
        && address.startsWith("subscriber.");
  }
  // end::bridge[]
}
