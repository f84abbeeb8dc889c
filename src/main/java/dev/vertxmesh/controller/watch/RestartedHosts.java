package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.registry.HostRecord;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Asks the next run of a lost host which replicas it has adopted. A host adopts them before it
 * registers, so its first answer is final.
 */
final class RestartedHosts {

  private final ControllerContext scope;
  private final Runnable onAnswer;

  /** By the node of the earlier run. */
  private final Map<String, Answer> answers = new HashMap<>();

  private final Set<String> asking = new HashSet<>();

  private record Answer(Member host, StateReport report) {}

  RestartedHosts(ControllerContext scope, Runnable onAnswer) {
    this.scope = scope;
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
            .probe(Addresses.host(host.name()), scope.stateTimeout())
            .map(report -> new Answer(host, report));
  }

  boolean hasAnswered(Member lost) {
    return answers.containsKey(lost.node());
  }

  /** The ranks of {@code placed} that the successor of their host knows, as its instance. */
  Optional<Placed> adopted(Placed placed) {
    Answer answer = answers.get(placed.instance().member().node());
    if (answer == null || !answer.report().isOf(scope.epoch())) {
      return Optional.empty();
    }
    Ranks known =
        answer.report().all().stream()
            .filter(one -> one.state().incarnation() == placed.instance().incarnation())
            .map(one -> one.ranks().intersect(placed.ranks()))
            .reduce(Ranks.none(), Ranks::union);
    return Optional.of(new Placed(known, placed.instance().on(answer.host())))
        .filter(any -> !known.isEmpty());
  }

  /** Forgets the answers about all but these nodes. */
  void retain(Set<String> lostNodes) {
    answers.keySet().retainAll(lostNodes);
  }
}
