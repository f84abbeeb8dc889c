package ledger;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.serviceproxy.ServiceException;
import io.vertx.serviceproxy.ServiceProxyBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import ledger.Entry.Kind;
import ledger.service.TillService;

/**
 * A data member without the vertx-mesh jar, which sends 200 messages a second to {@link Tills},
 * without retries. The ledger has each id when it is sent, and with its outcome.
 */
public final class TillClient extends VerticleBase {

  /** The subject of the entries that note a message before it is sent. */
  public static final String SENT = "sent";

  /** Their number has no divisor in common with that of the ways, so each gets all of them. */
  public static final List<String> ADDRESSES =
      List.of("billing", "feeds", "feeds-0", "feeds-1", "feeds-2", "pump", "valve");

  /** The number of further keys. With any, the singleton gets three quarters of the messages. */
  static final int METERS = Integer.getInteger("ledger.meters", 0);

  static final String METER = "meter-";
  static final int FEEDS = 3;
  static final String SERVICE = ".service";

  private final Ledger ledger;
  private final Set<Future<?>> open = new HashSet<>();
  private long timer;
  private int count;

  private enum Way {
    REQUEST,
    SEND,
    PROXY,
    PROXY_FAILURE
  }

  private TillClient(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Sends between the commands {@code load} and {@code unload}. */
  public static void main(String[] arguments) throws IOException {
    if (ClassLoader.getSystemResource("dev/vertxmesh/Mesh.class") != null) {
      throw new IllegalStateException("vertx-mesh is on the class path");
    }
    Ledger ledger = new Ledger();
    Vertx vertx = PlainVertx.join();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    String load = "";
    for (String command = input.readLine(); command != null; command = input.readLine()) {
      if (command.equals("load")) {
        load = vertx.deployVerticle(new TillClient(ledger)).await();
      } else {
        vertx.undeploy(load).await();
      }
      ledger.write(Kind.DONE, command, "");
    }
    Runtime.getRuntime().halt(0);
  }

  @Override
  public Future<?> start() {
    timer = vertx.setPeriodic(5, tick -> sendNext());
    return Future.succeededFuture();
  }

  private void sendNext() {
    int round = METERS > 0 ? count / 8 : count;
    if (METERS == 0 || count % 8 == 0) {
      sendNext(ADDRESSES.get(round % ADDRESSES.size()), Way.values()[round % Way.values().length]);
    } else {
      String address = count % 8 == 1 ? METER + round * 37 % METERS : "billing";
      sendNext(address, round % 2 == 0 ? Way.REQUEST : Way.SEND);
    }
  }

  private void sendNext(String address, Way way) {
    String id = address + "/" + way + "/" + count++;
    ledger.write(Kind.DONE, SENT, id);
    Future<String> outcome = send(address, way, id);
    open.add(outcome);
    outcome
        .onSuccess(answer -> ledger.write(Kind.ANSWERED, id, answer))
        .onFailure(cause -> ledger.write(Kind.FAILED, id, cause.toString()))
        .onComplete(done -> open.remove(outcome));
  }

  /** Each way yields the id. A {@code send} does so once it is written. */
  private Future<String> send(String address, Way way, String id) {
    return switch (way) {
      case REQUEST -> vertx.eventBus().<String>request(address, id).map(Message::body);
      case SEND -> vertx.eventBus().sender(address).write(id).map(id);
      case PROXY -> proxy(address).book(id);
      case PROXY_FAILURE -> proxy(address).refuse(id).map("no failure").recover(TillClient::idOf);
    };
  }

  private TillService proxy(String address) {
    return new ServiceProxyBuilder(vertx).setAddress(address + SERVICE).build(TillService.class);
  }

  private static Future<String> idOf(Throwable failure) {
    return failure instanceof ServiceException refusal && refusal.failureCode() == 409
        ? Future.succeededFuture(refusal.getDebugInfo().getString("id"))
        : Future.failedFuture(failure);
  }

  /** Waits for the outcome of every message. */
  @Override
  public Future<?> stop() {
    vertx.cancelTimer(timer);
    return Future.join(List.copyOf(open)).otherwiseEmpty();
  }
}
