package dev.vertxmesh.service;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.MeshState;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Derives the warnings of a deployment, and the remedy for its failure, from the reported events
 * and states.
 */
public final class Advice {

  private static final int KILL = 9;

  /** How the JDK, embedded databases and search indexes report a lock or a port that is taken. */
  private static final Pattern EXCLUSIVE =
      Pattern.compile(
          "(?i)BindException|already in use|FileLock|LockObtainFailed|\\b(lock|locked|lockfile)\\b");

  private Advice() {}

  /** Why a complete description of a clustered service is refused if it names no runtime. */
  public static String runtimeIsMissing(String service) {
    return "service %s is clustered, and would leave the event bus of the cluster: give it `runtime: clustered` to keep it there, or `runtime: standalone` to move it"
        .formatted(service);
  }

  /** Whether {@code end} is a failure, or a stop that has interrupted work. */
  public static boolean isIncident(MeshEvent end) {
    return end.isFailure() || wasKilled(end) || end.cause().interrupted().isPresent();
  }

  /** Whether the JVM had not exited at its stop timeout, as with a long shutdown hook. */
  public static boolean wasKilled(MeshEvent end) {
    return end.isForced()
        && end.cause().exit().filter(exit -> exit.signal().orElse(0) == KILL).isPresent();
  }

  static List<MeshEvent> since(List<MeshEvent> before, List<MeshEvent> after) {
    return after.stream().filter(event -> !before.contains(event)).toList();
  }

  /** One warning for each old replica whose stop has interrupted requests, or has killed it. */
  static List<String> interruptions(List<MeshEvent> incidents) {
    return incidents.stream().flatMap(Advice::interruptions).distinct().toList();
  }

  /**
   * Returns the warnings of the current version's verdict: missing measurements, and differences
   * that caused no rollback.
   */
  static List<String> ofVerdict(MeshState state) {
    return state.desired().stream()
        .flatMap(
            desired -> desired.versions().stream().filter(one -> one.number() == desired.version()))
        .flatMap(version -> version.verdict().flatMap(Verdict::warnings).stream())
        .flatMap(List::stream)
        .toList();
  }

  /** One warning for each unreachable host that may still run replicas which were replaced. */
  static List<String> unconfirmed(MeshState state) {
    return state.unconfirmed().stream()
        .map(
            one ->
                "host %s is unreachable, and may still run the earlier %s until it is back"
                    .formatted(one.host(), Vocabulary.SERVICE.named(one.ranks())))
        .toList();
  }

  private static Stream<String> interruptions(MeshEvent end) {
    String advice =
        " when replica " + end.ranks() + " stopped: raise --stop-timeout to give them more time";
    String killed =
        "replica "
            + end.ranks()
            + " was killed, because it had not exited in time: raise --stop-timeout if its shutdown needs longer";
    return Stream.concat(
        end.cause().interrupted().stream().map(count -> Vocabulary.interrupted(count) + advice),
        wasKilled(end) ? Stream.of(killed) : Stream.empty());
  }

  /**
   * Adds the origin of the application's exception to a failure, and the remedy if it looks like a
   * conflict with the old replica.
   *
   * @param overlapped whether the new replica was started beside the old one
   */
  public static String explain(String failure, List<MeshEvent> incidents, boolean overlapped) {
    Stream<String> evidence =
        Stream.concat(
            Stream.of(failure),
            incidents.stream().filter(MeshEvent::isFailure).flatMap(end -> texts(end.cause())));
    String cause = Vocabulary.withoutLog(failure);
    String explained =
        cause
            + incidents.stream()
                .flatMap(end -> end.cause().thrown().stream())
                .findFirst()
                .map(Advice::origin)
                .orElse("");
    String remedy =
        overlapped && evidence.anyMatch(EXCLUSIVE.asPredicate())
            ? "; if the old replica holds a lock or a port that the new one needs, deploy with --update-order stop-first"
            : "";
    if (explained.contains("NoClassDefFoundError")
        && explained.contains("ClassNotFoundException")) {
      remedy +=
          "; if that class is in a library outside the jar, deploy the directory that holds both";
    }
    return explained + remedy + failure.substring(cause.length());
  }

  /** The root cause, and the first frame that is not the JDK's. */
  private static String origin(ExceptionInfo thrown) {
    ExceptionInfo root = thrown.root();
    return (thrown.causes().isEmpty() || thrown.message().isEmpty() ? "" : ", caused by " + root)
        + root.stack().stream()
            .filter(frame -> !frame.matches("(java|jdk)\\..*"))
            .findFirst()
            .map(frame -> ", at " + frame)
            .orElse("");
  }

  private static Stream<String> texts(Cause cause) {
    Stream<String> thrown =
        cause.thrown().stream()
            .flatMap(outer -> Stream.concat(Stream.of(outer), outer.causes().stream()))
            .map(one -> one.type() + ": " + one.message());
    return Stream.of(Stream.of(cause.message()), thrown, cause.output().stream())
        .flatMap(lines -> lines);
  }
}
