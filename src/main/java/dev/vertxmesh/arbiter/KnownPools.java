package dev.vertxmesh.arbiter;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What JDBC cannot ask of a pool. It calls only public methods of HikariCP and Agroal. */
final class KnownPools {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcArbiter.class);

  private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";
  private static final String AGROAL = "io.agroal.pool.wrapper.ConnectionWrapper";

  private KnownPools() {}

  /** The database that the pool selects in place of the one in its URL. */
  static Optional<String> catalog(DataSource source) throws ReflectiveOperationException {
    Optional<Object> pool = hikari(source);
    return pool.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable((String) call(pool.get(), "getCatalog"));
  }

  /**
   * If all connections of a pool of HikariCP are in use, returns a pool of one connection with the
   * same configuration, which the caller must close. A wrapper or a subclass is never bypassed,
   * because it may prepare each connection.
   */
  static Optional<DataSource> copyIfExhausted(DataSource source) {
    try {
      Object pool =
          source.getClass().getName().equals(HIKARI) ? call(source, "getHikariPoolMXBean") : null;
      return pool == null
              || (int) call(pool, "getActiveConnections") < (int) call(source, "getMaximumPoolSize")
          ? Optional.empty()
          : Optional.of(copy(source));
    } catch (ReflectiveOperationException failure) {
      // The server may allow no further connection, so the pool's own are still worth a wait.
      LOG.debug("the arbiter cannot connect beside an exhausted pool", failure);
      return Optional.empty();
    }
  }

  /** Connects once, or fails. The copy gets a name of its own, for its meters. */
  private static DataSource copy(DataSource hikari) throws ReflectiveOperationException {
    Class<?> type = hikari.getClass().getSuperclass();
    Object config = type.getConstructor().newInstance();
    type.getMethod("copyStateTo", type).invoke(hikari, config);
    type.getMethod("setMaximumPoolSize", int.class).invoke(config, 1);
    type.getMethod("setMinimumIdle", int.class).invoke(config, 1);
    type.getMethod("setInitializationFailTimeout", long.class).invoke(config, 1L);
    type.getMethod("setLeakDetectionThreshold", long.class).invoke(config, 0L);
    type.getMethod("setPoolName", String.class).invoke(config, (Object) null);
    return (DataSource) hikari.getClass().getConstructor(type).newInstance(config);
  }

  /**
   * Makes the pool drop a connection once it is closed. For an unknown pool this does nothing,
   * because it might lend an aborted connection to the application.
   */
  static void evict(DataSource source, Connection borrowed) {
    String type = borrowed.getClass().getName();
    Optional<Object> hikari = hikari(source);
    try {
      if (type.equals(AGROAL)) {
        call(call(borrowed, "getHandler"), "setFlushOnly");
      } else if (hikari.isPresent() && type.startsWith("com.zaxxer.hikari.")) {
        // Closing an evicted connection can throw a NullPointerException.
        borrowed.close();
        Object pool = hikari.get();
        pool.getClass().getMethod("evictConnection", Connection.class).invoke(pool, borrowed);
      } else if (hikari.isPresent()) {
        // Behind a wrapper, HikariCP evicts only a connection on which it has seen a statement
        // fail.
        borrowed.abort(Runnable::run);
        try (Statement statement = borrowed.createStatement()) {
          statement.execute("SELECT 1");
        }
      }
    } catch (SQLException | ReflectiveOperationException failure) {
      LOG.debug("the arbiter has given up a connection", failure);
    }
  }

  private static Optional<Object> hikari(DataSource source) {
    try {
      Class<?> type = Class.forName(HIKARI, false, source.getClass().getClassLoader());
      return source.isWrapperFor(type) ? Optional.of(source.unwrap(type)) : Optional.empty();
    } catch (ClassNotFoundException | SQLException | RuntimeException anotherPool) {
      return Optional.empty();
    }
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }
}
