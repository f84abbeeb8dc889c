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

  private static final int MAX_LINE = 8192;

  /** One stream of a run; a line is printed once it is complete. */
  private final class Output {
    private final String name;
    private long position;
    private String rest = "";

    Output(String name) {
      this.name = name;
    }

    /** Returns whether there was anything new. */
    boolean print(JsonObject answer) {
      JsonObject part = answer.getJsonObject(name);
      String text = rest + part.getString("text");
      int complete =
          text.length() > MAX_LINE && !text.contains("\n")
              ? text.length()
              : text.lastIndexOf('\n') + 1;
      text.substring(0, complete).lines().forEach(line -> console.remark("  " + line));
      rest = text.substring(complete);
      position = part.getLong("next");
      return !part.getString("text").isEmpty();
    }

    void finish() {
      rest.lines().forEach(line -> console.remark("  " + line));
      rest = "";
      position = 0;
    }
  }

  private final Rollout rollout;
  private final Console console;
  private final String path;
  private final Output out = new Output("out");
  private final Output err = new Output("err");
  private String earlier = "";
  private String run = "";
  private boolean silent;

  BeforeUpdateOutput(Rollout rollout, String service) {
    this.rollout = rollout;
    this.console = rollout.console();
    this.path = ClusterSession.path("meshes", service, "before-update");
  }

  /** Begins a deployment, and completes with its answer once all output is printed. */
  CompletableFuture<JsonObject> during(Supplier<CompletableFuture<JsonObject>> deployment) {
    earlier =
        rollout
            .read(path)
            .filter(last -> !last.getBoolean("running"))
            .map(last -> last.getString("run"))
            .orElse("");
    CompletableFuture<JsonObject> answer = deployment.get();
    return Await.start(
            () -> {
              boolean over;
              do {
                over = rollout.await().pause(answer);
                printAll();
              } while (!over);
              List.of(out, err).forEach(Output::finish);
              return null;
            })
        .exceptionally(unprinted -> null)
        .thenCompose(printed -> answer)
        .whenComplete((result, failure) -> remind(failure));
  }

  private void remind(Throwable failure) {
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
              .filter(latest -> !latest.getString("run", earlier).equals(earlier));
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
    boolean answers = answer.containsKey(out.name) && answer.containsKey(err.name);
    if (!answers && !silent && answer.getBoolean("running")) {
      console.remark(
          "Host "
              + host
              + " does not answer. The deployment waits for it, at most until the time limit of before-update.");
    }
    silent = !answers;
    return answers && Boolean.logicalOr(out.print(answer), err.print(answer));
  }
}
