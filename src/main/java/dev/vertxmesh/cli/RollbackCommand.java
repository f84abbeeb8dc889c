package dev.vertxmesh.cli;

import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import io.vertx.core.json.JsonObject;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mesh rollback}. */
@Command(
    name = "rollback",
    description = {
      "Returns a service to one of its last five good versions, with its configuration.",
      "It also stops an update that is under way. The number of replicas stays.",
      "No migration is run or undone."
    },
    footer = {"  ${COMMAND-FULL-NAME} shop", "  ${COMMAND-FULL-NAME} shop 12"})
final class RollbackCommand extends ClientCommand {

  @Parameters(
      index = "0",
      paramLabel = "<service>",
      completionCandidates = MeshNames.class,
      description = "The service.")
  private String name;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "<version>",
      description = "A number that `describe` lists. Default: the good version before this one.")
  private Integer version;

  @Override
  ExitCode run() {
    if (version != null) {
      requirePositive("<version>", version);
    }
    Rollout rollout = new Rollout(console, await, session());
    String path = ClusterSession.path("meshes", name);
    // A description needs the registry, and the rollback must work without it.
    if (rollout.read(path).filter(mesh -> !mesh.containsKey("service")).isPresent()) {
      throw CliException.usage("%s is not a service: use `mesh roll %1$s --back`.".formatted(name));
    }
    JsonObject request =
        JsonObject.of(
            "version", version == null ? RollMesh.EARLIER : version, "reason", "rollback");
    request.put("deadline-ms", Rollout.ROLL_LIMIT.toMillis());
    int reached = rollout.roll(name, request).getInteger("version");

    // Another deployment may have begun by now, so the version is looked up by its number.
    JsonObject desired =
        rollout.read(path).map(mesh -> mesh.getJsonObject("desired")).orElseGet(JsonObject::new);
    String jar =
        Json.rows(desired, "versions").stream()
            .filter(one -> one.getInteger("number") == reached)
            .map(one -> VerdictText.jar(one.getString("description")))
            .findFirst()
            .orElse("jar unknown");
    return answer(
        JsonObject.of("service", name, "version", reached, "jar", jar),
        "Service %s is back at version %s (%s). No migration was run or undone."
            .formatted(name, reached, jar));
  }
}
