package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.serving.TrafficCounters;

/** An HTTP request that is counted once, when its status is known. */
final class Exchange {

  private final String method;
  private final String uri;
  private boolean counted;
  String template;

  Exchange(String method, String uri, boolean isProbe) {
    this.method = method;
    this.uri = uri;
    this.counted = isProbe;
  }

  /** {@code status} is 0 if there was no response. */
  void count(TrafficCounters routes, int status) {
    if (!counted) {
      counted = true;
      routes.countResponse(method, uri, template, status);
    }
  }
}
