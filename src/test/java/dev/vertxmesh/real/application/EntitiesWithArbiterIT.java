package dev.vertxmesh.real.application;

import java.io.IOException;
import org.junit.jupiter.api.condition.EnabledIf;

/** The same checks, with a second PostgreSQL server as the arbiter. */
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class EntitiesWithArbiterIT extends EntitiesIT {

  @Override
  Fleet newFleet() throws IOException {
    return new Fleet("entities-arbiter", 6, 0).withArbiter();
  }

  /** No test here, because the arbiter has no part in it. */
  @Override
  void heapStaysBoundedWhileTheDatabaseIsAway(String outage) {}
}
