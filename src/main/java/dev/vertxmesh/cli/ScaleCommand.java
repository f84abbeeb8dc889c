package dev.vertxmesh.cli;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.service.Services;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh scale}. */
@Command(
    name = "scale",
    description = {
      "Sets the number of replicas of a service, or the size of a mesh.",
      "A service with 0 replicas keeps its versions and options. Every rank keeps its number.",
      "Without a dimension, the size applies to the first one larger than 1: to procs in",
      "hosts=1,procs=3, but to hosts in hosts=2,procs=3. Scale procs up before their actors."
    },
    footer = {"  ${COMMAND-FULL-NAME} shop 3", "  ${COMMAND-FULL-NAME} scores procs=12"})
final class ScaleCommand extends ClientCommand {
  /** The host enforces the deadline, which depends on the timeouts of a service. */
  private static final Duration LIMIT = Services.MAX_WAIT;

  @Parameters(
      index = "0",
      paramLabel = "<mesh>",
      completionCandidates = MeshNames.class,
      description = "A service, or a mesh of procs or actors.")
  private String name;

  @Parameters(
      index = "1",
      paramLabel = "[<dimension>=]<size>",
      description = "The new size of a dimension.")
  private String size;

  @Option(
      names = "--reason",
      defaultValue = "by the mesh command",
      description = "The reason, for events and logs.")
  private String reason;

  @Override
  ExitCode run() {
    String[] parts = size.split("=", -1);
    String number = parts[parts.length - 1];
    if (parts.length > 2 || !number.matches("0|[1-9][0-9]{0,8}")) {
      throw CliException.usage("'" + size + "' is not a size: write it as 12, or as procs=12.");
    }
    JsonObject request =
        new JsonObject().put("reason", reason).put("size", Integer.parseInt(number));
    if (parts.length == 2) {
      request.put("dimension", parts[0]);
    }
    ClusterSession session = session();
    Target target = new Target(name, Ranks.none()).among(session.list("meshes"));
    String path = target.path() + "/scale";
    JsonObject mesh =
        target.isService()
            ? new Rollout(console, await, session).follow(name, session.post(path, request))
            : session.post("scaling " + target, LIMIT, path, request);
    warnOfUnconfirmed(target, mesh);
    long ranks = mesh.getLong("ranks");
    if (mesh.containsKey("service-name")) {
      String noun = ranks == 1 ? "replica" : "replicas";
      return answer(mesh, "Service %s has %s %s now.".formatted(name, ranks, noun));
    }
    String kind = mesh.getString("kind").replaceFirst("s$", ranks == 1 ? "" : "s");
    return answer(
        mesh, "Mesh %s has %s %s now: %s.".formatted(name, ranks, kind, mesh.getString("extent")));
  }
}
