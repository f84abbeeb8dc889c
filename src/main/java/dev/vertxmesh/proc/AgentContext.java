package dev.vertxmesh.proc;

import dev.vertxmesh.proc.intercept.SupervisedVertx;
import dev.vertxmesh.proc.lifecycle.ControllerCalls;
import dev.vertxmesh.proc.watchdog.EventLoopMonitor;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The dependencies shared by the components of one proc agent.
 *
 * @param forActors the Vertx that actors get
 * @param context owns the state of the agent
 * @param queue runs tasks on that context
 * @param loops watches the event loops that carry actors
 * @param fatalError completed with a description of the error that has made this JVM unreliable
 * @param lateReleases counts the instances that were released after their stop deadlines
 * @param lastPacedStop the {@link System#nanoTime} at which a paced stop has last completed
 * @param killProc exits this JVM at once, with a reason; present on a proc with fast failover
 */
record AgentContext(
    Vertx vertx,
    SupervisedVertx forActors,
    Context context,
    AgentQueue queue,
    Settings settings,
    String proc,
    EventBusClient client,
    EventLoopMonitor loops,
    ActorLogger log,
    Promise<String> fatalError,
    ControllerCalls controller,
    AtomicLong lateReleases,
    AtomicLong lastPacedStop,
    Optional<Consumer<String>> killProc) {}
