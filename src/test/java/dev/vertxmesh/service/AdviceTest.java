package dev.vertxmesh.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdviceTest {

  @ParameterizedTest
  @CsvSource({
    "java.net.BindException: Address already in use, true",
    "Database may be already in use: the file is locked, true",
    "LockObtainFailedException: held by another program, true",
    "the event loop was blocked, false",
    "Connection refused, false"
  })
  void aConflictWithTheOldReplicaSuggestsStopFirst(String output, boolean suggested) {
    List<MeshEvent> incidents =
        List.of(end(Status.FAILED, Cause.exit("exit code 1", new Exit(1), List.of(output))));
    assertThat(Advice.explain("it failed", incidents, true).contains("--update-order stop-first"))
        .isEqualTo(suggested);
    assertThat(Advice.explain("it failed", incidents, false)).isEqualTo("it failed");
  }

  @Test
  void aFailureNamesItsRootCauseAndWhereThatWasThrown() {
    Throwable thrown = new IllegalStateException("no database", new IOException("no such host"));
    MeshEvent failure = end(Status.FAILED, Cause.thrown(DetectedBy.START, thrown));
    assertThat(Advice.explain("it failed", List.of(failure), true))
        .startsWith("it failed, caused by java.io.IOException: no such host, at ")
        .contains("AdviceTest.java");
  }

  @Test
  void aWrapperExceptionWithoutAMessageIsReportedByItsRootCause() {
    Throwable root = new IllegalStateException("no database");
    Cause cause =
        Cause.thrown(
            DetectedBy.START, new InvocationTargetException(new Exception("no bean", root)));

    assertThat(cause.message()).isEqualTo(root.toString());
    assertThat(Advice.explain(cause.message(), List.of(end(Status.FAILED, cause)), false))
        .startsWith(root + ", at ");
  }

  @Test
  void theCommandThatShowsTheLogStaysAtTheEnd() {
    Cause cause = Cause.thrown(DetectedBy.START, new IOException("the file is locked"));
    String log = Vocabulary.seeLog("shop-procs.1.e1x");

    assertThat(Advice.explain("it failed" + log, List.of(end(Status.FAILED, cause)), true))
        .startsWith("it failed, at ")
        .endsWith("--update-order stop-first" + log);
  }

  @Test
  void aReplicaThatIsKilledAtItsStopTimeoutIsAWarning() {
    Cause stopped = Cause.of(DetectedBy.REQUEST, "it was stopped");
    MeshEvent killed = end(Status.STOPPED, stopped.exited(new Exit(137)));

    assertThat(Advice.isIncident(killed)).isTrue();
    assertThat(Advice.isIncident(end(Status.STOPPED, stopped.exited(new Exit(143))))).isFalse();
    assertThat(Advice.interruptions(List.of(killed)))
        .singleElement()
        .asString()
        .contains("replica 1 was killed", "--stop-timeout");
  }

  @Test
  void warnsOnlyOfRequestsInterruptedByThisDeployment() {
    MeshEvent earlier = stop("it was stopped", 1);
    MeshEvent recent = stop("it was replaced", 3);
    assertThat(List.of(earlier, recent)).allMatch(Advice::isIncident);
    assertThat(Advice.isIncident(stop("it was replaced", 0))).isFalse();
    assertThat(Advice.interruptions(Advice.since(List.of(earlier), List.of(earlier, recent))))
        .singleElement()
        .asString()
        .contains("3 requests were interrupted", "replica 1", "--stop-timeout");
  }

  private static MeshEvent stop(String message, int interrupted) {
    return end(Status.STOPPED, Cause.of(DetectedBy.REQUEST, message).interrupting(interrupted));
  }

  private static MeshEvent end(Status status, Cause cause) {
    Subject proc = new Subject(Subject.Kind.PROC, "proc shop-procs.1");
    return new MeshEvent(
        "shop-procs", Ranks.of(1), MeshEvent.ended(proc, status, cause, Instant.EPOCH));
  }
}
