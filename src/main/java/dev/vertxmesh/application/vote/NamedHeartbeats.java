package dev.vertxmesh.application.vote;

import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.Heartbeat;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import dev.vertxmesh.runtime.quorum.QuorumState;
import dev.vertxmesh.runtime.quorum.Voter;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The heartbeats of a named application. To all others its JVMs are members without a vote, so it
 * forms a cluster of its own.
 *
 * <p>While a rolling update adds or removes the name, the JVMs also use the address of the unnamed
 * applications. Old and new JVMs then have one voter list and one store, like any two versions.
 */
final class NamedHeartbeats implements Heartbeats {

  private static final Logger LOG = LoggerFactory.getLogger(NamedHeartbeats.class);

  private final String application;
  private final Heartbeats own;
  private final Heartbeats shared;

  /** The nodes without this name that may have the roster of this JVM, or need it. */
  private final Set<String> partners = new HashSet<>();

  private Optional<Function<Heartbeat, Future<Heartbeat>>> handler = Optional.empty();
  private Future<Void> switched = Future.succeededFuture();
  private boolean sharing;

  NamedHeartbeats(String application, Heartbeats shared) {
    this.application = application;
    this.own = shared.within(application);
    this.shared = shared;
  }

  /** Shares the vote for as long as that unnamed JVM runs. */
  void include(String node) {
    partners.add(node);
  }

  /** Opens or closes the shared address. */
  void review(QuorumState state) {
    FailureDetector peers = state.peers();
    state.roster().listed().forEach(this::meet);
    partners.removeIf(node -> !peers.isKnown(node));
    boolean needed =
        partners.stream()
            .anyMatch(
                node ->
                    peers.isMember(node)
                        && !(peers.abstains(node) && state.fencing().hasExited(node)));
    if (needed != sharing && switched.isComplete() && handler.isPresent()) {
      sharing = needed;
      LOG.info(
          needed
              ? "application '{}' votes with the unnamed applications, because some of its JVMs have, or had, no name"
              : "application '{}' has its own voters",
          application);
      switched = needed ? openShared(handler.get()) : shared.close();
    }
  }

  private Future<Void> openShared(Function<Heartbeat, Future<Heartbeat>> answer) {
    return shared
        .open(
            request -> {
              meet(request.from());
              return answer.apply(request);
            })
        .onFailure(failure -> sharing = false);
  }

  private void meet(Voter voter) {
    if (!voter.application().equals(application)) {
      partners.add(voter.node());
    }
  }

  @Override
  public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> answer) {
    handler = Optional.of(answer);
    return own.open(answer);
  }

  @Override
  public Future<Void> reopen() {
    return onBoth(Heartbeats::reopen);
  }

  @Override
  public Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout) {
    if (sharing && partners.contains(node)) {
      return shared.ask(node, request, timeout);
    }
    return own.ask(node, request, timeout)
        .recover(
            failure ->
                sharing && ReplyFailures.hasNoConsumer(failure)
                    ? shared.ask(node, request, timeout).onSuccess(reply -> meet(reply.from()))
                    : Future.failedFuture(failure));
  }

  @Override
  public Future<Void> close() {
    handler = Optional.empty();
    return onBoth(Heartbeats::close);
  }

  private Future<Void> onBoth(Function<Heartbeats, Future<Void>> step) {
    return sharing ? Future.join(step.apply(own), step.apply(shared)).mapEmpty() : step.apply(own);
  }

  @Override
  public Heartbeats within(String other) {
    return shared.within(other);
  }
}
