package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.SqlDialect.MYSQL;

import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the database of the table in MySQL and MariaDB. Other databases of the server may belong
 * to other environments, so only two are eligible: the configured one, and the one that the
 * connection is in. They differ if the application has switched a pooled connection, which must not
 * count, or if its pool switches each one, which must. Only the record tells these cases apart, so
 * there is no choice without it.
 */
final class MySqlDatabases {

  private static final String LIST =
      "SELECT HEX(table_schema) FROM information_schema.tables WHERE table_name = '%s' ORDER BY 1"
          .formatted(TableLocation.TABLE);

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
        .compose(tables -> TableLocation.holders(link, MYSQL, tables, application))
        .map(this::choose);
  }

  private String choose(List<String> holders) {
    List<String> eligible =
        Stream.of(home, current).flatMap(Optional::stream).filter(holders::contains).toList();
    if (eligible.size() == 1) {
      return eligible.get(0);
    }
    throw new ArbiterConfigurationException(
        home.isEmpty() && current.isEmpty() && holders.isEmpty()
            ? "the connection has no database. Add one to its URL or options"
            : ("the data source names %s, its connection is in %s, and the record of '%s' is in %s."
                    + " Name the same database in all JVMs with the arbiter's method schema(..)")
                .formatted(
                    describe(home),
                    describe(current),
                    application,
                    holders.isEmpty() ? "none" : holders));
  }

  private static String describe(Optional<String> database) {
    return database.map(name -> "the database '" + name + "'").orElse("no database");
  }
}
