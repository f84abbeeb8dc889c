package dev.vertxmesh.host.notification;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.Locale;

/**
 * Converts a notification for chat tools that need their own format. The tool is recognized by the
 * webhook URL.
 */
final class ChatPayload {

  private static final int DISCORD_LIMIT = 2000;

  private ChatPayload() {}

  static JsonObject of(URI url, JsonObject message) {
    String host = url.getHost().toLowerCase(Locale.ROOT);
    String text = message.getString("text");
    if (host.matches("(.+\\.)?discord(app)?\\.com") && !url.getPath().endsWith("/slack")) {
      return JsonObject.of(
          "content", firstLines(text), "allowed_mentions", JsonObject.of("parse", JsonArray.of()));
    }
    if (host.equals("chat.googleapis.com")) {
      // Google Chat refuses fields that it does not know.
      return JsonObject.of("text", text);
    }
    if (host.endsWith(".logic.azure.com") || host.endsWith(".api.powerplatform.com")) {
      // Workflows outside Teams have these URLs too, and may read the usual fields.
      return message.copy().put("type", "message").put("attachments", JsonArray.of(card(text)));
    }
    return message;
  }

  /**
   * Truncates a text to Discord's limit. It drops whole lines, so that no quotation is left open.
   */
  private static String firstLines(String text) {
    if (text.length() <= DISCORD_LIMIT) {
      return text;
    }
    int end = text.lastIndexOf('\n', DISCORD_LIMIT - 2);
    return text.substring(0, end < 0 ? DISCORD_LIMIT - 2 : end) + "\n…";
  }

  /** Builds an Adaptive Card, which has no markup for code and needs a block for each line. */
  private static JsonObject card(String text) {
    JsonArray blocks = new JsonArray();
    text.replace("`", "")
        .lines()
        .forEach(
            line -> blocks.add(JsonObject.of("type", "TextBlock", "text", line, "wrap", true)));
    JsonObject card =
        JsonObject.of(
            "$schema",
            "http://adaptivecards.io/schemas/adaptive-card.json",
            "type",
            "AdaptiveCard",
            "version",
            "1.2",
            "body",
            blocks);
    // A workflow may refuse an attachment without contentUrl, although that is always null.
    return JsonObject.of("contentType", "application/vnd.microsoft.card.adaptive", "content", card)
        .putNull("contentUrl");
  }
}
