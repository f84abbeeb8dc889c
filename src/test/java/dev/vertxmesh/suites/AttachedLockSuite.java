package dev.vertxmesh.suites;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsynchronousLockTest;
import org.junit.Test;

/** Vert.x's tests of clustered locks, between procs. */
public class AttachedLockSuite extends ClusteredAsynchronousLockTest {

  @Override
  @SuppressWarnings("JUnit4SetUpNotRun") // The base class calls it.
  public void setUp() throws Exception {
    SharedHost.reset();
    super.setUp();
  }

  @Override
  protected ClusterManager getClusterManager() {
    return SharedHost.attach();
  }

  // Vert.x ignores the following two on its fake cluster manager.

  @Test
  @Override
  public void testLockReleasedForClosedNode() throws Exception {
    super.testLockReleasedForClosedNode();
  }

  @Test
  @Override
  public void testLockReleasedForKilledNode() throws Exception {
    super.testLockReleasedForKilledNode();
  }
}
