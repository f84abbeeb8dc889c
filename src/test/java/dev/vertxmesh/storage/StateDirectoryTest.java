package dev.vertxmesh.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateDirectoryTest {

  @Test
  void hostUnderANewNameIsToldWhereItsMeshesAre(@TempDir Path cluster) throws IOException {
    Path before = cluster.resolve("old-name");
    Path now = cluster.resolve("new-name");
    assertThat(StateDirectory.strayState(now, name -> false)).isEmpty();
    Samples.files(before).save(Samples.pool(1), Map.of());

    assertThat(StateDirectory.strayState(now, name -> false).orElseThrow())
        .contains("host new-name has no stored meshes", before.toString())
        .endsWith("mesh.host.name=old-name");
    assertThat(StateDirectory.strayState(now, "old-name"::equals)).isEmpty();
    assertThat(StateDirectory.strayState(before, name -> false)).isEmpty();
  }
}
