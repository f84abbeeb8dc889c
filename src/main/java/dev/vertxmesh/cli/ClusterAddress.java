package dev.vertxmesh.cli;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The connection details of a cluster, from the options, the environment or {@code mesh.yaml}.
 *
 * @param name the name of a cluster with a host on this machine; {@code api} takes precedence
 * @param certificate a PEM file, or its text
 */
record ClusterAddress(
    Optional<String> name,
    Optional<String> api,
    Optional<String> certificate,
    Optional<String> tokenFile) {

  static final String TOKEN_VARIABLE = "MESH_API_TOKEN";
  static final ClusterAddress NONE =
      new ClusterAddress(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

  /** Completes these options from the environment, and then from the file. */
  ClusterAddress resolve(Function<String, Optional<String>> shell, Supplier<ClusterAddress> file) {
    ClusterAddress environment =
        new ClusterAddress(
            shell.apply("MESH_CLUSTER_NAME"),
            shell.apply("MESH_API_URL").map(String::strip),
            shell.apply("MESH_API_CERTIFICATE"),
            Optional.empty());
    ClusterAddress given = namesCluster() ? this : environment;
    if (given.name.isPresent() && given.api.isEmpty()) {
      return given;
    }
    // A file's token and certificate must only be used for the cluster that it names.
    ClusterAddress fromFile =
        Optional.of(file.get())
            .filter(one -> given.api.isEmpty() || one.api.isEmpty() || one.api.equals(given.api))
            .orElse(NONE);
    return new ClusterAddress(
        fromFile.name,
        given.api.or(() -> fromFile.api),
        certificate.or(() -> environment.certificate).or(() -> fromFile.certificate),
        tokenFile.or(
            () -> shell.apply(TOKEN_VARIABLE).isEmpty() ? fromFile.tokenFile : Optional.empty()));
  }

  private boolean namesCluster() {
    return name.isPresent() || api.isPresent();
  }

  /** The command-line options for this address, each preceded by a space. */
  String options() {
    return Stream.of(
            name.map(" --cluster "::concat),
            api.map(" --api "::concat),
            certificate.filter(text -> !ClusterSession.isPem(text)).map(" --certificate "::concat),
            tokenFile.map(" --token-file "::concat))
        .flatMap(Optional::stream)
        .collect(Collectors.joining());
  }
}
