package dev.vertxmesh.cli;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import picocli.CommandLine.Command;

/** {@code mesh rebalance}. */
@Command(
    name = "rebalance",
    description = {
      "Makes drained hosts eligible for replicas and ranks again.",
      "Displaced ranks with a restart policy then migrate back in the background, one at a time."
    },
    footer = "  ${COMMAND-FULL-NAME}")
final class RebalanceCommand extends ClientCommand {

  private static final Duration LIMIT = Duration.ofSeconds(10);

  @Override
  ExitCode run() {
    JsonObject result = session().post("rebalancing", LIMIT, "rebalance", new JsonObject());
    if (json) {
      console.json(result);
    } else {
      console.line("Eligible hosts: " + Json.joined(result.getJsonArray("hosts"), ", ") + ".");
      console.line("Follow the migration:  " + hint(" top"));
    }
    return ExitCode.OK;
  }
}
