package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Observed.Requirement;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.DescribeHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries the state of the hosts when a placement needs it. */
public final class HostSurvey {

  private static final Logger LOG = LoggerFactory.getLogger(HostSurvey.class);
  private static final Duration MAX_AGE = Duration.ofMillis(1_500);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ControllerContext scope;
  private final List<String> allowed;
  private List<Host> hosts = List.of();
  private List<HostRecord> listed = List.of();
  private Optional<Duration> takenAt = Optional.empty();
  private Future<List<Host>> pending = Future.succeededFuture();
  private long invalidations;

  /**
   * The actor classes that these procs need. {@link #hasClasses} records, per host, whether it has
   * them.
   */
  private List<String> classes = List.of();

  private Map<String, Boolean> hasClasses = Map.of();

  /** Only the {@code allowed} hosts are asked; all if that is empty. */
  public HostSurvey(ControllerContext scope, List<String> allowed) {
    this.scope = scope;
    this.allowed = allowed;
  }

  List<String> allowed() {
    return allowed;
  }

  boolean isFresh() {
    return takenAt.filter(time -> scope.now().minus(time).compareTo(MAX_AGE) < 0).isPresent();
  }

  Hosts hosts(Versions versions) {
    Map<Integer, Requirement> requirements = new HashMap<>();
    for (Versions.Version version : versions.all()) {
      requirement(version.spec()).ifPresent(one -> requirements.put(version.number(), one));
    }
    return new Hosts(hosts, isFresh(), requirements);
  }

  private Optional<Requirement> requirement(SpawnMesh spec) {
    return spec.service()
        .flatMap(ServiceDefinition::java)
        .map(
            java ->
                new Requirement(
                    java.toString(),
                    listed.stream()
                        .filter(host -> java.isMetBy(host.java()))
                        .map(HostRecord::name)
                        .collect(Collectors.toSet())))
        .or(() -> classRequirement(spec));
  }

  /**
   * Requires a host to have the classes of the actors, because embedded hosts differ in their
   * classes while their application is updated. There is no requirement if no host has the classes,
   * which may then come from a verticle factory.
   */
  private Optional<Requirement> classRequirement(SpawnMesh spec) {
    Set<String> metBy =
        listed.stream()
            .map(HostRecord::name)
            .filter(host -> hasClasses.getOrDefault(host, spec.actorType().isEmpty()))
            .collect(Collectors.toSet());
    return spec.classPath().isEmpty()
            && hasClasses.containsValue(true)
            && metBy.size() < listed.size()
        ? Optional.of(new Requirement("class " + String.join(" or no ", classes), metBy))
        : Optional.empty();
  }

  private List<String> actorClasses(SpawnMesh spec) {
    if (!spec.classPath().isEmpty()) {
      return List.of();
    }
    Stream<String> running =
        scope.registry().meshes().cached().stream()
            .filter(mesh -> mesh.on().equals(scope.mesh()) && mesh.isRunning())
            .map(MeshRecord::type);
    return Stream.concat(spec.actorType().stream(), running).distinct().sorted().toList();
  }

  private List<Host> suitable(List<Host> all, SpawnMesh spec) {
    return requirement(spec)
        .map(
            needed ->
                all.stream().filter(host -> needed.metBy().contains(host.member().name())).toList())
        .orElse(all);
  }

  /** Uses these hosts without querying them, because there is no choice to make. */
  void assume(List<HostRecord> records) {
    hosts = records.stream().map(record -> withUnknownState(record, true)).toList();
  }

  /** Marks the cached states, and any query in flight, as outdated. */
  void invalidate() {
    invalidations++;
    takenAt = Optional.empty();
  }

  boolean isPending() {
    return !pending.isComplete();
  }

  /**
   * Queries the hosts, and returns those that meet the requirements of {@code spec}. {@code clock}
   * is the mesh's clock.
   */
  Future<List<Host>> refresh(SpawnMesh spec, LongSupplier clock) {
    long before = invalidations;
    pending =
        scope
            .registry()
            .hosts()
            .list()
            .map(
                all ->
                    all.stream()
                        .filter(host -> allowed.isEmpty() || allowed.contains(host.name()))
                        .filter(host -> host.maxProcs() > 0)
                        .filter(host -> scope.registry().membership().isPresent(host.node()))
                        .toList())
            .compose(records -> ask(records, spec, clock))
            .andThen(
                (found, failure) -> {
                  if (failure != null) {
                    LOG.debug("{}: cannot list the hosts", scope.mesh(), failure);
                  } else {
                    hosts = found;
                    takenAt = before == invalidations ? Optional.of(scope.now()) : Optional.empty();
                  }
                });
    return pending.map(all -> suitable(all, spec));
  }

  private Future<List<Host>> ask(List<HostRecord> records, SpawnMesh spec, LongSupplier clock) {
    listed = records;
    classes = actorClasses(spec);
    Map<String, Boolean> found = new HashMap<>();
    List<Future<Host>> answers =
        records.stream().map(record -> ask(record, spec, clock, found)).toList();
    return Future.all(answers)
        .andThen(done -> hasClasses = found)
        .map(done -> answers.stream().map(Future::result).toList());
  }

  private Future<Host> ask(
      HostRecord record, SpawnMesh spec, LongSupplier clock, Map<String, Boolean> found) {
    DescribeHost query = new DescribeHost(classes);
    return scope
        .client()
        .ask(record.address(), Action.DESCRIBE_HOST, query, HostState.class, TIMEOUT)
        .onSuccess(state -> state.hasClasses().ifPresent(has -> found.put(record.name(), has)))
        .map(state -> described(record, state, spec, clock.getAsLong()))
        .otherwise(failure -> withUnknownState(record, ErrorCode.of(failure).isPresent()));
  }

  private static Host described(HostRecord record, HostState state, SpawnMesh spec, long now) {
    boolean equipped =
        spec.classPath().stream()
                .allMatch(
                    entry ->
                        InternalNames.isUploadedJar(entry)
                            || state.classPathEntries().contains(entry))
            && (spec.jvmOptions().isEmpty()
                || state.jvmOptionsEntries().contains(spec.jvmOptions()));
    return new Host(
        Member.host(record.name(), record.node()),
        (int) state.procs().stream().filter(proc -> !proc.status().isTerminating()).count(),
        record.maxProcs(),
        !state.stopping() && state.majority(),
        state.drained().orElse(false),
        equipped,
        state.readyFor().map(time -> now - time.toMillis()),
        spec.service()
            .flatMap(ServiceDefinition::heapBytes)
            .flatMap(heap -> state.memory().map(memory -> Math.floorDiv(memory.unclaimed(), heap)))
            .orElse(Long.MAX_VALUE));
  }

  private static Host withUnknownState(HostRecord record, boolean accepting) {
    return new Host(
        Member.host(record.name(), record.node()),
        0,
        record.maxProcs(),
        accepting,
        false,
        true,
        Optional.empty());
  }
}
