package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The entry of a job as one short line, for an arbiter's record with many jobs. It leaves out the
 * text of the schedule and the messages of runs. Numbers have the base 36; tokens are relative to
 * the fence, and times to the settled one.
 */
final class PackedEntry {

  private static final int RADIX = 36;
  private static final String ABSENT = "-";

  /** A stored run has its index in this list, which may only grow. */
  private static final List<Outcome> OUTCOMES =
      List.of(
          Outcome.RUNNING,
          Outcome.SUCCEEDED,
          Outcome.FAILED,
          Outcome.TIMED_OUT,
          Outcome.INTERRUPTED,
          Outcome.SKIPPED);

  private PackedEntry() {}

  /** The line of an entry, without its name; empty if its text is no state of this release. */
  static Optional<String> pack(FencedEntry entry) {
    String head =
        String.join(
            " ", text(entry.fence()), text(entry.fence() - entry.token()), text(entry.sequence()));
    return entry.text().isEmpty()
        ? Optional.of(head)
        : JobState.read(entry.text()).map(state -> head + " " + pack(state, entry.fence()));
  }

  private static String pack(JobState state, long fence) {
    Instant base = state.settled();
    return String.join(
        " ",
        text(base.toEpochMilli()),
        text(Optional.of(state.next()), base),
        text(state.paused() ? 1 : 0),
        state.last().map(run -> pack(run, fence, base)).orElse(ABSENT),
        state.failed().map(run -> pack(run, fence, base)).orElse(ABSENT),
        text(state.written(), base));
  }

  private static String pack(RunReport run, long fence, Instant base) {
    return String.join(
        ",",
        text(Optional.of(run.plannedTime()), base),
        text(run.attempt()),
        text(run.triggered() ? 1 : 0),
        text(fence - run.fencingToken()),
        text(OUTCOMES.indexOf(run.outcome())),
        text(run.startedAt(), base),
        text(run.finishedAt(), base));
  }

  static FencedEntry unpack(String name, String line) {
    String[] fields = line.split(" ", -1);
    long fence = number(fields[0]);
    String text = fields.length == 3 ? "" : Json.toText(state(name, fields, fence));
    return new FencedEntry(
        name, fence, fence - number(fields[1]), number(fields[2]), text, List.of());
  }

  private static JobState state(String name, String[] fields, long fence) {
    Instant base = Instant.ofEpochMilli(number(fields[3]));
    return new JobState(
        JobState.FORMAT,
        "",
        base,
        time(fields[4], base).orElseThrow(),
        number(fields[5]) == 1,
        present(fields[6]).map(run -> run(name, run.split(",", -1), fence, base)),
        present(fields[7]).map(run -> run(name, run.split(",", -1), fence, base)),
        time(fields[8], base));
  }

  private static RunReport run(String name, String[] fields, long fence, Instant base) {
    return new RunReport(
        name,
        time(fields[0], base).orElseThrow(),
        (int) number(fields[1]),
        number(fields[2]) == 1,
        fence - number(fields[3]),
        OUTCOMES.get((int) number(fields[4])),
        time(fields[5], base),
        time(fields[6], base),
        "");
  }

  private static String text(long number) {
    return Long.toString(number, RADIX);
  }

  private static String text(Optional<Instant> time, Instant base) {
    return time.map(given -> text(given.toEpochMilli() - base.toEpochMilli())).orElse(ABSENT);
  }

  private static long number(String field) {
    return Long.parseLong(field, RADIX);
  }

  private static Optional<Instant> time(String field, Instant base) {
    return present(field).map(millis -> base.plusMillis(number(millis)));
  }

  private static Optional<String> present(String field) {
    return Optional.of(field).filter(text -> !text.equals(ABSENT));
  }
}
