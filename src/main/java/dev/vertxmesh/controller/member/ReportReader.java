package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Evidence;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Policy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Converts the state reports of a host or a proc into observations for the reconciler. */
public record ReportReader(MeshView mesh, PlanLoop loop, RankEvents events) {

  /**
   * A snapshot of the controller's state when a poll was sent. An instance that had been accepted
   * by then and is missing from the answer is gone.
   */
  public record Poll(Assignments assignments, long terminations) {}

  void read(StateReport report, Optional<Poll> poll) {
    read(report, poll, Optional::empty);
  }

  /**
   * As {@link #read(StateReport, Optional)}; {@code unassigned} finds a sender that should have no
   * rank.
   */
  void read(StateReport report, Optional<Poll> poll, Supplier<Optional<Member>> unassigned) {
    Optional<Member> found = memberOf(report.agent()).or(unassigned);
    if (!report.mesh().equals(mesh.scope().mesh())
        || !report.isOf(mesh.scope().epoch())
        || found.isEmpty()
        || (poll.isPresent() && mesh.scope().hasLeft(found.get()))) {
      return;
    }
    Member member = found.get();
    boolean current = poll.filter(one -> one.terminations() == mesh.terminations()).isPresent();
    List<Report> reports = new ArrayList<>(superseded(member, report));
    Ranks unreleased = report.unreleased().orElseGet(Ranks::none);
    for (RankReport state : report.all()) {
      read(member, state, current ? Evidence.CURRENT : Evidence.REPORTED)
          .ifPresent(one -> reports.addAll(one.splitAt(unreleased)));
    }
    if (poll.isEmpty() || mesh.phase() == Phase.STARTING) {
      loop.observe(reports);
      return;
    }
    for (Placed placed : poll.get().assignments().instances()) {
      if (placed.instance().member().isSameAgent(member)
          && (placed.instance().status() != Status.NOT_EXIST || mayBeForgotten(placed, report))) {
        missing(placed, report).ifPresent(gone -> reports.add(explainAbsence(gone, member)));
      }
    }
    loop.verify(member::isSameAgent, reports);
  }

  /**
   * Reports an instance that its agent does not know. An application's JVM never restarts under the
   * same id, so a start that it lacks after a takeover was only planned, and has not failed.
   */
  private Report explainAbsence(Placed gone, Member agent) {
    if (mesh.scope().failsOver()
        && gone.instance().isStarting()
        && mesh.unverified().containsAll(gone.ranks())) {
      return Reports.stopped(gone, mesh.subjectOf(gone), "its controller moved before it started");
    }
    String what = mesh.scope().kind() == Policy.Kind.ACTORS ? "actors" : "proc";
    return Reports.vanished(
        gone, mesh.scope().subjectOf(agent), "it was restarted, and has no record of the " + what);
  }

  /**
   * Whether the previous controller may have started the actor on a proc that no longer knows the
   * mesh. Repeating the request there would start the actor a second time.
   */
  private boolean mayBeForgotten(Placed unsent, StateReport report) {
    return mesh.scope().kind() == Policy.Kind.ACTORS
        && !report.known()
        && mesh.unverified().intersects(unsent.ranks());
  }

  private Optional<Member> memberOf(String agent) {
    Assignments assignments = mesh.assignments();
    return Stream.concat(
            assignments.slots().stream()
                .flatMap(
                    one ->
                        Stream.concat(
                            Stream.of(one.slot().current()), one.slot().replacement().stream())),
            assignments.leftovers().stream().map(Placed::instance))
        .map(Instance::member)
        .filter(member -> member.name().equals(agent) && !mesh.isLost(member))
        .findFirst();
  }

  private Optional<Report> read(Member member, RankReport report, Evidence evidence) {
    ResourceState state = report.state();
    if (state.event().filter(MeshEvent::isWarning).isPresent()) {
      events.warn(state.event().get(), report.ranks());
      return Optional.empty();
    }
    if (state.status() == Status.UNKNOWN) {
      return Optional.empty();
    }
    Instance instance =
        new Instance(member, 0, state.incarnation(), state.status(), Optional.empty());
    Placed placed = new Placed(report.ranks(), instance);
    Optional<MeshEvent> end = Reports.terminationEvent(state, () -> mesh.subjectOf(placed));
    end.filter(any -> state.status().isTerminated())
        .ifPresent(event -> events.onTerminated(placed, event));
    Status status = state.status() == Status.NOT_EXIST ? Status.STOPPED : state.status();
    return Optional.of(Reports.of(placed, status, end, evidence));
  }

  /**
   * Infers the stop of instances that were replaced in place, because their agent then reports only
   * the new instances.
   */
  private List<Report> superseded(Member member, StateReport report) {
    List<Report> reports = new ArrayList<>();
    for (Assignment one : mesh.assignments().slots()) {
      Instance current = one.slot().current();
      Optional<Instance> next = one.slot().replacement();
      if (next.isPresent()
          && next.get().member().equals(member)
          && current.member().equals(member)) {
        // A host also names a proc that is still starting, if its predecessor has died. A warning
        // names only the instance that it is about.
        List<RankReport> started =
            report.states().stream()
                .filter(state -> state.state().status() != Status.INITIALIZING)
                .filter(state -> state.state().event().filter(MeshEvent::isWarning).isEmpty())
                .toList();
        Ranks replaced = one.ranks().intersect(ranksOf(started, next.get().incarnation()));
        missing(new Placed(replaced, current), report)
            .ifPresent(
                old -> {
                  reports.add(Reports.of(new Placed(old.ranks(), next.get()), Status.RUNNING));
                  reports.add(Reports.stopped(old, mesh.subjectOf(old), "it was replaced"));
                });
      }
    }
    return reports;
  }

  private static Optional<Placed> missing(Placed placed, StateReport report) {
    Ranks missing = placed.ranks().minus(ranksOf(report.all(), placed.instance().incarnation()));
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(new Placed(missing, placed.instance()));
  }

  private static Ranks ranksOf(List<RankReport> reports, long incarnation) {
    Ranks.Builder ranks = Ranks.builder();
    reports.stream()
        .filter(report -> report.state().incarnation() == incarnation)
        .forEach(report -> ranks.addAll(report.ranks()));
    return ranks.build();
  }
}
