package dev.vertxmesh.service;

import dev.vertxmesh.process.ApplicationJar;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Inspects an uploaded application, and decides what the replicas of its service run. */
public final class VersionResolver {

  /** A definition that has passed the checks of its jar. */
  public record Resolved(ServiceDefinition definition, List<String> warnings) {}

  private VersionResolver() {}

  /**
   * Returns the definition that a deployment asks for. A verticle that came from the previous
   * manifest follows the new one; a chosen one stays. Blocks.
   *
   * @param file the uploaded application
   * @param previous the application that the service runs now, if this host has it
   * @param current the definition that the service runs now
   * @param settings the settings of this host
   */
  public static Resolved resolve(
      DeployService request,
      Path file,
      Optional<Path> previous,
      Optional<ServiceDefinition> current,
      Settings settings)
      throws IOException {
    ApplicationJar jar = ApplicationJar.open(file);
    Optional<String> running = current.map(ServiceDefinition::verticle);
    boolean followsManifest =
        running.isEmpty()
            || (previous.isPresent()
                && ApplicationJar.open(previous.get()).mainVerticle().equals(running));
    Optional<String> declared = followsManifest ? jar.mainVerticle() : Optional.empty();
    String verticle =
        request
            .verticle()
            .or(() -> declared)
            .or(() -> running)
            .orElseThrow(
                () ->
                    ErrorCode.BAD_REQUEST.because(
                        file.getFileName()
                            + " has no Main-Verticle in its manifest: name the class with --verticle"));
    jar.require(verticle);
    return new Resolved(request.applyTo(current, verticle), jar.checkVertx().stream().toList());
  }
}
