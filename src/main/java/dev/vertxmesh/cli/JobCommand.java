package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mesh job}. */
@Command(
    name = "job",
    description = {
      "Triggers, pauses or resumes a scheduled job of an application.",
      "A trigger waits until its run has finished, and fails unless that has succeeded."
    },
    footer = {"  ${COMMAND-FULL-NAME} trigger purge", "  ${COMMAND-FULL-NAME} pause purge"})
final class JobCommand extends ClientCommand {

  private static final Duration RUN_LIMIT = Duration.ofHours(1);
  private static final Duration LIMIT = Duration.ofSeconds(30);

  enum Verb {
    TRIGGER,
    PAUSE,
    RESUME
  }

  @Parameters(index = "0", paramLabel = "trigger|pause|resume", description = "What to do.")
  private Verb verb;

  @Parameters(index = "1", paramLabel = "<job>", description = "The name of the job.")
  private String job;

  @Override
  ExitCode run() {
    JsonObject result =
        session()
            .post(
                "waiting for " + job,
                verb == Verb.TRIGGER ? RUN_LIMIT : LIMIT,
                ClusterSession.path("jobs", job, UserText.of(verb)),
                new JsonObject());
    if (json) {
      console.json(result);
    }
    String outcome = result.getString("outcome", "succeeded");
    if (!outcome.equals("succeeded")) {
      throw new CliException(
          ExitCode.FAILED,
          "The run of %s has not succeeded (%s): %s"
              .formatted(job, outcome, LogText.escape(result.getString("message"))));
    }
    if (!json) {
      console.line(
          switch (verb) {
            case TRIGGER -> "The run of " + job + " has succeeded.";
            case PAUSE -> "Paused " + job + ".";
            case RESUME -> "Resumed " + job + ".";
          });
    }
    return ExitCode.OK;
  }
}
