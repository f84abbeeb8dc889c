package dev.vertxmesh.application.vote;

import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The quorum of a JVM that votes and has an arbiter. Controllers follow the vote, as they do in the
 * JVMs without an arbiter. In addition, the store needs all members of the record, and none of
 * those counts as fenced.
 */
final class JointQuorum implements Quorum {

  private final ApplicationVote vote;
  private final VotingQuorum voting;
  private final ArbiterQuorum arbiter;
  private volatile boolean completing;
  private volatile Optional<String> caughtUp = Optional.empty();

  JointQuorum(ApplicationVote vote, ArbiterQuorum arbiter) {
    this.vote = vote;
    this.voting = vote.quorum();
    this.arbiter = arbiter;
  }

  VotingQuorum voting() {
    return voting;
  }

  /**
   * Whether this JVM has every write, also those that only a majority has confirmed. It reads the
   * store once {@code onlyMembersVote}.
   */
  boolean isComplete(boolean onlyMembersVote) {
    completing = onlyMembersVote && voting.holds() && !voting.awaitsCatchUp();
    if (!completing) {
      caughtUp = Optional.empty();
    }
    return completing && caughtUp.equals(roster());
  }

  @Override
  public boolean awaitsCatchUp() {
    return voting.awaitsCatchUp() || (completing && !caughtUp.equals(roster()));
  }

  @Override
  public void onCaughtUp(String roster) {
    caughtUp = Optional.of(roster);
    voting.onCaughtUp(roster);
  }

  @Override
  public boolean isMajority(Collection<String> nodes) {
    return voting.isMajority(nodes) && nodes.containsAll(arbiter.standing().members());
  }

  private boolean isMember(String node) {
    return arbiter.standing().isMember(Members.memberOf(node));
  }

  @Override
  public boolean isDead(String node) {
    return !isMember(node) && voting.isDead(node);
  }

  /** The vote is asked first, because its wait for an unknown node begins with the question. */
  @Override
  public Optional<Duration> fencedFor(String node) {
    Optional<Duration> fenced = voting.fencedFor(node);
    return isMember(node) ? Optional.empty() : fenced;
  }

  @Override
  public boolean mayStillControl(String node) {
    return voting.mayStillControl(node) || isMember(node);
  }

  @Override
  public boolean fencesItself(String node) {
    return true;
  }

  @Override
  public List<String> clusterIds() {
    return Stream.concat(voting.clusterIds().stream(), arbiter.clusterIds().stream())
        .distinct()
        .toList();
  }

  @Override
  public Optional<DurableEntries> durableEntries() {
    return arbiter.durableEntries();
  }

  @Override
  public String application() {
    return vote.application();
  }

  @Override
  public boolean holds() {
    return voting.holds();
  }

  @Override
  public boolean hasVote() {
    return voting.hasVote() && arbiter.hasVote();
  }

  @Override
  public Future<Boolean> confirm() {
    return voting.confirm();
  }

  @Override
  public String reason() {
    return voting.holds() ? arbiter.reason() : voting.reason();
  }

  @Override
  public List<String> voters() {
    return voting.voters();
  }

  @Override
  public List<String> replicas() {
    return voting.replicas();
  }

  @Override
  public Optional<String> roster() {
    return voting.roster();
  }

  @Override
  public List<String> unreachableHosts() {
    return voting.unreachableHosts();
  }

  @Override
  public List<String> unsyncedNodes() {
    return voting.unsyncedNodes();
  }

  @Override
  public Future<Void> prepareHandover() {
    return Future.join(voting.prepareHandover(), arbiter.prepareHandover()).mapEmpty();
  }

  @Override
  public Future<?> review() {
    return voting.review();
  }

  @Override
  public Registration watch(Runnable listener) {
    List<Registration> both = List.of(voting.watch(listener), arbiter.watch(listener));
    return () -> both.forEach(Registration::close);
  }
}
