package dev.vertxmesh.suites;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsyncMapTest;

/** Vert.x's tests of clustered maps, between procs. */
public class AttachedMapSuite extends ClusteredAsyncMapTest {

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
