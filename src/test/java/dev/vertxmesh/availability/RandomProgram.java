package dev.vertxmesh.availability;

import dev.vertxmesh.FreePorts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.internal.ContextInternal;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * A tree of timers, futures, consumers, servers and children, none of which throws. Each step notes
 * what it observes under its path, and draws its choices from that, so timing changes nothing.
 */
final class RandomProgram {

  private static final int DEPTH = 4;
  private static final long HOUR_MS = 3_600_000;
  private static final List<Step> STEPS = List.of(Step.values());

  private enum Step {
    TIMER,
    CANCELLED_TIMER,
    PENDING_TIMER,
    PERIODIC,
    TIMER_FUTURE,
    BLOCKING,
    FOREIGN_FUTURE,
    CONSUMER,
    PAUSED_CONSUMER,
    SERVER,
    CHILD
  }

  private final long seed;
  private final Vertx injected;
  private final HttpClient client;
  private final Map<String, String> observed = new ConcurrentSkipListMap<>();
  private final List<Integer> ports = new CopyOnWriteArrayList<>();

  /** What to look at after the undeployment. */
  private final Map<String, Supplier<Future<?>>> probes = new ConcurrentSkipListMap<>();

  private final List<WeakReference<Node>> verticles = new CopyOnWriteArrayList<>();

  RandomProgram(long seed, Vertx injected, HttpClient client) {
    this.seed = seed;
    this.injected = injected;
    this.client = client;
  }

  VerticleBase verticle() {
    return new Node("");
  }

  /** Call it after the undeployment. */
  Map<String, String> observations() {
    probes.forEach(
        (path, probe) ->
            observed.put(
                path + " afterwards", probe.get().map(Object::toString).otherwise("gone").await()));
    return new TreeMap<>(observed);
  }

  List<WeakReference<Node>> verticles() {
    return verticles;
  }

  /** Each callback refers to its verticle, so whatever retains one shows in {@link #verticles}. */
  final class Node extends VerticleBase {
    private final String root;

    Node(String root) {
      this.root = root;
      verticles.add(new WeakReference<>(this));
    }

    @Override
    public Future<?> start() {
      return steps(root);
    }

    @Override
    public Future<?> stop() {
      return vertx.timer(1).onSuccess(due -> note(root + " stop", ""));
    }

    private Future<?> steps(String path) {
      note(path, "");
      Random random = new Random(new Random(seed * 1_000_003 + path.hashCode()).nextLong());
      List<Future<?>> all = new ArrayList<>();
      for (int left = path.split("/", -1).length > DEPTH ? 0 : 1 + random.nextInt(2);
          left > 0;
          left--) {
        Step step = STEPS.get(random.nextInt(STEPS.size()));
        boolean own = random.nextBoolean();
        String next = path + "/" + left + step + (own ? "" : "(injected)");
        all.add(run(step, next, own ? vertx : injected, random));
      }
      return Future.all(all);
    }

    private Future<?> run(Step step, String path, Vertx used, Random random) {
      Promise<Object> done = Promise.promise();
      Runnable proceed = () -> steps(path).onComplete(done::complete, done::fail);
      long delay = random.nextLong(1, 6);
      switch (step) {
        case TIMER -> used.setTimer(delay, due -> proceed.run());
        case CANCELLED_TIMER -> {
          note(path + " cancelled", used.cancelTimer(used.setTimer(HOUR_MS, due -> proceed.run())));
          proceed.run();
        }
        case PENDING_TIMER -> {
          Promise<Void> never = Promise.promise();
          used.setTimer(HOUR_MS, due -> note(path, never.tryComplete()));
          probes.put(path, stateOf(never.future()));
          proceed.run();
        }
        case PERIODIC ->
            used.setPeriodic(
                delay,
                id -> {
                  note(path + " cancelled", used.cancelTimer(id));
                  proceed.run();
                });
        case TIMER_FUTURE -> used.timer(delay).onSuccess(due -> proceed.run());
        case BLOCKING ->
            used.executeBlocking(() -> note(path + " worker", ""), random.nextBoolean())
                .onSuccess(noted -> proceed.run());
        case FOREIGN_FUTURE -> {
          Future<Void> config = Promise.<Void>promise().future();
          used.setPeriodic(delay, due -> config.isComplete());
          probes.put(path, stateOf(config));
          proceed.run();
        }
        case CONSUMER -> {
          used.eventBus()
              .consumer(path, message -> steps(path).onSuccess(all -> message.reply(path)));
          probes.put(path, request(path));
          return used.eventBus()
              .request(path, "")
              .map(reply -> note(path + " reply", reply.body()));
        }
        case PAUSED_CONSUMER -> consumeWithPauses(path, used, random, proceed);
        case SERVER -> {
          int port = FreePorts.one();
          ports.add(port);
          probes.put(path, get(port));
          return used.createHttpServer()
              .requestHandler(request -> steps(path).onSuccess(all -> request.response().end(path)))
              .listen(port, Echo.HOST)
              .compose(listening -> get(port).get())
              .map(body -> observed.put(path + " response", body.toString()));
        }
        case CHILD -> {
          Future<String> child = used.deployVerticle(new Node(path));
          return random.nextBoolean() ? child.compose(used::undeploy) : child;
        }
      }
      return done.future();
    }

    private void consumeWithPauses(String path, Vertx used, Random random, Runnable proceed) {
      int count = 1 + random.nextInt(8);
      List<Integer> received = new ArrayList<>();
      MessageConsumer<Integer> consumer = used.eventBus().consumer(path);
      consumer.handler(
          message -> {
            received.add(message.body());
            consumer.pause();
            used.setTimer(1, due -> consumer.resume());
            if (received.size() == count) {
              note(path + " received", received);
              proceed.run();
            }
          });
      for (int number = 0; number < count; number++) {
        if (random.nextBoolean()) {
          used.eventBus().send(path, number);
        } else {
          used.eventBus().publish(path, number);
        }
      }
    }

    private boolean note(String key, Object value) {
      ContextInternal current = (ContextInternal) Vertx.currentContext();
      observed.merge(
          key,
          "%s; own context %s, duplicate %s, event loop %s"
              .formatted(
                  value,
                  current.unwrap() == context,
                  current.isDuplicate(),
                  Context.isOnEventLoopThread()),
          String::concat);
      return true;
    }
  }

  private static Supplier<Future<?>> stateOf(Future<?> future) {
    return () -> Future.succeededFuture(future.isComplete());
  }

  private Supplier<Future<?>> request(String address) {
    return () -> injected.eventBus().request(address, "");
  }

  private Supplier<Future<?>> get(int port) {
    return () ->
        client
            .request(HttpMethod.GET, port, Echo.HOST, "/")
            .compose(request -> request.send().compose(HttpClientResponse::body));
  }

  /** Call it once the verticle is undeployed. */
  void releasePorts() {
    ports.forEach(FreePorts::release);
  }
}
