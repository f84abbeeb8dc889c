package dev.vertxmesh.availability;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.Threading;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/**
 * A JVM of {@link OverloadIT}. It answers each line of its input with its counts since the last.
 */
public final class OverloadedJvm {

  static final String ANSWER = "counts ";

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration FLOOD = Duration.ofSeconds(20);

  /** How much longer than its timeout a caller waits for the report of another JVM. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private static final Map<String, Long> COUNTS = new ConcurrentHashMap<>();

  private final Vertx vertx;
  private final Mesh mesh;
  private final Set<Future<?>> open = ConcurrentHashMap.newKeySet();

  public interface Work {
    /** All JVMs are on one machine, so they can compare {@code deadline} with their clocks. */
    Future<String> run(long deadline, int millis, String body, int replyBytes);
  }

  private static final class Worker implements Deployable, Work {
    @Override
    public Future<?> deploy(Context context) {
      count("starts");
      return MeshContext.of(context).serve(Work.class, this);
    }

    @Override
    public Future<String> run(long deadline, int millis, String body, int replyBytes) {
      count("begun of " + millis + " ms");
      if (System.currentTimeMillis() > deadline + GRACE.toMillis()) {
        count("begun for nobody");
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
      return Future.succeededFuture("r".repeat(replyBytes));
    }
  }

  private OverloadedJvm(Vertx vertx) {
    this.vertx = vertx;
    this.mesh = Mesh.create(vertx);
  }

  /** The arguments are the cluster's name, the port of this JVM, and that of the first. */
  public static void main(String[] arguments) throws IOException {
    int port = Integer.parseInt(arguments[1]);
    OverloadedJvm jvm =
        new OverloadedJvm(
            OwnVertx.join(OwnVertx.config(arguments[0], port, Integer.parseInt(arguments[2]))));
    new Thread(OverloadedJvm::sampleHeap).start();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        jvm.execute(line.split(" ", -1));
        JsonObject counts = new JsonObject();
        COUNTS.keySet().forEach(name -> counts.put(name, COUNTS.remove(name)));
        System.out.println(ANSWER + counts);
      }
    } catch (RuntimeException failure) {
      LoggerFactory.getLogger(OverloadedJvm.class).error("a command has failed", failure);
    }
    Runtime.getRuntime().halt(0);
  }

  private void execute(String[] command) {
    switch (command[0]) {
      case "serve" -> {
        mesh.singleton(ActorSpec.of("flooded", Worker::new).threading(Threading.WORKER)).await();
        mesh.singleton("idle", Worker::new).await();
      }
      case "call" -> {
        Duration patience = Duration.ofSeconds(30);
        call("flooded", patience, 0, "", 0).await();
        String body = "b".repeat(10_000);
        call("idle", patience, 0, body, 10_000).await();
        vertx.setPeriodic(100, tick -> tally("idle", call("idle", patience, 0, body, 10_000)));
      }
      case "flood" ->
          flood(
              Integer.parseInt(command[1]),
              Integer.parseInt(command[2]),
              Integer.parseInt(command[3]));
      default -> awaitOpenCalls();
    }
  }

  /** Sends ten calls in the time that one takes, and a last one a timeout after the flood. */
  private void flood(int bodyBytes, int replyBytes, int millis) {
    String body = "b".repeat(bodyBytes);
    long end = System.nanoTime() + FLOOD.toNanos();
    long pause = TimeUnit.MILLISECONDS.toNanos(millis) / 10;
    for (long due = System.nanoTime(); due - end < 0; due += pause) {
      LockSupport.parkNanos(due - System.nanoTime());
      // What was due during a freeze is left out.
      due = Math.max(due, System.nanoTime() - GRACE.toNanos() / 10);
      tally("flood", call("flooded", TIMEOUT, millis, body, replyBytes));
    }
    vertx.timer(TIMEOUT.toMillis()).await();
    tally("afterwards", call("flooded", TIMEOUT, millis, body, replyBytes));
    awaitOpenCalls();
  }

  private Future<?> call(String name, Duration timeout, int millis, String body, int replyBytes) {
    return mesh.proxy(name, Work.class, new DeliveryOptions().setSendTimeout(timeout.toMillis()))
        .run(System.currentTimeMillis() + timeout.toMillis(), millis, body, replyBytes)
        .map(String::length);
  }

  private void tally(String load, Future<?> call) {
    Future<?> counted =
        call.map("succeeded")
            .otherwise(
                cause -> cause instanceof MeshException known ? "" + known.kind() : "" + cause)
            .andThen(outcome -> count(load + " " + outcome.result()));
    open.add(counted);
    counted.onComplete(done -> open.remove(counted));
  }

  private void awaitOpenCalls() {
    Set.copyOf(open).forEach(call -> call.await());
  }

  private static void count(String event) {
    COUNTS.merge(event, 1L, Long::sum);
  }

  private static void sampleHeap() {
    while (true) {
      System.gc();
      long live =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .map(MemoryPoolMXBean::getCollectionUsage)
              .mapToLong(usage -> usage.getUsed())
              .sum();
      COUNTS.merge("heap MB", live >> 20, Math::max);
      LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
    }
  }
}
