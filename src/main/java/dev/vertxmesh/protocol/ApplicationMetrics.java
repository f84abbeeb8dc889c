package dev.vertxmesh.protocol;

import dev.vertxmesh.model.ProbeUrl;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What one replica has answered on the metrics path of its service.
 *
 * @param openMetrics whether the text is in that format, and not in Prometheus's own
 * @param failure why there is no text. Anyone who may scrape reads it, so it quotes neither the
 *     path nor a response
 */
public record ApplicationMetrics(boolean openMetrics, String text, Optional<String> failure) {

  /**
   * The size limit of a scrape, whose text passes through the heaps of both the application and its
   * host.
   */
  public static final int MAX_BYTES = 4 * 1024 * 1024;

  /** How long one server may take to answer. */
  public static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** How long the host waits. Prometheus gives up after 10 s by default, without the reason. */
  public static final Duration RELAY_TIMEOUT = TIMEOUT.plusSeconds(1);

  public static final String ACCEPT = "text/plain;version=0.0.4,*/*;q=0.1";
  public static final String OPEN_METRICS = "application/openmetrics-text";

  /**
   * Host → proc agent: requests the metrics. The replica knows the path, which no sender can
   * choose.
   */
  public record Query(String service) {}

  /** A replica whose service has a metrics path. */
  public record Target(String proc, String service, int replica, String host, String version) {}

  public static ApplicationMetrics of(String contentType, String text) {
    return new ApplicationMetrics(contentType.startsWith(OPEN_METRICS), text, Optional.empty());
  }

  public static ApplicationMetrics failed(String reason) {
    return new ApplicationMetrics(false, "", Optional.of(reason));
  }

  /** Sums up what was wrong with each server that was asked. */
  public static ApplicationMetrics failed(ProbeUrl url, List<String> problems) {
    return failed(
        problems.isEmpty() ? "it has " + url.missingServer() : String.join("; ", problems));
  }
}
