package dev.vertxmesh.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.SyntheticShop.Application;
import dev.vertxmesh.model.verdict.SyntheticShop.Behaviour;
import dev.vertxmesh.model.verdict.SyntheticShop.Link;
import dev.vertxmesh.model.verdict.SyntheticShop.Outcome;
import dev.vertxmesh.model.verdict.SyntheticShop.Response;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * {@code -Dverdict.updates=N} sets how many updates are simulated, and {@code
 * -Dverdict.batched=true} gives the services 4 to 8 replicas instead of 1 to 3.
 */
@Tag("computing")
@DisplayName("updates to an unchanged version")
class FalseAlarmTest {

  private static final int UPDATES = Integer.getInteger("verdict.updates", 1_000);
  private static final boolean BATCHED = Boolean.getBoolean("verdict.batched");

  /** What is special about the clients of a service. */
  private enum Kind {
    INDEPENDENT,
    KEPT_CONNECTIONS,
    POOLS,
    REVERSE_PROXY,
    FAILING_CLIENTS,
    SLOW_CLIENTS,
    SESSIONS,
    CACHES,
    LONG_POLLS,
    RENAMED_FILES;

    static Kind of(long seed) {
      return values()[(int) (seed % values().length)];
    }
  }

  @Test
  @Timeout(3_600)
  @DisplayName(
      "fewer than 1 in 1,000 good versions are rolled back, and at most 1 % for any kind of client")
  void areKept() {
    List<Long> rolledBack =
        LongStream.rangeClosed(1, UPDATES)
            .parallel()
            .filter(seed -> update(seed).isRolledBack())
            .boxed()
            .toList();
    Map<Kind, Long> byKind =
        rolledBack.stream().collect(Collectors.groupingBy(Kind::of, Collectors.counting()));

    System.out.println(rolledBack.size() + " false alarms in " + UPDATES + " updates " + byKind);
    assertThat(1_000L * rolledBack.size()).as("seeds %s", rolledBack).isLessThan(UPDATES);
    assertThat(byKind.values()).allMatch(count -> 100 * count <= UPDATES / Kind.values().length);
  }

  /** Routes, rates and clients are spread evenly by magnitude. Some updates are also watched. */
  static Outcome update(long seed) {
    SplittableRandom setup = new SplittableRandom(seed);
    Kind kind = Kind.of(seed);
    boolean wide = kind == Kind.INDEPENDENT;
    int routes = (int) upTo(wide ? 201 : 21, setup);
    double rate = wide ? upTo(5_000, setup) : 5 * upTo(100, setup);
    int clients = (int) (wide ? upTo(201, setup) : 2 * upTo(100, setup));
    SyntheticShop shop =
        new SyntheticShop(setup.nextLong(), routes, rate, clients)
            .replicas(BATCHED ? setup.nextInt(4, 9) : setup.nextInt(1, 4))
            .watched(setup.nextInt(10) == 0 && !wide ? 120_000 : 0)
            .linked(links(kind, setup));
    if (BATCHED) {
      shop.batched();
    }
    Application version =
        switch (kind) {
          case INDEPENDENT, KEPT_CONNECTIONS, POOLS, REVERSE_PROXY -> troubled(setup);
          case FAILING_CLIENTS -> {
            int[] statuses = {500, 500, 400, 401, Response.DROPPED, Response.UNKNOWN_PATH};
            Response failure = new Response(statuses[setup.nextInt(statuses.length)], 2);
            yield Applications.oddClients(setup.nextInt(4, 21), failure);
          }
          case SLOW_CLIENTS ->
              Applications.oddClients(
                  setup.nextInt(4, 21), new Response(200, 200 * upTo(10, setup)));
          case SESSIONS -> {
            shop.loggingIn();
            yield Applications.sessions();
          }
          case CACHES -> {
            int items = (int) (30 * upTo(100, setup));
            shop.earlierRequests(5 * items);
            yield Applications.lazyCache(items, 100 * upTo(15, setup));
          }
          case LONG_POLLS -> Applications.longPolls(1_000 * upTo(1_000, setup));
          case RENAMED_FILES -> {
            shop.path(0, "/assets/index-BxKq7LpA.js");
            yield SyntheticShop.GOOD;
          }
        };
    return shop.update(version, kind == Kind.RENAMED_FILES ? Applications.without(0) : version);
  }

  /** Unless the kind decides, all clients keep a connection, all connect alike, or they differ. */
  private static IntFunction<Link> links(Kind kind, SplittableRandom setup) {
    Link[] all = Link.values();
    int style = setup.nextInt(3);
    int first = setup.nextInt(all.length);
    return client ->
        switch (kind) {
          case INDEPENDENT -> Link.MULTIPLEXED;
          case KEPT_CONNECTIONS -> Link.KEPT;
          case POOLS -> client < 4 ? Link.POOL : Link.KEPT;
          case REVERSE_PROXY -> Link.PROXY;
          default -> style == 0 ? Link.KEPT : all[(first + (style - 1) * client) % all.length];
        };
  }

  private static double upTo(int most, SplittableRandom random) {
    return Math.pow(most, random.nextDouble());
  }

  /** Errors, rejections, a scanner, a slow tail and an outage are each in half of the services. */
  private static Behaviour troubled(SplittableRandom setup) {
    double failing = sometimes(0.5, setup);
    double rejecting = sometimes(0.5, setup);
    double scanning = sometimes(0.3, setup);
    double stalling = sometimes(0.3, setup);
    long outage = setup.nextBoolean() ? setup.nextLong(10_000) : Long.MAX_VALUE;
    long length = setup.nextLong(500, 20_000);
    Response during = setup.nextBoolean() ? new Response(503, 1) : new Response(200, 2_000);
    return (route, time, random) -> {
      if (random.nextDouble() < scanning) {
        return new Response(Response.UNKNOWN_PATH, 1);
      }
      if (time >= outage && time - outage < length) {
        return during;
      }
      double millis = SyntheticShop.GOOD.answer(route, time, random).millis();
      int status =
          random.nextDouble() < failing ? 500 : random.nextDouble() < rejecting ? 400 : 200;
      return new Response(status, random.nextDouble() < stalling ? 100 * millis : millis);
    };
  }

  private static double sometimes(double most, SplittableRandom setup) {
    return setup.nextBoolean() ? setup.nextDouble(most) : 0;
  }
}
