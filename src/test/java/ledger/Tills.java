package ledger;

import dev.vertxmesh.JobRun;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.serviceproxy.ServiceBinder;
import io.vertx.serviceproxy.ServiceException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ledger.Entry.Kind;
import ledger.service.TillService;

/**
 * Serves the addresses of {@link TillClient} with a singleton, spread verticles and keys. A line of
 * its input names the {@link Fault} of the verticles that start from then on, or is the duration of
 * their start in milliseconds. With {@link TillClient#METERS}, it also runs those keys and a job,
 * and its consumers pause for each message.
 */
public final class Tills {

  /** What goes wrong in start(), until the next command. */
  public enum Fault {
    NONE,
    FAILS,
    HANGS,
    LACKS_ADDRESS
  }

  private final Ledger ledger;
  private volatile Fault fault = Fault.NONE;
  private volatile long startMillis = TillClient.METERS > 0 ? 0 : 300;
  private volatile Promise<Void> cured = Promise.promise();

  private Tills(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Runs until its input is closed. */
  public static void main(String[] arguments) throws IOException {
    Tills tills = new Tills(new Ledger());
    tills.offer(PlainVertx.join());
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(tills::execute);
    Runtime.getRuntime().halt(0);
  }

  private void offer(Vertx vertx) {
    MeshOptions options =
        new MeshOptions().application("shop").set("mesh.host.name", ledger.node());
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .ifPresent(uri -> options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(uri))));
    Mesh mesh = Mesh.create(vertx, options);
    Map<String, JsonObject> devices =
        new HashMap<>(Map.of("pump", JsonObject.of(), "valve", JsonObject.of()));
    for (int meter = 0; meter < TillClient.METERS; meter++) {
      devices.put(TillClient.METER + meter, JsonObject.of());
    }
    mesh.singleton("billing", () -> new Till(Optional.empty())).await();
    mesh.spread("feeds", TillClient.FEEDS, () -> new Till(Optional.empty())).await();
    mesh.perKey("devices", () -> Future.succeededFuture(devices), key -> new Till(Optional.of(key)))
        .await();
    if (TillClient.METERS > 0) {
      mesh.singleton("archive", () -> new Till(Optional.empty())).await();
      mesh.schedule("report", Duration.ofSeconds(1), this::report).await();
    }
    while (!isReady(mesh)) {
      vertx.timer(100).await();
    }
    ledger.write(Kind.DONE, "start", "");
  }

  private Future<?> report(JobRun run) {
    ledger.write(Kind.DONE, "report", run.plannedTime().toString());
    return Future.succeededFuture();
  }

  private static boolean isReady(Mesh mesh) {
    return Future.future(mesh.readiness()).map(true).otherwise(false).await();
  }

  private void execute(String command) {
    Promise<Void> earlier = cured;
    cured = Promise.promise();
    if (command.matches("\\d+")) {
      startMillis = Long.parseLong(command);
    } else {
      fault = Fault.valueOf(command);
    }
    earlier.complete();
    ledger.write(Kind.DONE, command, "");
  }

  private final class Till extends VerticleBase implements TillService {

    private final Optional<String> key;
    private MeshContext mesh;

    Till(Optional<String> key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      mesh = MeshContext.of(context);
      write(Kind.STARTED, Counter.library());
      Promise<Void> resumed = Promise.promise();
      cured.future().onSuccess(now -> context.runOnContext(turn -> resumed.complete()));
      return switch (fault) {
        case NONE -> vertx.timer(Math.max(1, startMillis)).compose(due -> register());
        case FAILS -> Future.failedFuture("planted");
        case HANGS -> resumed.future().compose(now -> register());
        case LACKS_ADDRESS -> {
          resumed.future().onSuccess(now -> register());
          yield Future.succeededFuture();
        }
      };
    }

    /** The ranks of {@code feeds} share one address, and each has its own too. */
    private Future<?> register() {
      List<String> addresses = new ArrayList<>(List.of(key.orElse(mesh.meshName())));
      if (mesh.meshName().equals("feeds")) {
        addresses.add("feeds-" + mesh.rank());
      }
      List<Future<?>> registrations = new ArrayList<>();
      for (String address : addresses) {
        MessageConsumer<String> consumer = vertx.eventBus().consumer(address);
        registrations.add(consumer.handler(message -> onMessage(consumer, message)).completion());
        if (address.startsWith(TillClient.METER)) {
          continue;
        }
        registrations.add(
            new ServiceBinder(vertx)
                .setAddress(address + TillClient.SERVICE)
                .register(TillService.class, this)
                .completion());
      }
      return Future.all(registrations);
    }

    private void onMessage(MessageConsumer<String> consumer, Message<String> message) {
      if (TillClient.METERS == 0) {
        book(message.body()).onSuccess(message::reply);
        return;
      }
      consumer.pause();
      write(Kind.WORKED, message.body());
      vertx.setTimer(
          2,
          due -> {
            message.reply(message.body());
            consumer.resume();
          });
    }

    @Override
    public Future<String> book(String id) {
      write(Kind.WORKED, id);
      return vertx.timer(10).map(id);
    }

    @Override
    public Future<String> refuse(String id) {
      return book(id).compose(booked -> ServiceException.fail(409, "", JsonObject.of("id", id)));
    }

    @Override
    public Future<?> stop() {
      write(Kind.STOPPED, "");
      return Future.succeededFuture();
    }

    private void write(Kind kind, String text) {
      int rank = key.isPresent() ? 0 : mesh.rank();
      ledger.write(kind, key.orElse(mesh.meshName()), rank, mesh.fencingToken(), text);
    }
  }
}
