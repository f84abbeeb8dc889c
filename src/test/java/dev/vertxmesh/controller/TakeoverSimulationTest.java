package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.agent.LocalHealth;
import dev.vertxmesh.agent.LocalHealth.Limits;
import dev.vertxmesh.proc.HeldLeases;
import dev.vertxmesh.proc.HeldLeases.Outcome;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Majority.Voter;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The decisions about who controls a mesh, and when its ranks may run elsewhere, as they are
 * shipped, in a made-up cluster with a clock of its own: hosts crash, lose power, freeze, and
 * networks are cut, at random times. A step is a second.
 */
@DisplayName("cuts, crashes and freezes by the thousand: no rank ever runs twice")
class TakeoverSimulationTest {

  private static final String MESH = "scores";
  private static final int EPOCH = 7;
  private static final int NOTICED = 20;
  private static final int POLL = 10;
  private static final int GRACE = 10;
  private static final Duration LEASE = Duration.ofSeconds(60);
  private static final int FAULTS = 700;
  private static final int CALM = 300;

  /** What the registry of one side says. */
  private record Entry(Term term, String node) {

    /** How a merge decides; of two with one term, that of the larger side. */
    boolean winsOver(Entry other) {
      int later = term.compareTo(other.term);
      return later > 0 || (later == 0 && node.compareTo(other.node) > 0);
    }
  }

  private static final class Controller {
    private final Term term;
    private final LostNodes lost = new LostNodes(LEASE);

    Controller(Term term) {
      this.term = term;
    }
  }

  private static final class Host {
    private final int index;
    private int run;
    private String node;
    private boolean up = true;
    private boolean powered = true;
    private int frozenUntil;
    private int wentDown;
    private int lastStep;
    private Voter voter;
    private Entry entry;
    private final LocalHealth health = new LocalHealth(Limits.of(Settings.defaults()));
    private Optional<Controller> controller = Optional.empty();
    private final Map<Integer, Integer> heard = new HashMap<>();

    /** The ranks that its procs run, with their incarnations, and what an agent there knows. */
    private final Map<Integer, Integer> lives = new TreeMap<>();

    private HeldLeases leases = new HeldLeases(LEASE);
    private Term latest = new Term(EPOCH, 0);

    Host(int index) {
      this.index = index;
    }

    boolean works(int now) {
      return up && now >= frozenUntil;
    }
  }

  private static final class World {
    private final Random random;
    private final List<Host> hosts;
    private final Map<String, Host> byNode = new HashMap<>();
    private final Map<Integer, Integer> incarnations = new HashMap<>();

    /** Where the latest controller believes each rank to be. */
    private final Map<Integer, Host> places = new HashMap<>();

    private Set<Integer> cutOff = Set.of();
    private final StringBuilder story = new StringBuilder();
    private int now;

    World(long seed) {
      random = new Random(seed);
      hosts = IntStream.range(0, 2 + random.nextInt(4)).mapToObj(Host::new).toList();
      for (Host host : hosts) {
        join(host);
        start(host, host.index, new Term(EPOCH, 0));
      }
      Host first = hosts.get(random.nextInt(hosts.size()));
      hosts.forEach(host -> host.entry = new Entry(new Term(EPOCH, 0), first.node));
      first.controller = Optional.of(new Controller(first.entry.term()));
    }

    private void join(Host host) {
      byNode.remove(host.node);
      host.node = "node-" + host.index + "." + host.run;
      byNode.put(host.node, host);
      host.voter =
          new Voter(
              "host-" + host.index,
              host.node,
              "10.0.0." + host.index + ":5701",
              Instant.EPOCH.plusSeconds(now * 10L + host.index));
      host.lastStep = now;
      host.heard.put(host.index, now);
    }

    private void tell(String what) {
      story.append(now).append(' ').append(what).append('\n');
    }

    private boolean isConnected(Host one, Host other) {
      return one.works(now)
          && other.works(now)
          && cutOff.contains(one.index) == cutOff.contains(other.index);
    }

    // Faults

    private void fault() {
      Host host = hosts.get(random.nextInt(hosts.size()));
      boolean last = hosts.stream().filter(other -> other.works(now)).count() < 2;
      switch (random.nextInt(60)) {
        case 0 -> {
          cutOff =
              hosts.stream()
                  .map(other -> other.index)
                  .filter(index -> random.nextBoolean())
                  .collect(Collectors.toSet());
          tell("cut off " + cutOff);
        }
        case 1 -> cutOff = Set.of();
        case 2, 3 -> {
          if (host.up && !last) {
            host.up = false;
            host.powered = random.nextBoolean();
            host.wentDown = now;
            host.controller = Optional.empty();
            tell("host " + host.index + (host.powered ? " crashes" : " loses power"));
          }
        }
        case 4 -> {
          if (host.works(now) && !last) {
            host.frozenUntil = now + 1 + random.nextInt(200);
            tell("host " + host.index + " is frozen until " + host.frozenUntil);
          }
        }
        case 5, 6 -> restart(host);
        default -> {
          // Nothing happens.
        }
      }
    }

    /** It joins the first that works, and sees what that one does. */
    private void restart(Host host) {
      if (!host.up && now - host.wentDown > GRACE) {
        Optional<Host> friend = hosts.stream().filter(other -> other.works(now)).findFirst();
        host.run++;
        host.up = true;
        host.powered = true;
        host.lives.clear();
        host.leases = new HeldLeases(LEASE);
        host.latest = new Term(EPOCH, 0);
        host.heard.clear();
        friend.ifPresent(
            other -> {
              host.entry = other.entry;
              host.heard.putAll(other.heard);
            });
        join(host);
        tell("host " + host.index + " is back");
      }
    }

    // What hosts do

    private void step() {
      List<Host> order = new ArrayList<>(hosts);
      Collections.shuffle(order, random);
      for (Host host : order) {
        if (!host.up && (!host.powered || now - host.wentDown >= GRACE)) {
          host.lives.clear();
        }
        if (now >= host.frozenUntil) {
          endLapsed(host);
        }
        if (host.works(now)) {
          int late = now - host.lastStep - 1;
          host.health.timer(Duration.ofSeconds(late), at());
          if (late > POLL) {
            Duration frozen = Duration.ofSeconds(late);
            host.controller.ifPresent(one -> one.lost.frozen(frozen, at()));
            // Hazelcast notices that its clock has jumped, and misses nobody for that.
            host.heard.replaceAll((other, heard) -> heard + late);
          }
          if (2L * late > LEASE.toSeconds()) {
            // To wake up cut off is the exception that docs/concepts.md names.
            cutOff = Set.of();
          }
          hear(host);
          control(host);
          host.lastStep = now;
        }
      }
      requireOneLife();
      now++;
    }

    private Duration at() {
      return Duration.ofSeconds(now);
    }

    private void endLapsed(Host host) {
      if (!host.leases.expired(at()).isEmpty()) {
        host.lives.clear();
      }
    }

    /** All that see each other have one list of members. */
    private void hear(Host host) {
      for (Host other : hosts) {
        if (isConnected(host, other)) {
          other.heard.forEach((index, heard) -> host.heard.merge(index, heard, Math::max));
          host.heard.put(other.index, now);
          if (other.entry.winsOver(host.entry)) {
            host.entry = other.entry;
          }
        }
      }
    }

    private boolean isPresent(Host host, String node) {
      Host other = byNode.get(node);
      return other == host
          || (other != null && now - host.heard.getOrDefault(other.index, 0) < NOTICED);
    }

    /** All hosts that were there; not those whose machine says that they are dead. */
    private List<Voter> voters(Host host) {
      return hosts.stream()
          .filter(
              other ->
                  other.up
                      || !other.powered
                      || cutOff.contains(other.index) != cutOff.contains(host.index))
          .map(other -> other.voter)
          .toList();
    }

    private void control(Host host) {
      Majority.Verdict majority = Majority.judge(voters(host), node -> isPresent(host, node));
      if (!majority.holds()) {
        host.controller.ifPresent(one -> one.lost.outvoted());
        return;
      }
      if (!isPresent(host, host.entry.node()) && host.health.maySeeDepartures(at())) {
        Optional<String> heir =
            Failover.successor(MESH, majority.present().stream().map(Voter::node));
        if (heir.filter(host.node::equals).isPresent()) {
          Term term = new Term(EPOCH, host.entry.term().takeovers() + 1);
          host.entry = new Entry(term, host.node);
          host.controller = Optional.of(new Controller(term));
          hosts.stream()
              .filter(other -> isConnected(host, other))
              .forEach(other -> other.entry = host.entry);
          tell("host " + host.index + " takes over " + term.takeovers());
        }
      }
      host.controller =
          host.controller.filter(one -> host.entry.equals(new Entry(one.term, host.node)));
      if (now % POLL == host.index % POLL) {
        host.controller.ifPresent(one -> poll(host, one));
      }
    }

    private void poll(Host host, Controller controller) {
      controller.lost.back(
          hosts.stream()
              .map(one -> one.node)
              .filter(node -> isPresent(host, node))
              .collect(Collectors.toSet()));
      for (int rank = 0; rank < hosts.size(); rank++) {
        Host place = places.get(rank);
        String node = place.node;
        if (isConnected(host, place) && isPresent(host, node)) {
          if (!renew(place, controller.term)) {
            host.controller = Optional.empty();
            return;
          }
          if (!place.lives.containsKey(rank)) {
            start(place, rank, controller.term);
          }
        } else if (!isPresent(host, node) && controller.lost.isOver(node, at())) {
          List<Host> others =
              hosts.stream()
                  .filter(other -> isConnected(host, other) && isPresent(host, other.node))
                  .toList();
          start(others.get(random.nextInt(others.size())), rank, controller.term);
        }
      }
    }

    private boolean renew(Host place, Term term) {
      if (place.latest.compareTo(term) > 0) {
        return false;
      }
      place.latest = term;
      return place.lives.isEmpty()
          || place.leases.grant(MESH, "controller", EPOCH, LEASE, at()) != Outcome.STALE;
    }

    private void start(Host place, int rank, Term term) {
      if (place.latest.compareTo(term) <= 0) {
        int incarnation = incarnations.merge(rank, 1, Integer::sum);
        place.lives.put(rank, incarnation);
        places.put(rank, place);
        place.leases.grant(MESH, "controller", EPOCH, LEASE, at());
        tell("rank %d starts on host %d, life %d".formatted(rank, place.index, incarnation));
      }
    }

    // What must be so

    private void requireOneLife() {
      for (int rank = 0; rank < hosts.size(); rank++) {
        if (lives(rank) > 1) {
          throw new AssertionError("two lives of rank " + rank + " at " + now + ": " + story);
        }
      }
    }

    /** Those that do something now: what is frozen finds its lease lapsed when it wakes up. */
    private long lives(int rank) {
      return hosts.stream()
          .filter(host -> host.powered && now >= host.frozenUntil && host.lives.containsKey(rank))
          .count();
    }

    String run() {
      while (now < FAULTS) {
        fault();
        step();
      }
      cutOff = Set.of();
      tell("calm");
      while (now < FAULTS + CALM) {
        hosts.forEach(this::restart);
        step();
      }
      assertThat(hosts.stream().filter(host -> host.controller.isPresent()))
          .as("controllers: %s", story)
          .hasSize(1);
      for (int rank = 0; rank < hosts.size(); rank++) {
        assertThat(lives(rank)).as("lives of rank %d: %s", rank, story).isEqualTo(1);
      }
      return story.toString();
    }
  }

  private static void simulate(int seeds) {
    for (long seed = 0; seed < seeds; seed++) {
      try {
        String story = new World(seed).run();
        assertThat(new World(seed).run()).as("no hidden clock").isEqualTo(story);
      } catch (AssertionError failure) {
        throw new AssertionError("seed " + seed, failure);
      }
    }
  }

  @Test
  @DisplayName("some hundred stories")
  void some() {
    simulate(300);
  }

  @Test
  @Tag("endurance")
  @DisplayName("a hundred thousand stories")
  void many() {
    simulate(100_000);
  }
}
