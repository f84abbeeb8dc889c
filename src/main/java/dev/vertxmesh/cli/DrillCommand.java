package dev.vertxmesh.cli;

import dev.vertxmesh.cli.ExplainCommand.Bound;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code mesh drill}: injects a fault through a host, and measures the time until its event
 * arrives.
 */
@Command(
    name = "drill",
    description = {
      "Injects a fault: kills or freezes the proc of a rank, and measures the detection time.",
      "The host needs mesh.host.drills=true. The exit code is 6 if detection took longer than",
      "`explain` states, and 7 if no event arrived within twice that time."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} kill scores/3",
      "  ${COMMAND-FULL-NAME} freeze scores/3 --for 20s"
    })
final class DrillCommand extends ClientCommand {
  private static final List<String> TIMINGS =
      List.of(
          MeshSettings.SUPERVISION_POLL_FREQUENCY.name(),
          MeshSettings.ORPHAN_TIMEOUT.name(),
          MeshSettings.HANG_TIMEOUT.name());

  enum Fault {
    KILL,
    FREEZE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Parameters(index = "0", description = "kill (signal 9), or freeze (SIGSTOP for a while).")
  private Fault fault;

  @Parameters(
      index = "1",
      paramLabel = "<mesh>/<rank>",
      completionCandidates = MeshNames.class,
      description = "The rank whose proc is affected.")
  private String target;

  @Option(names = "--for", description = "How long a freeze lasts. Default: until it is detected.")
  private Duration time;

  @Override
  ExitCode run() {
    Target victim = Target.parse(target);
    int rank = victim.rank();
    ClusterSession session = session();
    Settings settings = settings(session);
    Bound bound =
        fault == Fault.KILL ? ExplainCommand.ofProc(settings) : ExplainCommand.ofLoop(settings);
    if (bound.within().isZero()) {
      throw CliException.usage("a freeze is never detected: " + bound.formula() + ".");
    }
    String events = victim.path() + "/events";
    List<JsonObject> pastEvents = Json.rows(session.get("asking " + victim, events), "events");
    CompletableFuture<JsonObject> received = new CompletableFuture<>();
    Consumer<String> listener =
        data -> {
          JsonObject event = Json.object(data);
          if (!pastEvents.contains(event) && isFailureOf(rank, event)) {
            received.complete(event);
          }
        };
    CompletableFuture<Void> stream =
        session.follow("subscribing to " + victim, events + "?follow=true", listener);
    JsonObject request = new JsonObject().put("fault", fault.toString()).put("rank", rank);
    if (fault == Fault.FREEZE) {
      request.put("for", (time == null ? bound.within() : time).toMillis() + "ms");
    }
    Duration waitLimit = bound.within().multipliedBy(2);
    long start = System.nanoTime();
    CompletableFuture<Duration> measured =
        received
            .thenApply(event -> Duration.ofNanos(System.nanoTime() - start))
            .completeOnTimeout(waitLimit, waitLimit.toMillis(), TimeUnit.MILLISECONDS);
    String path = victim.path() + "/drill";
    JsonObject drill = session.post("requesting the " + fault, Duration.ZERO, path, request);
    String proc = drill.getString("proc") + ", pid " + drill.getLong("pid");
    String due = DurationText.formatForDisplay(bound.within());
    console.remark(fault + " " + proc + "; the event is due within " + due + ".");
    CompletableFuture<Object> either = CompletableFuture.anyOf(measured, stream);
    await.get("waiting for the event", waitLimit.plusMinutes(1), either);
    return report(victim, bound, measured.getNow(waitLimit), received);
  }

  private static Settings settings(ClusterSession session) {
    Map<String, String> texts = new HashMap<>();
    for (JsonObject row : Json.rows(session.get("reading settings", "config"), "settings")) {
      if (TIMINGS.contains(row.getString("name"))) {
        texts.put(row.getString("name"), row.getString("value"));
      }
    }
    return Settings.of(SettingsLayer.commandLine(texts));
  }

  private static boolean isFailureOf(int rank, JsonObject event) {
    String ranks = event.getString("ranks");
    return event.getString("event").equals("failed")
        && (ranks.equals("all") || Ranks.parse(ranks).contains(rank));
  }

  private ExitCode report(
      Target victim, Bound bound, Duration elapsed, CompletableFuture<JsonObject> received) {
    JsonObject event = received.getNow(null);
    if (json) {
      JsonObject result = victim.body().put("mesh", victim.mesh()).put("fault", fault.toString());
      result.put("within-ms", bound.within().toMillis()).put("measured-ms", elapsed.toMillis());
      console.json(result.put("event", event));
    } else if (event != null) {
      console.line(sentence(console, event));
      console.line("measured  " + DurationText.formatForDisplay(elapsed));
      console.line(
          "bound     " + DurationText.formatForDisplay(bound.within()) + " = " + bound.formula());
    }
    if (elapsed.compareTo(bound.within()) <= 0) {
      return ExitCode.OK;
    }
    throw new CliException(
        event == null ? ExitCode.UNNOTICED : ExitCode.NOTICED_LATE,
        "no event came within "
            + DurationText.formatForDisplay(bound.within())
            + ". Is the machine busy?");
  }
}
