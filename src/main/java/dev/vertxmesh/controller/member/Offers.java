package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.registry.ControllerQuorum;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What each voting JVM of the application offers to one mesh. The JVMs report changes, and are
 * asked when they join and in each round. None of this needs the registry, which stalls when a
 * member is lost.
 */
final class Offers {

  /** The longest that an unresponsive JVM delays the first placement of a controller. */
  private static final Duration SURVEY_WAIT = Duration.ofMillis(500);

  private final MeshView mesh;
  private final ControllerContext scope;
  private final ControllerQuorum quorum;
  private final RankCensus census;
  private final Runnable onChange;
  private final Map<String, Known> known = new TreeMap<>();
  private final Map<String, Future<?>> queries = new HashMap<>();
  private boolean surveyed;

  /** An offer, and when it was first made by the clock of the mesh. */
  private record Known(Offer offer, long since) {}

  Offers(MeshView mesh, Runnable onChange) {
    this.mesh = mesh;
    this.scope = mesh.scope();
    this.quorum = scope.node().quorum();
    this.census = scope.node().census();
    this.onChange = onChange;
  }

  /** Asks the voters that have not been asked since they joined. */
  void askNewVoters() {
    List<String> voters = quorum.voters();
    queries.keySet().retainAll(voters);
    voters.stream().filter(node -> !queries.containsKey(node)).forEach(this::ask);
  }

  void askAll() {
    known.keySet().removeIf(node -> !scope.registry().membership().isPresent(node));
    // The first round of a successor coincides with its first survey.
    if (surveyed) {
      quorum.voters().forEach(this::ask);
    }
  }

  private void ask(String node) {
    Future<Offer> answer =
        scope
            .client()
            .ask(
                Addresses.offers(node),
                Action.GET_OFFER,
                new MeshQuery(scope.mesh()),
                Offer.class,
                scope.pollInterval())
            .onSuccess(this::onOffer);
    Future<?> awaited =
        surveyed ? answer : scope.scheduler().within(SURVEY_WAIT, "the offer", answer);
    queries.put(node, awaited);
    awaited.onComplete(
        done -> {
          if (!surveyed && queries.values().stream().allMatch(Future::isComplete)) {
            surveyed = true;
            onChange.run();
          }
        });
  }

  void onOffer(Offer offer) {
    if (record(offer)) {
      onChange.run();
    }
  }

  /** Records an offer unless a later one is known, and returns whether its terms are new. */
  private boolean record(Offer offer) {
    Known before = known.get(offer.node());
    if (before != null && before.offer().sequence() >= offer.sequence()) {
      return false;
    }
    known.put(offer.node(), new Known(offer, mesh.now() - offer.age().toMillis()));
    return before == null
        || !before.offer().terms().equals(offer.terms())
        || !before.offer().version().equals(offer.version());
  }

  /**
   * The voters that offer the mesh. A {@code turn} to rebalance is skipped while one of them
   * leaves, because the moves of other meshes would delay its exit.
   */
  Hosts hosts(boolean turn) {
    List<String> voters = quorum.voters();
    return new Hosts(
        offered(voters).map(this::host).toList(),
        surveyed,
        Map.of(),
        turn && voters.stream().noneMatch(this::mayBeLeaving));
  }

  /** The ranks that work on a long call. */
  Ranks busy() {
    return offered(quorum.voters())
        .flatMap(one -> one.offer().terms().busy().stream())
        .reduce(Ranks.none(), Ranks::union);
  }

  /** A leaving JVM first accepts no ranks, and then answers no queries. */
  private boolean mayBeLeaving(String node) {
    return !known.containsKey(node) || known.get(node).offer().terms().tenure() == 0;
  }

  private Stream<Known> offered(List<String> voters) {
    return known.values().stream()
        .filter(one -> voters.contains(one.offer().node()))
        .filter(one -> one.offer().terms().type().equals(scope.spec().offerType()));
  }

  private Host host(Known one) {
    Offer offer = one.offer();
    long tenure = offer.terms().tenure();
    return new Host(
        new Member(offer.proc(), offer.host(), offer.node(), 0, tenure),
        census.othersOn(offer.proc(), scope.mesh())
            + (scope.spec().isKeyed() ? census.otherKeysOn(offer.proc(), scope.mesh()) : 0),
        0,
        tenure > 0,
        offer.terms().drained(),
        !census.isAvoided(offer.node()),
        Optional.of(one.since()),
        Long.MAX_VALUE,
        one.offer().version().orElse(""));
  }

  /**
   * The number of ranks on which all offers agree, or 0 if nobody offers the mesh. Empty if they
   * differ, or while the offer of any voter is unknown.
   */
  Optional<Integer> agreedCount() {
    List<String> voters = quorum.voters();
    if (!areAllKnown(voters)) {
      return Optional.empty();
    }
    List<Integer> counts =
        offered(voters).map(one -> one.offer().terms().ranks()).distinct().toList();
    return counts.size() > 1 ? Optional.empty() : Optional.of(counts.isEmpty() ? 0 : counts.get(0));
  }

  /**
   * The proc agents of all voters; empty while any of them is unknown or unreachable, or while this
   * JVM is being admitted. The pending list of a merge may lack a voter that still serves.
   */
  Optional<List<String>> procsOfAllVoters() {
    return Optional.of(quorum.voters())
        .filter(voters -> quorum.hasVote() && areAllKnown(voters))
        .map(voters -> voters.stream().map(node -> known.get(node).offer().proc()).toList());
  }

  private boolean areAllKnown(List<String> voters) {
    return !voters.isEmpty()
        && known.keySet().containsAll(voters)
        && quorum.unreachableHosts().isEmpty();
  }
}
