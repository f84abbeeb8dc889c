package dev.vertxmesh.bench;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The clients of a {@link Broker} as local actors of Pekko, under {@code restartWithBackoff}. */
final class PekkoClients implements BrokerClients {

  /** Without its log, which would have a stack trace for each failure. */
  private static final SupervisorStrategy RESTART =
      SupervisorStrategy.restartWithBackoff(Broker.MIN_BACKOFF, Broker.MAX_BACKOFF, Broker.JITTER)
          .withLoggingEnabled(false);

  private interface Command {}

  private enum Signal implements Command {
    CONNECT,
    DISCONNECTED
  }

  private record Ping(ActorRef<Boolean> from) implements Command {}

  private volatile List<ActorRef<Command>> devices = List.of();

  /** Its guardian is the bystander. */
  private final ActorSystem<Ping> system =
      ActorSystem.create(
          Behaviors.receiveMessage(
              ping -> {
                ping.from().tell(true);
                return Behaviors.same();
              }),
          "bench");

  @Override
  public Future<?> start(Broker broker, int connectMillis) {
    devices =
        broker
            .keys()
            .mapToObj(
                key ->
                    system.systemActorOf(
                        Behaviors.supervise(client(broker, key, connectMillis)).onFailure(RESTART),
                        "device-" + key,
                        Props.empty()))
            .toList();
    return Future.succeededFuture();
  }

  private static Behavior<Command> client(Broker broker, int key, int connectMillis) {
    return Behaviors.withTimers(
        timers -> {
          timers.startSingleTimer(Signal.CONNECT, Duration.ofMillis(connectMillis));
          return Behaviors.receive(
              (context, signal) -> {
                if (signal instanceof Ping ping) {
                  ping.from().tell(true);
                  return Behaviors.same();
                }
                if (signal == Signal.DISCONNECTED) {
                  throw Broker.lost(key);
                }
                ActorRef<Command> self = context.getSelf();
                broker.connect(key, () -> self.tell(Signal.DISCONNECTED));
                return Behaviors.same();
              });
        });
  }

  @Override
  public void call(int key) {
    PekkoApplicationMain.future(
        AskPattern.<Command, Boolean>ask(devices.get(key), Ping::new, TIMEOUT, system.scheduler()));
  }

  @Override
  public Future<?> callBystander() {
    return PekkoApplicationMain.future(
        AskPattern.<Ping, Boolean>ask(system, Ping::new, TIMEOUT, system.scheduler()));
  }
}
