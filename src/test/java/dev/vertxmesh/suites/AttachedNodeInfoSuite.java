package dev.vertxmesh.suites;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.NodeInfoTest;

/** Vert.x's tests of node information, between procs. */
public class AttachedNodeInfoSuite extends NodeInfoTest {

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
