package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Sends a new version to a host, prints its progress, and on failure the last log lines. */
record Rollout(Console console, Await await, ClusterSession session) {

  private static final Duration UPLOAD_LIMIT = Duration.ofMinutes(10);
  static final Duration ROLL_LIMIT = Duration.ofDays(1);
  private static final int LOG_LINES = 25;
  private static final int SEARCHED_LINES = 500;

  /** Matches the log lines of a proc about its own start and stop, as text or as JSON. */
  private static final Pattern ROUTINE =
      Pattern.compile(
          "\\b(INFO|DEBUG)\\b.*( (d|dev)\\.(v|vertxmesh)\\.(audit|([a-z]+\\.)+[A-Z]\\w*) - |\"dev\\.vertxmesh\\.)");

  /** Matches log lines that the error message repeats, and the JVM's notes about its options. */
  private static final Pattern NOISE =
      Pattern.compile(
          "\\.proc\\.(ActorLogger - .* has failed|SpawnedActors - .* → failed: )|^(NOTE: )?Picked up \\w+_OPTIONS: ");

  /**
   * Matches the platform's stack frames, which would push the exception itself out of the last
   * lines.
   */
  private static final Pattern PLATFORM_FRAME =
      Pattern.compile(
          "^\\s+at (java\\.base/|io\\.netty\\.|io\\.vertx\\.core\\.|dev\\.vertxmesh\\.|org\\.springframework\\.)");

  /** Uploads a jar, a directory or an archive, and returns the name that the host gave it. */
  String upload(Path application) {
    return pack(application, true);
  }

  private String pack(Path application, boolean shouldUpload) {
    try {
      Path scratch = Files.createTempDirectory("mesh-upload-");
      try {
        Path file = ApplicationArchive.pack(application, scratch);
        return shouldUpload ? send(file) : ApplicationArchive.uploadName(file);
      } finally {
        UserDirectory.delete(scratch);
      }
    } catch (IllegalArgumentException invalid) {
      throw CliException.usage(invalid.getMessage() + ".", invalid);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(
          "cannot pack %s in %s: %s"
              .formatted(
                  application, System.getProperty("java.io.tmpdir"), unreadable.getMessage()),
          unreadable);
    }
  }

  /** Uploads a file as it is. */
  String send(Path jar) {
    String path = ClusterSession.path("jars", jar.getFileName().toString());
    String modified = Instant.ofEpochMilli(jar.toFile().lastModified()).toString();
    return await
        .get("sending " + jar, UPLOAD_LIMIT, session.upload(path + "?modified=" + modified, jar))
        .getString("jar");
  }

  /** Deploys a service, and returns the host's answer. */
  JsonObject deploy(DeployService request, Optional<Path> jar) {
    JsonObject body = Json.of(request);
    jar.ifPresent(file -> body.put("jar", upload(file)));
    console.remark("Deploying " + request.service() + " …");
    JsonObject result =
        follow(
            request.service(),
            new BeforeUpdateOutput(this, request.service())
                .during(() -> session.post("services", body)));
    return printWarnings(result);
  }

  private JsonObject printWarnings(JsonObject result) {
    result
        .getJsonArray("warnings", new JsonArray())
        .forEach(warning -> console.remark("Warning: " + warning + "."));
    return result;
  }

  /** Asks what a deployment would change, and uploads nothing. */
  JsonObject preview(DeployService request, Optional<Path> jar) {
    JsonObject body = Json.of(request);
    jar.ifPresent(file -> body.put("jar", pack(file, false)));
    return printWarnings(
        session.post("comparing " + request.service(), Duration.ZERO, "services", body));
  }

  /** Prints the result of {@link #deploy}. */
  void announce(JsonObject result) {
    String service = result.getString("service");
    String outcome = result.getString("outcome");
    int replicas = result.getInteger("replicas");
    String count = replicas + (replicas == 1 ? " replica" : " replicas");
    String text =
        "Service %s %s: %s of %s.".formatted(service, outcome, count, result.getString("jar"));
    console.line(console.paint(Console.Colour.GREEN, text));
    if (outcome.equals("updated")) {
      latestVerdict(service)
          .map(VerdictText::summary)
          .filter(summary -> !summary.isEmpty())
          .ifPresent(summary -> console.line("Verdict:  " + summary));
    }
  }

  /** Runs a rolling update or a rollback, and fails unless it completes. */
  JsonObject roll(String mesh, JsonObject request) {

    JsonObject result =
        follow(mesh, session.post(ClusterSession.path("meshes", mesh, "roll"), request));
    if (result.getBoolean("under-way", false) || !result.getString("left", "").isEmpty()) {
      throw new CliException(
          ExitCode.FAILED,
          "the update of " + mesh + " has not completed: " + result.getString("message") + ".");
    }
    return result;
  }

  /** Waits for the answer to a request that changes {@code mesh}. */
  JsonObject follow(String mesh, CompletableFuture<JsonObject> answer) {
    String last = "";
    while (!await.pause(answer)) {
      String progress =
          read(ClusterSession.path("meshes", mesh)).map(Rollout::progress).orElse(last);
      if (!progress.equals(last) && !progress.isEmpty()) {
        console.remark(LogText.escape(progress));
      }
      last = progress;
    }
    if (!answer.isDone()) {
      throw new CliException(
          ExitCode.INTERRUPTED, "interrupted. The cluster continues the change.");
    }
    try {
      return answer.join();
    } catch (CompletionException failure) {
      throw explain(mesh, CliException.of(failure.getCause()));
    }
  }

  /** Prints the evidence of a verdict, or else the last lines of the proc that has failed. */
  private CliException explain(String mesh, CliException failure) {
    String message = failure.getMessage();
    Optional<VerdictText> worse =
        failure.isRolledBack()
            ? latestVerdict(mesh).filter(VerdictText::isWorse)
            : Optional.empty();
    if (worse.isPresent()) {
      console.evidence(worse.get().headline(mesh));
      worse.get().table().forEach(console::evidence);
      return new CliException(
          failure.exitCode(), "the update was rolled back. " + worse.get().remedy(), failure);
    }
    Matcher proc =
        Pattern.compile(Pattern.quote(mesh) + "(-procs)?\\.(\\d+)\\.e[0-9a-z]+(\\.\\d+)?")
            .matcher(message);
    if (!proc.find()) {
      return failure;
    }
    if (!printLog(
        proc.group(), proc.group(1) == null ? proc.group() : "replica " + proc.group(2))) {
      return failure;
    }
    String shown = message.replace(Vocabulary.seeLog(proc.group()), "");
    return new CliException(failure.exitCode(), shown, failure);
  }

  private Optional<VerdictText> latestVerdict(String service) {
    return read(ClusterSession.path("meshes", service)).flatMap(VerdictText::latest);
  }

  private static String progress(JsonObject mesh) {
    List<String> parts = new ArrayList<>();
    JsonObject roll = mesh.getJsonObject("roll");
    JsonObject desired = mesh.getJsonObject("desired", new JsonObject());
    int ready = desired.getInteger("ready", 0);
    int ranks = desired.getInteger("ranks", 0);
    if (roll != null) {
      // The evidence follows as a table.
      boolean worse = VerdictText.latest(mesh).filter(VerdictText::isWorse).isPresent();
      parts.add(worse ? "the new version is worse" : roll.getString("message"));
    } else if (mesh.containsKey("service-name") && ready < ranks) {
      parts.add(ready + " of " + ranks + " replicas ready");
    }
    Json.rows(desired, "waiting").forEach(waiting -> parts.add(waiting.getString("reason")));
    mesh.getJsonArray("not-ready", new JsonArray()).forEach(why -> parts.add(why.toString()));
    return String.join("; ", parts);
  }

  /**
   * Prints the last lines of a proc, and returns whether its log could be read. Secrets are masked,
   * because build servers keep this output.
   */
  private boolean printLog(String proc, String name) {
    boolean readable = false;
    for (String stream : List.of("out", "err")) {
      String query = "?stream=" + stream + "&lines=" + SEARCHED_LINES + "&masked=true";
      Optional<JsonObject> log = read(ClusterSession.path("logs", proc) + query);
      readable |= log.isPresent();
      log.map(Rollout::applicationLines)
          .filter(lines -> !lines.isEmpty())
          .ifPresent(
              lines -> {
                console.remark("Last lines of " + name + " (std" + stream + "):");
                lines.forEach(line -> console.remark("  " + line));
              });
    }
    return readable;
  }

  private static List<String> applicationLines(JsonObject log) {
    List<String> lines =
        log.getJsonArray("lines").stream()
            .map(String::valueOf)
            .filter(
                line ->
                    Stream.of(ROUTINE, PLATFORM_FRAME, NOISE)
                        .noneMatch(hidden -> hidden.matcher(line).find()))
            .toList();
    return lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size());
  }

  /**
   * Sends a GET request, and returns empty if it fails. Progress and logs are optional, and must
   * not affect the outcome of the command.
   */
  Optional<JsonObject> read(String path) {
    try {
      return Optional.of(session.getQuietly(path));
    } catch (CliException unavailable) {
      return Optional.empty();
    }
  }
}
