package dev.vertxmesh.model;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a replica serves its health or its metrics: a path, or a URL. The host of a URL is never
 * resolved or connected to, and its scheme is ignored, because a probe detects TLS itself.
 *
 * @param authority the value of the Host header
 * @param port the only port of the replica that is probed
 * @param path the path, including any query string
 */
public record ProbeUrl(Optional<String> authority, Optional<Integer> port, String path) {

  private static final String HOST = "(?:[A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\])";

  /** Matches a port from 1 to 65535. */
  private static final String PORT =
      "([1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d\\d|655[0-2]\\d|6553[0-5])";

  /** Matches every valid path or URL. The schema of mesh.yaml has the same expression. */
  public static final Pattern SYNTAX =
      Pattern.compile("(?:https?://(" + HOST + "(?::" + PORT + ")?))?(/[!-~]*)");

  /** Returns nothing if the text is invalid. */
  public static Optional<ProbeUrl> parse(String text) {
    return Optional.of(SYNTAX.matcher(text))
        .filter(Matcher::matches)
        .map(
            parts ->
                new ProbeUrl(
                    Optional.ofNullable(parts.group(1)),
                    Optional.ofNullable(parts.group(2)).map(Integer::valueOf),
                    parts.group(3)));
  }

  /** Whether a server on that port may be probed. */
  public boolean allows(int serverPort) {
    return port.isEmpty() || port.get() == serverPort;
  }

  /** Describes the missing server, for the error when a replica has none to probe. */
  public String missingServer() {
    return "no HTTP server" + port.map(number -> " on port " + number).orElse("");
  }
}
