package dev.vertxmesh.application;

import dev.vertxmesh.application.FirstOptions.Part;
import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.JvmMessages.Declared;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ClusterSettings;
import dev.vertxmesh.runtime.JoinStatus;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.RegistryCleaner;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The verticles that an application has offered in one Vert.x instance. Each of its two parts
 * starts with the first offer that needs it, and keeps the settings of that call. Thread-safe.
 */
public final class ApplicationNode implements Shareable {

  private final Vertx vertx;
  private final Context context;
  private final Registry registry;
  private final Refusals refusals;

  /** The accepted offers, by the name that the application has given. */
  private final Map<String, SpawnMesh> accepted = new ConcurrentHashMap<>();

  /** The accepted names whose singleton runs a job. */
  private final Set<String> jobs = ConcurrentHashMap.newKeySet();

  /** The latest unfinished call for each name. Calls for one name run in turn. */
  private final Map<String, Future<?>> calls = new ConcurrentHashMap<>();

  private final AtomicInteger registrations = new AtomicInteger();

  /** Completes once the offers so far have reached the host, which needs them in their order. */
  private Future<?> earlierOffers = Future.succeededFuture();

  /** Whether the local readiness check has passed since the first offer. */
  private volatile boolean wasReady;

  /** Whether it has passed at all. An invalid argument may be a user's input from then on. */
  private volatile boolean hasPassed;

  private volatile boolean closing;

  /** The deployment of {@link Offers}, while there is one. */
  private Optional<Future<?>> listed = Optional.empty();

  private Optional<Future<?>> cleaner = Optional.empty();
  private Optional<Future<LocalSupervisor>> supervisor = Optional.empty();
  private volatile Optional<Future<VotingHost>> host = Optional.empty();
  private volatile Optional<Future<Void>> leaving = Optional.empty();

  /** How long leaving has taken. It counts towards the shutdown, even if it came before that. */
  private volatile Duration leaveTime = Duration.ZERO;

  private ApplicationNode(Vertx vertx) {
    this.context = Contexts.eventBus(vertx);
    this.vertx = context.owner();
    this.registry = Registry.of(vertx);
    this.refusals = new Refusals(this.vertx);
    CloseHooks.beforeClose(vertx, this::close);
    Journal.of(vertx).reportWith(this::describe);
  }

  public static ApplicationNode of(Vertx vertx) {
    return instances(vertx).computeIfAbsent("", absent -> new ApplicationNode(vertx));
  }

  private static Optional<ApplicationNode> find(Vertx vertx) {
    return Optional.ofNullable(instances(vertx).get(""));
  }

  private static LocalMap<String, ApplicationNode> instances(Vertx vertx) {
    return vertx.sharedData().getLocalMap(ApplicationNode.class.getName());
  }

  /** The id of the proc that runs the supervised verticles of {@code node}. */
  public static String supervisorId(String node) {
    return OfferKind.SUPERVISOR_PREFIX + OfferKind.shortId(node);
  }

  /** The mesh that the application has offered under {@code name}, if any. */
  public static Optional<SpawnMesh> offered(Vertx vertx, String name) {
    return find(vertx).map(node -> node.accepted.get(name));
  }

  /** Whether this JVM votes as an application, or has done so. */
  public static boolean isVoter(Vertx vertx) {
    return find(vertx).flatMap(node -> node.host).filter(started -> !started.failed()).isPresent();
  }

  /** Why this JVM has no quorum; empty if it has, or does not vote. */
  public static Optional<String> noQuorum(Vertx vertx) {
    return find(vertx).flatMap(node -> node.host).map(Future::result).flatMap(VotingHost::noQuorum);
  }

  /** Why this JVM is a standby; empty if it is none. */
  public static Optional<String> standby(Vertx vertx) {
    return find(vertx).flatMap(node -> node.host).map(Future::result).flatMap(VotingHost::standby);
  }

  // Offers

  /** Supervises a verticle, unless it is running already. */
  public Future<MeshRecord> supervise(
      OfferedVerticle offer, Settings settings, Handler<MeshEvent> owner) {
    return accept(
        offer.spec(),
        false,
        () -> supervisor(settings).compose(started -> started.supervise(offer, owner)));
  }

  /** Offers this JVM for a mesh that fails over, and returns its record or a placeholder. */
  public Future<MeshRecord> offer(
      OfferedVerticle offer, boolean isJob, Settings settings, FailoverOptions options) {
    return accept(
        offer.spec(),
        isJob,
        () -> {
          Future<MeshRecord> found =
              ApplicationHost.findMesh(registry, offer.spec(), options.application())
                  .map(mesh -> mesh.orElseGet(() -> MeshRecord.awaited(offer.spec())));
          Future<Future<Void>> submitted =
              earlierOffers
                  .transform(done -> found)
                  .compose(
                      record -> Contexts.<VotingHost>on(context, () -> host(settings, options)))
                  .map(started -> started.offer(offer));
          // The future of the chain itself would retain the supplier.
          earlierOffers = Future.future(next -> submitted.onComplete(done -> next.complete()));
          return submitted.compose(offered -> offered).compose(offered -> found);
        });
  }

  private Future<MeshRecord> accept(
      SpawnMesh spec, boolean isJob, Supplier<Future<MeshRecord>> register) {
    if (Members.isAttached(registry.membership().localNode())) {
      return Future.failedFuture(
          "a host has launched this JVM, and already supervises its verticles. Deploy the verticle with vertx.deployVerticle, or run the application with `mesh deploy --standalone`");
    }
    String name = spec.givenName();
    return inTurn(
        name,
        () -> {
          SpawnMesh holder = accepted.getOrDefault(name, spec);
          if (!holder.offerType().equals(spec.offerType())
              || (accepted.containsKey(name) && jobs.contains(name) != isJob)) {
            throw nameConflict(name, holder);
          }
          registrations.incrementAndGet();
          return Future.succeededFuture()
              .compose(begun -> register.get())
              .compose(mesh -> Contexts.on(context, this::list).map(mesh))
              .andThen(
                  done -> {
                    if (done.succeeded()) {
                      accepted.put(name, spec);
                      if (isJob) {
                        jobs.add(name);
                      }
                    }
                    registrations.decrementAndGet();
                  });
        });
  }

  /** Takes note that a call which offers {@code name} has failed. */
  public void onRefused(String name, Throwable cause) {
    if (!closing && leaving.isEmpty()) {
      refusals.add(name, cause, cause instanceof IllegalArgumentException ? !hasPassed : !wasReady);
    }
  }

  private Future<?> list() {
    if (listed.isEmpty()) {
      listed = Optional.of(vertx.deployVerticle(new Offers()).otherwiseEmpty());
    }
    return listed.get();
  }

  /**
   * Stands for the offers among the deployments of Vert.x, where the parts of this node are not
   * listed. A framework that undeploys all verticles thus withdraws the offers, and keeps the vote.
   */
  private final class Offers extends VerticleBase {
    @Override
    public Future<?> stop() {
      return Contexts.on(ApplicationNode.this.context, ApplicationNode.this::withdrawAll);
    }
  }

  private Future<?> withdrawAll() {
    listed = Optional.empty();
    return closing
        ? Future.succeededFuture()
        : Future.join(
            List.copyOf(accepted.keySet()).stream()
                .map(name -> withdraw(name, Withdrawal.TEMPORARY))
                .toList());
  }

  /** Takes back the offer with the name that the application has given. */
  public Future<Void> withdraw(String name) {
    return withdraw(name, Withdrawal.FINAL);
  }

  private Future<Void> withdraw(String name, Withdrawal kind) {
    return inTurn(
        name,
        () -> {
          SpawnMesh spec = accepted.remove(name);
          jobs.remove(name);
          if (refusals.remove(name) && spec == null) {
            return Future.succeededFuture();
          }
          if (spec == null) {
            throw ErrorCode.NOT_FOUND.because(
                "this JVM has not passed that name to supervise, singleton or spread, or has withdrawn it already");
          }
          Future<Void> withdrawn =
              spec.offerKind().orElseThrow().failsOver()
                  ? ifStarted(host, started -> started.withdraw(spec.mesh(), kind))
                  : ifStarted(supervisor, started -> started.withdraw(spec.mesh()));
          return withdrawn.andThen(done -> Journal.of(vertx).forget(spec.mesh()));
        });
  }

  private <T> Future<T> inTurn(String name, Supplier<Future<T>> work) {
    return Contexts.on(
        context,
        () -> {
          Future<?> earlier = calls.get(name);
          Future<T> call =
              earlier == null
                  ? work.get()
                  : earlier.transform(done -> Contexts.<T>on(context, work));
          calls.put(name, call);
          return call.andThen(done -> calls.remove(name, call));
        });
  }

  /** The name by which the page shows this JVM. */
  public static Future<String> jvmName(Vertx vertx) {
    return JvmReporter.of(vertx).name();
  }

  private RuntimeException nameConflict(String name, SpawnMesh holder) {
    String kind =
        OfferedMesh.callOf(holder.offerKind().orElseThrow(), holder.isKeyed(), holder.isOnDemand());
    return ErrorCode.CONFLICT.because(
        "the name '%s' is taken by a %s of this JVM: choose another name"
            .formatted(name, jobs.contains(name) ? "job" : kind + " mesh"));
  }

  private Future<LocalSupervisor> supervisor(Settings settings) {
    if (closing) {
      return Future.failedFuture(LocalSupervisor.CLOSING);
    }
    if (supervisor.filter(started -> !started.failed()).isEmpty()) {
      startCleaner(vertx, settings);
      FirstOptions.of(vertx).onStart(Part.SUPERVISOR, settings, FailoverOptions.NONE);
      supervisor =
          Optional.of(
              new LocalSupervisor(vertx, supervisorId(registry.membership().localNode()), settings)
                  .start());
    }
    FirstOptions.of(vertx).requireSame(Part.SUPERVISOR, settings, FailoverOptions.NONE);
    return supervisor.get();
  }

  private Future<VotingHost> host(Settings settings, FailoverOptions options) {
    if (leaving.isPresent()) {
      return Future.failedFuture(
          "this JVM has left the cluster's voters, and cannot join them again");
    }
    ClusterSettings.requireApplied(vertx, settings, ClusterSettings.in(settings));
    // A JVM joins a quorum only once, so a failure after that is final.
    if (host.isEmpty()
        || (host.get().failed() && Votes.arbitration(NodeQuorum.of(vertx)).isEmpty())) {
      if (options.arbiter().isEmpty()) {
        requireCluster();
      }
      FirstOptions.of(vertx).onStart(Part.VOTER, settings, options);
      JvmReporter.of(vertx)
          .onApplication(options.application(), settings.get(MeshSettings.APPLICATION_VERSION));
      host =
          Optional.of(
              (registry.isShared() ? cleaner(settings) : Future.succeededFuture())
                  .compose(
                      cleaned ->
                          new VotingHost(context, settings, options, () -> leaving.isPresent())
                              .start(this::leave))
                  .onFailure(failure -> FirstOptions.of(vertx).onFailure(Part.VOTER)));
    }
    FirstOptions.of(vertx).requireSame(Part.VOTER, settings, options);
    return host.get();
  }

  private void requireCluster() {
    try {
      Registry.ofCluster(vertx);
    } catch (IllegalStateException alone) {
      throw new IllegalStateException(
          alone.getMessage()
              + " A singleton or spread verticle also runs with MeshOptions.arbiter: pass a SqlArbiter"
              + " or a KubernetesArbiter, or Arbiter.alone() for a test or a single JVM.",
          alone);
    }
  }

  /** Starts the {@link #cleaner} in the background, if other JVMs share the registry. */
  static void startCleaner(Vertx vertx, Settings settings) {
    if (Registry.of(vertx).isShared()) {
      ApplicationNode node = of(vertx);
      node.context.runOnContext(turn -> node.cleaner(settings));
    }
  }

  /**
   * Starts to remove the records of crashed JVMs, because the cluster may have no host to do it.
   */
  private Future<?> cleaner(Settings settings) {
    if (cleaner.isEmpty()) {
      cleaner =
          Optional.of(Deployments.deployUnlisted(vertx, new RegistryCleaner(vertx, settings)));
    }
    return cleaner.get();
  }

  // Health

  /** Describes this JVM for the application's page. */
  public Future<JvmReport> describe(DescribeJvm query) {
    List<Declared> declared = new ArrayList<>();
    accepted.forEach(
        (name, spec) -> declared.add(JvmReporter.declared(name, spec, jobs.contains(name))));
    String reason = standby(vertx).or(() -> noQuorum(vertx)).orElse("");
    return JvmReporter.of(vertx).describe(query, new JvmReporter.State(declared, role(), reason));
  }

  private Role role() {
    if (host.map(Future::result).isEmpty()) {
      return Role.LOCAL;
    } else if (leaving.isPresent()) {
      return Role.LEAVING;
    } else if (standby(vertx).isPresent()) {
      return Role.STANDBY;
    }
    return noQuorum(vertx).isPresent() ? Role.NO_QUORUM : Role.ACTIVE;
  }

  /** The reasons to restart this JVM. */
  public Future<List<String>> livenessProblems() {
    return problems(false);
  }

  /** The reasons not to send traffic to this JVM. */
  public Future<List<String>> readinessProblems() {
    return problems(true);
  }

  /** The reasons not to send traffic to this JVM that do not apply to the other JVMs too. */
  public Future<List<String>> localReadinessProblems() {
    return problems(false)
        .compose(
            fatal ->
                fatal.isEmpty()
                    ? Contexts.<List<String>>on(context, this::localProblems)
                    : Future.succeededFuture(fatal));
  }

  private Future<List<String>> localProblems() {
    boolean awaitsHost = host.filter(part -> !part.isComplete()).isPresent();
    if (awaitsHost || (!wasReady && registrations.get() > 0)) {
      return Future.succeededFuture(List.of("its verticles are starting"));
    }
    List<String> refused = refusals.problems(accepted.keySet());
    if (!refused.isEmpty()) {
      return Future.succeededFuture(refused);
    }
    Future<List<String>> ranks =
        host.map(Future::result)
            .map(part -> part.localProblem().map(problem -> problem.stream().toList()))
            .orElseGet(
                () -> Future.succeededFuture(JoinStatus.of(vertx).problem().stream().toList()));
    // Later failures of a supervised verticle may be those of a database, which hit all JVMs.
    Future<List<String>> supervised =
        wasReady
            ? Future.succeededFuture(List.of())
            : supervisor
                .map(Future::result)
                .map(part -> part.problems(true))
                .orElse(Future.succeededFuture(List.of()));
    boolean hasOffers = !accepted.isEmpty();
    return ranks
        .compose(found -> found.isEmpty() ? supervised : ranks)
        .compose(
            found ->
                found.isEmpty() ? EntityReadiness.problems(vertx) : Future.succeededFuture(found))
        .onSuccess(
            found -> {
              if (found.isEmpty()) {
                hasPassed = true;
                wasReady = wasReady || hasOffers;
              }
            });
  }

  private Future<List<String>> problems(boolean readiness) {
    if (!registry.isMemberRunning()) {
      return Future.succeededFuture(List.of("Hazelcast has shut down: restart this JVM"));
    }
    return Contexts.on(
        context,
        () -> {
          List<Future<List<String>>> parts = new ArrayList<>();
          parts.add(DeployedVerticles.problems(vertx));
          supervisor.map(Future::result).ifPresent(part -> parts.add(part.problems(readiness)));
          host.map(Future::result).ifPresent(part -> parts.add(part.problems(readiness)));
          if (readiness && registrations.get() > 0) {
            parts.add(Future.succeededFuture(List.of("its verticles are starting")));
          }
          return Future.all(parts)
              .map(all -> parts.stream().flatMap(part -> part.result().stream()).toList());
        });
  }

  // Leaving

  /**
   * Hands the singletons and spread verticles over to other JVMs. All callers wait for the same
   * handover.
   */
  public static Future<Void> leave(Vertx vertx) {
    return find(vertx).map(node -> node.leave()).orElseGet(Future::succeededFuture);
  }

  private synchronized Future<Void> leave() {
    if (leaving.isEmpty()) {
      long begun = System.nanoTime();
      leaving =
          Optional.of(
              Contexts.<Void>on(context, () -> ifStarted(host, VotingHost::leave))
                  .andThen(left -> leaveTime = Duration.ofNanos(System.nanoTime() - begun)));
    }
    return leaving.get();
  }

  /**
   * Leaves, and then stops the supervised verticles, which the singletons and spread verticles may
   * use until then. Never fails.
   */
  public static Future<?> close(Vertx vertx) {
    return find(vertx).map(node -> node.close()).orElseGet(Future::succeededFuture);
  }

  private Future<Void> close() {
    closing = true;
    return leave()
        .transform(
            left ->
                Future.join(
                    left.failed()
                        ? ifStarted(host, VotingHost::disconnect)
                        : Future.succeededFuture(),
                    Contexts.on(
                        context, () -> ifStarted(supervisor, part -> part.stop(leaveTime)))))
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  private static <P> Future<Void> ifStarted(
      Optional<Future<P>> part, Function<P, Future<Void>> stop) {
    return part.map(started -> started.compose(stop, failed -> Future.succeededFuture()))
        .orElseGet(Future::succeededFuture);
  }
}
