package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which rule a host follows, and which leases its procs get by it. */
class NodeQuorumTest {

  private final Map<String, Host> hosts = new TreeMap<>();
  private final Map<String, Function<Object, Future<?>>> handlers = new HashMap<>();
  private final ManualScheduler time =
      new ManualScheduler() {
        @Override
        public Runnable every(Duration interval, Runnable task) {
          PeriodicTask ticks = new PeriodicTask(this, () -> interval, (due, now) -> task.run());
          ticks.start();
          return ticks::stop;
        }
      };

  /** The hosts that nodes without a vote count, by name. */
  private final Map<String, Majority.Voter> listing = new TreeMap<>();

  private void start(String nodes) {
    new Voters(SeatRules.ON_DISK).all(nodes).stream().map(Host::new).toList().forEach(Host::join);
    time.run(3);
  }

  private NodeQuorum quorum(String node) {
    return hosts.get(node).quorum;
  }

  private void cutOff(String node, int seconds) {
    hosts.get(node).isCutOff = true;
    time.run(seconds);
  }

  @Test
  void procsOfALostHostHaveNoLeaseOnceItCountsAsFenced() {
    start("abc");
    cutOff("c", 15);
    assertThat(hosts.get("c").lease).isPositive().isLessThanOrEqualTo(time.now());
    assertThat(quorum("a").mayStillControl("c")).isTrue();
    assertThat(listing).containsOnlyKeys("a", "b", "c");
    time.run(7);
    assertThat(hosts.get("a").lease).isGreaterThan(time.now());
    assertThat(quorum("a").fencedFor("c")).isPresent();
    assertThat(quorum("a").mayStillControl("c")).isFalse();
    assertThat(listing).containsOnlyKeys("a", "b");
  }

  @Test
  void minorityIsNotifiedAtOnceAndConfirmsNothing() {
    start("abc");
    List<Boolean> notified = new ArrayList<>();
    quorum("c").watch(() -> notified.add(quorum("c").holds()));
    cutOff("c", 0);
    Future<Boolean> confirmed = quorum("c").confirm();
    time.run(0);
    assertThat(confirmed.result()).isFalse();
    assertThat(notified).containsExactly(false);
  }

  @Test
  void listedAddressHasThePortOfTheMember() {
    start("a");
    assertThat(listing.get("a").address()).endsWith(":5701");
  }

  @Test
  void hostIsListedAgainAfterAMerge() {
    start("a");
    listing.clear();
    MembershipChange merge = new MembershipChange(MembershipChange.Kind.MERGED, "a", true, 1);
    hosts.get("a").watchers.forEach(watcher -> watcher.handle(merge));
    assertThat(listing).containsOnlyKeys("a");
  }

  @Test
  void hostThatHasLeftFollowsTheVoteUntilOneTimeoutAfterItsHandover() {
    start("ab");
    Registration handover = quorum("b").keepVotingRules();
    quorum("b").leave();
    time.run(30);
    assertThat(quorum("b").holds()).isFalse();
    handover.close();
    time.run(14);
    assertThat(quorum("b").holds()).isFalse();
    time.run(1);
    assertThat(quorum("b").voting()).isEmpty();
  }

  @Test
  void newVoterListWaitsForTheReplicaOfAHost() {
    Host first = new Host(new Voters(SeatRules.ON_DISK).voter("a"));
    first.quorum.expectReplica();
    first.join();
    start("b");
    assertThat(quorum("a").awaitsCatchUp()).isTrue();
    assertThat(quorum("b").hasVote()).isFalse();
    quorum("a").onCaughtUp(quorum("a").roster().orElseThrow());
    time.run(1);
    assertThat(quorum("b").hasVote()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"192.0.2.1, true, ax", "127.0.0.1, false, ''"})
  void unknownControllersAndOtherClustersAreRuledOutOnlyOnLoopback(
      String machine, boolean mayControl, String clusterIds) {
    new Host(new Voter("a", "a", "a", machine, "", 15_000, Instant.EPOCH)).join();
    quorum("a").onStoredMeshes(List.of("x"));
    start("b");
    assertThat(quorum("a").mayStillControl("b")).isTrue();
    assertThat(quorum("a").mayStillControl("unknown")).isEqualTo(mayControl);
    assertThat(quorum("a").fencesItself("unknown")).isFalse();
    assertThat(quorum("a").clusterIds()).isEqualTo(Voters.nodes(clusterIds));
  }

  @Test
  void hostsAndEachApplicationHaveTheirOwnHeartbeats() {
    Host host = new Host(new Voters(SeatRules.ON_DISK).voter("a"));
    Heartbeats unnamed = Heartbeats.OverTransport.ofApplication(host, host.self);
    for (Heartbeats kind :
        List.of(
            Heartbeats.OverTransport.of(host, host.self, SeatRules.ON_DISK),
            unnamed,
            unnamed.within("shop"))) {
      kind.open(Future::succeededFuture);
    }

    assertThat(handlers)
        .containsOnlyKeys(
            Addresses.quorum("a"),
            Addresses.applicationQuorum("a"),
            Addresses.applicationQuorum("a", "shop"));
  }

  private final class Host implements Transport, Endpoint, Members, Majority.Listing {

    final Voter self;
    final NodeQuorum quorum;
    final List<Handler<MembershipChange>> watchers = new ArrayList<>();
    Duration lease = Duration.ZERO;
    boolean isCutOff;
    private String address = "";

    Host(Voter self) {
      this.self = self;
      quorum =
          new NodeQuorum(
              new NodeQuorum.Ports(
                  time, this, this, new Majority(this, this), this::nodes, List::of));
      hosts.put(self.node(), this);
    }

    void join() {
      quorum.join(
          self,
          self.machine() + ":5701",
          new VoterStore.None(),
          Settings.defaults(),
          granted -> lease = granted.deadline());
    }

    @Override
    public <R> Future<R> ask(
        String target, Action action, Object message, Class<R> reply, Duration timeout) {
      return handlers.containsKey(target)
          ? time.delay(Duration.ofMillis(10))
              .compose(arrived -> handlers.get(target).apply(message).map(reply::cast))
          : Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS));
    }

    @Override
    public Future<Void> tell(String target, Action action, Object message, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<?> send(String target, Action action, Object body, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Consumer<EncodedMessage> topic(String target, Action action) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void publish(String target, Action action, EncodedMessage message) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<Boolean> isListed(String target) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Endpoint endpoint(String own, long maxBytes) {
      address = own;
      return this;
    }

    @Override
    public String address() {
      return address;
    }

    @Override
    public <T> Endpoint on(Action action, Class<T> type, Function<T, Future<?>> handler) {
      handlers.put(address(), handler.compose(type::cast));
      return this;
    }

    @Override
    public Future<Void> open() {
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> reopen() {
      return open();
    }

    @Override
    public Future<Void> close() {
      handlers.remove(address());
      return Future.succeededFuture();
    }

    @Override
    public String localNode() {
      return self.node();
    }

    @Override
    public List<String> nodes() {
      return hosts.keySet().stream().filter(node -> hosts.get(node).isCutOff == isCutOff).toList();
    }

    @Override
    public boolean isPresent(String node) {
      return nodes().contains(node);
    }

    @Override
    public boolean hasData() {
      return true;
    }

    @Override
    public Registration watch(Handler<MembershipChange> handler) {
      watchers.add(handler);
      return () -> watchers.remove(handler);
    }

    @Override
    public Future<List<Majority.Voter>> list() {
      return Future.succeededFuture(List.copyOf(listing.values()));
    }

    @Override
    public Future<?> put(Majority.Voter host) {
      return Future.succeededFuture(listing.put(host.name(), host));
    }

    @Override
    public Future<?> remove(Majority.Voter host) {
      return Future.succeededFuture(listing.remove(host.name(), host));
    }

    @Override
    public Future<Boolean> isRefusing(Majority.Voter host) {
      return Future.succeededFuture(false);
    }
  }
}
