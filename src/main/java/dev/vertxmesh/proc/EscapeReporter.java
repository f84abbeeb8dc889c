package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.intercept.SharedDeployment;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports non-fatal exceptions of actors to a controller. The first is reported at once. Later ones
 * are combined into one report per second, with one event per code location.
 */
final class EscapeReporter {

  private static final Logger LOG = LoggerFactory.getLogger(EscapeReporter.class);
  private static final long REPORT_INTERVAL_MS = 1000;

  private final AgentContext agent;
  private final Spawn spawn;
  private final Map<ExceptionInfo, Escapes> unreported = new LinkedHashMap<>();
  private boolean throttled;

  /** The exceptions from one code location. */
  private static final class Escapes {
    private final Cause first;
    private final Ranks.Builder ranks = Ranks.builder();
    private int count;

    private Escapes(Cause first) {
      this.first = first;
    }

    private Cause cause() {
      return count == 1 ? first : first.says(first.message() + " (" + count + " times)");
    }
  }

  EscapeReporter(AgentContext agent, Spawn spawn) {
    this.agent = agent;
    this.spawn = spawn;
    // The first instances of a deployment start before their controller.
    spawn
        .type()
        .deployment()
        .map(SharedDeployment::requireController)
        .filter(controlled -> !controlled.isComplete())
        .ifPresent(
            controlled -> {
              throttled = true;
              controlled.onSuccess(started -> agent.context().runOnContext(turn -> sendReport()));
            });
  }

  void add(int rank, Cause cause) {
    spawn.record(agent.vertx(), rank, cause);
    publish(rank, cause);
  }

  /** As {@link #add}, for an exception that is recorded already. */
  void publish(int rank, Cause cause) {
    ExceptionInfo thrown = cause.thrown().orElseThrow();
    ExceptionInfo location = new ExceptionInfo(thrown.type(), "", thrown.stack(), List.of());
    Escapes group = unreported.computeIfAbsent(location, fresh -> new Escapes(cause));
    group.ranks.add(rank);
    group.count++;
    if (!throttled) {
      sendReport();
    }
  }

  private void sendReport() {
    List<RankReport> events = new ArrayList<>();
    unreported
        .values()
        .forEach(escapes -> events.add(report(escapes.ranks.build(), escapes.cause())));
    unreported.clear();
    throttled = !events.isEmpty();
    if (throttled) {
      agent.vertx().setTimer(REPORT_INTERVAL_MS, timerId -> sendReport());
      SpawnActors request = spawn.request();
      String to = request.controller();
      StateReport report =
          new StateReport(request.mesh(), agent.proc(), Optional.of(request.epoch()), true, events);
      agent
          .client()
          .tell(to, Action.REPORT, report, agent.settings().get(MeshSettings.NOTICE_TIMEOUT))
          .onFailure(failure -> LOG.warn("{} was not notified of exceptions", to, failure));
    }
  }

  private RankReport report(Ranks ranks, Cause cause) {
    MeshEvent event =
        new MeshEvent(Kind.THREW, spawn.subject(ranks), Status.RUNNING, cause, Instant.now());
    return new RankReport(
        ranks,
        new ResourceState(Status.RUNNING, spawn.request().incarnation(), 0, Optional.of(event)));
  }
}
