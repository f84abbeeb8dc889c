package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a host without a disk concludes from the list of the nodes that exist. The list may fail,
 * hang or lag. It is trusted only while it is recent, and names this host.
 */
public final class NodeList {

  /** For how many quorum timeouts the list may lack a node that has started. */
  static final int MAX_LAG_TIMEOUTS = 8;

  private static final int MAX_HEARTBEATS_PER_REQUEST = 5;

  /** The name of a StatefulSet's pod ends in its number. */
  private static final Pattern POD_OF_SET = Pattern.compile("^[^.]+-[0-9]+\\b");

  private static final String SET_REMEDY =
      ". A StatefulSet needs podManagementPolicy: Parallel, or it starts them only once this pod is ready";

  private final Voter self;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final Duration startedAt;

  /** The nodes of the voters whose names have been in the list. */
  private final Set<String> named = new HashSet<>();

  /** When a host that the list has never named first answered, by node. */
  private final Map<String, Duration> unnamedSince = new HashMap<>();

  /** The nodes of other applications, about which this list says nothing. */
  private final Set<String> strangers = new HashSet<>();

  /** How many requests without quorum have found no change. */
  private int repetitions;

  private boolean inMinority;
  private boolean expected;
  private Duration expectedAt = FailureDetector.NEVER;
  private Listing listing = NameListing.EMPTY;
  private Optional<String> failure = Optional.empty();
  private int hostsMet;
  private int largestSize;
  private Request latest = new Request(FailureDetector.NEVER, -1);

  /** The request that has returned {@link #listing}. */
  private Request answered = latest;

  /** The time of the latest request that has succeeded or failed. */
  private Duration completedAt = FailureDetector.NEVER;

  private boolean pending;

  /** A call for the list, and how many hosts this one had met by then. */
  private record Request(Duration time, int hostsMet) {}

  NodeList(Voter self, FailureDetector peers, LocalRoster roster) {
    this.self = self;
    this.peers = peers;
    this.roster = roster;
    this.startedAt = peers.now();
  }

  // Inputs

  /** Notes that there is a list, of the same kind as {@code unread}. */
  public void expect(Listing unread) {
    if (!expected) {
      expected = true;
      expectedAt = peers.now();
      listing = unread;
    }
  }

  /** Outdates a list that says who has joined from its addresses. */
  public void onMembersChanged() {
    if (listing.isDiscovered()) {
      onNewHost();
    }
  }

  /** Outdates the list, in which the name of the new host may stand for an earlier run. */
  void onNewHost() {
    hostsMet++;
    repetitions = 0;
  }

  /**
   * Returns true if the list must be read now. An answer or a failure must follow within the quorum
   * timeout. Without quorum it is read more often, and then less and less often.
   */
  public boolean beginRequest(boolean hasQuorum) {
    Duration interval =
        hasQuorum
            ? self.timeout().dividedBy(2)
            : Voter.heartbeatInterval(self.timeout())
                .multipliedBy(Math.min(1 + repetitions, MAX_HEARTBEATS_PER_REQUEST));
    if (!expected
        || pending
        || (latest.hostsMet() == hostsMet && !peers.hasPassed(latest.time().plus(interval)))) {
      return false;
    }
    pending = true;
    repetitions = hasQuorum ? 0 : repetitions + 1;
    latest = new Request(peers.now(), hostsMet);
    return true;
  }

  public void onAnswer(Listing existing) {
    if (existing.size() == 0) {
      onFailure("it is empty");
      return;
    }
    pending = false;
    completedAt = latest.time();
    failure = Optional.empty();
    repetitions = existing.equals(listing) ? repetitions : 0;
    listing = existing;
    largestSize = Math.max(largestSize, existing.size());
    answered = latest;
    named.removeIf(node -> !peers.isMember(node) && !roster.isListed(node));
    Stream.concat(roster.listed().stream(), answering())
        .filter(listing::includes)
        .forEach(host -> named.add(host.node()));
    noteStrangers();
  }

  /** Finds the hosts that have run unlisted for longer than the list may lag. */
  private void noteStrangers() {
    unlisted().forEach(host -> unnamedSince.putIfAbsent(host.node(), peers.now()));
    Duration earliest = answered.time().minus(self.timeout().multipliedBy(MAX_LAG_TIMEOUTS));
    unlisted()
        .map(Voter::node)
        .filter(node -> unnamedSince.get(node).compareTo(earliest) < 0)
        .forEach(strangers::add);
    unnamedSince
        .keySet()
        .removeIf(node -> named.contains(node) || !(peers.isMember(node) || roster.isListed(node)));
    strangers.retainAll(unnamedSince.keySet());
  }

  public void onFailure(String message) {
    pending = false;
    completedAt = latest.time();
    failure = Optional.of(message);
  }

  /**
   * Decides whether this host, which has no quorum, must wait for most of its own list. Another
   * application may have founded this cluster, or forgotten voters, by a list that lacks them. A
   * list from Hazelcast is the same for all applications.
   */
  void reviewMinority() {
    if (listing.isDiscovered()) {
      return;
    }
    // A roster arrives before its sender has answered, so its voters and known members count too.
    Stream<Voter> members =
        peers.candidates().stream().flatMap(peer -> peer.reply.stream()).map(Heartbeat::from);
    boolean hasNeighbours =
        unlisted().findAny().isPresent()
            || (listing.includes(self)
                && sharesVoters()
                && Stream.concat(roster.listed().stream(), members)
                    .anyMatch(host -> !named.contains(host.node()) && !listing.includes(host)));
    inMinority = (inMinority || hasNeighbours) && 2 * missing().size() >= listing.size();
  }

  // Conclusions

  boolean isExpected() {
    return expected;
  }

  /** Whether Hazelcast looks for a member that may be in another cluster. */
  public boolean missesMember() {
    return listing.isDiscovered() && !missing().isEmpty();
  }

  public boolean contains(String name) {
    return listing.hasName(name);
  }

  /** Whether the voter list may have the JVMs of other applications. */
  public boolean sharesVoters() {
    String own = self.application();
    return own.isEmpty()
        || roster.listed().stream().anyMatch(voter -> !voter.application().equals(own));
  }

  /** The hosts that answer although the list lacks them, and may belong to another application. */
  private Stream<Voter> unlisted() {
    return listing.includes(self) && sharesVoters()
        ? answering()
            .filter(host -> !listing.includes(host) && peers.peer(host.node()).deadAt.isEmpty())
        : Stream.empty();
  }

  /**
   * Whether absent voters may be forgotten. The JVM of another application would gain quorum by
   * that, although its peers may still run.
   */
  boolean mayForget() {
    return areAllPresent() && unlisted().findAny().isEmpty();
  }

  /**
   * Whether every node that exists shares the roster of this host. Then no other cluster exists,
   * nor a voter that this host does not know.
   */
  boolean areAllPresent() {
    return isRecent()
        && answered.hostsMet() == hostsMet
        && listing.includes(self)
        && missing().isEmpty()
        && shrinkage().isEmpty();
  }

  /**
   * What a partial list has lost, unless as many JVMs have come in its place. The other side of a
   * partition sees the rest of such a list.
   */
  private Optional<String> shrinkage() {
    if (!listing.mayBePartial()) {
      return Optional.empty();
    }
    if (roster.get().isEmpty()) {
      return 2 * listing.size() < largestSize
          ? Optional.of("most of its %s addresses".formatted(largestSize))
          : Optional.empty();
    }
    Roster current = roster.get().get();
    List<Voter> silent =
        roster.listed(node -> !current.isExemptFromVoting(node) && !peers.answers(node));
    List<Voter> dropped = silent.stream().filter(voter -> !listing.includes(voter)).toList();
    // A platform also replaces the containers of another machine that it merely cannot reach.
    return dropped.isEmpty()
            || (dropped.stream().noneMatch(self::isOnOtherKernelThan) && areReplaced(silent))
        ? Optional.empty()
        : Optional.of(String.join(", ", VoterRole.names(dropped)));
  }

  /**
   * Whether as many JVMs have started since the first of these fell silent. A JVM cannot know that
   * of those that are older than itself.
   */
  private boolean areReplaced(List<Voter> silent) {
    Duration since =
        silent.stream()
            .map(voter -> peers.peer(voter.node()))
            .map(peer -> peer.reply.isPresent() ? peer.askedAt : FailureDetector.NEVER)
            .min(Duration::compareTo)
            .orElseThrow();
    return answering()
            .filter(host -> !host.startedAt().isBefore(self.startedAt()))
            .map(host -> host.equals(self) ? startedAt : peers.peer(host.node()).metAt)
            .filter(metAt -> metAt.compareTo(since) > 0)
            .count()
        >= silent.size();
  }

  private boolean isRecent() {
    return !peers.hasPassed(answered.time().plus(self.timeout()));
  }

  private Set<String> missing() {
    return listing.missing(self, peers, roster, expectedAt);
  }

  /** This host, and the others that answer it. */
  private Stream<Voter> answering() {
    return Stream.concat(
        Stream.of(self),
        peers.candidates().stream().flatMap(peer -> peer.answeredSince(peers.recently()).stream()));
  }

  /** Whether the node of {@code voter} no longer exists, or has restarted. */
  boolean isAbsent(Voter voter) {
    return listing.includes(self)
        && !strangers.contains(voter.node())
        && (!listing.includes(voter) || listing.hasReplaced(voter, answering()));
  }

  /**
   * Whether the list may lack {@code voter} only because it dates from before that voter's start.
   * The start times do not rule that out, because they come from different clocks.
   */
  boolean mayPredate(Voter voter) {
    return !named.contains(voter.node()) && !wasSilentAtOwnStart(voter.node());
  }

  private boolean wasSilentAtOwnStart(String node) {
    return peers.knownNodes().stream()
        .map(peers::peer)
        .filter(witness -> witness.voteAgesMs().containsKey(node))
        .anyMatch(witness -> LastVotes.lastVote(witness, node).compareTo(startedAt) <= 0);
  }

  /** Whether the votes do not count. Before the first answer, this host may be in a minority. */
  boolean forbidsQuorum() {
    return inMinority
        || mayBeForgotten()
        || (expected
            && !listing.isDiscovered()
            && sharesVoters()
            && completedAt.equals(FailureDetector.NEVER));
  }

  /** Whether other hosts may be forgetting this one, or may have done so while it was frozen. */
  boolean mayBeForgotten() {
    return expected && (isDropped() || wasFrozen());
  }

  /** Whether no request has completed for longer than two hanging ones can explain. */
  private boolean wasFrozen() {
    return named.contains(self.node())
        && peers.hasPassed(completedAt.plus(self.timeout().multipliedBy(5).dividedBy(2)));
  }

  /** Whether the list has dropped this host, which is cut off from the voters that remain in it. */
  private boolean isDropped() {
    return !listing.includes(self)
        && named.contains(self.node())
        && answering().noneMatch(listing::includes)
        && peers.knownNodes().stream()
            .map(peers::peer)
            .filter(peer -> peer.wasListed && peer.deadAt.isEmpty())
            .flatMap(peer -> peer.reply.stream())
            .anyMatch(reply -> listing.includes(reply.from()));
  }

  /** Why the list cannot be used, if that needs the attention of a person. */
  public Optional<String> defect() {
    if (failure.isPresent()) {
      return Optional.of(listing.title() + " cannot be used: " + failure.get());
    }
    return listing.size() == 0 || listing.includes(self)
        ? Optional.empty()
        : Optional.of(listing.title() + " lacks " + listing.describeOmission(self));
  }

  /** Why this host can neither found a cluster nor forget a voter. */
  Optional<String> obstacle() {
    if (!expected || defect().isPresent()) {
      return defect();
    }
    if (!isRecent()) {
      return Optional.of(listing.title() + " has not answered yet");
    }
    return Optional.of(missing())
        .filter(missing -> !missing.isEmpty())
        .map(
            missing ->
                "waiting for the listed nodes %s: each must %s%s"
                    .formatted(
                        String.join(", ", missing),
                        listing.demand(),
                        missing.stream().anyMatch(POD_OF_SET.asPredicate()) ? SET_REMEDY : ""))
        .or(() -> shrinkage().map(this::describeShrinkage))
        .or(this::otherApplication);
  }

  private String describeShrinkage(String lost) {
    return ("%s lacks %s, but a DNS name may omit JVMs that still run: if they are down, and are"
            + " not being replaced on this machine, stop all remaining JVMs, and start them again")
        .formatted(listing.title(), lost);
  }

  private Optional<String> otherApplication() {
    if (roster.get().isEmpty()) {
      return Optional.empty();
    }
    return Stream.concat(unlisted(), roster.listed(strangers::contains).stream())
        .findFirst()
        .map(
            host ->
                "%s lacks the voter %s, so it does not show who is gone: %s"
                    .formatted(listing.title(), host.name(), listing.remedyForUnlistedVoter()));
  }
}
