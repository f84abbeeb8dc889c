package dev.vertxmesh.application.vote;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.NodeList;
import dev.vertxmesh.runtime.quorum.QuorumState;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the JVMs of a named application that do not have its name yet, or no longer. Such a JVM
 * offers one of the same meshes, or is in the list of nodes. It does not know that it has named
 * peers, so they have to ask it.
 */
final class UnnamedPeers {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** For how many meshes a member is asked at each tick. */
  private static final int BATCH = 8;

  private final Transport transport;
  private final Executor loop;

  private final Map<String, Inquiry> inquiries = new HashMap<>();

  /** The questions to one member. */
  private static final class Inquiry {
    private Future<?> pending = Future.succeededFuture();
    private int nextMesh;
    private boolean decided;
  }

  UnnamedPeers(Transport transport, Executor loop) {
    this.transport = transport;
    this.loop = loop;
  }

  /** Asks the members that are not known to vote with this JVM, or to have a name. */
  void onTick(QuorumState state, List<String> meshes, Consumer<String> onFound) {
    FailureDetector peers = state.peers();
    ask(
        peers.otherMembers().stream().filter(node -> !peers.answers(node)).toList(),
        meshes,
        offer -> onOffer(offer, state.nodes(), onFound));
  }

  /** Asks each node for its next few offers, until one of them {@code decides}. */
  void ask(List<String> nodes, List<String> meshes, Predicate<Offer> decides) {
    inquiries.keySet().retainAll(nodes);
    for (String node : nodes) {
      Inquiry inquiry = inquiries.computeIfAbsent(node, first -> new Inquiry());
      if (!inquiry.decided && inquiry.pending.isComplete()) {
        List<Future<?>> answers = new ArrayList<>();
        while (answers.size() < Math.min(BATCH, meshes.size())) {
          inquiry.nextMesh = (inquiry.nextMesh + 1) % meshes.size();
          answers.add(
              ask(node, meshes.get(inquiry.nextMesh))
                  .onSuccess(offer -> inquiry.decided |= decides.test(offer)));
        }
        inquiry.pending = Future.join(answers);
      }
    }
  }

  private Future<Offer> ask(String node, String mesh) {
    return Scheduler.call(
        loop,
        loop,
        () ->
            transport.ask(
                Addresses.offers(node),
                Action.GET_OFFER,
                new MeshQuery(mesh),
                Offer.class,
                TIMEOUT));
  }

  private static boolean onOffer(Offer offer, NodeList nodes, Consumer<String> onFound) {
    if (offer.application().isPresent()) {
      return true;
    }
    boolean isPeer = !offer.terms().type().isEmpty() || nodes.contains(offer.host());
    if (isPeer) {
      onFound.accept(offer.node());
    }
    return isPeer;
  }
}
