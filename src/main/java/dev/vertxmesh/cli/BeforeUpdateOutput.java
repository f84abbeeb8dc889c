package dev.vertxmesh.cli;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Prints the output of a service's before-update task, such as a database migration, during a
 * deployment.
 */
final class BeforeUpdateOutput {

  private static final int MAX_LINE_LENGTH = 8192;

  /** The stdout or stderr of the task. A line is printed once it is complete. */
  private final class Output {
    private final String name;
    private long position;
    private String partialLine = "";

    Output(String name) {
      this.name = name;
    }

    /** Prints the complete lines, and returns whether the answer had new output. */
    boolean print(JsonObject answer) {
      JsonObject part = answer.getJsonObject(name);
      String text = partialLine + part.getString("text");
      int printableLength =
          text.length() > MAX_LINE_LENGTH && !text.contains("\n")
              ? text.length()
              : text.lastIndexOf('\n') + 1;
      text.substring(0, printableLength).lines().forEach(line -> console.remark("  " + line));
      partialLine = text.substring(printableLength);
      position = part.getLong("next");
      return !part.getString("text").isEmpty();
    }

    void finish() {
      partialLine.lines().forEach(line -> console.remark("  " + line));
      partialLine = "";
      position = 0;
    }
  }

  private final Rollout rollout;
  private final Console console;
  private final String path;
  private final Output out = new Output("out");
  private final Output err = new Output("err");
  private String previousRun = "";
  private String run = "";
  private boolean hostUnreachable;

  BeforeUpdateOutput(Rollout rollout, String service) {
    this.rollout = rollout;
    this.console = rollout.console();
    this.path = ClusterSession.path("meshes", service, "before-update");
  }

  /** Begins a deployment, and completes with its answer once all output is printed. */
  CompletableFuture<JsonObject> during(Supplier<CompletableFuture<JsonObject>> deployment) {
    previousRun =
        rollout
            .read(path)
            .filter(last -> !last.getBoolean("running"))
            .map(last -> last.getString("run"))
            .orElse("");
    CompletableFuture<JsonObject> answer = deployment.get();
    return Await.start(
            () -> {
              boolean finished;
              do {
                finished = rollout.await().pause(answer);
                printAll();
              } while (!finished);
              List.of(out, err).forEach(Output::finish);
              return null;
            })
        .exceptionally(printFailure -> null)
        .thenCompose(printed -> answer)
        .whenComplete((result, failure) -> warnIfRolledBack(failure));
  }

  private void warnIfRolledBack(Throwable failure) {
    if (failure != null && !run.isEmpty() && CliException.of(failure).isRolledBack()) {
      console.remark("Warning: before-update has run, and the rollback does not undo it.");
    }
  }

  private void printAll() {
    boolean more = true;
    while (more) {
      String query = "?out=" + out.position + "&err=" + err.position;
      Optional<JsonObject> answer =
          rollout
              .read(path + query + (run.isEmpty() ? "" : "&run=" + ClusterSession.path(run)))
              .filter(latest -> !latest.getString("run", previousRun).equals(previousRun));
      more = answer.isPresent() && print(answer.get()) && !answer.get().getBoolean("running");
    }
  }

  private boolean print(JsonObject answer) {
    String host = answer.getString("host");
    if (!answer.getString("run").equals(run)) {
      List.of(out, err).forEach(Output::finish);
      run = answer.getString("run");
      console.remark("Running before-update on host " + host + " …");
    }
    boolean hostAnswered = answer.containsKey(out.name) && answer.containsKey(err.name);
    if (!hostAnswered && !hostUnreachable && answer.getBoolean("running")) {
      console.remark(
          "Host "
              + host
              + " does not answer. The deployment waits for it, at most until the time limit of before-update.");
    }
    hostUnreachable = !hostAnswered;
    return hostAnswered && Boolean.logicalOr(out.print(answer), err.print(answer));
  }
}
