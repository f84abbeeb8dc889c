package dev.vertxmesh.service;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.service.VersionResolver.Resolved;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The state that a deployment asks for: its request, completed with the current options of the
 * service and the defaults.
 *
 * @param version the rolling update to the requested version, which may equal the current one
 * @param spec the specification of the procs with that version and the replicas
 * @param uploaded whether the request has named a jar
 */
record Target(
    String service, RollMesh version, SpawnMesh spec, boolean uploaded, List<String> warnings) {

  static Target of(
      DeployService request, Optional<SpawnMesh> current, String jar, Resolved resolved) {
    Optional<SpawnMesh> kept = kept(request, current);
    int replicas =
        OptionTable.REPLICAS
            .of(request)
            .or(() -> kept.flatMap(SpawnMesh::replicas))
            .or(OptionTable.REPLICAS::byDefault)
            .orElseThrow();
    UpdateOrder order =
        OptionTable.UPDATE_ORDER
            .of(request)
            .or(() -> kept.flatMap(SpawnMesh::updateOrder))
            .or(OptionTable.UPDATE_ORDER::byDefault)
            .orElseThrow();
    RollMesh.Builder roll = new RollMesh.Builder(ServiceMessages.procMesh(request.service()));
    roll.jar = Optional.of(jar);
    roll.reason = "deployment";
    roll.service = Optional.of(resolved.definition());
    roll.minHealthy =
        OptionTable.MIN_HEALTHY
            .of(request)
            .or(() -> kept.flatMap(SpawnMesh::minHealthy))
            .filter(time -> !OptionTable.MIN_HEALTHY.isReset(time));
    roll.accept = OptionTable.ACCEPT.of(request);
    roll.watch = OptionTable.WATCH.of(request);
    RollMesh version = roll.build();
    SpawnMesh spec =
        current
            .map(old -> old.deployed(version, order).withReplicas(replicas))
            .orElseGet(() -> Service.procSpec(version, order, replicas));
    if (OptionTable.RUNTIME.of(request).isEmpty()
        && spec.isStandalone()
        && current.filter(old -> !old.isStandalone()).isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(Advice.runtimeIsMissing(request.service()));
    }
    return new Target(
        request.service(), version, spec, request.jar().isPresent(), resolved.warnings());
  }

  Target withWarning(String warning) {
    return new Target(
        service,
        version,
        spec,
        uploaded,
        Stream.concat(warnings.stream(), Stream.of(warning)).toList());
  }

  /** The same target, stop-first because two of its versions could not share that file. */
  Target stoppingFirstFor(String file) {
    SpawnMesh stopFirst = spec.deployed(version, UpdateOrder.STOP_FIRST);
    return new Target(service, version, stopFirst, uploaded, warnings)
        .withWarning(
            "the update is stop-first, because the service writes %s, which two running versions cannot share: write it to a subdirectory in which nothing is deployed, and deploy with --update-order start-first"
                .formatted(LogText.escape(file)));
  }

  /** Whether the version has a working directory of its own. */
  static boolean hasOwnDirectory(SpawnMesh spec) {
    return spec.service().flatMap(OptionTable.FILES::of).isPresent()
        || jarOf(spec).filter(jar -> jar.contains(ApplicationArchive.SUFFIX + "@")).isPresent();
  }

  /** Returns the specification that supplies the options omitted from a request, if any. */
  static Optional<SpawnMesh> kept(DeployService request, Optional<SpawnMesh> current) {
    return request.replaces() ? Optional.empty() : current;
  }

  static Optional<String> jarOf(SpawnMesh spec) {
    return spec.classPath().stream().filter(InternalNames::isUploadedJar).findFirst();
  }

  String jar() {
    return version.jar().orElseThrow();
  }

  int replicas() {
    return spec.replicas().orElseThrow();
  }

  private ServiceDefinition definition() {
    return spec.service().orElseThrow();
  }

  /**
   * Whether the deployment needs a rolling update. A request that names the jar also resumes a
   * halted update.
   */
  boolean updates(ServiceState current) {
    return !current.spec().withReplicas(replicas()).equals(spec)
        || (uploaded && !current.uniform());
  }

  String outcome(ServiceState before) {
    if (updates(before)) {
      return "updated";
    }
    return before.spec().replicas().equals(spec.replicas()) ? "unchanged" : "scaled";
  }

  /** The answer to a dry run. */
  Deployed preview(Optional<ServiceState> current) {
    List<String> changes =
        new ArrayList<>(ServiceDescription.changes(current.map(ServiceState::spec), spec));
    String outcome = current.map(this::outcome).orElse("created");
    if (changes.isEmpty() && !outcome.equals("unchanged")) {
      changes.add("not all replicas have this version yet");
    }
    if (spec.beforeUpdate().isPresent() && current.map(this::updates).orElse(true)) {
      changes.add("before-update would run");
    }
    return new Deployed(service, outcome, jar(), replicas(), warnings, Optional.of(changes));
  }

  ApplyService edit(String id, ServiceState current) {
    return new ApplyService(
        spec.mesh(),
        id,
        current.generation(),
        current.version(),
        updates(current) ? Optional.of(version) : Optional.empty(),
        spec.updateOrder().orElseThrow(),
        replicas());
  }

  /** How long a replica may take to start. */
  Duration startLimit(Duration otherwise) {
    return OptionTable.START_TIMEOUT.of(definition()).orElse(otherwise);
  }

  /**
   * The time limit of the deployment: {@code base}, plus the timeouts of the before-update and of
   * updating and rolling back each replica.
   */
  Duration limit(Duration base) {
    Duration perReplica =
        Stream.of(
                OptionTable.START_TIMEOUT.of(definition()),
                OptionTable.STOP_TIMEOUT.of(definition()),
                OptionTable.WARM_UP.of(definition()),
                spec.minHealthy())
            .flatMap(Optional::stream)
            .reduce(Duration.ZERO, Duration::plus);
    Duration before =
        spec.beforeUpdate()
            .map(any -> OptionTable.BEFORE_UPDATE_TIMEOUT.orDefault(definition()))
            .orElse(Duration.ZERO);
    return Collections.min(
        List.of(
            base.plus(before).plus(perReplica.multipliedBy(2L * replicas())),
            DeployService.TIMEOUT.dividedBy(2)));
  }
}
