package dev.vertxmesh.arbiter;

import dev.vertxmesh.platform.sql.SqlNames;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * An arbiter for applications that reach PostgreSQL, MySQL or MariaDB through JDBC. It has the
 * table, the record and the privileges of {@link SqlArbiter}, so a rolling update can change from
 * one to the other. It needs no SQL client of Vert.x.
 *
 * <p>Each JVM keeps one connection of the data source for as long as it is sound, so that an
 * exhausted pool does not stop its singletons. If a {@code HikariDataSource} is exhausted when it
 * needs another, it connects beside the pool. Give it a data source of its own instead of any other
 * pool. It uses its connection on a thread of its own. Close the data source only after Vert.x.
 */
public final class JdbcArbiter implements Arbiter {

  private final DataSource source;
  private final Optional<String> schema;
  private final Duration deadline;

  /**
   * Creates the arbiter, without connecting.
   *
   * @param source gives connections to the primary server. A pool must have one to spare
   */
  public JdbcArbiter(DataSource source) {
    this(source, Optional.empty(), SessionThread.DEADLINE);
  }

  JdbcArbiter(DataSource source, Optional<String> schema, Duration deadline) {
    this.source = Objects.requireNonNull(source, "source");
    this.schema = schema;
    this.deadline = deadline;
  }

  /**
   * Returns an arbiter that uses the table in the given schema, which in MySQL is a database, and
   * creates it there. This is needed only if a PostgreSQL database is to have several such tables,
   * or if the URL of MySQL or MariaDB does not name the database. <b>All JVMs of an application
   * must name the same schema.</b>
   *
   * @param name the exact name, without quotes
   */
  public JdbcArbiter schema(String name) {
    return new JdbcArbiter(source, SqlNames.schema(name), deadline);
  }

  @Override
  public Session open(String application) {
    Objects.requireNonNull(application, "application");
    return new SqlSession(
        new SessionThread(deadline, false),
        () -> new JdbcLink(source),
        this::toString,
        application,
        schema);
  }

  @Override
  public Session openBeside(Session first, String name) {
    return first instanceof SqlSession own ? own.beside(name) : open(name);
  }

  /** Whether the other has the same data source and schema. */
  @Override
  public boolean equals(Object other) {
    return other instanceof JdbcArbiter same
        && source.equals(same.source)
        && schema.equals(same.schema);
  }

  @Override
  public int hashCode() {
    return Objects.hash(source, schema);
  }

  /** Names the data source by its class, because its own text may have credentials. */
  @Override
  public String toString() {
    return "the database of " + source.getClass().getName();
  }
}
