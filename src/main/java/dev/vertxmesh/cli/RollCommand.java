package dev.vertxmesh.cli;

import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.ApplicationJar;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh roll}. */
@Command(
    name = "roll",
    description = {
      "Updates a mesh, or rolls it back. Services have `deploy` and `rollback`.",
      "Actors migrate with their procs. Without options, the class path entries are read again.",
      "A rank that does not start halts the update, and keeps its old version."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} pool --back",
      "  ${COMMAND-FULL-NAME} pool --classpath v2",
      "  ${COMMAND-FULL-NAME} pool --jar target/scores.jar",
      "  ${COMMAND-FULL-NAME} scores --conf @scores.json --at-most 4"
    })
final class RollCommand extends ClientCommand {

  @Parameters(
      paramLabel = "<mesh>",
      completionCandidates = MeshNames.class,
      description = "A service, or a mesh of procs or actors.")
  private String name;

  @Option(
      names = {"-cp", "--classpath"},
      split = ",",
      description = "For procs: class path entries of the hosts.")
  private List<String> classPath;

  @Option(
      names = "--jar",
      description = "For procs: a jar to upload. Its classes override those of class path entries.")
  private Path jar;

  @Option(names = "--jvm-options", description = "For procs: a JVM options entry of the hosts.")
  private String jvmOptions;

  @Option(names = "--type", description = "For actors: the class of the verticle.")
  private String type;

  @Option(names = "--conf", description = "For actors: their config(), or its file.")
  private String conf;

  @Option(
      names = "--at-most",
      defaultValue = "1",
      description = "How many ranks are replaced at a time.")
  private int atMost;

  @Option(
      names = "--back",
      description = "Rolls back to the last good version, also during a roll.")
  private boolean back;

  @Option(
      names = "--deadline",
      description = "How long each old instance may take to finish its requests.")
  private Duration deadline;

  @Option(
      names = "--min-healthy",
      converter = OptionFlags.DurationOrZero.class,
      paramLabel = "<duration>",
      description = "How long each updated rank must stay healthy; 0s turns the comparison off.")
  private Duration minHealthy;

  @Mixin private OptionFlags.OfUpdate verdict;

  @Option(
      names = "--reason",
      defaultValue = "by the mesh command",
      description = "The reason, for events and logs.")
  private String reason;

  @Override
  ExitCode run() {
    requirePositive("--at-most", atMost);
    JsonObject request = new JsonObject().put("reason", reason).put("at-most", atMost);
    request.put("deadline-ms", Rollout.ROLL_LIMIT.toMillis());

    Json.putGiven(request, "class-path", classPath);
    Json.putGiven(request, "jvm-options", jvmOptions);
    Json.putGiven(request, "type", type);
    if (conf != null) {
      request.put("config", Json.configuration(conf));
    }
    Json.putGiven(request, "stop-deadline-ms", deadline);
    Json.putGiven(request, "min-healthy-ms", minHealthy);
    verdict.addTo(request);
    if (back) {
      request.put("back", true);
    }
    if (jar != null) {
      requireJar();
    }
    ClusterSession session = session();
    Rollout rollout = new Rollout(console, await, session);
    String mesh = ClusterSession.path("meshes", name);
    if (jar != null) {
      JsonObject described = session.get("asking mesh " + name, mesh);
      requireProcs(described);
      // Only a service gets the jar's Class-Path libraries. Other procs have theirs in class path
      // entries, which bundled libraries would override.
      request.put(
          "jar",
          described.containsKey("service") || !jar.toString().endsWith(".jar")
              ? rollout.upload(jar)
              : rollout.send(jar));
      warnOfMissingVerticles(session);
    }
    JsonObject result = rollout.roll(name, request);
    String sentence = "Rolled " + name + ": " + result.getString("message") + ".";
    return answer(JsonObject.of("mesh", name).mergeIn(result), sentence);
  }

  private void requireJar() {
    if (back) {
      throw CliException.usage("--back returns to the previous jar: leave out --jar.");
    }
    if (!Files.isRegularFile(jar)) {
      throw CliException.usage("--jar " + jar + " is not a file. Build the jar first.");
    }
  }

  private void requireProcs(JsonObject mesh) {
    String kind = mesh.getString("kind");
    if (!mesh.containsKey("service") && !kind.equals("procs")) {
      String on = mesh.getString("on", "");
      String advice = on.isEmpty() ? "" : ": roll " + on + ", and its actors migrate with it";
      throw CliException.usage(
          "%s consists of %s, and a jar is for procs%s.".formatted(name, kind, advice));
    }
  }

  /**
   * Warns if the jar lacks the verticle of an actor mesh on these procs. That is not an error,
   * because the jar may still replace other classes.
   */
  private void warnOfMissingVerticles(ClusterSession session) {
    List<JsonObject> actors = session.list("meshes");
    actors.removeIf(mesh -> !name.equals(mesh.getString("on")) || hasEnded(mesh));
    if (actors.isEmpty()) {
      return;
    }
    try {
      Path unpacked = Files.createTempDirectory("mesh-jar-");
      try {
        ApplicationJar contents = ApplicationJar.open(jar, unpacked);
        actors.removeIf(mesh -> !contents.lacks(mesh.getString("actor")));
      } finally {
        UserDirectory.delete(unpacked);
      }
    } catch (IOException unreadable) {
      throw new UncheckedIOException(
          "cannot inspect " + jar + ": " + unreadable.getMessage(), unreadable);
    }
    for (JsonObject mesh : actors) {
      console.remark(
          "Warning: %s does not contain %s, so it does not update the verticle of mesh %s."
              .formatted(jar, mesh.getString("actor"), mesh.getString("mesh")));
    }
  }
}
