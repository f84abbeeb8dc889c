package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Trial.Shed;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Shedding;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * An update under simulated clients, with the real {@link Recorder}, {@link Shedding} and {@link
 * Trial}. A new connection reaches a random replica, as on a shared port. Times are milliseconds.
 */
final class SyntheticShop {

  static final long TICK = 250;
  static final long MIN_HEALTHY = 5_000;

  /** The route that a client requests after a 401, if it logs in. */
  static final int LOGIN = -1;

  /** How a client connects. */
  enum Link {
    /** All requests share one connection, as with HTTP/2. */
    MULTIPLEXED,
    /** It keeps one connection, and waits for each response. */
    KEPT,
    /** Each request has a new connection. */
    FRESH,
    /** It begins with 100 idle connections, and prefers the one that it used last. */
    POOL,
    /** It shares a reverse proxy that keeps four idle connections. */
    PROXY
  }

  /** What becomes of one request; {@code blocks} if it holds the event loop meanwhile. */
  record Response(int status, double millis, boolean blocks) {

    static final int DROPPED = 0;
    static final int NEVER = -1;
    static final int UNKNOWN_PATH = -2;

    Response(int status, double millis) {
      this(status, millis, false);
    }
  }

  /** A request as a replica sees it, at a {@code time} since the update began. */
  record Request(int client, int route, long time, Replica replica, SplittableRandom random) {

    long age() {
      return time - replica.started;
    }
  }

  interface Application {
    Response answer(Request request);
  }

  /** An application that treats all clients alike, and has no state. */
  interface Behaviour extends Application {
    Response answer(int route, long time, SplittableRandom random);

    @Override
    default Response answer(Request request) {
      return answer(request.route(), request.time(), request.random());
    }
  }

  static final Behaviour GOOD =
      (route, time, random) ->
          new Response(200, (1 + route % 20) * Math.exp(random.nextGaussian() / 2));

  /** The outcome of an update; {@code badRequests} are those of the new version. */
  record Outcome(Verdict verdict, long millis, long badRequests) {

    boolean isRolledBack() {
      return verdict.result() == Verdict.Result.WORSE;
    }
  }

  private record Event(double time, Runnable action) {}

  private final SplittableRandom random;
  private final Queue<Event> events =
      new PriorityQueue<>((first, second) -> Double.compare(first.time, second.time));
  private final List<Replica> old = new ArrayList<>();
  private final List<Replica> fresh = new ArrayList<>();
  private final Deque<Connection> proxy = new ArrayDeque<>();
  private final double rate;
  private final int clients;
  private final String[] paths;
  private double[] popularity;
  private IntFunction<Link> links = client -> Link.MULTIPLEXED;
  private Accepted accepted = Accepted.NOTHING;
  private Optional<Long> warmUp = Optional.empty();
  private int replicas = 2;
  private int earlierRequests = 300;
  private double timeout = 60_000;
  private long watch;
  private boolean logsIn;
  private boolean batched;
  private int launched;
  private double now;
  private long bad;

  final class Replica {
    final BitSet cache = new BitSet();
    private final String name = "replica-" + launched++;
    private final long started = (long) now;
    private final Recorder recorder = new Recorder(() -> (long) (now * 1e6));
    private final Shedding shedding = new Shedding(() -> (long) (now * 1e6));
    private final Application application;
    private Evidence holds = Evidence.NONE;
    private double heldUntil = now;
    private boolean stopped;

    private Replica(Application application) {
      this.application = application;
    }

    private Sample sample(double shed) {
      shedding.shed(shed);
      Evidence totals =
          holds.holds().isEmpty() ? recorder.evidence() : recorder.evidence().plus(holds);
      return new Sample(name, List.of(80), List.of(), Optional.empty(), 0, 0, Optional.of(totals));
    }

    private void onLoop(Runnable task) {
      if (now < heldUntil) {
        events.add(new Event(heldUntil, () -> onLoop(task)));
      } else {
        task.run();
      }
    }

    private void hold(long millis) {
      heldUntil = now + millis;
      List<Hold> hold = List.of(new Hold("Shop.search(Shop.java:9)", 1, millis, millis));
      after((double) millis, () -> holds = holds.plus(new Evidence(0, List.of(), List.of(), hold)));
    }
  }

  private final class Connection {
    private final Replica replica;
    private final KeptAlive keptAlive;
    private boolean closed;

    Connection() {
      int chosen = random.nextInt(old.size() + fresh.size());
      replica = chosen < old.size() ? old.get(chosen) : fresh.get(chosen - old.size());
      keptAlive = replica.shedding.add();
    }

    void close() {
      closed = true;
      keptAlive.remove();
    }
  }

  private final class Client {
    private final int number;
    private final Link link;
    private final Deque<Connection> idle;

    Client(int number) {
      this.number = number;
      this.link = links.apply(number);
      this.idle = link == Link.PROXY ? proxy : new ArrayDeque<>();
      while (link == Link.POOL && idle.size() < 100) {
        idle.push(new Connection());
      }
    }

    void pause() {
      double share = link == Link.KEPT ? random.nextDouble(2) : random.nextExponential();
      after(share * 1_000 * clients / rate, this::visit);
    }

    private void visit() {
      double drawn = random.nextDouble(popularity[popularity.length - 1]);
      int route = Math.abs(Arrays.binarySearch(popularity, drawn) + 1);
      IntConsumer done = link == Link.KEPT ? status -> pause() : status -> {};
      IntConsumer loggedIn = number % 2 == 0 ? status -> send(route, done) : done;
      send(
          route,
          status -> {
            if (status == 401 && logsIn) {
              send(LOGIN, loggedIn);
            } else {
              done.accept(status);
            }
          });
      if (link != Link.KEPT) {
        pause();
      }
    }

    private void send(int route, IntConsumer done) {
      while (!idle.isEmpty() && (idle.peek().closed || idle.peek().replica.stopped)) {
        idle.pop();
      }
      Connection connection = idle.isEmpty() ? new Connection() : idle.pop();
      if (link == Link.MULTIPLEXED && !connection.keptAlive.isShed()) {
        idle.push(connection);
      }
      double sent = now;
      connection.replica.onLoop(() -> serve(connection, route, sent, done));
    }

    private void serve(Connection connection, int route, double sent, IntConsumer done) {
      Replica replica = connection.replica;
      Response response =
          replica.application.answer(new Request(number, route, (long) now, replica, random));
      boolean unknown = response.status() == Response.UNKNOWN_PATH;
      String path = route == LOGIN ? "/login" : paths[route];
      Call call = replica.recorder.request("GET", path, connection.keptAlive);
      if (!unknown) {
        call.routed(null, path, true);
      }
      if (response.blocks()) {
        replica.hold((long) response.millis());
      }
      int status = unknown ? 404 : response.status();
      Runnable respond =
          () -> {
            if (status > 0) {
              call.responded(status);
              release(connection);
            } else {
              call.dropped();
              connection.close();
            }
            bad += fresh.contains(replica) && (status != 200 || now - sent > 250) ? 1 : 0;
            done.accept(status);
          };
      after(status == Response.NEVER ? timeout : response.millis(), () -> replica.onLoop(respond));
    }

    private void release(Connection connection) {
      if (link == Link.MULTIPLEXED) {
        return;
      }
      if (connection.keptAlive.isShed()
          || link == Link.FRESH
          || (link == Link.PROXY && idle.size() >= 4)) {
        connection.close();
      } else {
        idle.push(connection);
      }
    }
  }

  /** The popularity of the routes follows Zipf's law. */
  SyntheticShop(long seed, int routes, double rate, int clients) {
    this.random = new SplittableRandom(seed);
    this.paths = IntStream.range(0, routes).mapToObj(route -> "/" + route).toArray(String[]::new);
    this.rate = rate;
    this.clients = clients;
    weighted(IntStream.rangeClosed(1, routes).mapToDouble(rank -> 1.0 / rank).toArray());
  }

  SyntheticShop weighted(double... weights) {
    popularity = weights.clone();
    for (int route = 1; route < popularity.length; route++) {
      popularity[route] += popularity[route - 1];
    }
    return this;
  }

  SyntheticShop accepting(String... names) {
    accepted = new Accepted(List.of(names));
    return this;
  }

  SyntheticShop linked(IntFunction<Link> byClient) {
    links = byClient;
    return this;
  }

  SyntheticShop replicas(int count) {
    replicas = count;
    return this;
  }

  SyntheticShop path(int route, String path) {
    paths[route] = path;
    return this;
  }

  /** Sets about how many requests each old replica has served when the update begins. */
  SyntheticShop earlierRequests(int count) {
    earlierRequests = count;
    return this;
  }

  SyntheticShop timeout(long millis) {
    timeout = millis;
    return this;
  }

  SyntheticShop warmUp(long millis) {
    warmUp = Optional.of(millis);
    return this;
  }

  /** A proven version replaces a quarter of the replicas at a time. */
  SyntheticShop batched() {
    batched = true;
    return this;
  }

  SyntheticShop watched(long millis) {
    watch = millis;
    return this;
  }

  /** Clients log in after a 401, and every other one then repeats its request. */
  SyntheticShop loggingIn() {
    logsIn = true;
    return this;
  }

  Outcome update(Application before, Application after) {
    now = -1_000.0 * replicas * earlierRequests / rate;
    IntStream.range(0, replicas).forEach(rank -> old.add(new Replica(before)));
    IntStream.range(0, clients).forEach(number -> new Client(number).pause());
    runUntil(0);
    Trial trial = new Trial(accepted, warmUp);
    Verdict verdict;
    do {
      int batch = batched && trial.isProven() ? Math.min(old.size(), (replicas + 3) / 4) : 1;
      IntStream.range(0, batch).forEach(each -> fresh.add(new Replica(after)));
      verdict = judge(trial, MIN_HEALTHY);
      IntStream.range(0, batch).forEach(each -> old.remove(0).stopped = true);
    } while (!old.isEmpty() && verdict.result() != Verdict.Result.WORSE);
    if (verdict.result() != Verdict.Result.WORSE) {
      verdict = watch(before, trial.reference()).orElse(verdict);
    }
    long decided = (long) now;
    finishOpenRequests();
    return new Outcome(verdict, decided, bad);
  }

  private void finishOpenRequests() {
    for (Event open : List.copyOf(events)) {
      now = open.time();
      open.action().run();
    }
  }

  private Verdict judge(Trial trial, long minimum) {
    Shed shed = Shed.NONE;
    for (long begun = (long) now; ; runUntil(now + TICK)) {
      shed = trial.observe(samples(old, shed.old()), samples(fresh, shed.fresh()), (long) now);
      long elapsed = (long) now - begun;
      Optional<Verdict> verdict =
          batched ? trial.earlyVerdict(elapsed, minimum) : trial.verdict(elapsed, minimum);
      if (verdict.isPresent()) {
        return verdict.get();
      }
    }
  }

  /** The verdict of a control that does better. */
  private Optional<Verdict> watch(Application before, Evidence reference) {
    Regression regression = new Regression(accepted, Optional.of(reference));
    for (double end = now + watch; now < end; runUntil(now + 1_000)) {
      if (regression.observe(samples(fresh, 0)).isPresent()) {
        old.add(new Replica(before));
        Verdict verdict = judge(new Trial(accepted, Optional.of(0L)), 15_000);
        if (verdict.result() == Verdict.Result.WORSE) {
          return Optional.of(verdict);
        }
        old.remove(0).stopped = true;
        regression = new Regression(accepted, Optional.of(reference));
        runUntil(now + 30_000);
      }
    }
    return Optional.empty();
  }

  private static List<Sample> samples(List<Replica> side, double shed) {
    return side.stream().map(replica -> replica.sample(shed)).toList();
  }

  private void after(double millis, Runnable action) {
    events.add(new Event(now + millis, action));
  }

  private void runUntil(double time) {
    while (!events.isEmpty() && events.peek().time() <= time) {
      Event next = events.remove();
      now = next.time();
      next.action().run();
    }
    now = time;
  }
}
