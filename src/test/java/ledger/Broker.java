package ledger;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import ledger.Entry.Kind;

/**
 * What many verticles depend on. It is away while the file {@code broker} names a {@link Fault}, so
 * all JVMs lose it together.
 */
public final class Broker {

  /** What a client does when the broker goes away. Each begins with an exception. */
  public enum Fault {
    /** Its successor starts at once. */
    THROWS,
    /** As {@link #THROWS}, in its consumer of an address that all clients share. */
    THROWS_IN_CONSUMER,
    START_FAILS,
    START_HANGS,
    STOP_HANGS
  }

  /** What each client serves. */
  public interface Device {
    Future<Void> poll();
  }

  private static final String PREFIX = "client-";
  private static final String ANNOUNCEMENTS = "announcements";

  /** One client in so many records its work, and takes plain requests. */
  static final int SAMPLE = 100;

  private final Vertx vertx;
  private final Ledger ledger;
  private final boolean subscribed = Boolean.getBoolean("ledger.subscribed");
  private final Set<Client> connected = ConcurrentHashMap.newKeySet();
  private volatile Optional<Fault> fault = Optional.empty();
  private volatile boolean ownTexts;
  private final AtomicInteger attempts = new AtomicInteger();

  /** While it is back, it may refuse the clients from this index on, and those beyond a rate. */
  private int admitted;

  private int perSecond;
  private long second;
  private int acceptedInSecond;
  private volatile Promise<Void> back = Promise.promise();

  Broker(Vertx vertx, Ledger ledger) {
    this.vertx = vertx;
    this.ledger = ledger;
    String file = System.getProperty("ledger.directory") + "/broker";
    onState(vertx.fileSystem().readFileBlocking(file).toJsonObject());
    watch(file);
  }

  private void watch(String file) {
    vertx
        .timer(100)
        .compose(due -> vertx.fileSystem().readFile(file))
        .onSuccess(
            state -> {
              onState(state.toJsonObject());
              watch(file);
            });
  }

  private synchronized void onState(JsonObject state) {
    Optional<Fault> next = Optional.ofNullable(state.getString("fault")).map(Fault::valueOf);
    admitted = state.getInteger("admitted", Integer.MAX_VALUE);
    perSecond = state.getInteger("perSecond", Integer.MAX_VALUE);
    if (next.equals(fault)) {
      return;
    }
    fault = next;
    if (next.isEmpty()) {
      back.complete();
      return;
    }
    ownTexts = state.getBoolean("ownTexts");
    back = Promise.promise();
    if (is(Fault.THROWS_IN_CONSUMER)) {
      vertx.eventBus().publish(ANNOUNCEMENTS, "the broker shuts down");
    } else {
      List.copyOf(connected).forEach(Client::disconnect);
    }
  }

  private boolean is(Fault one) {
    return fault.equals(Optional.of(one));
  }

  int connections() {
    return connected.size();
  }

  int attempts() {
    return attempts.get();
  }

  static String nameOf(int index) {
    return PREFIX + index;
  }

  static String addressOf(String name) {
    return "plain." + name;
  }

  private boolean accepts(int index) {
    long now = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    acceptedInSecond = now == second ? acceptedInSecond : 0;
    second = now;
    return !is(Fault.START_FAILS) && index < admitted && acceptedInSecond++ < perSecond;
  }

  /** Fails while the broker is away. */
  Future<Void> call(String caller) {
    return fault.isPresent() ? Future.failedFuture(failure(caller)) : Future.succeededFuture();
  }

  private IllegalStateException failure(String name) {
    return new IllegalStateException((ownTexts ? name : "a client") + " has no broker");
  }

  VerticleBase client(String name) {
    return new Client(name);
  }

  private final class Client extends VerticleBase {
    private final String name;

    Client(String name) {
      this.name = name;
    }

    @Override
    public Future<?> start() {
      Promise<Void> connecting = Promise.promise();
      if (is(Fault.START_HANGS)) {
        back.future().onSuccess(now -> context.runOnContext(turn -> connecting.complete()));
      } else {
        this.vertx.setTimer(5, due -> connecting.complete());
      }
      return connecting.future().compose(now -> connect());
    }

    private Future<?> connect() {
      int index = Integer.parseInt(name.substring(PREFIX.length()));
      attempts.incrementAndGet();
      synchronized (Broker.this) {
        if (!accepts(index)) {
          return Future.failedFuture(failure(name));
        }
        connected.add(this);
      }
      write(Kind.STARTED);
      List<Future<?>> registered = new ArrayList<>();
      registered.add(MeshContext.of(context).serve(Device.class, Future::succeededFuture));
      EventBus bus = this.vertx.eventBus();
      if (index % SAMPLE == 0) {
        this.vertx.setPeriodic(500, timer -> write(Kind.WORKED));
        registered.add(bus.consumer(addressOf(name), poll -> poll.reply(name)).completion());
      }
      if (subscribed) {
        registered.add(bus.localConsumer(ANNOUNCEMENTS, message -> fail()).completion());
      }
      return Future.all(registered);
    }

    void disconnect() {
      context.runOnContext(turn -> fail());
    }

    private void fail() {
      connected.remove(this);
      write(Kind.FAILED);
      throw failure(name);
    }

    @Override
    public Future<?> stop() {
      connected.remove(this);
      write(Kind.STOPPED);
      return is(Fault.STOP_HANGS) ? Promise.promise().future() : Future.succeededFuture();
    }

    private void write(Kind kind) {
      ledger.write(kind, name, 0, MeshContext.of(context).fencingToken(), "");
    }
  }
}
