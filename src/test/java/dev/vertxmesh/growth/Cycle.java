package dev.vertxmesh.growth;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.model.Restart;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.micrometer.Label;
import io.vertx.micrometer.MicrometerMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsOptions;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Something that happens to an application again and again, and must leave nothing behind. */
public enum Cycle {
  FAILED_START {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      return failStarts(mesh, name, own -> Future.failedFuture("the database is down"));
    }
  },

  FAILED_START_OF_A_CHILD {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      Deployable child = context -> Future.failedFuture("the database is down");
      return failStarts(
          mesh,
          name,
          own -> Future.join(own.deployVerticle(child), mesh.vertx().deployVerticle(child)));
    }
  },

  RESTART {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      return restarts(mesh.singleton(name, Shop::new).await());
    }
  },

  RESTART_OF_A_DEPLOYED_VERTICLE {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      mesh.deployVerticle(Shop::new).await();
      return restarts(mesh.findActors(Shop.class.getSimpleName()).await());
    }
  },

  REMOVED_KEY {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      AtomicInteger first = new AtomicInteger();
      KeyedMesh devices =
          mesh.perKey(
                  name,
                  () -> Future.succeededFuture(keysFrom(first.get())),
                  new KeyOptions(),
                  key -> new Shop())
              .await();
      devices.running().await();
      return each(
          () -> {
            String added = "k" + (first.incrementAndGet() + KEYS - 1);
            devices.refresh().await();
            assertThat(devices.proxy(Orders.class, added).place(1).await()).isOne();
          });
    }
  },

  WITHDRAWN_NAME {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      AtomicInteger names = new AtomicInteger();
      return each(
          () -> {
            String next = name + "-" + names.incrementAndGet();
            Future<?> used =
                switch (names.get() % 3) {
                  case 0 -> mesh.supervise(next, Echo::new).compose(Echo::ask);
                  case 1 -> mesh.singleton(next, Echo::new).compose(Echo::ask);
                  default -> daily(mesh, next).compose(ScheduledJob::trigger);
                };
            used.compose(done -> mesh.withdraw(next)).await();
          });
    }
  },

  RUN {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      ScheduledJob job = daily(mesh, name).await();
      return each(() -> job.trigger().await());
    }
  },

  FAILED_CALL {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      Orders orders = mesh.singleton(name, Shop::new).await().proxy(Orders.class);
      AtomicInteger amount = new AtomicInteger();
      return each(
          () ->
              assertThatThrownBy(() -> orders.place(amount.decrementAndGet()).await())
                  .hasMessageContaining("is no amount"));
    }
  },

  SUBSCRIBER {
    @Override
    public IntConsumer prepare(Mesh mesh, String name) {
      ActorMesh shop = mesh.singleton(name, Shop::new).await();
      shop.running().await();
      return each(() -> shop.subscribe(event -> {}).await().cancel().await());
    }
  };

  /** The names of the classes that are loaded meanwhile make these grow. */
  public static final String TEXTS = "\\[B|java.lang.String";

  /**
   * A voter remembers each JVM that has left, with its last reply, for a day. Its roster names the
   * last 32.
   */
  static final String DEPARTED_VOTERS =
      "dev.vertxmesh.runtime.quorum.(Peer|Heartbeat|Voter|Roster.Fact)";

  /** The objects of the last 1,000 stops, which an agent keeps to refuse a start that is late. */
  private static final String STOPS =
      "|\\[I|java.lang.Long|java.time.Duration|java.util.Optional|.*Ranks";

  /** Those of the last 1,000 deleted meshes and jobs, which an old copy must not bring back. */
  private static final String TOMBSTONES =
      "|.*(StoredMesh|FencedEntry)|java.util.(TreeMap|LinkedHashMap).Entry|.*ConcurrentHashMap.Node";

  private static final int KEYS = 3;
  private static final Duration AT_ONCE = Duration.ofMillis(1);

  /** A controller keeps the time of each restart for so long. */
  private static final Duration WINDOW = Duration.ofMillis(20);

  /** Declares what the cycle needs, and returns what repeats it a number of times. Both block. */
  public abstract IntConsumer prepare(Mesh mesh, String name);

  /** Matches the classes that grow up to a limit that no setting lowers. */
  public String keptClasses() {
    return switch (this) {
      case RESTART, REMOVED_KEY -> TEXTS + STOPS;
      case WITHDRAWN_NAME -> TEXTS + STOPS + TOMBSTONES;
      default -> TEXTS;
    };
  }

  /** Lowers the limits of what is kept on purpose, so that a few cycles reach them. */
  public static MeshOptions smallLimits() {
    return new MeshOptions()
        .set("mesh.ended.retention", "100ms")
        .set("mesh.evidence.max", "5")
        .set("mesh.notice.log-limit", "5");
  }

  /** Begins a Vert.x that has meters for each address of its event bus. */
  public static VertxBuilder measuredIn(MeterRegistry registry, VertxOptions options) {
    options.setMetricsOptions(
        new MicrometerMetricsOptions()
            .setEnabled(true)
            .setRegistryName(UUID.randomUUID().toString())
            .addLabels(Label.EB_ADDRESS));
    return Vertx.builder().with(options).withMetrics(new MicrometerMetricsFactory(registry));
  }

  /** Offers verticles that move between the JVMs, and returns once each has answered. */
  public static ActorMesh offerFeeds(Mesh mesh) {
    ActorMesh feeds = mesh.spread("feeds", 2, Echo::new).await();
    Future.all(feeds.ask(0, "hello", String.class), feeds.ask(1, "hello", String.class)).await();
    return feeds;
  }

  private static IntConsumer each(Runnable cycle) {
    return times -> IntStream.range(0, times).forEach(time -> cycle.run());
  }

  private static IntConsumer failStarts(Mesh mesh, String name, Function<Vertx, Future<?>> fail) {
    AtomicBoolean failing = new AtomicBoolean();
    Semaphore failures = new Semaphore(0);
    class Fragile extends VerticleBase {
      @Override
      public Future<?> start() {
        return failing.get()
            ? fail.apply(vertx).onFailure(cause -> failures.release())
            : Future.succeededFuture();
      }
    }
    Restart policy =
        Restart.onFailure().atMost(Integer.MAX_VALUE, WINDOW).backoff(AT_ONCE, AT_ONCE);
    ActorMesh fragile = mesh.singleton(ActorSpec.of(name, Fragile::new).restart(policy)).await();
    fragile.running().await();
    return times -> {
      failures.drainPermits();
      failing.set(true);
      fragile.restart("a test");
      failures.acquireUninterruptibly(times);
      failing.set(false);
      fragile.running().await();
    };
  }

  private static IntConsumer restarts(ActorMesh shop) {
    Orders orders = shop.proxy(Orders.class);
    shop.running().await();
    return each(() -> shop.restart("a test").compose(restarted -> orders.place(1)).await());
  }

  private static Map<String, JsonObject> keysFrom(int first) {
    return IntStream.range(first, first + KEYS)
        .boxed()
        .collect(toMap(number -> "k" + number, number -> JsonObject.of()));
  }

  private static Future<ScheduledJob> daily(Mesh mesh, String name) {
    return mesh.schedule(name, Duration.ofDays(1), run -> Future.succeededFuture());
  }

  /** The typed calls of the cycles. */
  public interface Orders {
    Future<Integer> place(int amount);
  }

  private static final class Shop extends VerticleBase implements Orders {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Orders.class, this);
    }

    @Override
    public Future<Integer> place(int amount) {
      return amount > 0
          ? Future.succeededFuture(amount)
          : Future.failedFuture(new IllegalStateException(amount + " is no amount"));
    }
  }

  /** Has no typed calls, whose timers outlive their name by a minute. */
  private static final class Echo extends VerticleBase {
    static Future<String> ask(ActorMesh echo) {
      return echo.ask(0, "hello", String.class);
    }

    @Override
    public Future<?> start() {
      String inbox = MeshContext.of(context).inbox();
      return vertx.eventBus().consumer(inbox, asked -> asked.reply(asked.body())).completion();
    }
  }
}
