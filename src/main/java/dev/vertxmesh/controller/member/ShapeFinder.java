package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.MemberLookup;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Placer;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the members of a new mesh, or fails with a message that names the missing ones. */
public final class ShapeFinder {

  /**
   * Where a new mesh will run.
   *
   * @param listing its members, as the registry lists them
   * @param survey the host states, which the first plan uses
   */
  public record Found(
      Shape shape, List<String> listing, SavedMesh.Members members, HostSurvey survey) {}

  private final ControllerContext scope;
  private final SpawnMesh spec;
  private final MemberLookup lookup;

  public ShapeFinder(ControllerContext scope) {
    this.scope = scope;
    this.spec = scope.spec();
    this.lookup = new MemberLookup(scope);
  }

  public Future<Found> find() {
    return switch (spec.kind()) {
      case HOSTS -> hosts();
      case PROCS -> spec.members().isEmpty() ? procs() : externalProcs();
      case ACTORS -> spec.on().map(this::actors).orElseGet(this::offered);
    };
  }

  private Future<Found> hosts() {
    return (spec.members().isEmpty() ? lookup.hosts(spec.hosts()) : lookup.hosts(spec.members()))
        .map(
            hosts ->
                watched(
                    "hosts", hosts.stream().map(host -> Member.host(host.name(), host.node()))));
  }

  private Future<Found> externalProcs() {
    return lookup
        .procs(spec.members(), "it has exited, or has another id")
        .recover(this::explainHostsAsProcs)
        .map(
            procs ->
                watched(
                    "procs",
                    procs.stream()
                        .map(
                            proc ->
                                new Member(proc.id(), "", proc.node(), 0, proc.incarnation()))));
  }

  /** Names the remedy if the members of a proc mesh are hosts, and fails in any case. */
  private Future<List<ProcRecord>> explainHostsAsProcs(Throwable missing) {
    return lookup
        .hosts(spec.members())
        .transform(
            hosts ->
                Future.failedFuture(
                    hosts.failed()
                        ? missing
                        : ErrorCode.NOT_FOUND.because(
                            "field 'members' of a proc mesh takes running procs, and %s names hosts: to start procs on those, spawn a host mesh with these members, and name it in 'on'"
                                .formatted(spec.members()))));
  }

  private Found watched(String dimension, Stream<Member> members) {
    List<Target> targets = members.map(Target::of).toList();
    return onTargets(Extent.of(dimension, targets.size()), 1, targets, 0);
  }

  private Found onTargets(Extent extent, int each, List<Target> targets, long procEpoch) {
    lookup.requireAllowed(extent);
    Shape shape = new Shape(extent, extent.ranks(), each, List.of(), false, "");
    return new Found(
        shape,
        targets.stream().limit(shape.blocks()).map(target -> target.member().name()).toList(),
        new SavedMesh.Members(List.of(), targets, procEpoch),
        new HostSurvey(scope, List.of()));
  }

  // Actors

  /**
   * An offered mesh needs no lookup. The proc of a supervised verticle gets no node, because it
   * shares the controller's JVM and so cannot be lost.
   */
  private Future<Found> offered() {
    lookup.requireAllowed(spec.extent());
    Shape shape =
        spec.members().isEmpty()
            ? OfferedShape.of(spec.extent())
            : OfferedShape.onOneProc(spec.extent());
    List<Target> own =
        spec.members().stream().map(proc -> Target.of(new Member(proc, "", "", 0, 1))).toList();
    return Future.succeededFuture(
        new Found(
            shape,
            own.isEmpty() ? Collections.nCopies(shape.size(), "") : spec.members(),
            new SavedMesh.Members(List.of(), own, 0),
            new HostSurvey(scope, List.of())));
  }

  private Future<Found> actors(String below) {
    return lookup
        .underlyingMesh(below, MeshKind.PROCS)
        .compose(
            procs ->
                scope.followsService() && procs.serviceName().isPresent()
                    ? ofService(procs)
                    : actorsOn(procs));
  }

  /**
   * Takes the procs of a service from their listing. They need not run yet, because the service may
   * be changing its runtime.
   */
  private Future<Found> ofService(MeshRecord procMesh) {
    String below = procMesh.name();
    ProcListing.Query query = new ProcListing.Query(below, -1, 0, Duration.ZERO);
    return scope
        .client()
        .ask(
            Addresses.controller(below),
            Action.LIST_PROCS,
            query,
            ProcListing.class,
            MemberSteps.ATTEMPT)
        .map(
            listing -> {
              if (listing.procs().size() < procMesh.extent().ranks()) {
                throw ErrorCode.UNAVAILABLE.because("mesh '" + below + "' is being scaled");
              }
              List<Target> procs = listing.procs().stream().map(ProcListing.Proc::target).toList();
              return onTargets(procMesh.extent(), 1, procs, listing.epoch());
            });
  }

  private Future<Found> actorsOn(MeshRecord procMesh) {
    Region slice = lookup.slice(procMesh);
    Extent extent = slice.extent().concat(spec.extent());
    String hint = "mesh '" + procMesh.name() + "' has lost that proc: spawn on other procs";
    return lookup
        .procs(MemberLookup.membersIn(slice, procMesh), hint)
        .compose(records -> lookup.members(records, slice::baseRank))
        .map(members -> members.stream().map(Target::of).toList())
        .map(procs -> onTargets(extent, spec.extent().ranks(), procs, procMesh.epoch()));
  }

  // Procs

  private Future<Found> procs() {
    if (spec.on().isEmpty()) {
      return lookup.hosts(spec.hosts()).compose(all -> procsOn(List.of(), Optional.empty(), all));
    }
    return lookup
        .underlyingMesh(spec.on().get(), MeshKind.HOSTS)
        .compose(
            below -> {
              Region slice = lookup.slice(below);
              List<String> allowed = MemberLookup.membersIn(slice, below);
              return lookup
                  .hosts(allowed)
                  .compose(hosts -> procsOn(allowed, Optional.of(slice.extent()), hosts));
            });
  }

  private Future<Found> procsOn(
      List<String> allowed, Optional<Extent> slice, List<HostRecord> hosts) {
    HostSurvey survey = new HostSurvey(scope, allowed);
    return (spec.replicas().isPresent()
            ? spread(survey, spec.replicas().get())
            : shapeOn(survey, slice, hosts))
        .map(
            shape -> {
              lookup.requireAllowed(shape.extent());
              List<String> ids =
                  IntStream.range(0, shape.extent().ranks())
                      .mapToObj(rank -> scope.procId(rank, 1))
                      .toList();
              return new Found(shape, ids, new SavedMesh.Members(allowed, List.of(), 0), survey);
            });
  }

  private Future<Shape> shapeOn(HostSurvey survey, Optional<Extent> slice, List<HostRecord> hosts) {
    Extent extent = slice.orElse(Extent.of("hosts", hosts.size())).concat(spec.extent());
    int each = spec.extent().ranks();
    Function<List<String>, Shape> shape =
        homes -> new Shape(extent, extent.ranks(), each, homes, false, "");
    if (spec.hosts() == 0) {
      survey.assume(hosts);
      return Future.succeededFuture(shape.apply(hosts.stream().map(HostRecord::name).toList()));
    }
    // Fall back to hosts without room, because their refusal explains the problem.
    return survey
        .refresh(spec, () -> 0)
        .map(
            all ->
                Stream.concat(
                        Placer.homes(all, List.of(), hosts.size(), each, true).stream(),
                        all.stream().map(host -> host.member().name()))
                    .distinct()
                    .limit(hosts.size())
                    .sorted()
                    .toList())
        .map(homes -> shape.apply(ProcShape.require(homes, hosts.size(), "hosts")));
  }

  private Future<Shape> spread(HostSurvey survey, int replicas) {
    if (replicas == 0 && spec.serviceName().isEmpty()) {
      throw ErrorCode.BAD_REQUEST.because(
          "a new mesh needs at least 1 replica; it can be scaled to 0 afterwards");
    }
    // An extent cannot be empty, so a service without replicas gets an extent of one unused rank.
    int places = Math.max(1, replicas);
    Extent extent = Extent.of("replicas", places);
    return survey
        .refresh(spec, () -> 0)
        .map(
            all ->
                ProcShape.require(Placer.homes(all, List.of(), places, 1, false), places, "procs"))
        .map(homes -> new Shape(extent, replicas, 1, homes, true, replicas == 0 ? "replicas" : ""));
  }
}
