package dev.vertxmesh.cli;

import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.service.ServiceText;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that print events and logs, and can follow them. */
final class FollowCommands {
  private FollowCommands() {}

  /**
   * Prints existing output, and optionally follows it until the mesh terminates or Ctrl-C is
   * pressed.
   */
  private abstract static class FollowCommand extends ClientCommand {
    @Option(
        names = {"-f", "--follow"},
        description = "Keeps printing until the service or mesh stops, or Ctrl-C.")
    boolean follow;

    final List<CompletableFuture<Void>> streams = new ArrayList<>();

    /**
     * Waits until the streams end, Ctrl-C is pressed, or the output is closed.
     *
     * @param expectsMore called each second; may add streams, and returns whether more may follow
     */
    ExitCode untilEnd(String what, BooleanSupplier expectsMore) {
      console.remark("Following " + what + "; Ctrl-C stops it.");
      CompletableFuture<?> end;
      do {
        end =
            expectsMore.getAsBoolean()
                ? new CompletableFuture<>()
                : CompletableFuture.allOf(streams.toArray(CompletableFuture[]::new));
      } while (!await.pause(end) && !console.isClosed());
      if (end.isCompletedExceptionally()) {
        end.join();
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "events",
      description = {
        "Lists what has happened to a service or a mesh.",
        "With --json: one object per line."
      },
      footer = {"  ${COMMAND-FULL-NAME} shop --follow", "  ${COMMAND-FULL-NAME} shop --full"})
  static final class EventsCommand extends FollowCommand {

    @Parameters(
        paramLabel = "<mesh>",
        completionCandidates = MeshNames.class,
        description = "The name of a service or a mesh.")
    private String mesh;

    @Option(
        names = "--full",
        description = "Adds stack traces, last lines, thread dumps and class histograms.")
    private boolean full;

    @Override
    ExitCode run() {
      String path = ClusterSession.path("meshes", mesh, "events");
      ClusterSession session = session();
      List<JsonObject> meshes = session.list("meshes");
      Target target = new Target(mesh, Ranks.none()).among(meshes);
      // The dumps of a clustered service are in the events of its proc mesh.
      Optional<String> dumpsPath =
          meshes.stream()
              .filter(one -> full && target.isService() && mesh.equals(one.getString("mesh")))
              .filter(one -> !hasEnded(one))
              .map(one -> ClusterSession.path("meshes", one.getString("on"), "events"))
              .findFirst();
      String what = "asking " + target;
      if (follow) {
        Consumer<String> handler = event -> print(Json.object(event));
        streams.add(session.follow(what, path + "?follow=true", handler));
        Consumer<String> dumpHandler =
            text ->
                Optional.of(Json.object(text))
                    .filter(DescribeCommand::isReplacement)
                    .ifPresent(this::print);
        dumpsPath.ifPresent(
            procEvents ->
                streams.add(session.follow(what, procEvents + "?follow=true", dumpHandler)));
        return untilEnd(target.toString(), () -> false);
      }
      List<JsonObject> events = Json.rows(session.get(what, path), "events");
      if (dumpsPath.isPresent()) {
        Json.rows(session.get(what, dumpsPath.get()), "events").stream()
            .filter(DescribeCommand::isReplacement)
            .forEach(events::add);
        events.sort(Comparator.comparing(event -> Instant.parse(event.getString("time"))));
      }
      if (json || ((full || target.isService()) && !events.isEmpty())) {
        events.forEach(this::print);
      } else {
        String none = "Nothing has happened to " + target + ".";
        console.table(none, events, "time", "ranks", "event", "subject", "learned", "cause");
      }
      return ExitCode.OK;
    }

    private synchronized void print(JsonObject event) {
      console.line(json ? Json.encode(event, false) : sentence(console, event));
      if (full && !json) {
        DescribeCommand.evidence(event).forEach(console::line);
      }
    }
  }

  @Command(
      name = "logs",
      description = {
        "Prints what the replicas of a service have written, also after a crash.",
        "A replica that has exited is followed by a line with the cause.",
        "The log of an actor is that of its proc. With --json: one object per line."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} shop --follow",
        "  ${COMMAND-FULL-NAME} shop --previous",
        "  ${COMMAND-FULL-NAME} shop/1 --since 2d --lines 20"
      })
  static final class LogsCommand extends FollowCommand {
    /** The largest line count that a host accepts, used to read the whole log. */
    private static final int MAX_LINES = 100_000;

    private static final String READING = "reading a log";

    /** Matches the log lines of a clustered replica about its own start and stop. */
    private static final Pattern ROUTINE =
        Pattern.compile(
            " INFO +(d\\.v|dev\\.vertxmesh)\\.(audit|agent\\.LeaseMonitor|proc\\.Proc(Agent|Main)) - ");

    enum Stream {
      OUT,
      ERR;

      @Override
      public String toString() {
        return name().toLowerCase(Locale.ROOT);
      }
    }

    @Parameters(
        paramLabel = "<mesh>[/<rank>]",
        completionCandidates = MeshNames.class,
        description = "A service or a mesh, one of its replicas or ranks, or the id of a proc.")
    private String target;

    @Option(
        names = "--previous",
        description = {
          "Prints the replicas that exited last, and those that crashed last.",
          "If there are none, or for a mesh, prints the older copy of a rotated log."
        })
    private boolean previous;

    @Option(
        names = "--since",
        paramLabel = "<duration>",
        description =
            "Prints only lines newer than this duration, including those of replicas that"
                + " have exited.")
    private Duration since;

    @Option(
        names = "--lines",
        defaultValue = "100",
        description = "The number of lines of each log, from at most its last 256 KiB.")
    private int lines;

    @Option(names = "--stream", description = "Only ${COMPLETION-CANDIDATES}. Default: both.")
    private Stream stream;

    private final Set<Object> read = new HashSet<>();
    private Optional<String> service = Optional.empty();

    @Override
    ExitCode run() {
      requirePositive("--lines", lines);
      if (follow && previous) {
        throw CliException.usage("--previous cannot be followed: nothing is added to it.");
      }
      Target wanted = Target.parse(target);
      ClusterSession session = session();
      List<JsonObject> exits = exits(session, wanted);
      exits.forEach(exit -> printExit(session, exit, !wanted.ranks().isEmpty()));
      if (previous && service.isPresent()) {
        if (!exits.isEmpty()) {
          return ExitCode.OK;
        }
        console.remark("No replica of " + target + " has exited.");
      }
      try {
        read(session, wanted, lines);
      } catch (CliException failure) {
        if (exits.isEmpty() || failure.exitCode() == ExitCode.INTERRUPTED) {
          throw failure;
        }
        console.remark(failure.getMessage());
      }
      return follow ? untilEnd(target, () -> readReplacements(session, wanted)) : ExitCode.OK;
    }

    /**
     * Selects the exits to print. By default, that is each replica's latest exit, if it was a
     * crash.
     */
    private List<JsonObject> exits(ClusterSession session, Target wanted) {
      String name = wanted.mesh();
      List<JsonObject> meshes = session.list("meshes");
      Optional<Instant> created =
          meshes.stream()
              .filter(mesh -> name.equals(mesh.getString("service-name")))
              .map(mesh -> Instant.parse(mesh.getString("started")))
              .min(Comparator.naturalOrder());
      if (created.isEmpty()
          && meshes.stream().anyMatch(one -> name.equals(one.getString("mesh")))) {
        return List.of();
      }
      ExitedReplicas exits =
          ExitedReplicas.of(name, session, console)
              .filter(
                  exit -> wanted.ranks().isEmpty() || wanted.rank() == exit.getInteger("replica"));
      if (created.isPresent() || !exits.all().isEmpty()) {
        service = Optional.of(name);
      }
      if (since != null) {
        exits = exits.since(Instant.now().minus(since));
        return (previous ? exits.previous() : exits).all();
      }
      return (previous || created.isEmpty()
              ? exits.previous()
              : exits.since(created.get()).latest().failed())
          .all();
    }

    private void printExit(ClusterSession session, JsonObject exit, boolean one) {
      String proc = exit.getString("proc");
      read.add(proc);
      for (Stream each : streams()) {
        try {
          session
              .get(READING, path(proc, each, lines))
              .getJsonArray("lines")
              .forEach(line -> print(proc, each.toString(), line, one));
        } catch (CliException failure) {
          if (failure.exitCode() == ExitCode.INTERRUPTED) {
            throw failure;
          }
          console.remark(failure.getMessage());
        }
      }
      String cause = LogText.escape(ExitedReplicas.sentence(exit));
      if (stream != null) {
        console.remark(cause);
      } else if (json) {
        print(proc, "exit", cause, one);
      } else {
        Colour colour = exit.getBoolean("failed") ? Colour.RED : Colour.YELLOW;
        console.line(console.paint(colour, "--- " + cause));
      }
    }

    private List<Stream> streams() {
      return stream == null ? List.of(Stream.values()) : List.of(stream);
    }

    private String path(Object proc, Stream from, int lineCount) {
      return "%s?stream=%s&lines=%s%s"
          .formatted(
              ClusterSession.path("logs", proc.toString()),
              from,
              lineCount,
              since == null ? "" : "&since=" + since.toMillis() + "ms");
    }

    private void read(ClusterSession session, Target wanted, int lineCount) {
      String query = wanted.ranks().isEmpty() ? "" : "?rank=" + wanted.rank();
      JsonObject found = session.get("looking for " + target, wanted.path() + "/logs" + query);
      for (Object proc : found.getJsonArray("procs")) {
        if (!read.contains(proc)) {
          read(session, proc, lineCount, !query.isEmpty() || target.equals(proc));
          read.add(proc);
        }
      }
    }

    private void read(ClusterSession session, Object proc, int lineCount, boolean one) {
      for (Stream each : streams()) {
        String path = path(proc, each, lineCount);
        Consumer<Object> printer = line -> print(proc, each.toString(), line, one);
        if (follow) {
          streams.add(session.follow(READING, path + "&follow=true", printer::accept));
        } else {
          JsonObject log = session.get(READING, path + "&previous=" + previous);
          log.getJsonArray("lines").forEach(printer);
        }
      }
    }

    /** Reads the logs of replacement procs. Returns false if there can be no further ones. */
    private boolean readReplacements(ClusterSession session, Target wanted) {
      try {
        if (service.isPresent() || streams.stream().anyMatch(CompletableFuture::isDone)) {
          read(session, wanted, MAX_LINES);
        }
        if (!streams.stream().allMatch(CompletableFuture::isDone)) {
          return true;
        }
        return streams.stream().noneMatch(CompletableFuture::isCompletedExceptionally)
            && Json.rows(session.get("looking for " + target, "meshes"), "meshes").stream()
                .filter(
                    mesh ->
                        wanted.mesh().equals(mesh.getString("mesh"))
                            || wanted.mesh().equals(mesh.getString("service-name")))
                .anyMatch(mesh -> !hasEnded(mesh));
      } catch (CliException unknown) {
        return !streams.stream().allMatch(CompletableFuture::isDone);
      }
    }

    private void print(Object proc, String from, Object line, boolean one) {
      if (service.isPresent() && !json && ROUTINE.matcher(line.toString()).find()) {
        return;
      }
      JsonObject row = new JsonObject().put("proc", proc).put("stream", from);
      Matcher id = ServiceText.PROC_ID.matcher(proc.toString());
      String name = proc.toString();
      if (service.isPresent() && id.matches()) {
        row.put("replica", Integer.parseInt(id.group(1)));
        name = service.get() + "/" + id.group(1);
      }
      String prefix = one ? "" : console.paint(Colour.DIM, name + ":") + " ";
      console.line(
          json
              ? Json.encode(row.put("line", line), false)
              : prefix + Console.plain(line.toString()));
    }
  }
}
