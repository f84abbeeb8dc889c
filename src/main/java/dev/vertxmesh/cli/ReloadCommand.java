package dev.vertxmesh.cli;

import dev.vertxmesh.http.ApiSocket;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.service.Services;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh reload}. */
@Command(
    name = "reload",
    description = {
      "Replaces the JVM of a host by the installed version, while its services keep serving.",
      "The new JVM reads the settings again, and adopts the standalone replicas. Other procs",
      "migrate or shut down first. If the installed version or the settings do not work, the",
      "host keeps running unchanged."
    },
    footer = {"  ${COMMAND-FULL-NAME}", "  ${COMMAND-FULL-NAME} alpha"})
final class ReloadCommand extends ClientCommand {

  /** How long a reloaded host may take to list the replicas that it has adopted. */
  private static final Duration ADOPTION_LIMIT = Duration.ofSeconds(30);

  @Parameters(
      paramLabel = "<host>",
      arity = "0..1",
      description = "The name of a host. By default, the one on this machine.")
  private String name;

  @Option(
      names = "--timeout",
      defaultValue = "5m",
      description = "How long to wait for the host to return.")
  private Duration timeout;

  @Override
  ExitCode run() {
    ClusterSession session = session();
    String host = name == null ? onlyHost(session) : name;
    JsonObject before =
        session.post(
            "checking the installed version",
            Services.MAX_WAIT,
            ClusterSession.path("hosts", host, "reload"),
            new JsonObject());
    List<String> replicas = before.getJsonArray("replicas").stream().map(String::valueOf).toList();
    console.remark(
        "Host %s is reloading. Replicas that keep serving: %s.".formatted(host, replicas.size()));

    JsonObject after =
        poll(timeout, current -> successor(current, before))
            .orElseThrow(
                () ->
                    new CliException(
                        ExitCode.UNAVAILABLE,
                        ("host %s has not returned within %s s: see its log. Its replicas wait for"
                                + " it for two minutes, or for mesh.host.detached-timeout if that is"
                                + " longer.")
                            .formatted(host, timeout.toSeconds())));
    poll(ADOPTION_LIMIT, current -> Optional.of(missing(current, replicas)).filter(List::isEmpty));
    List<String> lost = missing(session(), replicas);
    if (!lost.isEmpty()) {
      throw new CliException(
          ExitCode.FAILED,
          "host %s is back, but has not adopted %s: see its log, and `%s`."
              .formatted(host, String.join(", ", lost), hint(" services")));
    }
    return answer(
        after.put("adopted", before.getJsonArray("replicas")),
        "Host %s runs version %s as process %s. Replicas adopted: %s."
            .formatted(host, after.getString("version"), after.getLong("pid"), replicas.size()));
  }

  private String onlyHost(ClusterSession session) {
    List<String> all = session.list("hosts").stream().map(host -> host.getString("host")).toList();
    List<String> localHosts =
        address().api().isPresent() ? List.of() : ApiSocket.servedHere(address().name(), all);
    List<String> candidates = localHosts.isEmpty() ? all : localHosts;
    if (candidates.size() != 1) {
      throw CliException.usage("name the host to reload: " + String.join(", ", candidates) + ".");
    }
    return candidates.get(0);
  }

  private static Optional<JsonObject> successor(ClusterSession session, JsonObject before) {
    return session.list("hosts").stream()
        .filter(host -> host.getString("host").equals(before.getString("host")))
        .filter(
            host ->
                !host.getLong("pid").equals(before.getLong("pid"))
                    || !host.getString("started").equals(before.getString("started")))
        .findFirst();
  }

  /** The ids of the replicas that no host lists as running. */
  private static List<String> missing(ClusterSession session, List<String> replicas) {
    List<String> running =
        session.list("procs").stream().map(proc -> proc.getString("proc")).toList();
    return replicas.stream().filter(id -> !running.contains(id)).toList();
  }

  /**
   * Polls each second until the query has a result. Tolerates an unavailable host, because it may
   * be the one that is reloading.
   */
  private <T> Optional<T> poll(Duration limit, Function<ClusterSession, Optional<T>> query) {
    Duration deadline = Ticker.system().now().plus(limit);
    while (Ticker.system().now().compareTo(deadline) < 0) {
      try {
        Optional<T> answer = query.apply(session());
        if (answer.isPresent()) {
          return answer;
        }
      } catch (CliException failure) {
        if (failure.exitCode() != ExitCode.UNAVAILABLE && failure.exitCode() != ExitCode.FAILED) {
          throw failure;
        }
      }
      if (await.pause()) {
        throw new CliException(ExitCode.INTERRUPTED, "interrupted. The host continues the reload.");
      }
    }
    return Optional.empty();
  }
}
