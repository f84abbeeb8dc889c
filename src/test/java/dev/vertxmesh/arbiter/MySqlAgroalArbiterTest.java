package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MySqlAgroalArbiterTest extends MySqlJdbcContract {

  MySqlAgroalArbiterTest() {
    super(new Pools("mysql", Pools.Kind.AGROAL));
  }

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.start(directory);
  }

  @Test
  void anUnknownPoolGetsARefusedConnectionBackOpen() throws SQLException {
    DataSource disguised = pools.watch(DataSource.class, pools.create(options(), 4));
    shared.assertApplicationReadsWhileWritesFail(
        disguised, () -> setReadOnly(true), () -> setReadOnly(false));
  }

  /** HikariCP would make such a session writable. */
  @Test
  void aServerWhoseSessionsBeginReadOnlyIsAnOutage() {
    String version = create(open(), "[1]");
    Session session = open();
    sql("SET GLOBAL TRANSACTION READ ONLY");
    try {
      assertOutage(session.compareAndSet(Optional.of(version), "[2]"));
    } finally {
      sql("SET GLOBAL TRANSACTION READ WRITE");
    }
    assertThat(replace(session, version, "[2]")).isPresent();
  }
}
