package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.service.serving.ReplicaContract;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class StandaloneContractTest extends ReplicaContract {

  private FakeHost host;
  private FakeHost.Jvm jvm;

  @AfterEach
  void close() throws TimeoutException {
    host.close();
  }

  @Override
  protected void launch(Duration stopTimeout) throws Exception {
    host = new FakeHost(files);
    host.health = Optional.of(HEALTH);
    jvm = host.start(ReplicaContract.Application.class, port, files);
  }

  @Override
  protected void awaitReady() throws TimeoutException {
    jvm.ready();
  }

  @Override
  protected Optional<String> unhealthy() throws TimeoutException {
    return jvm.state().unhealthy();
  }

  @Override
  protected long requests() throws TimeoutException {
    return jvm.state().requests();
  }

  @Override
  protected ApplicationMetrics scrape() throws TimeoutException {
    return jvm.scrape(METRICS);
  }

  @Override
  protected void beginStop(Duration stopTimeout) throws TimeoutException {
    jvm.stop(stopTimeout);
  }

  @Override
  protected int awaitStop() throws TimeoutException {
    jvm.lastWords();
    FakeHost.get(jvm.process.exitDetails());
    return jvm.notes(Interrupted.class).stream().mapToInt(Interrupted::requests).sum();
  }
}
