package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Trial.Shed;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An update of two replicas under synthetic traffic. Clients keep their connections, so the new
 * version only gets those that the trial sheds. The routes' popularity follows Zipf's law.
 */
final class SyntheticShop {

  static final long TICK = 250;
  static final long MIN_HEALTHY = 5_000;

  private static final double SHED_SHARE = 0.15;

  /** What becomes of one request. */
  record Response(int status, double millis) {

    static final int DROPPED = 0;
    static final int NEVER = -1;
    static final int UNKNOWN_PATH = -2;
  }

  /** How a version answers a request for a route, at a time since the update began. */
  interface Behaviour {
    Response answer(int route, long time, SplittableRandom random);
  }

  static final Behaviour GOOD =
      (route, time, random) ->
          new Response(200, (1 + route % 20) * Math.exp(random.nextGaussian() / 2));

  /** The outcome of an update; {@code badRequests} are those of the new version. */
  record Outcome(Verdict verdict, long millis, long badRequests) {}

  private final SplittableRandom random;
  private final double[] popularity;
  private final double rate;
  private final Replica[] clients;
  private Accepted accepted = Accepted.NOTHING;
  private long now;
  private long bad;

  private static final class Replica {
    private final String name;
    private final Behaviour behaviour;
    private final Map<Integer, Tally> routes = new HashMap<>();

    Replica(String name, Behaviour behaviour) {
      this.name = name;
      this.behaviour = behaviour;
    }

    Sample sample(long now) {
      List<Route> all = routes.values().stream().map(Tally::route).toList();
      Evidence totals = new Evidence(now, all, List.of(), List.of());
      return new Sample(name, List.of(80), List.of(), Optional.empty(), 0, 0, Optional.of(totals));
    }
  }

  private static final class Tally {
    private final String name;
    private final Map<Long, Long> buckets = new HashMap<>();
    private long requests;
    private long failed;
    private long rejected;
    private long dropped;
    private long overdue;
    private Optional<Route> reported = Optional.empty();

    Tally(int route) {
      this.name = route < 0 ? Evidence.NOT_FOUND : "GET /" + route;
    }

    void count(Response response) {
      reported = Optional.empty();
      if (response.status() == Response.NEVER) {
        overdue++;
        return;
      }
      requests++;
      failed += response.status() >= 500 ? 1 : 0;
      rejected += response.status() / 100 == 4 ? 1 : 0;
      dropped += response.status() == Response.DROPPED ? 1 : 0;
      long micros = (long) (response.millis() * 1_000) + 1;
      long width = Math.max(1, Long.highestOneBit(micros) / 2);
      buckets.merge((micros / width + 1) * width, 1L, Long::sum);
    }

    Route route() {
      reported =
          reported.or(
              () ->
                  Optional.of(
                      new Route(
                          name,
                          requests,
                          failed,
                          rejected,
                          dropped,
                          0,
                          Latencies.of(buckets),
                          overdue)));
      return reported.orElseThrow();
    }
  }

  SyntheticShop(long seed, int routes, double rate, int clients) {
    this.random = new SplittableRandom(seed);
    this.popularity = IntStream.rangeClosed(1, routes).mapToDouble(rank -> 1.0 / rank).toArray();
    Arrays.parallelPrefix(popularity, Double::sum);
    this.rate = rate;
    this.clients = new Replica[clients];
  }

  SyntheticShop accepting(String... names) {
    accepted = new Accepted(List.of(names));
    return this;
  }

  Outcome update(Behaviour before, Behaviour after) {
    List<Replica> old = List.of(new Replica("old-0", before), new Replica("old-1", before));
    List<Replica> fresh = List.of(new Replica("new-0", after));
    reconnect(old, old, 1);
    Trial trial = new Trial(accepted);
    Verdict first = run(trial, old, fresh);
    if (first.result() == Verdict.Result.WORSE) {
      return new Outcome(first, now, bad);
    }
    reconnect(old.subList(0, 1), List.of(old.get(1), fresh.get(0)), 1);
    Verdict second =
        run(trial, old.subList(1, 2), List.of(fresh.get(0), new Replica("new-1", after)));
    return new Outcome(second, now, bad);
  }

  private Verdict run(Trial trial, List<Replica> old, List<Replica> fresh) {
    List<Replica> all = Stream.concat(old.stream(), fresh.stream()).toList();
    for (long begun = now; ; now += TICK) {
      Shed shed = trial.observe(samples(old), samples(fresh), now);
      Optional<Verdict> verdict = trial.verdict(now - begun, MIN_HEALTHY);
      if (verdict.isPresent()) {
        return verdict.get();
      }
      if (shed != Shed.NONE) {
        reconnect(shed == Shed.OLD ? old : fresh, all, SHED_SHARE);
      }
      serve(fresh);
    }
  }

  private List<Sample> samples(List<Replica> replicas) {
    return replicas.stream().map(replica -> replica.sample(now)).toList();
  }

  private void reconnect(List<Replica> from, List<Replica> to, double share) {
    for (Replica leaving : from) {
      int[] connected =
          IntStream.range(0, clients.length)
              .filter(client -> clients[client] == null || clients[client] == leaving)
              .toArray();
      for (int index = 0; index < share * connected.length; index++) {
        clients[connected[index]] = to.get(random.nextInt(to.size()));
      }
    }
  }

  /** Requests arrive as a Poisson process. */
  private void serve(List<Replica> fresh) {
    double gap = 1_000 / rate;
    for (double at = gap * random.nextExponential();
        at < TICK;
        at += gap * random.nextExponential()) {
      Replica replica = clients[random.nextInt(clients.length)];
      double drawn = random.nextDouble(popularity[popularity.length - 1]);
      int route = Math.abs(Arrays.binarySearch(popularity, drawn) + 1);
      Response response = replica.behaviour.answer(route, now + (long) at, random);
      boolean unknown = response.status() == Response.UNKNOWN_PATH;
      replica
          .routes
          .computeIfAbsent(unknown ? -1 : route, Tally::new)
          .count(unknown ? new Response(404, 1) : response);
      bad +=
          fresh.contains(replica) && (response.status() != 200 || response.millis() > 250) ? 1 : 0;
    }
  }
}
