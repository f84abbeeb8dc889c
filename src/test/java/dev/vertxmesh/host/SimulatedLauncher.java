package dev.vertxmesh.host;

import dev.vertxmesh.host.SimulatedHostAgent.Child;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcLauncher;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Stands in for {@link LaunchPlanner}, {@link ProcRunner} and {@link ExitReporter}. */
final class SimulatedLauncher implements ProcLauncher {

  private static final LaunchPlan NO_COMMAND = LaunchPlan.of("proc", Path.of(""), List.of("java"));
  private static final Duration PLANNING = Duration.ofMillis(20);

  private final SimulatedHostAgent.Environment host;
  private final Scheduler scheduler;
  private final Procs procs;
  private final Settings settings;
  private final ProcFencer fencer;
  private final Map<LaunchedProc, Child> children = new HashMap<>();
  private final Set<LaunchedProc> stopping = new HashSet<>();

  SimulatedLauncher(SimulatedHostAgent.Environment host, Procs procs, Settings settings) {
    this.host = host;
    this.scheduler = host.scheduler();
    this.procs = procs;
    this.settings = settings;
    this.fencer =
        new ProcFencer(
            scheduler, procs, this::kill, (proc, lease) -> signal(proc, to -> to.send(lease)));
  }

  ProcFencer fencer() {
    return fencer;
  }

  Future<List<ProcPlan>> plan(SpawnProcs request) {
    fencer.requireQuorum(request);
    Promise<Void> planned = Promise.promise();
    scheduler.after(PLANNING, planned::complete);
    return planned
        .future()
        .compose(due -> host.provideJars(request.classPath()))
        .map(
            done -> {
              requirePossible(request);
              return request.ranks().stream().mapToObj(rank -> plan(request, rank)).toList();
            });
  }

  private void requirePossible(SpawnProcs request) {
    if (!Ranks.range(0, request.extent().ranks()).containsAll(request.ranks())) {
      throw ErrorCode.BAD_REQUEST.because(
          "ranks " + request.ranks() + " are not in a mesh of " + request.extent());
    }
    for (String entry : request.classPath()) {
      if (!InternalNames.isUploadedJar(entry) && !host.classPathEntries().contains(entry)) {
        throw ErrorCode.BAD_REQUEST.because(
            "on host %s: no entry '%s' is configured as %s"
                .formatted(procs.host(), entry, MeshSettings.HOST_CLASSPATH));
      }
    }
  }

  private ProcPlan plan(SpawnProcs request, int rank) {
    return new ProcPlan(
        request.procId(rank), request, rank, String.join("; ", request.classPath()), NO_COMMAND);
  }

  @Override
  public void start(LaunchedProc proc) {
    if (!proc.beginLaunch()) {
      return;
    }
    Child child = host.launch(proc.id(), proc.plan().rank(), proc.plan().request());
    children.put(proc, child);
    if (proc.plan().request().isStandalone()) {
      child.connect(false);
    }
    child.exited().onSuccess(exit -> onExit(proc, exit));
    scheduler
        .within(settings.get(MeshSettings.HOST_SPAWN_READY_TIMEOUT), "the start", child.ready())
        .onSuccess(ready -> fencer.onReady(proc))
        .compose(ready -> proc.afterRegistration(child.register()))
        .onComplete(registered -> procs.ready(proc), failure -> onNotReady(proc, failure));
  }

  void adopt(SpawnProcs request, int rank, Optional<Child> running) {
    LaunchedProc proc = procs.adopt(plan(request, rank));
    if (running.isEmpty()) {
      procs.failed(proc, Cause.of(DetectedBy.PROCESS_EXIT, "it exited while it had no host"));
      retire(proc);
      return;
    }
    Child child = running.get();
    children.put(proc, child);
    child.connect(true);
    child.exited().onSuccess(exit -> onExit(proc, exit));
    child.register();
    procs.ready(proc);
  }

  private void onNotReady(LaunchedProc proc, Throwable failure) {
    if (proc.isWanted()) {
      procs.failed(proc, Cause.of(DetectedBy.START, failure.getMessage()));
    }
    signal(proc, Child::destroy);
  }

  @Override
  public Future<Integer> stopProcs(List<LaunchedProc> wanted, String reason, Duration deadline) {
    Duration grace =
        Collections.min(List.of(deadline, settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT)));
    wanted.forEach(proc -> procs.stopping(proc, reason));
    wanted.forEach(proc -> stop(proc, reason, grace));
    return Future.join(wanted.stream().map(LaunchedProc::gone).toList()).map(wanted.size());
  }

  private void stop(LaunchedProc proc, String reason, Duration grace) {
    withdrawIfWaiting(proc);
    if (proc.isGone() || !stopping.add(proc)) {
      return;
    }
    if (proc.isGivenUp()) {
      signal(proc, Child::destroy);
    } else if (proc.isReady() && proc.plan().request().isStandalone()) {
      signal(proc, child -> child.stop(reason));
      scheduler.after(grace, () -> terminate(proc));
    } else if (proc.isReady()) {
      StopAll request =
          new StopAll(reason, Deadlines.forNextLevel(grace), Optional.of(proc.isMoving()));
      host.transport(0)
          .tell(Addresses.proc(proc.id()), Action.STOP_ALL, request, grace)
          .onFailure(
              failure -> {
                if (ReplyFailures.hasNoConsumer(failure)) {
                  signal(proc, child -> child.stop(reason));
                }
              });
      scheduler.after(grace, () -> terminate(proc));
    } else {
      terminate(proc);
    }
  }

  private void terminate(LaunchedProc proc) {
    signal(proc, Child::terminate);
    scheduler.after(
        settings.get(MeshSettings.PROCESS_TERMINATE_TIMEOUT), () -> signal(proc, Child::destroy));
  }

  @Override
  public Future<Void> kill(LaunchedProc proc, String reason) {
    procs.stopping(proc, reason);
    withdrawIfWaiting(proc);
    signal(proc, Child::destroy);
    return proc.gone();
  }

  private void signal(LaunchedProc proc, Consumer<Child> signal) {
    Optional.ofNullable(children.get(proc)).ifPresent(signal);
  }

  private void withdrawIfWaiting(LaunchedProc proc) {
    if (!proc.isLaunching() && !proc.isGone()) {
      procs.stopped(proc, Cause.of(DetectedBy.REQUEST, "it was stopped, and never ran"));
      retire(proc);
    }
  }

  private void onExit(LaunchedProc proc, Exit exit) {
    if (proc.stopReason().isPresent()) {
      String message = "it was stopped (" + proc.stopReason().get() + "): " + exit;
      procs.stopped(proc, Cause.of(DetectedBy.REQUEST, message).exited(exit));
    } else if (proc.isReady()) {
      procs.exited(proc, exit, List.of(), evidence());
    } else {
      String message =
          (proc.plan().request().service().isPresent() ? "it" : proc.plan().place())
              + " exited before it was ready: "
              + exit;
      procs.failed(proc, Cause.of(DetectedBy.START, message).exited(exit));
    }
    retire(proc);
  }

  private ExitEvidence evidence() {
    return new ExitEvidence(
        0,
        procs.host(),
        ExitEvidence.Memory.NO_SIGN,
        Optional.empty(),
        Optional.empty(),
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty());
  }

  private void retire(LaunchedProc proc) {
    children.remove(proc);
    stopping.remove(proc);
    proc.markGone();
    scheduler.after(
        settings.get(MeshSettings.ENDED_RETENTION),
        () -> procs.reporter().whenIdle().onComplete(reported -> procs.forget(proc)));
  }
}
