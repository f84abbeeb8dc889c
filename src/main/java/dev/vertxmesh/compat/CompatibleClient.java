package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.Exits;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An event-bus client that falls back to an older form of a request if a node of an earlier release
 * refuses it. If there is no older form, the error says that the node runs an earlier release.
 */
public final class CompatibleClient extends EventBusClient {

  private static final int MAX_REMEMBERED = 1000;

  private final Vertx vertx;

  /** The addresses of procs that log a warning each time that they are asked for evidence. */
  private final Set<String> withoutEvidence = ConcurrentHashMap.newKeySet();

  /** The refusals of procs that log a warning each time that they are asked about their JVM. */
  private final Map<String, Throwable> withoutReport = new ConcurrentHashMap<>();

  public CompatibleClient(Vertx vertx) {
    this(vertx, 0);
  }

  public CompatibleClient(Vertx vertx, long takeovers) {
    super(vertx, takeovers);
    this.vertx = vertx;
  }

  @Override
  public <R> Future<R> ask(
      String address, Action action, Object message, Class<R> reply, Duration timeout) {
    if (message instanceof DescribeProc query && withoutEvidence.contains(address)) {
      return super.ask(address, action, new DescribeProc(query.metrics()), reply, timeout);
    }
    Throwable refusal = message instanceof DescribeJvm ? withoutReport.get(address) : null;
    if (refusal != null) {
      return Future.failedFuture(refusal);
    }
    return super.ask(address, action, message, reply, timeout)
        .recover(
            failure ->
                Releases.isTooNew(failure)
                    ? askOlder(address, action, message, timeout, failure).map(reply::cast)
                    : Future.failedFuture(failure));
  }

  private Future<?> askOlder(
      String address, Action action, Object message, Duration timeout, Throwable refusal) {
    if (message instanceof DescribeProc query && (query.evidence() || query.shed() > 0)) {
      if (withoutEvidence.size() >= MAX_REMEMBERED) {
        withoutEvidence.clear();
      }
      withoutEvidence.add(address);
      return ask(address, action, new DescribeProc(query.metrics()), ProcState.class, timeout);
    }
    if (message instanceof DescribeJvm) {
      if (withoutReport.size() >= MAX_REMEMBERED) {
        withoutReport.clear();
      }
      withoutReport.put(address, refusal);
      return Future.failedFuture(refusal);
    }
    if (message instanceof StopAll stop
        && stop.serviceTimeouts().isPresent()
        && stop.shutDown().isEmpty()) {
      StopAll plain = new StopAll(stop.reason(), stop.deadline());
      return ask(address, action, plain, HostStopped.class, timeout);
    }
    if (message instanceof FindRanks query) {
      return new OlderControllers(vertx, this, address).find(query);
    }
    if (message instanceof EventsQuery query) {
      return new OlderControllers(vertx, this, address).events(query);
    }
    if (action == Action.LIST_EXITS) {
      return Future.succeededFuture(new Exits(List.of()));
    }
    return Future.failedFuture(
        ErrorCode.BAD_REQUEST.because(
            "an older version of vertx-mesh runs there: " + refusal.getMessage()));
  }

  /**
   * Sends a request. A stop that the receiver does not understand is repeated for all incarnations,
   * because an agent of the first two releases cannot stop a single one.
   */
  @Override
  public Future<Void> tell(String address, Action action, Object message, Duration timeout) {
    Future<Void> sent = super.tell(address, action, message, timeout);
    if (!(message instanceof StopRanks stop)) {
      return sent;
    }
    StopRanks all =
        new StopRanks(stop.mesh(), stop.epoch(), stop.ranks(), stop.reason(), stop.deadline());
    return sent.recover(
        failure ->
            Releases.isTooNew(failure)
                ? super.tell(address, action, all, timeout)
                : Future.failedFuture(failure));
  }
}
