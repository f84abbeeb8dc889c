package dev.vertxmesh.protocol;

import dev.vertxmesh.model.ProbeUrl;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.zip.InflaterInputStream;

/**
 * The result of scraping one replica's metrics path.
 *
 * @param openMetrics whether the text has the OpenMetrics format rather than the Prometheus format
 * @param failure why there is no text. Every scraper can read it, so it quotes neither the path nor
 *     a response
 * @param deflated in place of the text, its compressed bytes in Base64. Replicas send this form,
 *     because a message is copied several times in their heap
 */
public record ApplicationMetrics(
    boolean openMetrics, String text, Optional<String> failure, Optional<String> deflated) {

  /** The size limit of a scrape, whose text passes through the heap of the host. */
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
    return new ApplicationMetrics(
        contentType.startsWith(OPEN_METRICS), text, Optional.empty(), Optional.empty());
  }

  public static ApplicationMetrics ofDeflated(String contentType, byte[] deflated) {
    return new ApplicationMetrics(
        contentType.startsWith(OPEN_METRICS),
        "",
        Optional.empty(),
        Optional.of(Base64.getEncoder().encodeToString(deflated)));
  }

  /** Returns these metrics with the text decompressed. */
  public ApplicationMetrics inflate() {
    if (deflated.isEmpty()) {
      return this;
    }
    byte[] bytes = Base64.getDecoder().decode(deflated.get());
    try (InputStream plain = new InflaterInputStream(new ByteArrayInputStream(bytes))) {
      String inflated = new String(plain.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      return new ApplicationMetrics(openMetrics, inflated, failure, Optional.empty());
    } catch (IOException damaged) {
      return failed("its answer cannot be decompressed");
    }
  }

  ApplicationMetrics withDeflated(String base64) {
    return new ApplicationMetrics(openMetrics, "", failure, Optional.of(base64));
  }

  public static ApplicationMetrics failed(String reason) {
    return new ApplicationMetrics(false, "", Optional.of(reason), Optional.empty());
  }

  /** Creates a failure that lists the problem of each server that was tried. */
  public static ApplicationMetrics failed(ProbeUrl url, List<String> problems) {
    return failed(
        problems.isEmpty() ? "it has " + url.missingServer() : String.join("; ", problems));
  }
}
