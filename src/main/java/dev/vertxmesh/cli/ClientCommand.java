package dev.vertxmesh.cli;

import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** A command that calls the HTTP API of a running host. */
abstract class ClientCommand extends MeshCommand {

  @Option(names = "--cluster", description = "The cluster, if this machine has hosts of several.")
  private String cluster;

  @Option(
      names = "--api",
      description = "The URL of a remote host, such as https://10.0.0.1:7080; or set MESH_API_URL.")
  private String api;

  @Option(
      names = "--token-file",
      description = "A file with the token of that host; or set MESH_API_TOKEN.")
  private Path file;

  @Option(
      names = "--certificate",
      description =
          "A PEM file with that host's certificate, if it is self-signed; or set MESH_API_CERTIFICATE.")
  private Path certificate;

  @Option(names = "--json", description = "Prints JSON.")
  boolean json;

  /** Connects to a host. Each call looks the host up again. */
  ClusterSession session() {
    ClusterAddress address = address();
    return address.api().isPresent()
        ? ClusterSession.at(await, address)
        : ClusterSession.local(await, address.name());
  }

  ClusterAddress address() {
    return addressInOptions().resolve(Console::variable, this::addressInFile);
  }

  private ClusterAddress addressInOptions() {
    return new ClusterAddress(
        Optional.ofNullable(cluster),
        Optional.ofNullable(api),
        Optional.ofNullable(certificate).map(Path::toString),
        Optional.ofNullable(file).map(Path::toString));
  }

  /**
   * Returns the service file if an option names one. Other commands would not find that file by
   * themselves.
   */
  Optional<Path> namedFile() {
    return Optional.empty();
  }

  private ClusterAddress addressInFile() {
    return ServiceFile.clusterOf(namedFile().orElse(Path.of(ServiceFile.NAME)));
  }

  /** Whether a listed mesh has terminated. The list includes recently stopped meshes. */
  static boolean hasEnded(JsonObject mesh) {
    return Phase.ENDED.is(mesh.getString("status"));
  }

  /** Prints the result of a command that has succeeded: as JSON, or in a sentence. */
  ExitCode answer(JsonObject result, String sentence) {
    console.line(json ? Json.encode(result, true) : sentence);
    warnOfDroppedCasts(result);
    return ExitCode.OK;
  }

  void warnOfDroppedCasts(JsonObject result) {
    if (result.containsKey("dropped-casts")) {
      console.remark(
          "Warning: %s, because actors stopped before they had emptied their inboxes. A longer deadline gives them more time."
              .formatted(Vocabulary.dropped(result.getLong("dropped-casts"))));
    }
  }

  /** Names the hosts that have not confirmed the stop of some members of {@code target}. */
  void warnOfUnconfirmed(Target target, JsonObject result) {
    for (JsonObject host : Json.rows(result, "unconfirmed")) {
      console.remark(
          "Warning: host %s has not confirmed the stop, and may still run %s."
              .formatted(
                  host.getString("host"), target.members(Ranks.parse(host.getString("ranks")))));
    }
  }

  /**
   * Formats a command line with the options for the same cluster, so that the user can paste it.
   */
  String hint(String command) {
    return console.program()
        + command
        + (namedFile().isPresent() ? address() : addressInOptions()).options();
  }

  /**
   * Completes names dynamically: breaks out of the quotes in the generated script, so that the
   * shell queries a host.
   */
  static final class MeshNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of(
              "\" $(\"${COMP_WORDS[0]}\" meshes --names 2>/dev/null; \"${COMP_WORDS[0]}\" services --names 2>/dev/null) \"")
          .iterator();
    }
  }

  /** Formats an event as one readable line. */
  static String sentence(Console console, JsonObject event) {
    Colour colour = event.getString("event").equals("failed") ? Colour.RED : Colour.YELLOW;
    return console.paint(Colour.DIM, event.getString("time"))
        + " "
        + console.paint(colour, LogText.escape(event.getString("sentence")));
  }

  /** Some ranks of a mesh, or replicas of a service: {@code NAME} or {@code NAME/RANKS}. */
  record Target(String mesh, Ranks ranks, boolean isService) {

    Target(String mesh, Ranks ranks) {
      this(mesh, ranks, false);
    }

    /** Returns this target, marked as a service if {@code meshes} lists a service of its name. */
    Target among(List<JsonObject> meshes) {
      return new Target(
          mesh, ranks, meshes.stream().anyMatch(one -> mesh.equals(one.getString("service-name"))));
    }

    Target with(Ranks others) {
      return new Target(mesh, others, isService);
    }

    String noun() {
      return isService ? "replicas" : "ranks";
    }

    /** Names the given ranks, as in "rank 1" or "replicas 0-2". */
    String members(Ranks selected) {
      return Vocabulary.of(isService).named(selected);
    }

    static Target parse(String text) {
      int slash = text.indexOf('/');
      if (slash < 0) {
        return new Target(text, Ranks.none());
      }
      try {
        Ranks ranks = Ranks.parse(text.substring(slash + 1));
        if (!ranks.isEmpty()) {
          return new Target(text.substring(0, slash), ranks);
        }
      } catch (IllegalArgumentException invalid) {
        throw CliException.usage("'" + text + "' names no ranks: " + invalid.getMessage());
      }
      throw CliException.usage("'" + text + "' names no ranks: write them as in scores/0-3,8.");
    }

    int rank() {
      if (ranks.size() != 1) {
        throw CliException.usage("name one rank, as in " + mesh + "/0.");
      }
      return ranks.first();
    }

    String path() {
      return ClusterSession.path("meshes", mesh);
    }

    JsonObject body() {
      JsonObject body = new JsonObject();
      return ranks.isEmpty() ? body : body.put("ranks", ranks.toString());
    }

    @Override
    public String toString() {
      String whole = (isService ? "service " : "mesh ") + mesh;
      return ranks.isEmpty() ? whole : members(ranks) + " of " + whole;
    }

    static String named(String ranks) {
      return Ranks.parse(ranks).named();
    }
  }
}
