package dev.vertxmesh.quorum;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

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
  private final Consumer<String> onFound;
  private final Map<String, Inquiry> inquiries = new HashMap<>();

  /** The questions to one member. */
  private static final class Inquiry {
    private Future<?> pending = Future.succeededFuture();
    private int nextMesh;
    private boolean decided;
  }

  UnnamedPeers(Transport transport, Executor loop, Consumer<String> onFound) {
    this.transport = transport;
    this.loop = loop;
    this.onFound = onFound;
  }

  /** Asks the members that are not known to vote with this JVM, or to have a name. */
  void onTick(QuorumState state, List<String> meshes) {
    FailureDetector peers = state.peers();
    inquiries.keySet().retainAll(peers.otherMembers());
    for (String node : peers.otherMembers()) {
      Inquiry inquiry = inquiries.computeIfAbsent(node, first -> new Inquiry());
      if (!peers.answers(node) && !inquiry.decided && inquiry.pending.isComplete()) {
        List<Future<?>> answers = new ArrayList<>();
        while (answers.size() < Math.min(BATCH, meshes.size())) {
          inquiry.nextMesh = (inquiry.nextMesh + 1) % meshes.size();
          answers.add(
              ask(node, meshes.get(inquiry.nextMesh))
                  .onSuccess(offer -> onOffer(inquiry, offer, state.nodes())));
        }
        inquiry.pending = Future.join(answers);
      }
    }
  }

  private Future<Offer> ask(String node, String mesh) {
    return ApplicationVote.call(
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

  private void onOffer(Inquiry inquiry, Offer offer, NodeList nodes) {
    if (offer.application().isPresent()) {
      inquiry.decided = true;
    } else if (!offer.terms().type().isEmpty() || nodes.contains(offer.host())) {
      inquiry.decided = true;
      onFound.accept(offer.node());
    }
  }
}
