package dev.vertxmesh.suites;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredSharedCounterTest;

/** Vert.x's tests of clustered counters, between procs. */
public class AttachedCounterSuite extends ClusteredSharedCounterTest {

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
