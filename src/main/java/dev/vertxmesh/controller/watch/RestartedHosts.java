package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.registry.HostRecord;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Asks a lost host, once it has restarted, which replicas it has adopted. The restarted host is
 * called the successor here. A host adopts replicas before it registers, so its first answer is
 * final.
 */
final class RestartedHosts {

  private final MeshView mesh;
  private final ControllerContext scope;
  private final Runnable onAnswer;

  /** The replies, keyed by the node of the host's earlier run. */
  private final Map<String, Answer> answers = new HashMap<>();

  private final Set<String> asking = new HashSet<>();

  private record Answer(Member host, List<HostState.Proc> procs) {}

  RestartedHosts(MeshView mesh, Runnable onAnswer) {
    this.mesh = mesh;
    this.scope = mesh.scope();
    this.onAnswer = onAnswer;
  }

  /** Looks for a successor of {@code lost}, unless one has answered or is being asked. */
  void lookFor(Member lost) {
    if (hasAnswered(lost) || !asking.add(lost.node())) {
      return;
    }
    Future<Optional<HostRecord>> found = scope.registry().hosts().get(lost.name());
    scope
        .scheduler()
        .within(scope.stateTimeout(), "the registry", found)
        .compose(
            record ->
                record
                    .filter(host -> !host.node().equals(lost.node()))
                    .map(host -> ask(Member.host(host.name(), host.node())))
                    .orElseGet(() -> Future.failedFuture("it has not restarted")))
        .onComplete(done -> asking.remove(lost.node()))
        .onSuccess(
            answer -> {
              answers.put(lost.node(), answer);
              onAnswer.run();
            });
  }

  private Future<Answer> ask(Member host) {
    return scope.hasLeft(host)
        ? Future.failedFuture("its successor has left too")
        : scope
            .client()
            .ask(
                Addresses.host(host.name()),
                Action.DESCRIBE_HOST,
                new MeshQuery(scope.mesh()),
                HostState.class,
                scope.stateTimeout())
            .map(state -> new Answer(host, state.procs()));
  }

  boolean hasAnswered(Member lost) {
    return answers.containsKey(lost.node());
  }

  /**
   * The ranks of {@code placed} that the successor of their host has adopted, with the instance
   * moved to that successor.
   */
  Optional<Placed> adopted(Placed placed) {
    return find(placed, proc -> isAdoptionOf(placed.instance(), proc));
  }

  /**
   * The ranks of {@code placed} that the successor runs with the same incarnation, although they
   * are other processes. After a start from an outdated disk, those may have another version.
   */
  Optional<Placed> launchedAgain(Placed placed) {
    return find(
        placed, proc -> !isAdoptionOf(placed.instance(), proc) && !proc.status().isTerminated());
  }

  /**
   * Whether {@code proc} is adopted, and has the version of {@code instance}. A host that has
   * started from an outdated disk, and has been reloaded since, has adopted the replicas of the old
   * state. An old record of a replica has no version.
   */
  private boolean isAdoptionOf(Instance instance, HostState.Proc proc) {
    return proc.adopted().orElse(false)
        && proc.version().orElse(instance.version()) == instance.version()
        && mesh.versions().all().stream()
            .filter(version -> version.number() == instance.version())
            .map(version -> version.spec().classPath())
            .allMatch(jars -> proc.classPath().orElse(jars).equals(jars));
  }

  private Optional<Placed> find(Placed placed, Predicate<HostState.Proc> test) {
    Answer answer = answers.get(placed.instance().member().node());
    if (answer == null) {
      return Optional.empty();
    }
    long incarnation = placed.instance().incarnation();
    Ranks found =
        Ranks.of(
            answer.procs().stream()
                .filter(proc -> proc.id().equals(scope.procId(proc.rank(), incarnation)))
                .filter(test)
                .mapToInt(HostState.Proc::rank)
                .filter(placed.ranks()::contains)
                .toArray());
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(new Placed(found, placed.instance().on(answer.host())));
  }

  /** Forgets the answers about all but these nodes. */
  void retain(Set<String> lostNodes) {
    answers.keySet().retainAll(lostNodes);
  }
}
