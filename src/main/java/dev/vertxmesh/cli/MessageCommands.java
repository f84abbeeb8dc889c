package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that send messages to actors. */
final class MessageCommands {
  private MessageCommands() {}

  /** The options for the receivers and the body of a message. */
  private abstract static class MessageCommand extends ClientCommand {
    private static final Duration STDIN_LIMIT = Duration.ofHours(1);

    @Parameters(
        index = "0",
        paramLabel = "<mesh>[/<ranks>]",
        completionCandidates = MeshNames.class,
        description = "A mesh of actors, or some of its ranks: scores, scores/0-3,8.")
    String target;

    @Parameters(
        index = "1",
        description = "JSON or text; @FILE reads it from a file, - from stdin.")
    private String message;

    @Option(names = "--text", description = "Sends the message as text, without parsing it.")
    private boolean plain;

    @Option(
        names = "--key",
        description = "Sends to the verticle of this key or id, or to the rank that has the key.")
    String key;

    @Option(
        names = "--method",
        description = "Makes a typed call. The message is the JSON array of its arguments.")
    private String method;

    JsonObject send(String operation, Duration limit, JsonObject options) {
      Target to = Target.parse(target);
      if (key != null && !to.ranks().isEmpty()) {
        throw CliException.usage("--key selects the rank: write " + to.mesh() + " without ranks.");
      }
      String text = text();
      Object body = plain ? text : value(text.strip());
      JsonObject request = to.body().put("body", body).mergeIn(options);
      Json.putGiven(request, "key", key);
      Json.putGiven(request, "method", method);
      return session().post("sending to " + to, limit, to.path() + operation, request);
    }

    private String text() {
      if (message.equals("-")) {
        CompletableFuture<byte[]> stdin = Await.start(System.in::readAllBytes);
        return UserText.decode(await.get("reading stdin", STDIN_LIMIT, stdin));
      }
      return message.startsWith("@") ? Json.file("the message", message) : message;
    }

    private static Object value(String text) {
      try {
        return text.isEmpty() ? text : Json.decode(text);
      } catch (DecodeException malformed) {
        if (text.startsWith("{") || text.startsWith("[")) {
          throw CliException.usage(
              "this is not JSON; --text sends it as text: " + malformed.getMessage());
        }
        return text;
      }
    }

    /** Prints on stderr which ranks did not answer or accept the message, and why. */
    ExitCode report(List<JsonObject> rows, String verb) {
      rows.removeIf(row -> !row.containsKey("problem"));
      if (!json) {
        for (JsonObject row : rows) {
          String receiver =
              row.containsKey("key") ? namedKey() : Target.named(row.getString("ranks"));
          console.error(
              receiver + " did not " + verb + ": " + row.getString("problem") + details(row));
        }
      }
      return rows.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    String namedKey() {
      return "key '" + LogText.escape(key) + "'";
    }

    /** Formats the kind and code of a failed message. */
    private static String details(JsonObject row) {

      int code = row.getInteger("code", Outcome.NO_CODE);
      return " (%s%s; %s)"
          .formatted(
              row.getString("kind"),
              code == Outcome.NO_CODE ? "" : ", code " + code,
              row.getBoolean("may-have-been-processed")
                  ? "may have been processed"
                  : "not processed");
    }
  }

  @Command(
      name = "ask",
      description = {
        "Sends a request to actors, and prints their replies, grouping equal ones.",
        "If a rank is down or does not reply, stderr has the reason, and the exit code is 1."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} scores '{\"text\": \"hello\"}'",
        "  ${COMMAND-FULL-NAME} scores/0-3,8 tally --timeout 2s --json",
        "  ${COMMAND-FULL-NAME} carts --key ada --method add '[\"tea\"]'"
      })
  static final class AskCommand extends MessageCommand {

    @Option(
        names = "--timeout",
        defaultValue = "10s",
        description = "How long to wait for replies.")
    private Duration timeout;

    @Override
    ExitCode run() {
      JsonObject options = new JsonObject().put("timeout", timeout.toMillis() + "ms");
      Map<JsonObject, Ranks.Builder> groups = new LinkedHashMap<>();
      List<JsonObject> rows = new ArrayList<>();
      for (JsonObject answer : Json.rows(send("/ask", timeout, options), "answers")) {
        if (answer.remove("rank") instanceof Integer rank) {
          groups.computeIfAbsent(answer, first -> Ranks.builder()).add(rank);
        } else {
          rows.add(answer);
        }
      }
      groups.forEach(
          (answer, ranks) ->
              rows.add(new JsonObject().put("ranks", ranks.build().toString()).mergeIn(answer)));
      if (json) {
        console.json(rows);
      } else {
        rows.stream().filter(row -> row.containsKey("body")).forEach(this::print);
      }
      return report(rows, "answer");
    }

    private void print(JsonObject row) {
      Object body = row.getValue("body");
      String text = body instanceof String plain ? plain : Json.encode(body, false);
      String ranks = row.getString("ranks");
      console.line(ranks == null ? text : console.paint(Console.Colour.BOLD, ranks) + "  " + text);
    }
  }

  @Command(
      name = "cast",
      description = {
        "Sends a message to actors, and does not wait for replies.",
        "The exit code is 1 if it did not reach every rank."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} scores '{\"model\": \"m2\"}'",
        "  ${COMMAND-FULL-NAME} scores/0-3,8 @request.json"
      })
  static final class CastCommand extends MessageCommand {

    @Override
    ExitCode run() {
      JsonObject result = send("/cast", Duration.ZERO, new JsonObject());
      String delivered = result.getString("delivered");
      if (json) {
        console.json(result);
      } else if (!delivered.isEmpty()) {
        console.line("Delivered to " + Target.named(delivered) + ".");
      } else if (key != null && result.getJsonArray("missed").isEmpty()) {
        console.line("Delivered to " + namedKey() + ".");
      }
      return report(Json.rows(result, "missed"), "receive it");
    }
  }
}
