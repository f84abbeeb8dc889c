package dev.vertxmesh.cli;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that print the past and follow the present. */
final class FollowCommands {
  private FollowCommands() {}

  /** Prints what there is, or also what follows, until the mesh has ended or Ctrl-C. */
  private abstract static class FollowCommand extends ClientCommand {
    @Option(
        names = {"-f", "--follow"},
        description = "Keeps printing until the mesh stops or Ctrl-C.")
    boolean follow;

    final List<CompletableFuture<Void>> streams = new ArrayList<>();

    /**
     * Waits until the streams have ended, Ctrl-C, or nobody reads what is printed.
     *
     * @param more asked each second, may add streams; whether more may come
     */
    ExitCode untilEnd(String what, BooleanSupplier more) {
      console.remark("Following " + what + "; Ctrl-C stops it.");
      CompletableFuture<?> end;
      do {
        end =
            more.getAsBoolean()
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
      description = "Lists the events of a mesh; with --json, one object per line.",
      footer = "  ${COMMAND-FULL-NAME} scores --follow")
  static final class EventsCommand extends FollowCommand {

    @Parameters(
        paramLabel = "<mesh>",
        completionCandidates = MeshNames.class,
        description = "The name of the mesh.")
    private String mesh;

    @Override
    ExitCode run() {
      String path = ClusterSession.path("meshes", mesh, "events");
      String what = "asking mesh " + mesh;
      if (follow) {
        Consumer<String> handler = event -> print(Json.object(event));
        streams.add(session().follow(what, path + "?follow=true", handler));
        return untilEnd("mesh " + mesh, () -> false);
      }
      List<JsonObject> events = Json.rows(session().get(what, path), "events");
      if (json) {
        events.forEach(this::print);
      } else {
        String none = "Nothing has happened to mesh " + mesh + ".";
        console.table(none, events, "time", "ranks", "event", "subject", "learned", "cause");
      }
      return ExitCode.OK;
    }

    private void print(JsonObject event) {
      console.line(json ? Json.encode(event, false) : sentence(console, event));
    }
  }

  @Command(
      name = "logs",
      description = {
        "Prints the stdout and stderr of procs, also after they have exited.",
        "The log of an actor is that of its proc. With --json: one object per line."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} scores/2 --lines 50",
        "  ${COMMAND-FULL-NAME} pool/0 --previous"
      })
  static final class LogsCommand extends FollowCommand {
    /** The most that a host takes: all of the log. */
    private static final int MAX_LINES = 100_000;

    private static final Pattern COLOURS = Pattern.compile("\u001b\\[[0-9;]*m");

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
        description = "The name of a mesh, one rank of it, or the id of a proc.")
    private String target;

    @Option(names = "--previous", description = "Prints the older copy of a rotated log.")
    private boolean previous;

    @Option(
        names = "--lines",
        defaultValue = "100",
        description = "The number of lines, from at most the last 256 KiB.")
    private int lines;

    @Option(names = "--stream", description = "Only ${COMPLETION-CANDIDATES}. Default: both.")
    private Stream stream;

    private final Set<Object> read = new HashSet<>();

    @Override
    ExitCode run() {
      requirePositive("--lines", lines);
      if (follow && previous) {
        throw CliException.usage("--previous cannot be followed: nothing is added to it.");
      }
      Target wanted = Target.parse(target);
      ClusterSession session = session();
      read(session, wanted, lines);
      return follow ? untilEnd(target, () -> readNext(session, wanted)) : ExitCode.OK;
    }

    private void read(ClusterSession session, Target wanted, int last) {
      String query = wanted.ranks().isEmpty() ? "" : "?rank=" + wanted.rank();
      JsonObject found = session.get("looking for " + target, wanted.path() + "/logs" + query);
      for (Object proc : found.getJsonArray("procs")) {
        if (!read.contains(proc)) {
          read(session, proc, last, !query.isEmpty() || target.equals(proc));
          read.add(proc);
        }
      }
    }

    private void read(ClusterSession session, Object proc, int last, boolean one) {
      for (Stream each : stream == null ? List.of(Stream.values()) : List.of(stream)) {
        String path = ClusterSession.path("logs", proc.toString());
        String options = "?stream=" + each + "&lines=" + last;
        String what = "reading the log of " + proc;
        Consumer<Object> printer = line -> print(proc, each, line, one);
        if (follow) {
          streams.add(session.follow(what, path + options + "&follow=true", printer::accept));
        } else {
          JsonObject log = session.get(what, path + options + "&previous=" + previous);
          log.getJsonArray("lines").forEach(printer);
        }
      }
    }

    /** Reads the logs of procs that took the place of others; false if no more can. */
    private boolean readNext(ClusterSession session, Target wanted) {
      try {
        if (streams.stream().anyMatch(CompletableFuture::isDone)) {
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
                .anyMatch(mesh -> !mesh.getString("status").equals("ended"));
      } catch (CliException unknown) {
        return !streams.stream().allMatch(CompletableFuture::isDone);
      }
    }

    private void print(Object proc, Stream from, Object line, boolean one) {
      JsonObject row = new JsonObject().put("proc", proc).put("stream", from.toString());
      String before = one ? "" : console.paint(Console.Colour.DIM, proc + ":") + " ";
      console.line(
          json
              ? Json.encode(row.put("line", line), false)
              : before + COLOURS.matcher(line.toString()).replaceAll(""));
    }
  }
}
