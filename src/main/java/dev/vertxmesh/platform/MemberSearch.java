package dev.vertxmesh.platform;

import com.hazelcast.cluster.Address;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastException;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.core.LifecycleListener;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.ClusterServiceImpl;
import com.hazelcast.internal.cluster.impl.DiscoveryJoiner;
import com.hazelcast.internal.cluster.impl.SplitBrainJoinMessage;
import com.hazelcast.internal.cluster.impl.TcpIpJoiner;
import com.hazelcast.internal.cluster.impl.operations.SplitBrainMergeValidationOp;
import com.hazelcast.internal.server.ServerConnection;
import com.hazelcast.internal.server.ServerConnectionManager;
import com.hazelcast.internal.util.AddressUtil;
import com.hazelcast.internal.util.AddressUtil.AddressHolder;
import dev.vertxmesh.platform.Introductions.Verdict;
import java.lang.reflect.Method;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hazelcast's TCP/IP joiner, with four changes. It also looks at the addresses of its {@link
 * MemberHints}. It joins no cluster of another store, which {@link Introductions} find out. It
 * probes all addresses in parallel when it searches for a split cluster to merge with: Hazelcast
 * waits for 5 s at each unused port, which also delays a member that is leaving. And it merges only
 * if the merge is likely to last: it must reach all members of the other side, and its {@link
 * MergeBackoff} must have elapsed.
 */
final class MemberSearch extends TcpIpJoiner implements MembershipListener, LifecycleListener {

  private static final Logger LOG = LoggerFactory.getLogger(MemberSearch.class);

  /**
   * How long a search waits for connections. A connection that takes longer is found by the next
   * search.
   */
  private static final long CONNECT_MILLISECONDS = 2000;

  /** How long a start waits for the handshakes with hinted addresses, which cold JVMs delay. */
  private static final long HINT_MILLISECONDS = 3000;

  private static final long HANDSHAKE_POLL_MILLISECONDS = 20;

  private static final Method DISCOVER =
      PrivateMembers.method(DiscoveryJoiner.class, "getPossibleAddresses", 0);
  private static final Method DISCOVER_AT_START =
      PrivateMembers.method(DiscoveryJoiner.class, "getPossibleAddressesForInitialJoin", 0);

  private final String type;
  private final Optional<DiscoveryJoiner> discovery;
  private final MemberHints hints;
  private final MergeBackoff backoff = new MergeBackoff();
  private final Introductions introductions;
  private boolean mergeDeferred;

  /** The addresses of the configuration, at the latest search. */
  private volatile Set<Address> configured = Set.of();

  /** The members that have been removed, while their addresses are searched. */
  private final Map<Address, UUID> lost = new ConcurrentHashMap<>();

  /** The ids of the masters of the back ends at the configured addresses, at that search. */
  private volatile Set<String> masters = Set.of();

  /** The connections to strangers that have been logged. */
  private final Set<ServerConnection> logged =
      Collections.newSetFromMap(Collections.synchronizedMap(new WeakHashMap<>()));

  /**
   * Creates the joiner of a starting member. It must be registered as a membership listener.
   *
   * @param type the joiner type that it reports, which must be the same on all members
   * @param discovery finds the addresses if the configuration does not list them, as on Kubernetes
   */
  MemberSearch(Node node, String type, Optional<DiscoveryJoiner> discovery, MemberHints hints) {
    super(node);
    this.hints = hints;
    this.type = type;
    this.discovery = discovery;
    this.introductions = new Introductions(node, hints.directory());
  }

  @Override
  protected Collection<Address> getPossibleAddresses() {
    Collection<Address> addresses =
        discovery.isPresent() ? discover(DISCOVER) : super.getPossibleAddresses();
    addresses.addAll(hintsBeyond(addresses));
    lost.keySet().retainAll(addresses);
    return addresses;
  }

  @Override
  public void doJoin() {
    Address own = node.getThisAddress();
    String text = (own.isIPv6() ? "[%s]:%s" : "%s:%s").formatted(own.getHost(), own.getPort());
    hints.directory().ifPresent(directory -> directory.register(text));
    super.doJoin();
  }

  @Override
  protected Collection<Address> getPossibleAddressesForInitialJoin() {
    Collection<Address> addresses =
        discovery.isPresent() ? discover(DISCOVER_AT_START) : super.getPossibleAddresses();
    List<Address> hinted = hintsBeyond(addresses);
    if (hints.directory().isPresent()) {
      addresses.addAll(hinted);
      addresses.removeAll(unreachable(addresses, HINT_MILLISECONDS));
      return ofSameStore(addresses);
    }
    hinted.removeAll(unreachable(hinted, HINT_MILLISECONDS));
    addresses.addAll(hinted);
    return addresses;
  }

  /** Also notes which addresses are configured. {@code known} includes those of former members. */
  private List<Address> hintsBeyond(Collection<Address> known) {
    Set<Address> named = parse(hints.addresses().get());
    Set<Address> met = discovery.isPresent() ? Set.of() : getKnownMemberAddresses().keySet();
    Stream<Address> listed =
        known.stream().filter(one -> configured.contains(one) || !met.contains(one));
    configured = Stream.concat(listed, named.stream()).collect(Collectors.toSet());
    Set<Address> registered =
        parse(hints.directory().map(MemberDirectory::addresses).orElse(List.of()));
    return Stream.concat(named.stream(), registered.stream())
        .filter(address -> !known.contains(address) && !address.equals(node.getThisAddress()))
        .distinct()
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /** Returns the addresses at which a starting member may join, in a list that may be modified. */
  private List<Address> ofSameStore(Collection<Address> reachable) {
    List<Address> accepted = new ArrayList<>();
    introduce(reachable)
        .forEach(
            (address, verdict) -> {
              boolean isUndecided = verdict == Verdict.NO_STORE || verdict == Verdict.UNIDENTIFIED;
              if (verdict == Verdict.SAME_STORE || (isUndecided && configured.contains(address))) {
                accepted.add(address);
              }
            });
    return accepted;
  }

  /** Asks all in parallel, and logs those of another store. */
  private Map<Address, Verdict> introduce(Collection<Address> others) {
    Map<Address, CompletableFuture<Verdict>> asked = new LinkedHashMap<>();
    Set<String> named = ConcurrentHashMap.newKeySet();
    for (Address address : others) {
      boolean isConfigured = connection(address).filter(this::isConfigured).isPresent();
      asked.put(address, introductions.introduce(address, isConfigured ? named::add : id -> {}));
    }
    Map<Address, Verdict> verdicts = new LinkedHashMap<>();
    asked.forEach((address, verdict) -> verdicts.put(address, verdict.join()));
    masters = named;
    others.stream()
        .filter(address -> verdicts.get(address) == Verdict.OTHER_STORE)
        .flatMap(address -> connection(address).stream())
        .forEach(
            connection ->
                logOnce(
                    connection,
                    "the two have not seen each other in one store. If both belong to one"
                        + " installation, give them the same arbiter"));
    return verdicts;
  }

  /** Whether a cluster that has not introduced itself may merge with this one. Does not block. */
  boolean acceptsUnidentified(ServerConnection connection, SplitBrainJoinMessage cluster) {
    boolean isAccepted = cluster.getDataMemberCount() == 0 || isExpected(connection);
    if (!isAccepted) {
      logOnce(
          connection,
          "nothing shows yet that it has the same arbiter. If it is a front end, restart it,"
              + " or list it in ClusterOptions.members");
    }
    return isAccepted;
  }

  /** An address that a member has left is no evidence, because anybody may have taken it. */
  boolean isExpected(ServerConnection connection) {
    UUID peer = connection.getRemoteUuid();
    return peer != null
        && (lost.containsValue(peer)
            || masters.contains(peer.toString())
            || isConfigured(connection));
  }

  /** Compares the members, because one may have several addresses. */
  private boolean isConfigured(ServerConnection connection) {
    return configured.stream()
        .flatMap(address -> connection(address).stream())
        .map(ServerConnection::getRemoteUuid)
        .anyMatch(peer -> peer != null && peer.equals(connection.getRemoteUuid()));
  }

  private void logOnce(ServerConnection stranger, String reason) {
    if (logged.add(stranger)) {
      LOG.warn("this JVM stays apart from the one at {}: {}", stranger.getRemoteAddress(), reason);
    }
  }

  private Optional<ServerConnection> connection(Address address) {
    return Optional.ofNullable(
        node.getServer().getConnectionManager(EndpointQualifier.MEMBER).get(address));
  }

  private static Set<Address> parse(List<String> addresses) {
    return addresses.stream().flatMap(text -> parse(text).stream()).collect(Collectors.toSet());
  }

  private static Optional<Address> parse(String text) {
    try {
      AddressHolder parts = AddressUtil.getAddressHolder(text);
      return Optional.of(new Address(parts.getAddress(), parts.getPort()));
    } catch (UnknownHostException | IllegalArgumentException | IndexOutOfBoundsException unusable) {
      LOG.debug("{} is not the address of a member", text, unusable);
      return Optional.empty();
    }
  }

  /** Returns a list that Hazelcast may modify. */
  private Collection<Address> discover(Method method) {
    Collection<?> found = (Collection<?>) PrivateMembers.call(method, discovery.orElseThrow());
    return found.stream().map(Address.class::cast).collect(Collectors.toCollection(ArrayList::new));
  }

  @Override
  public String getType() {
    return type;
  }

  /** Blacklists an address as Hazelcast does, but does not log each unused port. */
  @Override
  public void blacklist(Address address, boolean permanent) {
    if (permanent) {
      super.blacklist(address, true);
    } else {
      blacklistedAddresses.putIfAbsent(address, false);
    }
  }

  /**
   * Passes a new member to this joiner, because Hazelcast notifies only its own joiner directly.
   */
  @Override
  public void memberAdded(MembershipEvent event) {
    onMemberAdded(event.getMember());
  }

  /** A removed member may only be partitioned, so later searches include it. */
  @Override
  public void memberRemoved(MembershipEvent event) {
    onMemberRemoved(event.getMember());
    lost.put(event.getMember().getAddress(), event.getMember().getUuid());
    if (!event.getMember().isLiteMember()) {
      backoff.onMemberLost(now());
    }
  }

  /**
   * Called only on the side that merges into the other. A skipped merge is retried at the next
   * search.
   */
  @Override
  protected void startClusterMerge(Address target, int memberListVersion) {
    Optional<String> obstacle = obstacle(target);
    if (obstacle.isEmpty()) {
      super.startClusterMerge(target, memberListVersion);
    } else {
      setTargetAddress(null);
      if (!mergeDeferred) {
        LOG.warn("this node does not merge into the cluster of {}: {}", target, obstacle.get());
      }
    }
    mergeDeferred = obstacle.isPresent();
  }

  private Optional<String> obstacle(Address target) {
    Duration remaining = backoff.remaining(now());
    if (!remaining.isZero()) {
      return Optional.of(
          "it has lost members again soon after a merge, and waits %s s. Check the network"
              .formatted(remaining.toSeconds() + 1));
    }
    List<Address> missing = unreachable(membersOf(target), CONNECT_MILLISECONDS);
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of("it cannot reach %s. It merges once it can".formatted(missing));
  }

  /**
   * Returns the members to which no connection is made in time. It polls, because Hazelcast does
   * not signal a completed handshake.
   */
  private List<Address> unreachable(Collection<Address> members, long millis) {
    ServerConnectionManager connections = connectTo(members);
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (true) {
      List<Address> missing = members.stream().filter(one -> connections.get(one) == null).toList();
      if (missing.stream().allMatch(this::isBlacklisted)
          || System.nanoTime() - deadlineNanos >= 0
          || Thread.currentThread().isInterrupted()) {
        return missing;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(HANDSHAKE_POLL_MILLISECONDS));
    }
  }

  /**
   * Asks {@code target} for the members of its cluster. Without an answer the result is empty,
   * which leaves the merge decision to Hazelcast.
   */
  private Collection<Address> membersOf(Address target) {
    try {
      SplitBrainJoinMessage theirs =
          node.getNodeEngine()
              .getOperationService()
              .createInvocationBuilder(
                  ClusterServiceImpl.SERVICE_NAME,
                  new SplitBrainMergeValidationOp(node.createSplitBrainJoinMessage()),
                  target)
              .setTryCount(1)
              .<SplitBrainJoinMessage>invoke()
              .get(CONNECT_MILLISECONDS, TimeUnit.MILLISECONDS);
      return theirs == null
          ? List.of()
          : theirs.getMemberAddresses().stream()
              .filter(one -> !one.equals(node.getThisAddress()))
              .toList();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return List.of();
    } catch (ExecutionException | TimeoutException | HazelcastException unanswered) {
      LOG.debug("{} did not send its member list", target, unanswered);
      return List.of();
    }
  }

  @Override
  public void stateChanged(LifecycleEvent event) {
    if (event.getState() == LifecycleState.MERGED) {
      backoff.onMerged(now());
    }
  }

  /**
   * The merge candidates: the nodes that are reachable, or have connected to this member, and have
   * no other store.
   */
  @Override
  public Collection<Address> getFilteredPossibleAddresses() {
    List<Address> outside =
        connectTo(super.getFilteredPossibleAddresses()).getConnections().stream()
            .filter(this::isOutsideCluster)
            .map(ServerConnection::getRemoteAddress)
            .filter(address -> address != null && !isBlacklisted(address))
            .distinct()
            .toList();
    Map<Address, Verdict> verdicts = introduce(outside);
    return outside.stream().filter(address -> mayMerge(address, verdicts.get(address))).toList();
  }

  private boolean mayMerge(Address address, Verdict verdict) {
    return switch (verdict) {
      case SAME_STORE, NO_STORE -> true;
      case BACK_END -> connection(address).filter(this::isExpected).isPresent();
      case UNIDENTIFIED ->
          !introductions.hasStore() || connection(address).filter(this::isExpected).isPresent();
      case OTHER_STORE, UNREACHABLE -> false;
    };
  }

  private ServerConnectionManager connectTo(Collection<Address> addresses) {
    ServerConnectionManager connections =
        node.getServer().getConnectionManager(EndpointQualifier.MEMBER);
    addresses.forEach(address -> connections.getOrConnect(address, true));
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CONNECT_MILLISECONDS);
    addresses.forEach(address -> awaitConnection(connections, address, deadlineNanos));
    return connections;
  }

  private static void awaitConnection(
      ServerConnectionManager connections, Address address, long deadlineNanos) {
    try {
      long left = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      connections.blockOnConnect(address, Math.max(0, left), 0);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (HazelcastException late) {
      // It is connected in the background, and found by the next search.
      return;
    }
  }

  private boolean isOutsideCluster(ServerConnection connection) {
    return !connection.isClient()
        && (connection.getRemoteUuid() == null
            || clusterService.getMember(connection.getRemoteUuid()) == null);
  }

  private static Duration now() {
    return Duration.ofNanos(System.nanoTime());
  }
}
