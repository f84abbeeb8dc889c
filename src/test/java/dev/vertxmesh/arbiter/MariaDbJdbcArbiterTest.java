package dev.vertxmesh.arbiter;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

class MariaDbJdbcArbiterTest extends MySqlJdbcContract {

  MariaDbJdbcArbiterTest() {
    super(new Pools("mariadb", Pools.Kind.HIKARI));
  }

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.startMariaDb(directory);
  }
}
