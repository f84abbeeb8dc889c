package dev.vertxmesh.service;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.DescribeHost;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.RequestOutcome;
import dev.vertxmesh.protocol.ServiceControl;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.ServiceMessages.FindUnshared;
import dev.vertxmesh.protocol.ServiceMessages.Unshared;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.service.VersionResolver.Resolved;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Creates and updates services. The deployer reads the service, resolves the request against it,
 * and asks the controller of its procs to store the result. If the service has changed meanwhile,
 * the deployer starts over. Once the deployment is stored, the controller completes it, even if the
 * deployer is lost.
 */
public final class Deployer {

  private static final Duration QUERY_WAIT = Duration.ofSeconds(5);
  private static final Duration PROC_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * How long to wait for earlier deployments, and for this one in addition to its replicas'
   * timeouts.
   */
  private static final Duration DEPLOYMENT_TIMEOUT = Duration.ofMinutes(45);

  /** How long to tolerate an unresponsive controller, as during a failover. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofMinutes(2);

  private final Services services;
  private final Host host;

  /** The host that deploys. */
  public interface Host {

    /** The id of its node, which runs the controllers of the services that it creates. */
    String node();

    /** The stored specification of a mesh that has not stopped. */
    Future<Optional<SpawnMesh>> stored(String mesh);

    /** Fetches the jars, and runs {@link VersionResolver}. */
    Future<Resolved> resolve(
        DeployService request,
        String jar,
        Optional<String> previous,
        Optional<ServiceDefinition> current);
  }

  public Deployer(Services services, Host host) {
    this.services = services;
    this.host = host;
  }

  /** Completes once all replicas run the requested version; fails with the cause otherwise. */
  public Future<Deployed> deploy(DeployService request) {
    return repeat(
        DEPLOYMENT_TIMEOUT,
        () -> attempt(request),
        () ->
            ErrorCode.CONFLICT.because(
                "service %s is still changing, or a host does not answer, so nothing was deployed: see `mesh describe %1$s`"
                    .formatted(request.service())));
  }

  /** Makes one attempt to deploy. The result is empty if the service has to be read again. */
  private Future<Optional<Deployed>> attempt(DeployService request) {
    Future<Optional<SpawnMesh>> stored = host.stored(ServiceMessages.procMesh(request.service()));
    Future<List<MeshRecord>> meshes = stored.compose(read -> services.registry().meshes().list());
    return meshes
        .compose(read -> services.registry().hosts().list().map(HostRecord::withoutApplications))
        .compose(hosts -> attempt(request, stored.result(), meshes.result(), hosts));
  }

  private Future<Optional<Deployed>> attempt(
      DeployService request,
      Optional<SpawnMesh> stored,
      List<MeshRecord> meshes,
      List<HostRecord> hosts) {
    String name = request.service();
    Optional<MeshRecord> named = live(name, meshes);
    Optional<MeshRecord> procs = live(ServiceMessages.procMesh(name), meshes);
    Optional<Service> service = procs.isPresent() ? Service.of(name, meshes) : Optional.empty();
    named.filter(mesh -> !mesh.isService()).ifPresent(Deployer::refuse);
    if (request.isDryRun()) {
      if (service.isEmpty() && stored.flatMap(SpawnMesh::service).isEmpty()) {
        procs.ifPresent(Deployer::refuse);
      }
      return preview(request, service, stored, hosts);
    }
    if (procs.isEmpty()) {
      if (stored.isPresent()) {
        return retry();
      }
      return named.isPresent() ? removeActors(named.get()) : create(request, meshes, hosts);
    }
    if (service.isEmpty()) {
      // An old record does not mark the procs of a service as such.
      if (stored.flatMap(SpawnMesh::service).isEmpty()) {
        refuse(procs.get());
      }
      return removeLeftoverMesh(procs.get());
    }
    return procs.get().isRunning() ? update(request, service.get(), hosts) : retry();
  }

  private static Optional<MeshRecord> live(String name, List<MeshRecord> meshes) {
    return meshes.stream().filter(one -> one.name().equals(name) && !one.hasEnded()).findFirst();
  }

  private static void refuse(MeshRecord other) {
    throw ErrorCode.CONFLICT.because(
        "mesh '%s' already exists and is not a deployed service: stop it, or choose another name"
            .formatted(other.name()));
  }

  private static <T> Future<Optional<T>> retry() {
    return Future.succeededFuture(Optional.empty());
  }

  private static <T> Function<Throwable, Future<Optional<T>>> retryIf(Predicate<Throwable> when) {
    return failure -> when.test(failure) ? retry() : Future.failedFuture(failure);
  }

  /**
   * Removes an actor mesh whose proc mesh is missing. Checks the store again first, because the
   * registry may have been slow, and clusters may have merged.
   */
  private Future<Optional<Deployed>> removeActors(MeshRecord actors) {
    return host.stored(ServiceMessages.procMesh(actors.name()))
        .compose(procs -> procs.isPresent() ? retry() : removeLeftoverMesh(actors));
  }

  /**
   * Stops a mesh that was left behind without the other mesh of its service. The stop does not wait
   * for an unreachable controller: the mesh may belong to another cluster's service, which a
   * delayed stop would terminate after the merge.
   */
  private Future<Optional<Deployed>> removeLeftoverMesh(MeshRecord mesh) {
    StopMesh stop =
        new StopMesh(
            mesh.name(), Ranks.none(), "the service is deployed again", SETTLE_TIMEOUT, false);
    return services
        .transport()
        .tell(Addresses.controller(mesh.name()), Action.STOP, stop, SETTLE_TIMEOUT.multipliedBy(2))
        .compose(
            stopped -> retry(),
            failure ->
                Future.failedFuture(
                    ReplyFailures.hasNoConsumer(failure)
                        ? ErrorCode.UNAVAILABLE.because(
                            "mesh '%s' exists, but its controller is unreachable. Nothing has changed: see `mesh hosts`, and deploy again"
                                .formatted(mesh.name()))
                        : failure));
  }

  private Future<Target> resolve(
      DeployService request, Optional<SpawnMesh> current, List<HostRecord> hosts) {
    Optional<String> previous = current.flatMap(Target::jarOf);
    if (request.jar().isEmpty() && previous.isEmpty()) {
      throw ErrorCode.NOT_FOUND.because(
          "no service is called '%s': its first deployment needs a jar"
              .formatted(request.service()));
    }
    String jar = request.jar().or(() -> previous).orElseThrow();
    Optional<ServiceDefinition> kept = Target.kept(request, current).flatMap(SpawnMesh::service);
    Future<Resolved> inspected =
        request.isDryRun() && !previous.equals(Optional.of(jar))
            ? Future.succeededFuture(
                VersionResolver.withoutJar(request, current.flatMap(SpawnMesh::service)))
            : host.resolve(request, jar, previous, kept);
    return inspected.compose(
        resolved -> {
          Optional<ServiceDefinition> withSameJar =
              previous.equals(Optional.of(jar))
                  ? current.flatMap(SpawnMesh::service)
                  : Optional.empty();
          ServiceDefinition definition = resolved.definition().replacing(withSameJar);
          Target target =
              Target.of(request, current, jar, new Resolved(definition, resolved.warnings()));
          HostSupport.require(target.spec(), hosts);
          return withMemoryAdvice(target, hosts);
        });
  }

  /**
   * Unless the request names an order, an update is stop-first if the two versions would each save
   * a copy of one file. Empty while a host does not answer that.
   */
  private Future<Optional<Target>> resolveUpdate(
      DeployService request, ServiceState current, List<HostRecord> hosts) {
    return resolve(request, Optional.of(current.spec()), hosts)
        .compose(
            target ->
                target.updates(current)
                        && target.spec().startsFirst()
                        && OptionTable.UPDATE_ORDER.of(request).isEmpty()
                        && Stream.of(current.spec(), target.spec())
                            .anyMatch(Target::hasOwnDirectory)
                    ? withOrderOfFiles(target, hosts)
                    : Future.succeededFuture(Optional.of(target)));
  }

  private Future<Optional<Target>> withOrderOfFiles(Target target, List<HostRecord> hosts) {
    FindUnshared query = new FindUnshared(target.service());
    return askAll(hosts, Action.FIND_UNSHARED, query, Unshared.class, QUERY_WAIT)
        .map(
            answers -> {
              boolean isKnown =
                  answers.stream()
                      .noneMatch(one -> one.failed() && Services.isUnanswered(one.cause()));
              return results(answers).stream()
                  .flatMap(one -> one.file().stream())
                  .findFirst()
                  .map(target::stoppingFirstFor)
                  .or(() -> isKnown ? Optional.of(target) : Optional.empty());
            });
  }

  /** Adds a warning if the replicas do not fit into the memory of the hosts that answer. */
  private Future<Target> withMemoryAdvice(Target target, List<HostRecord> hosts) {
    Optional<Long> heap = target.spec().service().flatMap(ServiceDefinition::heapBytes);
    if (heap.isEmpty()) {
      return Future.succeededFuture(target);
    }
    return askAll(
            hosts, Action.DESCRIBE_HOST, new DescribeHost(List.of()), HostState.class, PROC_TIMEOUT)
        .map(
            states ->
                MemoryAdvice.ofService(
                    target.service(), target.replicas(), heap.get(), results(states)))
        .map(warning -> warning.map(target::withWarning).orElse(target));
  }

  /** Asks the hosts that run procs, and completes once each has answered or failed. */
  private <T> Future<List<Future<T>>> askAll(
      List<HostRecord> hosts, Action action, Object query, Class<T> type, Duration timeout) {
    List<Future<T>> answers =
        hosts.stream()
            .filter(one -> one.maxProcs() > 0)
            .map(one -> services.transport().ask(one.address(), action, query, type, timeout))
            .toList();
    return Future.join(answers).otherwiseEmpty().map(answers);
  }

  private static <T> List<T> results(List<Future<T>> answers) {
    return answers.stream().filter(Future::succeeded).map(Future::result).toList();
  }

  /**
   * Performs a dry run: compares the request with the desired state, without waiting for a
   * deployment in progress.
   */
  private Future<Optional<Deployed>> preview(
      DeployService request,
      Optional<Service> service,
      Optional<SpawnMesh> stored,
      List<HostRecord> hosts) {
    Future<Optional<ServiceState>> state =
        service.filter(one -> one.procs().isRunning()).isPresent()
            ? services
                .query(service.get().procs().name(), Optional.empty(), Duration.ZERO)
                .map(found -> Optional.of(found).filter(one -> !one.stopped()))
            : Future.succeededFuture(stored.map(ServiceState::atRest));
    return state.compose(
        current ->
            current
                .map(found -> resolveUpdate(request, found, hosts))
                .orElseGet(() -> resolve(request, Optional.empty(), hosts).map(Optional::of))
                .map(found -> found.map(target -> target.preview(current))));
  }

  // The first deployment

  private Future<Optional<Deployed>> create(
      DeployService request, List<MeshRecord> meshes, List<HostRecord> hosts) {
    return resolve(request, Optional.empty(), hosts)
        .compose(target -> spawn(requireOwnAddresses(request, target, meshes)));
  }

  /** Only a request that names its runtime may share the event bus with another service. */
  private static Target requireOwnAddresses(
      DeployService request, Target target, List<MeshRecord> meshes) {
    Optional<MeshRecord> other =
        meshes.stream().filter(mesh -> mesh.isService() && !mesh.hasEnded()).findFirst();
    if (other.isPresent()
        && !target.spec().isStandalone()
        && OptionTable.RUNTIME.of(request).isEmpty()) {
      throw ErrorCode.BAD_REQUEST.because(
          "service %s would share the event bus with service %s, and each would answer the other's messages to an address that both consume: deploy with --clustered if that is intended, or a jar that runs by itself with --standalone"
              .formatted(target.service(), other.get().name()));
    }
    return target;
  }

  private Future<Optional<Deployed>> spawn(Target target) {
    String spawner = Addresses.spawn(host.node());
    return services
        .transport()
        .ask(
            spawner,
            Action.SPAWN_MESH,
            target.spec(),
            MeshState.class,
            target.limit(DEPLOYMENT_TIMEOUT))
        .compose(procs -> awaitCreated(target, procs), failure -> retryIfCreated(target, failure));
  }

  /**
   * Starts over if another host has created the service first. The store is read because that also
   * restores the registry.
   */
  private Future<Optional<Deployed>> retryIfCreated(Target target, Throwable failure) {
    if (!ErrorCode.CONFLICT.matches(failure)) {
      return Future.failedFuture(failure);
    }
    String procs = target.spec().mesh();
    return host.stored(procs)
        .compose(stored -> services.registry().meshes().list())
        .compose(all -> live(procs, all).isPresent() ? retry() : Future.failedFuture(failure));
  }

  /**
   * Waits for the first deployment. A failure names a proc, so that the caller can read its log.
   */
  private Future<Optional<Deployed>> awaitCreated(Target target, MeshState procs) {
    String log =
        target.spec().beforeUpdate().isPresent() || procs.agents().isEmpty()
            ? ""
            : Vocabulary.seeLog(procs.agents().get(0).agent());
    return awaitOutcome(target, ServiceControl.FIRST_DEPLOYMENT)
        .compose(
            state ->
                state.failure().isPresent()
                    ? Future.failedFuture(ErrorCode.FAILED.because(state.failure().get() + log))
                    : report(target, "created", List.of()));
  }

  // Later deployments

  private Future<Optional<Deployed>> update(
      DeployService request, Service service, List<HostRecord> hosts) {
    return services
        .query(service.procs().name(), Optional.empty(), QUERY_WAIT)
        .compose(
            state ->
                !state.settled() || state.stopped()
                    ? retry()
                    : resolveUpdate(request, state, hosts)
                        .compose(
                            found ->
                                found
                                    .map(target -> update(service, state, target))
                                    .orElseGet(Deployer::retry)),
            retryIf(ErrorCode.NOT_FOUND::matches));
  }

  private Future<Optional<Deployed>> update(Service service, ServiceState seen, Target target) {
    String id = host.node() + "-" + services.scheduler().jitter();
    ApplyService edit = target.edit(id, seen);
    return services
        .incidents(service)
        .compose(
            before ->
                store(edit)
                    .compose(
                        ack ->
                            ack.accepted() ? awaitOutcome(target, id).map(Optional::of) : retry())
                    .compose(
                        state ->
                            state.filter(ServiceState::known).isEmpty()
                                ? retry()
                                : services
                                    .incidents(service)
                                    .map(after -> Advice.since(before, after))
                                    .compose(
                                        newIncidents ->
                                            conclude(seen, target, state.get(), newIncidents))));
  }

  /**
   * Sends the deployment to the controller, and once more if there is no answer. A controller that
   * has taken over knows whether the deployment was already stored.
   */
  private Future<Ack> store(ApplyService edit) {
    Supplier<Future<Ack>> send =
        () -> services.ask(edit.mesh(), Action.APPLY_SERVICE, edit, Ack.class, FAILOVER_TIMEOUT);
    return send.get()
        .recover(
            first -> {
              if (!Services.isUnanswered(first)) {
                return Future.failedFuture(first);
              }
              // Only the first failure shows that the outcome is uncertain.
              return send.get()
                  .recover(
                      second ->
                          Future.failedFuture(Services.isUnanswered(second) ? first : second));
            });
  }

  private Future<Optional<Deployed>> conclude(
      ServiceState before, Target target, ServiceState after, List<MeshEvent> incidents) {
    if (after.failure().isEmpty()) {
      Future<List<String>> verdictWarnings =
          target.updates(before)
              ? services
                  .stateOfProcs(target.service())
                  .map(Advice::ofVerdict)
                  .otherwise(List.of("its verdict could not be read: `mesh describe` shows it"))
              : Future.succeededFuture(List.of());
      return verdictWarnings
          .map(own -> Stream.concat(own.stream(), Advice.interruptions(incidents).stream()))
          .compose(warnings -> report(target, target.outcome(before), warnings.toList()));
    }
    boolean overlapped =
        target.updates(before) && before.spec().startsFirst() && target.spec().startsFirst();
    return Future.failedFuture(
        ErrorCode.FAILED.because(
            Advice.explain(after.failure().get(), incidents, overlapped),
            after
                .rolledBack()
                .filter(wasRolledBack -> wasRolledBack)
                .map(wasRolledBack -> RequestOutcome.ROLLED_BACK)));
  }

  // Waiting

  private Future<ServiceState> awaitOutcome(Target target, String id) {
    String mesh = target.spec().mesh();
    Supplier<RuntimeException> stillInProgress =
        () ->
            ErrorCode.FAILED.because(
                "the deployment of %s has not completed in time, and continues: see `mesh describe %1$s`"
                    .formatted(target.service()));
    Supplier<Future<Optional<ServiceState>>> queryOnce =
        () ->
            services
                .query(mesh, Optional.of(id), QUERY_WAIT)
                .map(Optional::of)
                .recover(retryIf(Services::isUnanswered));
    Supplier<RuntimeException> controllerUnreachable =
        () ->
            ErrorCode.UNAVAILABLE.because(
                "the deployment of %s is stored, but its controller does not answer: see `mesh describe %1$s` later"
                    .formatted(target.service()));
    return repeat(
        target.limit(DEPLOYMENT_TIMEOUT),
        () ->
            repeat(FAILOVER_TIMEOUT, queryOnce, controllerUnreachable)
                .map(state -> Optional.of(state).filter(ServiceState::settled)),
        stillInProgress);
  }

  /** Runs {@code attempt} until it has a result or fails, and begins none after {@code limit}. */
  private <T> Future<T> repeat(
      Duration limit,
      Supplier<Future<Optional<T>>> attempt,
      Supplier<RuntimeException> timeoutFailure) {
    return services
        .poll(attempt, found -> found.failed() || found.result().isPresent(), limit)
        .map(found -> found.orElseThrow(timeoutFailure));
  }

  // The answer

  /**
   * Waits for the replicas to run, and builds the reply with its warnings. A later deployment may
   * have begun, so the replicas are compared with the current desired state.
   */
  private Future<Optional<Deployed>> report(Target target, String outcome, List<String> warnings) {
    String name = target.service();
    return services
        .await(name, state -> missing(state, target) == 0, target.startLimit(SETTLE_TIMEOUT))
        .compose(
            state -> {
              if (missing(state, target) > 0) {
                throw ErrorCode.FAILED.because(
                    "service %s runs %s of %s replicas: `mesh describe %1$s` shows why"
                        .formatted(name, state.running().size(), target.replicas()));
              }
              Future<List<String>> applicationWarnings =
                  target.spec().isStandalone()
                      ? agentWarnings(state)
                      : Future.succeededFuture(List.of());
              return applicationWarnings.map(
                  own -> Stream.concat(Advice.unconfirmed(state).stream(), own.stream()).toList());
            })
        .map(last -> Stream.of(target.warnings(), warnings, last).flatMap(List::stream).toList())
        .map(all -> Optional.of(new Deployed(name, outcome, target.jar(), target.replicas(), all)));
  }

  private static int missing(MeshState state, Target target) {
    int listed =
        state.desired().filter(one -> one.ranks() == 0).isPresent() ? 0 : state.extent().ranks();
    return Ranks.range(0, Math.min(listed, target.replicas())).minus(state.running()).size();
  }

  /** Returns the Java agent's warnings, as reported by the first replica. */
  private Future<List<String>> agentWarnings(MeshState procs) {
    if (procs.running().isEmpty()) {
      return Future.succeededFuture(List.of());
    }
    String proc = Addresses.proc(procs.agents().get(0).agent());
    return services
        .transport()
        .ask(proc, Action.DESCRIBE_PROC, new DescribeProc(false), ProcState.class, PROC_TIMEOUT)
        .map(ProcState::traffic)
        .map(all -> all.stream().flatMap(one -> one.warnings().orElse(List.of()).stream()).toList())
        .otherwise(List.of());
  }
}
