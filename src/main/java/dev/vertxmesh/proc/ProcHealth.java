package dev.vertxmesh.proc;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What is wrong with the actors of a proc.
 *
 * @param failures describes the actors that have failed, or are starting
 * @param stuckMeshes the meshes with an instance that still runs after its stop deadline
 * @param fatalError the error after which the proc starts no actors
 */
public record ProcHealth(
    List<String> failures, List<String> stuckMeshes, Optional<String> fatalError) {

  /** Describes the problems that call for a restart of the JVM. */
  public List<String> reasonsToRestart() {
    return Stream.concat(
            stuckMeshes.stream().map(mesh -> mesh + " still runs after its stop deadline"),
            fatalError.stream())
        .map(problem -> problem + ": restart this JVM")
        .toList();
  }
}
