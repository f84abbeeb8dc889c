package dev.vertxmesh.proc;

import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Vertx;

/**
 * What the parts of one agent share.
 *
 * @param forActors the Vertx that actors get
 * @param context owns the state of the agent
 * @param loops watches the event loops that carry actors
 * @param inboxes counts what waits for actors
 */
record AgentContext(
    Vertx vertx,
    SupervisedVertx forActors,
    Context context,
    Settings settings,
    String proc,
    EventBusClient client,
    EventLoopMonitor loops,
    Inboxes inboxes) {}
