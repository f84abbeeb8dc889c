package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.simulation.Version.Defect;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;

/** The contract of proc agents, against the simulated one. */
class FakeProcAgentTest extends AgentContract {

  private final World world = new World(1, false);
  private final List<StateReport> reports = new ArrayList<>();
  private Proc proc;

  @BeforeEach
  void launchProc() {
    world.start("a");
    Host host = world.host("a");
    host.transport(0)
        .endpoint(Addresses.controller(MESH), Long.MAX_VALUE)
        .on(Action.REPORT, StateReport.class, this::onReport)
        .open();
    SpawnProcs request =
        new SpawnProcs(
            PROC_MESH,
            PROC_EPOCH,
            Addresses.controller(PROC_MESH),
            Duration.ZERO,
            Extent.of("procs", 2),
            Ranks.of(PROC_RANK),
            PROC_INCARNATION,
            List.of(Version.good(1).name()),
            "",
            Map.of(),
            Optional.empty(),
            Optional.empty());
    proc = host.launch("workers-1", PROC_RANK, request);
    world.await(proc.ready());
  }

  private Future<Ack> onReport(StateReport report) {
    reports.add(report);
    return Future.succeededFuture(Ack.YES);
  }

  @Override
  protected <R> AsyncResult<R> ask(Action action, Object request, Class<R> reply) {
    return world.await(
        proc.host.transport(0).ask(Addresses.proc(proc.id), action, request, reply, ofMinutes(1)));
  }

  @Override
  protected void await(BooleanSupplier condition) {
    world.await("a condition", condition);
  }

  @Override
  protected List<StateReport> reports() {
    return reports;
  }

  @Override
  protected String actorType(boolean starts) {
    return new Version(1, starts ? Defect.NONE : Defect.FAILS_AT_START).name();
  }

  @Override
  protected Optional<Integer> exitCode() {
    return Optional.ofNullable(proc.exited().result()).map(Exit::code);
  }
}
