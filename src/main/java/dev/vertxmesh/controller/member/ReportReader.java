package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Converts the state reports of a host or a proc into observations for the reconciler. */
public record ReportReader(
    MeshView mesh, PlanLoop loop, RankEvents events, Predecessors predecessors) {

  /**
   * A snapshot of the controller's state when a poll was sent. An instance that had been accepted
   * by then and is missing from the answer is gone.
   *
   * @param skipped the ranks that the agent was not asked for
   */
  public record Poll(Assignments assignments, long terminations, Ranks skipped) {}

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
    predecessors.read(member, report);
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
    Assignments polled = poll.get().assignments();
    Map<Long, Ranks> listed = byIncarnation(report.all());
    Ranks expected =
        polled
            .ranksWithInstance(one -> one.member().isSameAgent(member))
            .minus(report.known() ? poll.get().skipped() : Ranks.none())
            .minus(withheld(report));
    for (Placed placed : polled.instancesOf(expected)) {
      if (placed.instance().member().isSameAgent(member)
          && (placed.instance().status() != Status.NOT_EXIST || mayBeForgotten(placed, report))) {
        missing(placed, listed)
            .ifPresent(gone -> reports.add(explainAbsence(gone, member, report)));
      }
    }
    loop.verify(member::isSameAgent, reports);
  }

  /** The ranks whose terminations did not fit into the answer, and follow in reports. */
  private static Ranks withheld(StateReport report) {
    Ranks.Builder ranks = Ranks.builder();
    report.states().stream()
        .filter(one -> one.state().status() == Status.UNKNOWN)
        .forEach(one -> ranks.addAll(one.ranks()));
    return ranks.build();
  }

  /**
   * Reports an instance that its agent does not know. An application's JVM never restarts under the
   * same id, so a start that it lacks after a takeover was only planned, and has not failed. The
   * same holds for the restart of an actor whose proc still knows the mesh.
   */
  private Report explainAbsence(Placed gone, Member agent, StateReport report) {
    boolean hasActors = mesh.scope().kind() == Policy.Kind.ACTORS;
    if (gone.instance().isStarting() && mesh.unverified().containsAll(gone.ranks())) {
      String unsent = "its controller moved before it started";
      if (mesh.scope().failsOver()) {
        return Reports.stopped(gone, mesh.subjectOf(gone), unsent);
      }
      if (hasActors
          && report.known()
          && mesh.ranks(SlotState::isRestarting).containsAll(gone.ranks())) {
        Cause cause = Cause.of(DetectedBy.POLL, unsent);
        return Reports.failed(gone, mesh.subjectOf(gone), cause, Evidence.UNAVAILABLE);
      }
    }
    String what = hasActors ? "actors" : "proc";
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
    return Stream.concat(
            mesh.slots().states().stream()
                .map(Group::state)
                .flatMap(
                    slot ->
                        Stream.<InstanceState>concat(
                            Stream.of(slot.current()), slot.replacement().stream())),
            mesh.assignments().leftovers().states().stream().map(Group::state))
        .map(InstanceState::member)
        .filter(member -> member.name().equals(agent) && !mesh.isLost(member))
        .findFirst();
  }

  private Optional<Report> read(Member member, RankReport report, Evidence evidence) {
    ResourceState state = report.state();
    if (state.event().filter(MeshEvent::isWarning).isPresent()) {
      events.warn(member, state.event().get(), report.ranks());
      return Optional.empty();
    }
    if (state.status() == Status.UNKNOWN) {
      return Optional.empty();
    }
    Instance instance =
        new Instance(member, 0, state.incarnation(), state.status(), Optional.empty());
    Placed placed = new Placed(report.ranks(), instance);
    Optional<MeshEvent> end = Reports.terminationEvent(state, () -> mesh.subjectOf(placed));
    if (state.status().isTerminated()) {
      end.ifPresent(event -> events.onTerminated(placed, event));
    }
    Status status = state.status() == Status.NOT_EXIST ? Status.STOPPED : state.status();
    return Optional.of(Reports.of(placed, status, end, evidence));
  }

  /**
   * Infers the stop of instances that were replaced in place, because their agent then reports only
   * the new instances.
   */
  private List<Report> superseded(Member member, StateReport report) {
    Ranks replacing =
        mesh.ranks(
            slot ->
                slot.current().member().equals(member)
                    && slot.replacement().filter(next -> next.member().equals(member)).isPresent());
    if (replacing.isEmpty()) {
      return List.of();
    }
    // A host also names a proc that is still starting, if its predecessor has died. A warning
    // names only the instance that it is about.
    Map<Long, Ranks> started =
        byIncarnation(
            report.states().stream()
                .filter(state -> state.state().status() != Status.INITIALIZING)
                .filter(state -> state.state().event().filter(MeshEvent::isWarning).isEmpty())
                .toList());
    Map<Long, Ranks> listed = byIncarnation(report.all());
    List<Report> reports = new ArrayList<>();
    Ranks concerned =
        started.values().stream().map(replacing::intersect).reduce(Ranks.none(), Ranks::union);
    for (Assignment one : mesh.slots().of(concerned)) {
      Instance next = one.slot().replacement().orElseThrow();
      Ranks replaced =
          one.ranks().intersect(started.getOrDefault(next.incarnation(), Ranks.none()));
      missing(new Placed(replaced, one.slot().current()), listed)
          .ifPresent(
              old -> {
                reports.add(Reports.of(new Placed(old.ranks(), next), Status.RUNNING));
                reports.add(Reports.stopped(old, mesh.subjectOf(old), "it was replaced"));
              });
    }
    return reports;
  }

  private static Optional<Placed> missing(Placed placed, Map<Long, Ranks> listed) {
    Ranks missing =
        placed.ranks().minus(listed.getOrDefault(placed.instance().incarnation(), Ranks.none()));
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(new Placed(missing, placed.instance()));
  }

  private static Map<Long, Ranks> byIncarnation(List<RankReport> reports) {
    Map<Long, Ranks.Builder> ranks = new HashMap<>();
    for (RankReport one : reports) {
      ranks
          .computeIfAbsent(one.state().incarnation(), first -> Ranks.builder())
          .addAll(one.ranks());
    }
    return ranks.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, one -> one.getValue().build()));
  }
}
