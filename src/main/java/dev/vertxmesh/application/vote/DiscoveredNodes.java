package dev.vertxmesh.application.vote;

import dev.vertxmesh.application.vote.MemberAddresses.Place;
import dev.vertxmesh.platform.MemberChannel;
import dev.vertxmesh.platform.MemberDiscovery;
import dev.vertxmesh.platform.MemberDiscovery.Endpoint;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.ListedAddress;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.UnlistedVoters;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.Security;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the list of nodes from the way in which Hazelcast finds its members, and refuses the vote
 * of a JVM that the others could overlook: one that the list lacks, or, without a list, one on a
 * second machine.
 */
final class DiscoveredNodes {

  private static final Logger LOG = LoggerFactory.getLogger(DiscoveredNodes.class);

  /** CoreDNS and then Java each cache an answer for 30 s. */
  private static final Duration LISTING_DELAY = Duration.ofSeconds(70);

  /** With the cache of CoreDNS, a longer one would let the list lag by more than it may. */
  private static final Duration MAX_CACHE_TIME = Duration.ofSeconds(60);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
  private static final String FIRST_VOTE_LOCK = "mesh.first-vote";

  private static final String ALIASES = "mesh.aliases ";

  private static final String POD_REMEDY =
      "On Kubernetes, the service must be headless, select this pod, and have publishNotReadyAddresses: true. A StatefulSet also needs podManagementPolicy: Parallel";

  private static final String SHARED_NAME_REMEDY =
      "Hazelcast has taken the name of all members for its own address, and so joins nobody: pass that name to ClusterOptions.members, or as service-dns to Hazelcast's Kubernetes discovery";

  /** A look-up may hang, and the application may occupy all of its worker threads. */
  private static final Executor OWN_THREAD =
      task -> {
        Thread thread = new Thread(task, "vertx-mesh-members");
        thread.setDaemon(true);
        thread.start();
      };

  private final Vertx vertx;
  private final Scheduler scheduler;
  private final Executor caller;
  private final Membership membership;
  private final MemberDiscovery discovery;
  private final MemberChannel channel;
  private final MemberAddresses addresses;
  private final String application;
  private final Duration timeout;
  private final UnlistedVoters unlistedVoters;
  private boolean addsSelf;
  private Future<List<ListedAddress>> reading = Future.succeededFuture();

  DiscoveredNodes(Vertx vertx, Settings settings) {
    this.vertx = vertx;
    this.scheduler = Scheduler.of(vertx);
    this.caller = scheduler.currentExecutor();
    this.membership = Registry.of(vertx).membership();
    this.discovery = new MemberDiscovery(vertx);
    this.channel = new MemberChannel(vertx);
    this.addresses =
        new MemberAddresses(
            Endpoint.parse(membership.localAddress()),
            Interfaces::all,
            Interfaces::isOwn,
            this::aliases);
    this.application = settings.get(MeshSettings.APPLICATION);
    this.timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    this.unlistedVoters = new UnlistedVoters(timeout);
  }

  /** Calls {@code vote} with the list, if there is one, or fails if this JVM must not vote. */
  Future<Void> admit(BooleanSupplier isLeaving, Function<Optional<NodeSource>, Future<Void>> vote) {
    return blocking(this::hasList)
        .compose(
            hasList ->
                hasList
                    ? awaitListing(
                            scheduler.now().plus(isFixed() ? Duration.ZERO : LISTING_DELAY),
                            isLeaving,
                            true)
                        .compose(listed -> vote.apply(Optional.of(source())))
                    : onOneMachine(() -> vote.apply(Optional.empty())));
  }

  /**
   * The list, if there is one, for a JVM with an arbiter. That need not be on it, because the
   * others find it in the record.
   */
  Future<Optional<NodeSource>> besideArbiter() {
    addsSelf = true;
    return blocking(() -> hasList() ? Optional.of(source()) : Optional.empty());
  }

  private <T> Future<T> blocking(Supplier<T> work) {
    return Scheduler.call(OWN_THREAD, caller, () -> Future.succeededFuture(work.get()));
  }

  // With a list

  private NodeSource source() {
    return NodeSource.ofAddresses(this::read, mayBePartial());
  }

  /**
   * In a pod, a name follows the API server, and so is the same on both sides of a partition.
   * Elsewhere, as in Docker Swarm, it may stand for what each reader can reach.
   */
  private boolean mayBePartial() {
    return listed().stream().anyMatch(Endpoint::isName)
        && (System.getenv("KUBERNETES_SERVICE_HOST") == null || cachesLongerThan(MAX_CACHE_TIME));
  }

  /** Reads the policy of {@link java.net.InetAddress}, in which a negative time means for ever. */
  private static boolean cachesLongerThan(Duration limit) {
    return Stream.of(
            Security.getProperty("networkaddress.cache.ttl"),
            System.getProperty("sun.net.inetaddr.ttl"))
        .filter(text -> text != null && text.strip().matches("-?[0-9]{1,10}"))
        .map(text -> Long.parseLong(text.strip()))
        .limit(1)
        .anyMatch(seconds -> seconds < 0 || seconds > limit.toSeconds());
  }

  /** The entries of the configuration; none if the API of Kubernetes is asked. */
  private List<Endpoint> listed() {
    if (discovery.usesKubernetes()) {
      return discovery.serviceName().stream().toList();
    }
    return discovery.listed().orElse(List.of()).stream()
        .filter(entry -> !addresses.isLoopback(entry))
        .toList();
  }

  /** Whether the configuration names another machine, or something that may come to mean one. */
  private boolean hasList() {
    return discovery.usesKubernetes()
        || listed().stream().anyMatch(entry -> entry.isName() || !addresses.isOnThisMachine(entry));
  }

  private boolean isFixed() {
    return !discovery.usesKubernetes() && listed().stream().noneMatch(Endpoint::isName);
  }

  private List<Place> places() {
    List<Endpoint> listed = listed();
    return addresses.resolve(listed.isEmpty() ? discovery.pods() : listed);
  }

  /**
   * Waits until the list has this JVM. One that cannot be read refuses nobody: a partition may be
   * the cause, and no cluster is founded without it.
   */
  private Future<Void> awaitListing(Duration deadline, BooleanSupplier isLeaving, boolean isFirst) {
    return scheduler
        .within(timeout, "the list of members", blocking(this::omission))
        .otherwise(Optional.empty())
        .compose(
            omission -> {
              if (omission.isEmpty()) {
                return Future.succeededFuture();
              }
              if (isLeaving.getAsBoolean() || scheduler.now().compareTo(deadline) >= 0) {
                throw unlisted(omission.get());
              }
              if (isFirst) {
                LOG.info(
                    "waiting for up to {} s, because {}",
                    LISTING_DELAY.toSeconds(),
                    omission.get());
              }
              return scheduler
                  .delay(RETRY_INTERVAL)
                  .compose(due -> awaitListing(deadline, isLeaving, false));
            });
  }

  private Optional<String> omission() {
    List<Place> places = places();
    // The voters that this JVM meets while it waits must be remembered too.
    match(places);
    return addresses.includesSelf(places)
            || places.stream().allMatch(place -> place.address().isEmpty())
        ? Optional.empty()
        : Optional.of(
            "this JVM, at %s, is not on Hazelcast's list of members: %s%s"
                .formatted(
                    membership.localAddress(),
                    describe(places),
                    addresses.hasSharedName() ? ". " + SHARED_NAME_REMEDY : ""));
  }

  private RuntimeException unlisted(String omission) {
    return ErrorCode.CONFLICT.because(
        "%s. The others could run a singleton a second time. List every JVM that calls singleton, spread, perKey or schedule, itself included; or set MeshOptions.nodes or MeshOptions.arbiter%s"
            .formatted(omission, isFixed() ? "" : ". " + POD_REMEDY));
  }

  /** Shares a reading that is still under way, so that a look-up that hangs takes one thread. */
  private synchronized Future<List<ListedAddress>> read() {
    if (reading.isComplete()) {
      reading = Scheduler.call(OWN_THREAD, Runnable::run, () -> Future.succeededFuture(readNow()));
    }
    return reading;
  }

  /** An outage of the DNS must not look as if the list had dropped this JVM. */
  private List<ListedAddress> readNow() {
    List<Place> places = places();
    if (places.isEmpty()) {
      throw new IllegalStateException("Kubernetes names no pod, or does not answer. " + POD_REMEDY);
    }
    List<Place> unknown = places.stream().filter(place -> place.address().isEmpty()).toList();
    if (!unknown.isEmpty() && !addresses.includesSelf(places)) {
      throw new IllegalStateException("it has %s. %s".formatted(describe(unknown), POD_REMEDY));
    }
    if (addsSelf && !addresses.includesSelf(places)) {
      List<Place> own = addresses.resolve(List.of(Endpoint.parse(membership.localAddress())));
      return match(Stream.concat(places.stream(), own.stream()).toList());
    }
    return match(places);
  }

  private List<ListedAddress> match(List<Place> places) {
    List<Member> members = membership.view().members();
    Map<String, String> voters = new HashMap<>();
    for (Member member : members) {
      if (!member.node().isEmpty()
          && !channel.addressesUnder(Addresses.applicationQuorum(member.node())).isEmpty()) {
        voters.put(member.node(), Endpoint.parse(member.address()).host());
      }
    }
    return unlistedVoters.addTo(
        addresses.match(places, members, voters::containsKey), voters, scheduler.now());
  }

  /**
   * The addresses of each voter's machine except a public one, by its address as a member. A voter
   * announces them as the name of a listener, which Hazelcast passes on to each member that joins.
   */
  private Map<Endpoint, Set<Endpoint>> aliases() {
    String own = ALIASES + membership.localAddress() + " ";
    if (channel.addressesUnder(own).isEmpty()) {
      Endpoint self = Endpoint.parse(membership.localAddress());
      Stream<String> all =
          Interfaces.own().stream()
              .map(host -> new Endpoint(host, discovery.boundPort()))
              .filter(one -> !one.equals(self) || !discovery.hasPublicAddress())
              .map(Endpoint::toString);
      var unused = channel.listen(own + all.collect(Collectors.joining(" ")), text -> {});
    }
    Map<Endpoint, Set<Endpoint>> aliases = new HashMap<>();
    for (String name : channel.addressesUnder(ALIASES)) {
      List<Endpoint> words =
          Stream.of(name.strip().split(" ", -1)).skip(1).map(Endpoint::parse).toList();
      aliases.put(words.get(0), Set.copyOf(words.subList(1, words.size())));
    }
    return aliases;
  }

  private static String describe(List<?> places) {
    return places.stream().map(Object::toString).collect(Collectors.joining(", "));
  }

  // Without a list

  /** The lock decides between two machines that call at the same time. */
  private Future<Void> onOneMachine(Supplier<Future<Void>> vote) {
    return blocking(this::remoteMembers)
        .compose(
            remote ->
                remote.isEmpty()
                    ? vote.get()
                    : vertx
                        .sharedData()
                        .withLock(
                            FIRST_VOTE_LOCK,
                            timeout.multipliedBy(2).toMillis(),
                            () ->
                                blocking(this::remoteMembers)
                                    .compose(now -> refuseVoters(now, vote))));
  }

  private List<Member> remoteMembers() {
    return membership.view().members().stream()
        .filter(member -> !member.node().equals(membership.localNode()))
        .filter(member -> !addresses.isOnThisMachine(Endpoint.parse(member.address())))
        .toList();
  }

  private Future<Void> refuseVoters(List<Member> remote, Supplier<Future<Void>> vote) {
    List<String> voters =
        remote.stream()
            .filter(
                one -> channel.hasListener(Addresses.applicationQuorum(one.node(), application)))
            .map(Member::address)
            .toList();
    return voters.isEmpty()
        ? vote.get()
        : Future.failedFuture(
            ErrorCode.CONFLICT.because(
                "this application already runs on another machine (%s), but Hazelcast's configuration does not name the machines, as with multicast. A JVM that starts behind a network partition would run each singleton a second time. Either list the members (by address, by one DNS name, or with Kubernetes discovery), or set MeshOptions.arbiter, or set MeshOptions.nodes. See docs/application/failover.md"
                    .formatted(describe(voters))));
  }
}
