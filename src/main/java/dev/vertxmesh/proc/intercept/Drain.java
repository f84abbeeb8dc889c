package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.proc.intercept.LingeringShutdown.Delay;
import dev.vertxmesh.proc.restart.Server;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Takes the consumers and servers of stopping actors out of service, and finds out when each actor
 * has finished its requests. Confined to the agent's context.
 */
public final class Drain {

  private static final Logger LOG = StderrLogging.logger(Drain.class);
  private static final long POLL_MS = 25;

  /**
   * Senders do not confirm a withdrawal, so a drain waits until no message has come for a while.
   */
  private static final Duration QUIET = Duration.ofMillis(250);

  /**
   * The quiet period while a successor is serving. It can be longer, because that costs no
   * availability.
   */
  private static final Duration QUIET_WITH_SUCCESSOR = Duration.ofSeconds(1);

  /**
   * How long after the deadline servers close their connections, so that the interrupted ones can
   * be counted first.
   */
  private static final Duration CLOSE_DELAY = Duration.ofMillis(100);

  private final Vertx vertx;
  private final SpawnEndpoints spawn;
  private final Duration quiet;
  private final Consumer<Ranks> onDrained;
  private final Map<Integer, Progress> actors = new TreeMap<>();
  private long timer = -1;

  private static final class Progress {
    private final Endpoints endpoints;
    private final Future<?> withdrawn;
    private final Future<?> closed;

    /**
     * The required quiet period. It is counted in polls, so that a stall of this JVM does not count
     * towards it.
     */
    private final long quietPolls;

    private long pollsWithoutTraffic;

    Progress(Endpoints endpoints, Future<?> withdrawn, Future<?> closed, long quietPolls) {
      this.endpoints = endpoints;
      this.withdrawn = withdrawn;
      this.closed = closed;
      this.quietPolls = quietPolls;
    }

    boolean poll() {
      boolean idle = closed.isComplete() && !endpoints.hasOpenMessages();
      pollsWithoutTraffic =
          endpoints.pollRemoteActivity() || !withdrawn.isComplete() ? 0 : pollsWithoutTraffic + 1;
      return idle && pollsWithoutTraffic > quietPolls;
    }
  }

  public Drain(Vertx vertx, SpawnEndpoints spawn, boolean startsFirst, Consumer<Ranks> onDrained) {
    this.vertx = vertx;
    this.spawn = spawn;
    this.quiet = startsFirst ? QUIET_WITH_SUCCESSOR : QUIET;
    this.onDrained = onDrained;
  }

  /** Starts to drain the actors; their connections are closed after {@code limit}. */
  public void begin(Ranks ranks, Duration limit) {
    Map<Integer, Endpoints> stopping = spawn.existing(ranks);
    if (stopping.isEmpty()) {
      return;
    }
    Duration linger = linger(limit);
    for (Endpoints actor : stopping.values()) {
      if (actor.receiver().expectsSuccessor()) {
        actor.receiver().hold(actor.plainConsumers(TrackedConsumer::isPointToPoint));
      }
      actor.holdIfMoving();
    }
    Future<?> withdrawn =
        withdrawConsumers(
            stopping.values().stream()
                .filter(actor -> !actor.receiver().expectsSuccessor())
                .toList());
    shutDown(stopping.values().stream().filter(actor -> !hasSuccessorHere(actor)).toList(), limit);
    stopping.forEach(
        (rank, endpoints) -> {
          Future<?> closed =
              hasSuccessorHere(endpoints) ? handOver(endpoints, limit) : serversClosed(endpoints);
          long quietPolls =
              serving(endpoints).findAny().isPresent() ? linger.toMillis() / POLL_MS : 0;
          actors.put(rank, new Progress(endpoints, withdrawn, closed, quietPolls));
        });
    vertx.cancelTimer(timer);
    timer = vertx.setTimer(1, fired -> poll());
  }

  /** Stops routing traffic to the actors. */
  public void withdraw(Ranks ranks, Duration limit) {
    Collection<Endpoints> leaving = spawn.existing(ranks).values();
    withdrawConsumers(leaving);
    shutDown(leaving, limit);
  }

  /** Routes no further messages to the consumers of the actors. */
  public void withdrawConsumers(Ranks ranks) {
    Collection<Endpoints> leaving = spawn.existing(ranks).values();
    if (!leaving.isEmpty()) {
      withdrawConsumers(leaving);
    }
  }

  /** Without the capability, Vert.x discards what has just been queued for the consumers. */
  private static Future<?> withdrawConsumers(Collection<Endpoints> leaving) {
    List<MessageConsumer<?>> consumers =
        leaving.stream()
            .flatMap(Drain::serving)
            .<MessageConsumer<?>>map(TrackedConsumer::consumer)
            .toList();
    Future<?> withdrawn =
        Capability.HELD_MESSAGES.isAvailable()
            ? Routes.withdraw(consumers)
            : Future.join(
                consumers.stream()
                    .filter(TrackedConsumer::isPlain)
                    .map(MessageConsumer::unregister)
                    .toList());
    return withdrawn.onFailure(
        failure -> LOG.warn("Cannot withdraw the consumers of stopping actors", failure));
  }

  private void shutDown(Collection<Endpoints> leaving, Duration limit) {
    List<TrackedServer> servers =
        leaving.stream().flatMap(endpoints -> endpoints.servers().stream()).toList();
    servers.forEach(TrackedServer::markDraining);
    servers.forEach(server -> server.shutDown(linger(limit), limit.plus(CLOSE_DELAY)));
  }

  private static Future<?> serversClosed(Endpoints actor) {
    return Future.join(actor.closingServers().stream().map(TrackedServer::closed).toList());
  }

  private static boolean hasSuccessorHere(Endpoints actor) {
    return actor.receiver().expectsSuccessor() || actor.receiver().isReplaced();
  }

  /** Moves the connections that can move to the successor, and then drains the others. */
  private Future<?> handOver(Endpoints actor, Duration limit) {
    List<Server> servers = actor.receiver().servers();
    long begun = System.nanoTime();
    return Future.join(servers.stream().map(server -> server.handOver(limit.dividedBy(2))).toList())
        .compose(
            moved -> {
              Duration rest = limit.minusNanos(System.nanoTime() - begun);
              return drainRest(actor, servers, rest.isNegative() ? Duration.ZERO : rest);
            });
  }

  private Future<?> drainRest(Endpoints actor, List<Server> servers, Duration limit) {
    Duration linger = linger(limit);
    Duration timeout = limit.plus(CLOSE_DELAY);
    List<TrackedServer> tracked = actor.servers();
    List<Future<?>> closed = new ArrayList<>();
    for (Server server : servers) {
      server
          .connections()
          .forEach(
              open ->
                  open.pipeline()
                      .addFirst(
                          new LingeringShutdown(() -> Optional.of(new Delay(linger, timeout)))));
      // A server of an injected Vertx is not tracked.
      if (tracked.stream().noneMatch(one -> one.port() == server.tcp().actualPort())) {
        closed.add(server.tcp().shutdown(timeout.toMillis(), TimeUnit.MILLISECONDS));
      }
    }
    tracked.forEach(TrackedServer::markDraining);
    tracked.forEach(server -> server.shutDownBesideSuccessor(timeout));
    closed.add(serversClosed(actor));
    return Future.join(closed);
  }

  private Duration linger(Duration limit) {
    return Collections.min(List.of(quiet, limit.dividedBy(2)));
  }

  /**
   * Returns the consumers to withdraw. Local subscribers are left alone unless they are replaced: a
   * request in flight may depend on them.
   */
  private static Stream<TrackedConsumer> serving(Endpoints endpoints) {
    return endpoints.consumers().stream()
        .filter(
            consumer ->
                !consumer.isLocal() || consumer.isPointToPoint() || endpoints.isReplaced(consumer));
  }

  /** The ranks that are still draining. */
  public Ranks ranks() {
    Ranks.Builder ranks = Ranks.builder();
    actors.keySet().forEach(ranks::add);
    return ranks.build();
  }

  /** Those of {@code ranks} with a plain or HTTP request that had arrived by {@code nanos}. */
  public Ranks withRequestsFrom(Ranks ranks, long nanos) {
    return Ranks.of(
        ranks.stream()
            .filter(actors::containsKey)
            .filter(rank -> actors.get(rank).endpoints.hasRequestFrom(nanos))
            .toArray());
  }

  /** How many requests the given ranks have not finished. */
  public int inFlight(Ranks ranks) {
    return actors.entrySet().stream()
        .filter(actor -> ranks.contains(actor.getKey()))
        .mapToInt(actor -> actor.getValue().endpoints.inFlight())
        .sum();
  }

  /** Ends the drains of {@code ranks}, and closes the HTTP connections that they have left. */
  public void cancel(Ranks ranks) {
    if (!actors.isEmpty()) {
      ranks.stream()
          .mapToObj(actors::remove)
          .filter(Objects::nonNull)
          .flatMap(actor -> actor.endpoints.closingServers().stream())
          .forEach(TrackedServer::closeConnections);
      if (actors.isEmpty()) {
        vertx.cancelTimer(timer);
      }
    }
  }

  private void poll() {
    Ranks before = ranks();
    actors.values().removeIf(Progress::poll);
    if (!actors.isEmpty()) {
      timer = vertx.setTimer(POLL_MS, fired -> poll());
    }
    Ranks drained = before.minus(ranks());
    if (!drained.isEmpty()) {
      onDrained.accept(drained);
    }
  }
}
