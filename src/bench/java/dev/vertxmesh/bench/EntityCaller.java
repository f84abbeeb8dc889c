package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Calls the entities of vertx-mesh or of Pekko for the benchmarks, and counts those that are active
 * in its JVM. Commands and replies must arrive on one thread at a time.
 */
final class EntityCaller {

  /** Runs a {@link ClosedLoop} over the first {@code ids} ids, or over new ones if that is 0. */
  static final String CALL = "call";

  /** Calls each of the first {@code ids} ids once. */
  static final String FILL = "fill";

  /** Calls the first {@code ids} ids in turn until {@link #UNLOAD}, which answers the counts. */
  static final String LOAD = "load";

  static final String UNLOAD = "unload";

  /** Answers {@code bytes} after a full garbage collection, and {@code active}. */
  static final String HEAP = "heap";

  /** The entities that have started in this JVM, and not stopped. */
  static final AtomicLong ACTIVE = new AtomicLong();

  static final int IN_FLIGHT = 256;

  private final Function<JsonObject, BiFunction<String, String, Future<?>>> interfaces;
  private long newIds;
  private long sent;
  private long failed;
  private long longest;
  private boolean loading;
  private Future<?> load;

  /** For the arguments of a command, {@code interfaces} gives the call of an id with a text. */
  EntityCaller(Function<JsonObject, BiFunction<String, String, Future<?>>> interfaces) {
    this.interfaces = interfaces;
  }

  Future<JsonObject> execute(String command, JsonObject args) {
    var through = interfaces.apply(args);
    String text = "x".repeat(args.getInteger("characters", AskRole.TEXT.length()));
    long ids = args.getLong("ids", 0L);
    Function<String, Future<?>> call = id -> through.apply(id, text);
    return switch (command) {
      case CALL ->
          new ClosedLoop(args)
              .run(() -> call.apply(ids == 0 ? "new-" + newIds++ : "id-" + sent++ % ids));
      case FILL -> {
        sent = args.getLong("first");
        yield lanes(IN_FLIGHT, done -> fill(call, ids, done)).map(Application.NOTHING);
      }
      case LOAD -> {
        sent = 0;
        loading = true;
        load = lanes(args.getInteger("inFlight"), done -> load(call, ids, done));
        yield Future.succeededFuture(Application.NOTHING);
      }
      case UNLOAD -> {
        loading = false;
        yield load.map(done -> JsonObject.of("sent", sent, "failed", failed, "longest", longest));
      }
      case HEAP -> Future.succeededFuture(JsonObject.of("bytes", heap(), "active", ACTIVE.get()));
      default -> Future.failedFuture("unknown command " + command);
    };
  }

  static long heap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private static Future<?> lanes(int count, Handler<Promise<Void>> lane) {
    return Future.all(IntStream.range(0, count).mapToObj(one -> Future.future(lane)).toList());
  }

  private void fill(Function<String, Future<?>> call, long ids, Promise<Void> done) {
    if (sent == ids) {
      done.complete();
    } else {
      call.apply("id-" + sent++).onComplete(reply -> fill(call, ids, done), done::fail);
    }
  }

  private void load(Function<String, Future<?>> call, long ids, Promise<Void> done) {
    long begin = System.nanoTime();
    call.apply("id-" + sent++ % ids)
        .onComplete(
            reply -> {
              longest = Math.max(longest, System.nanoTime() - begin);
              if (reply.failed() && failed++ == 0) {
                reply.cause().printStackTrace();
              }
              if (loading) {
                load(call, ids, done);
              } else {
                done.complete();
              }
            });
  }
}
