package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.AgroalDataSource.FlushMode;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.security.NamePrincipal;
import io.agroal.api.security.SimplePassword;
import io.vertx.core.Context;
import io.vertx.sqlclient.SqlConnectOptions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The pools of one test, which fails if an arbiter calls HikariCP's connections on an event loop.
 */
final class Pools implements AfterEachCallback {

  enum Kind {
    HIKARI,
    AGROAL
  }

  private final String scheme;
  private final Kind kind;
  private final List<HikariDataSource> pools = new ArrayList<>();
  private final List<AgroalDataSource> agroals = new ArrayList<>();
  private final List<String> onEventLoop = new CopyOnWriteArrayList<>();

  Pools(String scheme, Kind kind) {
    this.scheme = scheme;
    this.kind = kind;
  }

  String url(SqlConnectOptions options, String parameters) {
    return "jdbc:%s://%s:%s/%s%s"
        .formatted(
            scheme,
            options.getHost(),
            options.getPort(),
            options.getDatabase(),
            parameters.isEmpty() ? "" : "?" + parameters);
  }

  /** A pool of this test's kind, with its defaults, and a statement for each new connection. */
  DataSource create(SqlConnectOptions options, int size, String parameters, String initialSql) {
    String url = url(options, parameters);
    if (kind == Kind.HIKARI) {
      HikariDataSource pool = create(options);
      pool.setJdbcUrl(url);
      pool.setAutoCommit(true);
      pool.setMaximumPoolSize(size);
      pool.setMinimumIdle(size);
      pool.setConnectionInitSql(initialSql.isEmpty() ? null : initialSql);
      return pool;
    }
    AgroalDataSourceConfigurationSupplier settings = new AgroalDataSourceConfigurationSupplier();
    settings
        .connectionPoolConfiguration()
        .maxSize(size)
        // It replaces a dropped connection for somebody who already waits only to keep its minimum.
        .minSize(size == 1 ? 1 : 0)
        .acquisitionTimeout(Duration.ofSeconds(30))
        .connectionFactoryConfiguration()
        .jdbcUrl(url)
        .initialSql(initialSql)
        .principal(new NamePrincipal(options.getUser()))
        .credential(new SimplePassword(options.getPassword()));
    try {
      AgroalDataSource pool = AgroalDataSource.from(settings);
      agroals.add(pool);
      return pool;
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }

  DataSource create(SqlConnectOptions options, int size) {
    return create(options, size, "", "");
  }

  /** A pool of HikariCP that starts at its first use, as that of Spring Boot does. */
  HikariDataSource create(SqlConnectOptions options) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url(options, ""));
    pool.setUsername(options.getUser());
    pool.setPassword(options.getPassword());
    pool.setMinimumIdle(0);
    pool.setAutoCommit(false);
    if (options.getProperties().containsKey("default_transaction_isolation")) {
      pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
    }
    pools.add(pool);
    return pool;
  }

  JdbcArbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return arbiter(kind == Kind.HIKARI ? create(options) : create(options, 10), deadline);
  }

  JdbcArbiter arbiter(DataSource pool, Duration deadline) {
    // A wrapper would hide that a connection is Agroal's.
    DataSource source = pool instanceof AgroalDataSource ? pool : watch(DataSource.class, pool);
    return new JdbcArbiter(source, Optional.empty(), deadline);
  }

  void evictConnections() {
    pools.forEach(pool -> pool.getHikariPoolMXBean().softEvictConnections());
    agroals.forEach(pool -> pool.flush(FlushMode.GRACEFUL));
  }

  <T> T watch(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (Context.isOnEventLoopThread()) {
                onEventLoop.add(method.toString());
              }
              try {
                Object result = method.invoke(target, arguments);
                if (result instanceof Connection connection) {
                  return watch(Connection.class, connection);
                }
                return result instanceof Statement made ? watch(Statement.class, made) : result;
              } catch (InvocationTargetException failure) {
                throw failure.getCause();
              }
            }));
  }

  @Override
  public void afterEach(ExtensionContext test) {
    pools.forEach(HikariDataSource::close);
    agroals.forEach(AgroalDataSource::close);
    assertThat(onEventLoop).as("calls of JDBC on an event loop").isEmpty();
  }
}
