package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Carries packets between machines, and knows who listens at each address. */
final class Network {

  private static final int MOST_DELAY_MILLIS = 20_000;

  /** What a firewall does to the packets in one direction. */
  enum Block {
    DROP,
    REJECT,
    /** Drops those of Hazelcast, and lets the event bus through. */
    DROP_MEMBERS,
    /** Drops those of the event bus, and lets Hazelcast through. */
    DROP_EVENT_BUS
  }

  /** The probabilities with which a message is lost, late or duplicated. */
  record Noise(double loss, double delay, double duplication) {
    static final Noise NONE = new Noise(0, 0, 0);
  }

  /** A request at its endpoint, which has not handled it yet. */
  record Request(String address, Action action, Object body, Supplier<Future<?>> handler) {
    Future<?> handle() {
      return handler.get();
    }
  }

  private record Published(MeshEvent event, long time) {}

  private record Link(Machine from, Machine to) {}

  final Timeline timeline;
  final History history;
  Noise noise = Noise.NONE;

  /** The longest time that a message normally takes. */
  int latencyMillis = 4;

  /** Gets the body of each request, and its answer. */
  BiConsumer<Object, Future<?>> onSent = (body, answer) -> {};

  /** Gets each request that arrives, and returns its answer. */
  Function<Request, Future<?>> onReceived = Request::handle;

  final Map<Action, Duration> replyDelays = new EnumMap<>(Action.class);

  private final Map<Link, Block> blocks = new HashMap<>();
  private final Map<String, List<SimulatedEndpoint>> endpoints = new HashMap<>();
  private final List<Action> toLose = new ArrayList<>();
  private final Map<Action, Duration> toRepeat = new EnumMap<>(Action.class);

  /** Gets each event that a controller publishes. */
  Consumer<MeshEvent> onEvent = event -> {};

  private final List<Published> events = new ArrayList<>();

  Network(Timeline timeline, History history) {
    this.timeline = timeline;
    this.history = history;
  }

  void block(Machine from, Machine to, Block block) {
    blocks.put(new Link(from, to), block);
  }

  void open(Machine from, Machine to) {
    blocks.remove(new Link(from, to));
  }

  void heal() {
    blocks.clear();
  }

  boolean passesMembers(Machine from, Machine to) {
    return passes(from, to, Block.DROP_EVENT_BUS);
  }

  boolean passesMessages(Machine from, Machine to) {
    return passes(from, to, Block.DROP_MEMBERS);
  }

  private boolean passes(Machine from, Machine to, Block harmless) {
    return blocks.isEmpty() || blocks.getOrDefault(new Link(from, to), harmless) == harmless;
  }

  boolean rejects(Machine from, Machine to) {
    return !blocks.isEmpty() && blocks.get(new Link(from, to)) == Block.REJECT;
  }

  /** Loses the next request with {@code action}. */
  void loseNext(Action action) {
    toLose.add(action);
  }

  boolean loses(Action action) {
    return toLose.remove(action);
  }

  /** Sends the requests with {@code action} of this instant a second time, after {@code delay}. */
  void repeat(Action action, Duration delay) {
    toRepeat.put(action, delay);
    timeline.after(Duration.ofMillis(1), () -> toRepeat.remove(action));
  }

  Optional<Duration> repeats(Action action) {
    return Optional.ofNullable(toRepeat.get(action));
  }

  /** Runs {@code arrival} on {@code receiver} once, or under faults late, twice or never. */
  void carry(SimulatedTransport from, Machine to, Context receiver, Runnable arrival) {
    if (!passesMessages(from.machine(), to) || timeline.chance(noise.loss())) {
      return;
    }
    Jvm sender = from.jvm();
    long now = timeline.now();
    sender.lastArrival =
        Math.max(sender.lastArrival, now + 1 + timeline.random.nextInt(latencyMillis));
    long delay = timeline.chance(noise.delay()) ? lateness() : sender.lastArrival - now;
    timeline.schedule(receiver, delay, arrival);
    if (from.mayDuplicate() && timeline.chance(noise.duplication())) {
      timeline.schedule(receiver, lateness(), arrival);
    }
  }

  private long lateness() {
    return 1L + timeline.random.nextInt(timeline.chance(0.2) ? MOST_DELAY_MILLIS : 1_000);
  }

  void register(SimulatedEndpoint endpoint) {
    endpoints.computeIfAbsent(endpoint.address(), first -> new ArrayList<>()).add(endpoint);
  }

  void unregister(SimulatedEndpoint endpoint) {
    endpoints.get(endpoint.address()).remove(endpoint);
  }

  /** The endpoints that {@code member} finds, including those of JVMs that it believes alive. */
  List<SimulatedEndpoint> find(String address, Member member) {
    List<SimulatedEndpoint> found = new ArrayList<>(1);
    for (SimulatedEndpoint endpoint : endpoints.getOrDefault(address, List.of())) {
      if (member.nodes().contains(endpoint.transport().member().localNode())) {
        found.add(endpoint);
      }
    }
    return found;
  }

  /** The members on which a live JVM listens at {@code address}. */
  List<Member> listeners(String address) {
    return endpoints.getOrDefault(address, List.of()).stream()
        .map(SimulatedEndpoint::transport)
        .filter(transport -> transport.jvm().isAlive())
        .map(SimulatedTransport::member)
        .toList();
  }

  void publish(Object message) {
    if (message instanceof Notice notice) {
      notice.failures().forEach(event -> events.add(new Published(event, timeline.now())));
      notice.failures().forEach(onEvent);
    } else if (message instanceof Notices notices) {
      notices.notices().forEach(this::publish);
    }
  }

  /** The events that the controllers of {@code mesh} have published. */
  List<MeshEvent> events(String mesh) {
    return eventsSince(mesh, 0);
  }

  List<MeshEvent> eventsSince(String mesh, long time) {
    return events.stream()
        .filter(one -> one.time() >= time)
        .map(Published::event)
        .filter(event -> event.mesh().equals(mesh))
        .toList();
  }
}
