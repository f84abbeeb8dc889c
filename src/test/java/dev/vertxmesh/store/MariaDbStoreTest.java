package dev.vertxmesh.store;

import dev.vertxmesh.arbiter.MySql;
import java.io.IOException;
import java.nio.file.Path;

class MariaDbStoreTest extends MySqlStoreContract {

  @Override
  MySql start(Path directory) throws IOException {
    return MySql.startMariaDb(directory);
  }
}
