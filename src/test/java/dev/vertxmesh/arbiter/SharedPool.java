package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.ArbiterContract.replace;
import static dev.vertxmesh.arbiter.ServerContract.PATIENT;
import static dev.vertxmesh.arbiter.ServerContract.assertOutage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;

/** The checks of an arbiter that shares a pool with its application, on any database. */
record SharedPool(SqlContract test, Pools pools) {

  /** What an application does with a connection. */
  interface Use {
    void apply(Connection connection) throws SQLException;
  }

  static Use running(String... statements) {
    return connection -> {
      try (Statement statement = connection.createStatement()) {
        for (String sql : statements) {
          statement.execute(sql);
        }
      }
    };
  }

  static void use(DataSource pool, Use use) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      use.apply(connection);
    }
  }

  static String select(DataSource pool, String query) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      return select(connection, query);
    }
  }

  private static String select(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getString(1);
    }
  }

  Session open(DataSource pool) {
    return test.open(pools.arbiter(pool, PATIENT));
  }

  /** A pool whose only connection the application has used. */
  DataSource after(Use use) throws SQLException {
    DataSource pool = pools.create(test.options(), 1);
    use(pool, use);
    return pool;
  }

  /** The first JVM gets the used connection, and leaves it as it was. The second one agrees. */
  void assertHarmless(Use use, String selectState) throws SQLException {
    test.dropTable();
    assertHarmless(use, selectState, session -> ArbiterContract.create(session, "[1]"));
  }

  /** {@code creator} stores the first record, and returns its version. */
  void assertHarmless(Use use, String selectState, Function<Session, String> creator)
      throws SQLException {
    DataSource pool = after(use);
    String state = select(pool, selectState);
    Session session = open(pool);

    String version = replace(session, creator.apply(session), "[\"é🙂\"]").orElseThrow();

    Versioned record = new Versioned(version, "[\"é🙂\"]");
    assertThat(session.read().await()).contains(record);
    assertThat(test.open(new SqlArbiter(test.options(), PATIENT)).read().await()).contains(record);
    session.close().await();
    assertThat(select(pool, selectState)).isEqualTo(state);
  }

  /** The used connection fails a write, and the pool's next one does it. */
  void assertReplaced(Use use) throws SQLException {
    test.dropTable();
    String version =
        ArbiterContract.create(test.open(new SqlArbiter(test.options(), PATIENT)), "[1]");
    Session session = open(after(use));
    assertThat(session.compareAndSet(Optional.of(version), "[2]").otherwiseEmpty().await())
        .isNull();
    assertThat(replace(session, version, "[2]")).isPresent();
  }

  /** The pool has four connections, and the application takes three after each refused write. */
  void assertApplicationReadsWhileWritesFail(DataSource pool, Runnable refuse, Runnable allow)
      throws SQLException {
    String version = ArbiterContract.create(test.open(), "[1]");
    refuse.run();
    Session session = open(pool);
    try {
      for (int write = 0; write < 8; write++) {
        assertThat(session.compareAndSet(Optional.of(version), "[2]").otherwiseEmpty().await())
            .isNull();
        assertThreeConnectionsWork(pool);
      }
    } finally {
      allow.run();
    }
    await()
        .atMost(PATIENT)
        .ignoreExceptions()
        .until(() -> replace(session, version, "[2]").isPresent());
  }

  private static void assertThreeConnectionsWork(DataSource pool) throws SQLException {
    try (Connection first = pool.getConnection();
        Connection second = pool.getConnection();
        Connection third = pool.getConnection()) {
      for (Connection connection : new Connection[] {first, second, third}) {
        assertThat(select(connection, "SELECT 1")).isEqualTo("1");
      }
    }
  }

  void assertHungConnectionIsNotLent() throws SQLException {
    ArbiterContract.create(test.open(), "{}");
    try (FaultyLink link = new FaultyLink("127.0.0.1", test.serverPort())) {
      DataSource pool = pools.create(test.options().setPort(link.port()), 1);
      Session session = test.open(pools.arbiter(pool, Duration.ofSeconds(1)));
      ServerContract.awaitRecord(session);
      link.loseAnswers();
      assertOutage(session.read());
      session.close().await();
      assertThat(select(pool, "SELECT 1")).isEqualTo("1");
    }
  }
}
