package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** An application and a host of {@code mesh up} share a cluster, but not a quorum. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BesideHostIT {

  @TempDir private Path directory;
  private int commands;

  @Test
  void eachSurvivesTheLossOfTheOther() throws IOException {
    try (Fleet fleet = new Fleet("beside-host", 3, 12)) {
      Lan.Machine machine = fleet.withKeys().nextMachine();
      Node host = up(fleet, machine);
      fleet.start("a");
      fleet.start("b");
      Node holder = fleet.awaitSettled();

      int restart = fleet.audit.mark();
      mesh(fleet, machine, "restart", "billing");
      fleet.awaitEntry(restart, holder, "billing", Kind.STARTED);

      int hostLoss = fleet.audit.mark();
      host.kill();
      up(fleet, machine);
      fleet.awaitSettled();
      assertThat(fleet.audit.since(hostLoss, Kind.STARTED, Kind.STOPPED, Kind.UNHEALTHY)).isEmpty();

      fleet.terminate(List.of(holder));
      fleet.launch("c", holder.machine());
      fleet.load();
      fleet.awaitSettled();
      fleet.assertNothingLost();

      fleet.nodes().forEach(fleet::kill);
      assertThat(mesh(fleet, machine, "spawn", "procs", "pool", "--persistent"))
          .contains("hosts=1");
    }
  }

  private Node up(Fleet fleet, Lan.Machine machine) throws IOException {
    Node host = fleet.mesh("host-" + commands++, machine, directory, "up", "--host", "alpha");
    fleet.await(() -> assertThat(host.output()).contains("Host alpha is up"));
    return host;
  }

  private String mesh(Fleet fleet, Lan.Machine machine, String... arguments) throws IOException {
    Node command = fleet.mesh("command-" + commands++, machine, directory, arguments);
    command.awaitExit();
    assertThat(command.process().exitValue()).as(command::tail).isZero();
    return command.output();
  }
}
