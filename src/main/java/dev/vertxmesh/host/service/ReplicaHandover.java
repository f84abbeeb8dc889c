package dev.vertxmesh.host.service;

import dev.vertxmesh.host.service.ReplicaRecords.Entry;
import dev.vertxmesh.host.service.ReplicaRecords.Stored;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.OrphanReaper;
import dev.vertxmesh.runtime.process.ProcessIdentity;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes standalone replicas from one run of a host to the next: records them, leaves them running
 * at a reload, and adopts those of an earlier run. Belongs to the agent's context.
 */
public final class ReplicaHandover {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaHandover.class);

  /** The minimum time that a replica waits for its host to return from a reload. */
  private static final Duration RELOAD_WAIT = Duration.ofMinutes(2);

  /** How long a starting host waits for the replicas to reconnect before it registers. */
  private static final Duration RECONNECT_WAIT = Duration.ofSeconds(3);

  private static final Comparator<Stored> OLDEST_FIRST =
      Comparator.<Stored>comparingLong(stored -> stored.request().epoch())
          .thenComparingLong(stored -> stored.request().incarnation());

  private final Vertx vertx;
  private final HostAgentOptions options;
  private final Settings settings;
  private final ProcessLauncher launcher;
  private final Procs procs;
  private final ReplicaRecords records;
  private final Duration detachedTimeout;
  private final Set<LaunchedProc> staying = new LinkedHashSet<>();
  private Future<?> deletions = Future.succeededFuture();

  public ReplicaHandover(
      Vertx vertx, HostAgentOptions options, ProcessLauncher launcher, Procs procs, Path state) {
    this.vertx = vertx;
    this.options = options;
    this.settings = options.settings();
    this.launcher = launcher;
    this.procs = procs;
    this.records = new ReplicaRecords(state);
    this.detachedTimeout = settings.get(MeshSettings.HOST_DETACHED_TIMEOUT);
  }

  /** Whether {@code proc} keeps running if this host crashes. */
  public boolean survivesCrash(LaunchedProc proc) {
    return !detachedTimeout.isZero() && StandaloneLaunch.mayOutliveHost(proc.plan().request());
  }

  /** Records a replica, and starts it. */
  public Future<LaunchedProcess> launch(LaunchedProc proc, LaunchPlan plan) {
    deleteRecordAtExit(proc);
    return launcher.launch(plan, process -> records.write(proc.plan(), process));
  }

  private void deleteRecordAtExit(LaunchedProc proc) {
    proc.gone()
        .onComplete(
            gone ->
                deletions =
                    deletions
                        .transform(earlier -> Blocking.run(vertx, () -> delete(proc)))
                        .onFailure(
                            why ->
                                LOG.warn(
                                    "cannot delete the adoption record of {}", proc.id(), why)));
  }

  private Void delete(LaunchedProc proc) throws IOException {
    records.delete(proc.id());
    return null;
  }

  // Adoption

  /**
   * Adopts the replicas of an earlier run, including those that have exited since. This precedes
   * the registration of the host, because controllers take its first answer as final.
   *
   * @param nameTaken whether another host has this name; the records may then be in use
   * @param supervise watches an adopted process from now on
   */
  public Future<Void> adoptAll(
      boolean nameTaken, BiConsumer<LaunchedProc, LaunchedProcess> supervise) {
    return Blocking.run(vertx, () -> adoptable(nameTaken))
        .onFailure(failure -> LOG.warn("cannot adopt the replicas of an earlier run", failure))
        .otherwise(List.of())
        .compose(entries -> adopt(entries, supervise));
  }

  /** Terminates the replicas that cannot be adopted, and returns the records of the others. */
  private List<Entry> adoptable(boolean nameTaken) throws IOException {
    List<Entry> entries = records.list();
    List<ProcessIdentity> known =
        entries.stream().flatMap(entry -> entry.content().stream()).map(Stored::process).toList();
    if (known.stream().anyMatch(process -> process.isOfThisBoot() && process.hasHost())) {
      return List.of();
    }
    List<Entry> adoptable = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.content().map(Stored::process).filter(ReplicaHandover::hasStarted).isPresent()) {
        adoptable.add(entry);
      } else if (!nameTaken) {
        discard(entry);
      }
    }
    adoptable.sort(Comparator.comparing(entry -> entry.content().orElseThrow(), OLDEST_FIRST));
    return adoptable;
  }

  private static boolean hasStarted(ProcessIdentity process) {
    return process.pid() > 0 && process.isOfThisBoot();
  }

  /**
   * Terminates a replica that cannot be adopted, and deletes its record. Only a process with the
   * record's token in its environment is signalled.
   */
  private void discard(Entry entry) throws IOException {
    Duration grace = settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    if (new OrphanReaper(options.directory()).terminate(entry.proc(), entry.token(), grace)) {
      LOG.warn(
          "{} was terminated instead of adopted, because its record in {} is {}",
          entry.proc(),
          entry.file().getParent(),
          entry.content().isPresent() ? "incomplete" : "damaged or of a later version");
    }
    Files.deleteIfExists(entry.file());
  }

  private Future<Void> adopt(
      List<Entry> entries, BiConsumer<LaunchedProc, LaunchedProcess> supervise) {
    List<ProcPlan> plans = new ArrayList<>();
    List<Future<LaunchedProcess>> processes = new ArrayList<>();
    // Replicas share a socket, so register all their tokens before it is opened.
    for (Entry entry : entries) {
      Stored stored = entry.content().orElseThrow();
      ProcPlan plan = plan(entry.proc(), stored);
      plans.add(plan);
      processes.add(launcher.adopt(plan.launch(), stored.process()));
    }
    List<Future<Void>> settled = new ArrayList<>();
    return Future.join(processes)
        .transform(
            opened -> {
              for (int at = 0; at < entries.size(); at++) {
                Future<LaunchedProcess> process = processes.get(at);
                if (process.failed()) {
                  LOG.warn("{} is not adopted: {}", plans.get(at).id(), process.cause().toString());
                  continue;
                }
                LaunchedProc proc = procs.adopt(plans.get(at));
                records.adopt(entries.get(at));
                deleteRecordAtExit(proc);
                supervise.accept(proc, process.result());
                settled.add(proc.settled());
              }
              return Deadlines.within(vertx, RECONNECT_WAIT, "adoption", Future.join(settled));
            })
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  /** Rebuilds the plan of an adopted replica. Its command is never run. */
  private ProcPlan plan(String id, Stored stored) {
    SpawnProcs request = stored.request();
    boolean hasStartTimeout = request.service().flatMap(OptionTable.START_TIMEOUT::of).isPresent();
    LaunchPlan launch =
        LaunchPlan.of(id, options.logs(), List.of("java"))
            .with(
                hasStartTimeout
                    ? Duration.ZERO
                    : settings.get(MeshSettings.HOST_SPAWN_READY_TIMEOUT),
                settings.get(MeshSettings.HOST_TAIL_LINES));
    return new ProcPlan(id, request, stored.rank(), stored.version(), launch);
  }

  /**
   * Confirms the adoption to the replicas, which cancels their detached timeout. This happens only
   * after the host has registered, so a host that fails at each start cannot keep them alive.
   */
  public void confirmAdoptions() {
    procs.live().stream()
        .filter(procs::hasServed)
        .flatMap(proc -> proc.replica().stream())
        .forEach(replica -> replica.claim(detachedTimeout));
  }

  // Reload

  /**
   * Records the serving replicas, instructs them to wait for the next run of this host, and returns
   * them.
   */
  public Future<List<LaunchedProc>> prepareReload() {
    List<Future<?>> prepared = new ArrayList<>();
    for (LaunchedProc proc : procs.live()) {
      if (isAdoptable(proc)) {
        prepared.add(prepare(proc));
      }
    }
    return Future.all(prepared)
        .map(all -> List.copyOf(staying))
        .onFailure(failure -> Future.join(prepared).onComplete(all -> cancelReload()));
  }

  private Future<?> prepare(LaunchedProc proc) {
    Duration wait = Collections.max(List.of(detachedTimeout, RELOAD_WAIT));
    deleteRecordAtExit(proc);
    return launcher
        .record(proc.process().orElseThrow(), process -> records.write(proc.plan(), process))
        .compose(
            recorded -> {
              if (recorded) {
                staying.add(proc);
                proc.replica().orElseThrow().claim(wait);
              }
              return recorded || proc.hasExited()
                  ? Future.succeededFuture()
                  : Future.failedFuture(
                      proc.id() + " cannot be recorded for adoption; see the log of the host");
            });
  }

  private void cancelReload() {
    staying.forEach(proc -> proc.replica().orElseThrow().claim(detachedTimeout));
    staying.clear();
  }

  /** Whether the shutdown of this host leaves {@code proc} running. */
  public boolean stays(LaunchedProc proc) {
    return staying.contains(proc) && isAdoptable(proc);
  }

  /**
   * Detaches from the replicas that keep running. Completes once the records of the others are
   * deleted.
   */
  public Future<?> leave() {
    staying.stream().filter(this::stays).forEach(ReplicaHandover::release);
    return deletions.otherwiseEmpty();
  }

  /** Detaches from the adopted replicas, because this host cannot start. */
  public Future<Void> abandonAdoptions() {
    procs.live().forEach(ReplicaHandover::release);
    return launcher.close();
  }

  private static void release(LaunchedProc proc) {
    proc.process().ifPresent(LaunchedProcess::release);
  }

  /** Whether a reload can leave {@code proc} running. */
  public static boolean isAdoptable(LaunchedProc proc) {
    return StandaloneLaunch.mayOutliveHost(proc.plan().request())
        && proc.hasBegunServing()
        && !proc.state().state().status().isTerminating();
  }
}
