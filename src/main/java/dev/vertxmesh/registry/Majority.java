package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.replicatedmap.ReplicatedMap;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.shareddata.Shareable;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The quorum of a node that does not vote, and so receives no heartbeats. It has quorum if a
 * majority of the listed hosts are cluster members, and a host whose machine refuses connections
 * counts as dead.
 */
public final class Majority implements Quorum, Shareable {

  private static final String VOTERS = "mesh.voters";
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  private final Members members;
  private final Listing listing;
  private volatile Verdict verdict = new Verdict(true, List.of(), List.of());

  /**
   * A host that counts for the quorum until it leaves gracefully, or is known to be dead.
   *
   * @param name of the host
   * @param address where its member listens, as {@code host:port}
   * @param since when it started, by its own clock
   */
  public record Voter(String name, String node, String address, Instant since) {}

  /**
   * One host's view of the quorum.
   *
   * @param unreachable the hosts that left unexpectedly, and may still be running
   */
  public record Verdict(boolean holds, List<Voter> present, List<Voter> unreachable) {

    /** A human-readable reason; "" if all hosts are reachable. */
    public String reason() {
      if (unreachable.isEmpty()) {
        return "";
      }
      String names = unreachable.stream().map(Voter::name).collect(Collectors.joining(", "));
      return "%s of %s hosts are unreachable (%s)"
          .formatted(unreachable.size(), present.size() + unreachable.size(), names);
    }
  }

  /** The list of hosts, of which every member has a copy. */
  public interface Listing {

    Future<List<Voter>> list();

    Future<?> put(Voter host);

    /** Removes the host, unless the entry belongs to another run of it. */
    Future<?> remove(Voter host);

    /** Whether the machine of {@code host} refuses connections to its port. */
    Future<Boolean> isRefusing(Voter host);
  }

  public Majority(Members members, Listing listing) {
    this.members = members;
    this.listing = listing;
  }

  public static Majority of(Vertx vertx) {
    Registry registry = Registry.of(vertx);
    return vertx
        .sharedData()
        .<String, Majority>getLocalMap(Majority.class.getName())
        .computeIfAbsent(
            "",
            absent ->
                new Majority(registry.membership(), new Replicated(vertx, new MemberCalls(vertx))));
  }

  /** Quorum needs more than half of the hosts. In a tie, the side with the oldest host has it. */
  public static Verdict judge(Collection<Voter> voters, Predicate<String> isPresent) {
    Map<Boolean, List<Voter>> sides =
        voters.stream().collect(Collectors.partitioningBy(voter -> isPresent.test(voter.node())));
    int more = Integer.compare(sides.get(true).size(), sides.get(false).size());
    boolean oldest =
        voters.stream()
            .min(Comparator.comparing(Voter::since).thenComparing(Voter::node))
            .filter(voter -> isPresent.test(voter.node()))
            .isPresent();
    boolean holds = more > 0 || (more == 0 && (oldest || voters.isEmpty()));

    return new Verdict(holds, sides.get(true), sides.get(false));
  }

  /** The verdict of the last {@link #review}. */
  public Verdict verdict() {
    return verdict;
  }

  /** Lists the host as a voter, replacing an earlier run of it. */
  public Future<?> join(Voter host) {
    return listing.put(host);
  }

  /** Removes a host that is leaving gracefully, or is known to be dead. */
  public Future<?> leave(Voter host) {
    return listing.remove(host);
  }

  /**
   * Declares an unreachable host dead.
   *
   * @return false if it is not listed as unreachable
   */
  public Future<Boolean> forget(String host) {
    return review()
        .compose(
            found ->
                Future.join(
                        found.unreachable().stream()
                            .filter(voter -> voter.name().equals(host))
                            .map(this::leave)
                            .toList())
                    .compose(left -> review().map(now -> left.size() > 0)));
  }

  /**
   * Checks the hosts again. One whose machine refuses connections counts as dead, not unreachable.
   * The result waits for those probes only if it depends on them.
   */
  @Override
  public Future<Verdict> review() {
    return refreshVerdict()
        .compose(
            first -> {
              Future<Verdict> probed =
                  first.unreachable().isEmpty()
                      ? Future.succeededFuture(first)
                      : Future.join(first.unreachable().stream().map(this::leaveIfDead).toList())
                          .transform(done -> refreshVerdict());
              return first.holds() ? Future.succeededFuture(first) : probed;
            });
  }

  /** Updates the verdict without probing unreachable hosts. */
  public Future<Verdict> refreshVerdict() {
    return listing
        .list()
        .map(voters -> judge(voters, members::isPresent))
        .onSuccess(found -> verdict = found);
  }

  private Future<?> leaveIfDead(Voter unreachable) {
    return listing
        .isRefusing(unreachable)
        .compose(dead -> dead ? leave(unreachable).mapEmpty() : Future.succeededFuture());
  }

  @Override
  public boolean holds() {
    return verdict.holds();
  }

  @Override
  public String reason() {
    return verdict.reason();
  }

  @Override
  public List<String> voters() {
    return verdict.present().stream().map(Voter::node).toList();
  }

  /**
   * Always false. This rule cannot prove that an absent host is dead, so the leases there have to
   * expire.
   */
  @Override
  public boolean isDead(String node) {
    return false;
  }

  @Override
  public Optional<Duration> fencedFor(String node) {
    return Optional.empty();
  }

  @Override
  public Registration watch(Runnable listener) {
    return members.watch(change -> listener.run());
  }

  private record Replicated(Vertx vertx, MemberCalls calls) implements Listing {

    private ReplicatedMap<String, HazelcastJsonValue> map() {
      return Registry.hazelcast(vertx).getReplicatedMap(VOTERS);
    }

    @Override
    public Future<List<Voter>> list() {
      return calls.blocking(
          "list voters",
          () ->
              map().values().stream()
                  .map(json -> Json.readLenient(Voter.class, json.getValue()))
                  .toList());
    }

    @Override
    public Future<?> put(Voter host) {
      return calls.blocking("join voters", () -> map().put(host.name(), MemberMap.encode(host)));
    }

    @Override
    public Future<?> remove(Voter host) {
      return calls.blocking(
          "leave voters",
          () ->
              map()
                  .computeIfPresent(
                      host.name(),
                      (name, known) -> known.equals(MemberMap.encode(host)) ? null : known));
    }

    @Override
    public Future<Boolean> isRefusing(Voter host) {
      NetClient probe =
          vertx.createNetClient(
              new NetClientOptions().setConnectTimeout((int) PROBE_TIMEOUT.toMillis()));
      // The final close also keeps the client referenced: Vert.x closes a garbage-collected client.
      return probe
          .connect(addressOf(host))
          .eventually(probe::close)
          .map(false)
          .otherwise(
              failure ->
                  failure instanceof ConnectException
                      && String.valueOf(failure.getMessage()).contains("refused"));
    }

    private static SocketAddress addressOf(Voter voter) {
      int colon = voter.address().lastIndexOf(':');
      String host = voter.address().substring(0, colon).replace("[", "").replace("]", "");
      return SocketAddress.inetSocketAddress(
          Integer.parseInt(voter.address().substring(colon + 1)), host);
    }
  }
}
