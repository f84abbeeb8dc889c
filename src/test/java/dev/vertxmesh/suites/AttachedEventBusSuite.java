package dev.vertxmesh.suites;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.ClusteredEventBusTest;

/** Vert.x's tests of the clustered event bus, between procs. */
public class AttachedEventBusSuite extends ClusteredEventBusTest {

  @Override
  public void setUp() throws Exception {
    SharedHost.reset();
    super.setUp();
  }

  @Override
  protected ClusterManager getClusterManager() {
    return SharedHost.attach();
  }
}
