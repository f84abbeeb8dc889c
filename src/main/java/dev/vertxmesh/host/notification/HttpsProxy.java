package dev.vertxmesh.host.notification;

import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads {@code HTTPS_PROXY} and {@code NO_PROXY}, which the JDK ignores. */
final class HttpsProxy {

  private static final Pattern ADDRESS =
      Pattern.compile("(?i)(?:http://)?([\\w.-]+|\\[[\\p{XDigit}:]+])(?::(\\d{1,5}))?/?");
  private static final int DEFAULT_PORT = 80;
  private static final int LAST_PORT = 65_535;

  private HttpsProxy() {}

  /**
   * The proxy through which {@code url} is reached, if any. One that cannot be used is not
   * bypassed.
   */
  static Optional<InetSocketAddress> of(URI url, Map<String, String> environment) {
    String proxy = variable("HTTPS_PROXY", environment);
    if (proxy.isEmpty()
        || !url.getScheme().equalsIgnoreCase("https")
        || isExempt(url.getHost().toLowerCase(Locale.ROOT), variable("NO_PROXY", environment))) {
      return Optional.empty();
    }
    Matcher address = ADDRESS.matcher(proxy);
    if (address.matches()) {
      int port = address.group(2) == null ? DEFAULT_PORT : Integer.parseInt(address.group(2));
      if (port <= LAST_PORT) {
        return Optional.of(InetSocketAddress.createUnresolved(address.group(1), port));
      }
    }
    throw new IllegalArgumentException(
        "The webhook cannot use HTTPS_PROXY. Write it as http://host:port, without a user, or list"
            + " the domain of the webhook in NO_PROXY.");
  }

  private static String variable(String name, Map<String, String> environment) {
    return environment
        .getOrDefault(name.toLowerCase(Locale.ROOT), environment.getOrDefault(name, ""))
        .strip();
  }

  private static boolean isExempt(String host, String noProxy) {
    return host.matches("localhost|127(\\.\\d+){3}|\\[::1]")
        || Stream.of(noProxy.toLowerCase(Locale.ROOT).split("[,\\s]+"))
            .map(domain -> domain.replaceFirst("^\\*?\\.", ""))
            .anyMatch(domain -> domain.equals("*") || ("." + host).endsWith("." + domain));
  }
}
