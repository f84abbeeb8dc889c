package dev.vertxmesh.service.javaagent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ReplicaMessages.Examine;
import dev.vertxmesh.protocol.ReplicaMessages.Examined;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.service.javaagent.FakeHost.Jvm;
import dev.vertxmesh.service.serving.EvidenceContract;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import shop.Shop;

@Tag("slow")
class StandaloneEvidenceTest extends EvidenceContract {

  private FakeHost host;
  private Jvm jvm;

  @Override
  protected void start() throws Exception {
    host = new FakeHost(signals);
    host.health = Optional.of("/health");
    jvm = host.start(Shop.class, port, plainPort, signals).ready();
  }

  @AfterEach
  void close() throws TimeoutException {
    host.close();
  }

  @Override
  protected Traffic describe(double shed) throws TimeoutException {
    State state = jvm.state(shed);
    assertThat(state.warnings()).isEmpty();
    return new Traffic(
        "shop",
        state.ports(),
        state.addresses(),
        state.requests(),
        state.failures(),
        state.unhealthy(),
        Optional.empty(),
        state.evidence(),
        state.heap(),
        state.blocked());
  }

  @Override
  protected Examination examine(boolean withdraw) throws TimeoutException {
    jvm.send(new Examine(0, withdraw).message());
    Examined examined = jvm.note(Examined.class, any -> true);
    return new Examination(examined.threads(), examined.histogram());
  }

  @Override
  protected void stop() throws TimeoutException {
    jvm.stop(FakeHost.PATIENCE);
    assertThat(jvm.lastWords()).isEqualTo("it is replaced");
    assertThat(jvm.notes(Interrupted.class)).isEmpty();
  }
}
