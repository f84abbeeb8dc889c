package dev.vertxmesh.arbiter;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a JDBC URL of PostgreSQL, MySQL or MariaDB names.
 *
 * @param hosts at least one, in their order
 * @param database empty also if it has characters that the drivers decode
 */
record JdbcUrl(List<String> hosts, Optional<String> database) {

  /** All three drivers connect to this host if a URL has none. */
  private static final String DEFAULT_HOST = "localhost";

  private static final Pattern URL =
      Pattern.compile(
          "^[^/?]*//(?<hosts>(?:[^/?(]++|\\([^)]*\\))*)(?:/(?<database>[^?%+]+)(?:\\?|$))?");

  /** A comma that is not within MySQL's parentheses. */
  private static final Pattern SEPARATOR = Pattern.compile(",(?![^(]*\\))");

  /** A host in its plain form, or in MySQL's with {@code host=}. */
  private static final Pattern HOST =
      Pattern.compile("(?:^(?:[^@]*@)?+(?!address=)|host=)(\\[[^]]+]|[\\w.-]+)");

  static JdbcUrl parse(String text) {
    Matcher url = URL.matcher(text);
    if (!url.find()) {
      return new JdbcUrl(List.of(DEFAULT_HOST), Optional.empty());
    }
    return new JdbcUrl(
        Stream.of(SEPARATOR.split(url.group("hosts"), -1)).map(JdbcUrl::hostOf).toList(),
        Optional.ofNullable(url.group("database")));
  }

  private static String hostOf(String entry) {
    Matcher host = HOST.matcher(entry.strip());
    return host.find() ? host.group(1) : DEFAULT_HOST;
  }
}
