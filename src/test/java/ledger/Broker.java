package ledger;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

  private static final String ANNOUNCEMENTS = "announcements";

  /** One client in so many records its work. */
  private static final int SAMPLE = 100;

  private final Vertx vertx;
  private final Ledger ledger;
  private final boolean subscribed = Boolean.getBoolean("ledger.subscribed");
  private final Set<Client> connected = ConcurrentHashMap.newKeySet();
  private volatile Optional<Fault> fault = Optional.empty();
  private volatile boolean ownTexts;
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
      synchronized (Broker.this) {
        if (is(Fault.START_FAILS)) {
          return Future.failedFuture(failure(name));
        }
        connected.add(this);
      }
      write(Kind.STARTED);
      if (name.hashCode() % SAMPLE == 0) {
        this.vertx.setPeriodic(500, timer -> write(Kind.WORKED));
      }
      return subscribed
          ? this.vertx.eventBus().localConsumer(ANNOUNCEMENTS, message -> fail()).completion()
          : Future.succeededFuture();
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
