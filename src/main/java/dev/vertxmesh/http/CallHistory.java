package dev.vertxmesh.http;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.PastOutage;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** Describes what a controller remembers of one name: its events, failures and latest outage. */
final class CallHistory {

  private static final int MAX_KEYS = 10;

  /** The page shows a failure for this long, and so counts those within that time. */
  private static final Duration RECENT = Duration.ofMinutes(5);

  private CallHistory() {}

  /** Adds the fields. The {@code terminations} reach further back than the page of events. */
  static void addTo(JsonObject json, EventPage page, List<MeshEvent> terminations) {
    json.put("events", ClusterJson.list(page.events(), CallHistory::event));
    page.outage().ifPresent(outage -> json.put("past-outage", outage(outage)));
    List<MeshEvent> failures = terminations.stream().filter(MeshEvent::isFailure).toList();
    failures.stream()
        .max(Comparator.comparing(MeshEvent::time))
        .ifPresent(
            latest ->
                json.put(
                    "last-failure",
                    event(latest)
                        .put("count", failedSince(latest.time().minus(RECENT), failures))));
  }

  private static JsonObject outage(PastOutage outage) {
    return JsonObject.of(
        "since", outage.since().toString(),
        "until", outage.until().toString(),
        "peak", outage.peak(),
        "cause", outage.example().map(CallHistory::explain).orElse(outage.cause()));
  }

  private static int failedSince(Instant since, List<MeshEvent> failures) {
    return failures.stream()
        .filter(failure -> failure.time().isAfter(since))
        .map(MeshEvent::ranks)
        .reduce(Ranks.none(), Ranks::union)
        .size();
  }

  private static JsonObject event(MeshEvent event) {
    boolean abandoned = event.cause().abandoned().orElse(false);
    return withCause(
        new JsonObject()
            .put("time", event.time().toString())
            .put("event", abandoned ? "not-replaced" : UserText.of(event.kind()))
            .put("ranks", event.ranks().toString())
            .put("count", event.ranks().size())
            .put("keys", new JsonArray(event.keys().stream().limit(MAX_KEYS).toList())),
        event.cause());
  }

  static JsonObject withCause(JsonObject row, Cause cause) {
    cause.thrown().ifPresent(thrown -> row.put("thrown", Json.toJson(thrown)));
    return row.put("cause", explain(cause));
  }

  /** The message, and the root cause if the exception has wrapped it. */
  static String explain(Cause cause) {
    return cause
        .thrown()
        .filter(thrown -> !thrown.causes().isEmpty())
        .map(thrown -> thrown.root().toString())
        .filter(root -> !cause.message().contains(root))
        .map(root -> cause.message() + "; caused by " + root)
        .orElse(cause.message());
  }
}
