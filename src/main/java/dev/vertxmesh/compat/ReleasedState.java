package dev.vertxmesh.compat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Rollout.State;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.reconciler.Slot.Outcome;
import dev.vertxmesh.reconciler.SlotState;
import dev.vertxmesh.reconciler.Stop;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Format 1 of a controller's stored state, which controllers of the second release read and write.
 * It does not store a rolling update, so a running update halts at a failover to or from such a
 * controller. Restart limits are reset.
 */
public record ReleasedState(
    Order order,
    boolean running,
    Where where,
    List<RankReport> states,
    Restarts restarts,
    Ranks released) {

  /**
   * A controller of the second release may have used this many incarnations since its last write.
   */
  private static final long UNSAVED_INCARNATIONS = 1_000;

  /** The content of format 1, converted to the reconciler's types. */
  public record Content(
      Map<Integer, SpawnMesh> versions,
      Desired desired,
      Assignments assignments,
      List<String> hosts,
      List<Target> targets,
      long procEpoch) {}

  record Order(Version latest, Version before, List<Part> earlier) {}

  record Version(int number, SpawnMesh order) {}

  record Part(Version version, Ranks ranks) {}

  /**
   * The placement of the ranks. In a proc mesh, {@code incarnations} is keyed by rank. In an actor
   * mesh, it holds the incarnations of the procs, keyed by member.
   */
  record Where(Placement placement, Map<Integer, Long> incarnations, Ranks ended, long below) {}

  record Placement(Extent extent, List<Holder> members, List<Ranks> held) {}

  record Holder(int index, String name, String address, String node, Machine host, int below) {}

  record Machine(String name, String address, String node) {}

  record Restarts(List<JsonObject> spent, List<Begun> begun, Ranks stopped, Ranks givenUp) {}

  record Begun(Ranks waiting, Ranks starting, boolean moves, Duration away) {}

  // Reading

  public static Content read(JsonObject state) {
    return Json.readLenient(ReleasedState.class, state).content();
  }

  private Content content() {
    SpawnMesh spec = order.latest().order();
    List<Member> members = where.placement().members().stream().map(this::member).toList();
    boolean started = startsProcs(spec);
    Extent extent = where.placement().extent();
    int blockSize = spec.kind() == MeshKind.ACTORS || started ? spec.extent().ranks() : 1;
    List<String> hosts = started ? members.stream().map(Member::name).toList() : List.of();
    List<String> homes = hosts.stream().limit(extent.ranks() / blockSize).toList();
    Shape shape = new Shape(extent, extent.ranks(), blockSize, homes, false, "");
    long incarnation =
        UNSAVED_INCARNATIONS
            + Stream.concat(
                    states.stream().map(report -> report.state().incarnation()),
                    started ? where.incarnations().values().stream() : Stream.empty())
                .reduce(0L, Math::max);
    Ranks restarting =
        restarts.begun().stream()
            .map(begun -> begun.waiting().union(begun.starting()))
            .reduce(Ranks.none(), Ranks::union);
    Assignments assignments = Assignments.adopted(shape, slots(members), restarting, incarnation);
    return new Content(
        versions(),
        desired(shape),
        assignments,
        spec.on().isPresent() ? hosts : List.of(),
        started ? List.of() : members.stream().map(Target::of).toList(),
        where.below());
  }

  private static boolean startsProcs(SpawnMesh spec) {
    return spec.kind() == MeshKind.PROCS && spec.members().isEmpty();
  }

  private Member member(Holder holder) {
    Machine host = holder.host();
    if (holder.name().equals(host.name()) && holder.address().equals(host.address())) {
      return Member.host(host.name(), host.node());
    }
    return new Member(
        holder.name(),
        host.name(),
        host.name().isEmpty() ? holder.node() : host.node(),
        holder.below(),
        where.incarnations().getOrDefault(holder.index(), 1L));
  }

  private Map<Integer, SpawnMesh> versions() {
    return Stream.concat(
            Stream.of(order.latest(), order.before()), order.earlier().stream().map(Part::version))
        .collect(Collectors.toMap(Version::number, Version::order, (first, last) -> last));
  }

  private Desired desired(Shape shape) {
    int latest = order.latest().number();
    int before = order.before().number();
    Rollout.Terms terms = Desired.of(shape).rollout().terms();
    Rollout rollout =
        order.earlier().isEmpty()
            ? new Rollout(
                State.COMPLETE, latest, latest, before == latest ? 0 : before, false, "", 0, terms)
            : new Rollout(
                State.HALTED, latest, before, 0, false, "its controller failed over", 0, terms);
    Stop stop = new Stop("it was stopped before the controller failed over", 10_000, false, false);
    Desired desired =
        Desired.of(shape)
            .roll(rollout)
            .stop(
                new Desired.StopRequest(restarts.stopped().intersect(shape.ranks()), stop, false));
    return running ? desired : desired.terminate(stop, true);
  }

  private List<Assignment> slots(List<Member> members) {
    List<Part> parts = new ArrayList<>(order.earlier());
    Ranks all = Ranks.range(0, where.placement().extent().ranks());
    parts.add(new Part(order.latest(), parts.stream().map(Part::ranks).reduce(all, Ranks::minus)));
    List<Assignment> slots = new ArrayList<>();
    for (int index = 0; index < members.size(); index++) {
      for (RankReport report : states) {
        for (Part part : parts) {
          Ranks ranks =
              where.placement().held().get(index).intersect(report.ranks()).intersect(part.ranks());
          ResourceState state = report.state();
          int version = part.version().number();
          Instance instance =
              new Instance(
                  members.get(index),
                  version,
                  state.incarnation(),
                  state.status(),
                  Optional.empty());
          if (instance.isAlive()) {
            slots.add(new Assignment(ranks, Slot.of(version, instance, Outcome.NONE)));
          } else {
            Ranks givenUp = ranks.intersect(restarts.givenUp());
            Ranks finished = ranks.intersect(released).minus(givenUp);
            slots.add(new Assignment(givenUp, Slot.of(version, instance, Outcome.GIVEN_UP)));
            slots.add(new Assignment(finished, Slot.of(version, instance, Outcome.FINISHED)));
            slots.add(
                new Assignment(
                    ranks.minus(givenUp).minus(finished),
                    Slot.of(version, instance, Outcome.FAILED)));
          }
        }
      }
    }
    return slots;
  }

  // Writing

  /** The fields of format 1; {@code specs} has the specification of each version by its number. */
  public static ReleasedState of(
      IntFunction<SpawnMesh> specs,
      Desired desired,
      Assignments assignments,
      long procEpoch,
      boolean exhausted) {
    Ranks givenUp = assignments.slots().ranks(slot -> slot.outcome() == Outcome.GIVEN_UP);
    Ranks waiting =
        assignments.slots().ranks(slot -> slot.isPending() && slot.candidate().isEmpty());
    Ranks starting = assignments.slots().ranks(SlotState::isPending).minus(waiting);
    List<Begun> begun =
        waiting.union(starting).isEmpty()
            ? List.of()
            : List.of(new Begun(waiting, starting, false, Duration.ZERO));

    return new ReleasedState(
        order(specs, desired.rollout(), assignments),
        !desired.terminating() && !exhausted,
        where(specs.apply(desired.rollout().target()), desired.shape(), assignments, procEpoch),
        RankReport.together(assignments.slots().all().stream().map(ReleasedState::report)),
        new Restarts(List.of(), begun, desired.stopped(), givenUp),
        assignments.slots().ranks(SlotState::isIntentionallyDown));
  }

  private static RankReport report(Assignment one) {
    long incarnation = one.slot().current().incarnation();
    return new RankReport(one.ranks(), ResourceState.of(one.slot().status(), incarnation, 0));
  }

  private static Order order(
      IntFunction<SpawnMesh> specs, Rollout rollout, Assignments assignments) {
    IntFunction<Version> version = number -> new Version(number, specs.apply(number));
    Map<Integer, Ranks> outdated = new TreeMap<>();
    for (Assignment one : assignments.slots().all()) {
      if (!one.slot().isIntentionallyDown() && one.slot().version() != rollout.target()) {
        outdated.merge(one.slot().version(), one.ranks(), Ranks::union);
      }
    }
    List<Part> earlier = new ArrayList<>();
    outdated.forEach((number, ranks) -> earlier.add(new Part(version.apply(number), ranks)));
    int before = rollout.backTarget() == 0 ? rollout.target() : rollout.backTarget();
    return new Order(version.apply(rollout.target()), version.apply(before), earlier);
  }

  private static Where where(SpawnMesh spec, Shape shape, Assignments assignments, long procEpoch) {
    Map<Member, Ranks> held = new LinkedHashMap<>();
    Map<Integer, Long> incarnations = new TreeMap<>();
    if (startsProcs(spec)) {
      for (int rank : assignments.ranks().stream().toArray()) {
        Instance proc = assignments.slots().get(rank).orElseThrow().current();
        held.merge(proc.member(), Ranks.of(rank), Ranks::union);
        incarnations.put(rank, Math.max(1, proc.incarnation()));
      }
    } else {
      for (Ranks left = assignments.ranks(); !left.isEmpty(); ) {
        Ranks block = left.intersect(shape.block(shape.blockOf(left.first())));
        Member member = assignments.slots().get(left.first()).orElseThrow().current().member();
        held.merge(member, block, Ranks::union);
        incarnations.put(List.copyOf(held.keySet()).indexOf(member), member.incarnation());
        left = left.minus(block);
      }
    }
    List<Holder> holders = new ArrayList<>();
    held.keySet().forEach(member -> holders.add(holder(holders.size(), member)));
    Placement placement = new Placement(assignments.extent(), holders, List.copyOf(held.values()));
    return new Where(placement, incarnations, Ranks.none(), procEpoch);
  }

  private static Holder holder(int index, Member member) {
    boolean isHost = member.name().equals(member.host());
    Machine host =
        member.host().isEmpty()
            ? new Machine("", "", "")
            : new Machine(member.host(), Addresses.host(member.host()), member.node());
    String address = isHost ? host.address() : Addresses.proc(member.name());
    return new Holder(
        index, member.name(), address, member.node(), host, isHost ? index : member.rank());
  }
}
