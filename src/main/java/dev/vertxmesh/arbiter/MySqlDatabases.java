package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SqlDialect.MYSQL;

import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the database of the table in MySQL and MariaDB. Other databases of the server may belong
 * to other environments, so only two are eligible: the configured one, and the one that the
 * connection is in. They differ if the application has switched a pooled connection, which must not
 * count, or if its pool switches each one, which must. Only the record tells these cases apart.
 */
final class MySqlDatabases {

  private static final Logger LOG = LoggerFactory.getLogger(Arbiter.class);

  private static final String LIST =
      "SELECT HEX(table_schema) FROM information_schema.tables WHERE table_name = '%s' ORDER BY 1"
          .formatted(TableLocation.TABLE);

  private static final String REMEDY =
      "Name the same database in all JVMs with the arbiter's method schema(..)";

  private final Optional<String> home;
  private final Optional<String> current;
  private final String application;

  MySqlDatabases(Optional<String> home, Optional<String> current, String application) {
    this.home = home;
    this.current = current;
    this.application = application;
  }

  Future<String> choose(SqlLink link) {
    if (home.isPresent() && home.equals(current)) {
      return Future.succeededFuture(home.get());
    }
    return link.send(LIST)
        .map(found -> found.rows().stream().map(row -> SqlDialect.decode(row.get(0))).toList())
        .compose(
            tables ->
                TableLocation.holders(link, MYSQL, tables, application)
                    // Another JVM may have created a table, and not have written yet.
                    .map(holders -> holders.isEmpty() && home.isEmpty() ? tables : holders))
        .map(this::choose);
  }

  private String choose(List<String> inUse) {
    List<String> eligible =
        Stream.of(home, current)
            .flatMap(Optional::stream)
            .filter(database -> inUse.isEmpty() || inUse.contains(database))
            .toList();
    String situation =
        "the data source names %s, and its connection is in %s"
            .formatted(describe(home), describe(current));
    if (eligible.isEmpty() || (eligible.size() > 1 && !inUse.isEmpty())) {
      throw new ArbiterConfigurationException(
          inUse.isEmpty()
              ? "the connection has no database. Add one to its URL or options"
              : "%s, but the databases %s have a table %s that '%s' may be using. %s"
                  .formatted(situation, inUse, TableLocation.TABLE, application, REMEDY));
    }
    String chosen = eligible.get(0);
    if (home.filter(inUse::contains).isEmpty()) {
      LOG.warn(
          "The arbiter uses the table in the database '{}': {}. If a JVM of '{}' uses another"
              + " table, its singletons run twice. {}",
          chosen,
          situation,
          application,
          REMEDY);
    }
    return chosen;
  }

  private static String describe(Optional<String> database) {
    return database.map(name -> "the database '" + name + "'").orElse("no database");
  }
}
