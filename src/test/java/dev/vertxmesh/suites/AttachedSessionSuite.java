package dev.vertxmesh.suites;

import dev.vertxmesh.FreePorts;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.ext.web.it.sstore.ClusteredSessionHandlerTest;

/** Vert.x's tests of clustered web sessions, between procs. */
public class AttachedSessionSuite extends ClusteredSessionHandlerTest {

  private final int port = FreePorts.one();

  @Override
  public void setUp() throws Exception {
    SharedHost.reset();
    super.setUp();
  }

  @Override
  protected ClusterManager getClusterManager() {
    return SharedHost.attach();
  }

  @Override
  protected HttpServerOptions getHttpServerOptions() {
    return super.getHttpServerOptions().setPort(port);
  }

  @Override
  protected HttpClientOptions getHttpClientOptions() {
    return super.getHttpClientOptions().setDefaultPort(port);
  }

  @Override
  protected WebSocketClientOptions getWebSocketClientOptions() {
    return super.getWebSocketClientOptions().setDefaultPort(port);
  }
}
