package dev.vertxmesh.store;

import dev.vertxmesh.arbiter.MySql;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

@Tag("full")
class MySqlStoreTest extends MySqlStoreContract {

  @Override
  MySql start(Path directory) throws IOException {
    return MySql.start(directory);
  }
}
