package dev.vertxmesh.proc;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.simulation.AgentContract;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;

/** The contract of proc agents, against the real one. */
class ProcAgentContractTest extends AgentContract {

  private final ProcBench bench = ProcBench.worker(Duration.ZERO);

  @AfterEach
  void close() {
    bench.close();
  }

  @Override
  protected <R> AsyncResult<R> ask(Action action, Object request, Class<R> reply) {
    Future<R> answer = bench.ask(action, request, reply);
    ProcBench.get(answer.otherwiseEmpty());
    return answer;
  }

  @Override
  protected void await(BooleanSupplier condition) {
    Awaitility.await().atMost(ProcBench.PATIENCE).until(condition::getAsBoolean);
  }

  @Override
  protected List<StateReport> reports() {
    return bench.reports;
  }

  @Override
  protected String actorType(boolean starts) {
    return (starts ? TestActors.Obedient.class : TestActors.Stillborn.class).getName();
  }

  @Override
  protected Optional<Integer> exitCode() {
    return Optional.ofNullable(bench.agent.ended().result());
  }
}
