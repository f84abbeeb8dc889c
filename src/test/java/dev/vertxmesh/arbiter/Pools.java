package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.vertx.core.Context;
import io.vertx.sqlclient.SqlConnectOptions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** The pools of HikariCP of one test, which fails if an arbiter calls JDBC on an event loop. */
final class Pools implements AfterEachCallback {

  private final String scheme;
  private final List<HikariDataSource> pools = new ArrayList<>();
  private final List<String> onEventLoop = new CopyOnWriteArrayList<>();

  Pools(String scheme) {
    this.scheme = scheme;
  }

  /** A pool that starts at its first use, as that of Spring Boot does. */
  HikariDataSource create(SqlConnectOptions options) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(
        "jdbc:%s://%s:%s/%s"
            .formatted(scheme, options.getHost(), options.getPort(), options.getDatabase()));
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
    return arbiter(create(options), deadline);
  }

  JdbcArbiter arbiter(DataSource pool, Duration deadline) {
    return new JdbcArbiter(watch(DataSource.class, pool), Optional.empty(), deadline);
  }

  void evictConnections() {
    pools.forEach(pool -> pool.getHikariPoolMXBean().softEvictConnections());
  }

  private <T> T watch(Class<T> type, T target) {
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
    assertThat(onEventLoop).as("calls of JDBC on an event loop").isEmpty();
  }
}
