package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.proc.ProcAgent;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Bad messages cost other callers nothing. Each load goes to a verticle on plain Vert.x, and to
 * each kind of supervised verticle by handle and by plain request.
 */
@Tag("slow")
@Timeout(300)
public class BadInputTest {

  private static final AtomicInteger NAMES = new AtomicInteger();
  private static final Pattern SUMMARY = Pattern.compile("negative amount \\(restarts: (\\d+)\\)");

  /** The amounts that the verticles have begun to process, by their address. */
  private static final Map<String, Queue<Integer>> BEGUN = new ConcurrentHashMap<>();

  /** Hundreds of restarts are ahead of a request, and the machine may be busy. */
  private static final DeliveryOptions PATIENT = new DeliveryOptions().setSendTimeout(200_000);

  private static Vertx vertx;
  private static Mesh mesh;

  private final List<ActorMesh> started = new ArrayList<>();

  /** Confirms a payment, and throws if its amount is negative. */
  public static final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      if (config().containsKey("mesh")) {
        vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::pay);
      }
      Future<?> registered =
          vertx.eventBus().consumer(config().getString("address"), this::pay).completion();
      Long millis = config().getLong("startMillis");
      return millis == null ? registered : registered.compose(done -> vertx.timer(millis));
    }

    private void pay(Message<Integer> payment) {
      BEGUN.get(config().getString("address")).add(payment.body());
      if (payment.body() < 0) {
        throw new IllegalArgumentException("negative amount");
      }
      payment.reply(payment.body());
    }
  }

  private enum Kind {
    SUPERVISE,
    SINGLETON,
    SPREAD,
    PROC
  }

  private record Client(String address, IntFunction<Future<?>> send, List<Future<?>> goodRequests) {

    Client(String address, IntFunction<Future<?>> send) {
      this(address, send, new ArrayList<>());
    }

    void pay(int amount) {
      Future<?> reply = send.apply(amount);
      if (amount >= 0) {
        goodRequests.add(reply);
      }
    }

    Optional<String> awaitLosses() {
      Future.join(goodRequests).otherwiseEmpty().await();
      List<Throwable> lost =
          goodRequests.stream().filter(Future::failed).map(Future::cause).toList();
      return lost.stream()
          .findFirst()
          .map(first -> address + " has lost " + lost.size() + ": " + first);
    }
  }

  @BeforeAll
  static void start() {
    vertx = OwnVertx.clustered();
    mesh = Mesh.create(vertx);
    JsonObject proc = JsonObject.of("mesh.proc.name", "own");
    vertx.deployVerticle(new ProcAgent(), new DeploymentOptions().setConfig(proc)).await();
  }

  @AfterEach
  void stop() {
    started.forEach(actors -> actors.stop("the test is over").await());
    BEGUN.clear();
  }

  @AfterAll
  static void close() {
    vertx.close().await();
  }

  private static String newAddress(String description) {
    String address = description + "-" + NAMES.incrementAndGet();
    BEGUN.put(address, new ConcurrentLinkedQueue<>());
    return address;
  }

  private ActorMesh deploy(Kind kind, String address) {
    return deploy(kind, JsonObject.of("address", address));
  }

  private ActorMesh deploy(Kind kind, JsonObject config) {
    String name = "billing" + NAMES.incrementAndGet();
    ActorSpec spec =
        kind == Kind.PROC
            ? ActorSpec.of(name, Billing.class).restart(Restart.onFailure().forever())
            : ActorSpec.of(name, Billing::new);
    spec.config(config);
    Future<ActorMesh> deployed =
        switch (kind) {
          case SUPERVISE -> mesh.supervise(spec);
          case SINGLETON -> mesh.singleton(spec);
          case SPREAD -> mesh.spread(3, spec);
          case PROC -> mesh.procs(name + "-procs", "own").compose(procs -> procs.spawn(spec));
        };
    ActorMesh actors = deployed.await();
    started.add(actors);
    actors.running().await();
    return actors;
  }

  private Client byHandle(Kind kind) {
    String address = newAddress(kind + "-by-handle");
    ActorMesh actors = deploy(kind, address);
    return new Client(
        address, amount -> actors.askKey("key" + amount, amount, Integer.class, PATIENT));
  }

  private Client byRequest(Kind kind) {
    String address = newAddress(kind + "-by-request");
    deploy(kind, address);
    return new Client(address, amount -> vertx.eventBus().request(address, amount, PATIENT));
  }

  private static Client control() {
    String address = newAddress("control");
    DeploymentOptions options =
        new DeploymentOptions().setConfig(JsonObject.of("address", address));
    vertx.deployVerticle(new Billing(), options).await();
    return new Client(address, amount -> vertx.eventBus().request(address, amount));
  }

  private List<Client> clients(Kind... kinds) {
    return Stream.concat(
            Stream.of(control()),
            Stream.of(kinds).flatMap(kind -> Stream.of(byHandle(kind), byRequest(kind))))
        .toList();
  }

  private static void assertNothingLostOrRepeated(List<Client> clients, int messages) {
    assertThat(clients.stream().flatMap(client -> client.awaitLosses().stream())).isEmpty();
    for (Client client : clients) {
      Queue<Integer> begun = BEGUN.get(client.address());
      await(client.address()).until(begun::size, size -> size >= messages);
      assertThat(begun.stream().distinct().count()).as(client.address()).isEqualTo(begun.size());
    }
  }

  /** Sends 200 messages a second to each verticle, without waiting for replies. */
  private void sendOneBadMessageInAHundred(int messages) {
    List<Client> clients = clients(Kind.values());
    for (int number = 1; number <= messages; number++) {
      int amount = number % 100 == 10 ? -number : number;
      clients.forEach(client -> client.pay(amount));
      vertx.timer(5).await();
    }
    assertNothingLostOrRepeated(clients, messages);
  }

  @Test
  void oneBadMessageInAHundred() {
    sendOneBadMessageInAHundred(800);
  }

  @Test
  @Tag("full")
  void oneBadMessageInAHundredForMinutes() {
    sendOneBadMessageInAHundred(24_000);
  }

  private static void sendBurst(List<Client> clients) {
    for (int number = 1; number <= 350; number++) {
      int amount = number <= 300 ? -number : number;
      clients.forEach(client -> client.pay(amount));
    }
    assertNothingLostOrRepeated(clients, 350);
  }

  @ParameterizedTest
  @EnumSource
  void burstOfBadMessages(Kind kind) {
    sendBurst(clients(kind));
  }

  @Test
  @Tag("full")
  void burstsOfBadMessagesToAllKindsAtOnce() {
    sendBurst(clients(Kind.values()));
  }

  @Test
  void eventsOfABurstAreSummarized() {
    String address = newAddress("summarized");
    ActorMesh actors = deploy(Kind.SINGLETON, address);
    List<MeshEvent> events = new CopyOnWriteArrayList<>();
    actors.subscribe(events::add).await();

    sendBurst(
        List.of(new Client(address, amount -> actors.ask(0, amount, Integer.class, PATIENT))));

    await()
        .until(() -> events.stream().mapToInt(BadInputTest::failuresIn).sum(), sum -> sum == 300);
    assertThat(events).hasSizeLessThan(600);
    assertThat(events.get(0).kind()).isEqualTo(MeshEvent.Kind.FAILED);
    assertThat(events).filteredOn(event -> !event.isWarning()).last().matches(MeshEvent::isBack);
  }

  private static int failuresIn(MeshEvent event) {
    Matcher summary = SUMMARY.matcher(event.cause().message());
    if (event.kind() == MeshEvent.Kind.THREW && summary.find()) {
      return Integer.parseInt(summary.group(1));
    }
    return event.isFailure() ? 1 : 0;
  }

  /** The restarts take 30 s, which is longer than messages wait for a successor. */
  @Test
  @Tag("full")
  void heldMessagesDoNotExpireWhileTheyAreWorkedOff() {
    String address = newAddress("slow-start");
    deploy(Kind.SUPERVISE, JsonObject.of("address", address, "startMillis", 100));
    sendBurst(
        List.of(new Client(address, amount -> vertx.eventBus().request(address, amount, PATIENT))));
  }

  @Test
  void jvmStaysReadyThroughBadMessages() {
    Client client = byHandle(Kind.SUPERVISE);
    Future.future(mesh.readiness()).await();
    for (int amount = -1; amount >= -15; amount--) {
      client.send().apply(amount).otherwiseEmpty().await();
      assertThat(
              Future.future(mesh.readiness()).map("ready").otherwise(Throwable::getMessage).await())
          .isEqualTo("ready");
    }
  }
}
