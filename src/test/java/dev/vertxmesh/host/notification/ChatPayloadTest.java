package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.net.URI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChatPayloadTest {

  private static final String DISCORD = "https://discord.com/api/webhooks/1/token";

  private final JsonObject message =
      JsonObject.of("text", "`shop` is unhealthy:\n`503`", "event", "unhealthy");

  private JsonObject payload(String url) {
    return ChatPayload.of(URI.create(url), message.copy());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://hooks.slack.com/services/a",
        DISCORD + "/slack",
        "https://notdiscord.com/a"
      })
  void otherReceiversGetTheMessageUnchanged(String url) {
    assertThat(payload(url)).isEqualTo(message);
  }

  @Test
  void discordGetsContentThatMentionsNobody() {
    assertThat(payload(DISCORD))
        .isEqualTo(
            new JsonObject("{\"allowed_mentions\": {\"parse\": []}}")
                .put("content", message.getString("text")));
  }

  @Test
  void discordGetsWholeLinesWithinItsLimit() {
    message.put("text", "Rolled back:" + ChatText.details(("x".repeat(300) + "\n").repeat(10)));
    assertThat(payload(DISCORD).getString("content")).hasSizeBetween(1700, 2000).endsWith("x`\n…");
  }

  @Test
  void googleChatGetsOnlyTheText() {
    assertThat(payload("https://chat.googleapis.com/v1/spaces/a/messages?key=b"))
        .isEqualTo(JsonObject.of("text", message.getString("text")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"prod-1.westeurope.logic.azure.com", "a.environment.api.powerplatform.com"})
  void teamsGetsAnAdaptiveCardBesideTheUsualFields(String host) {
    String card =
        """
        {"type": "message", "attachments": [{
          "contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": null,
          "content": {
            "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
            "type": "AdaptiveCard", "version": "1.2",
            "body": [{"type": "TextBlock", "text": "shop is unhealthy:", "wrap": true},
                     {"type": "TextBlock", "text": "503", "wrap": true}]}}]}
        """;
    assertThat(payload("https://" + host + ":443/workflows/a"))
        .isEqualTo(new JsonObject(card).mergeIn(message));
  }
}
