package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateDirectoryTest {

  @Test
  void renamedHostIsWarnedOfMeshesStoredUnderItsOldName(@TempDir Path cluster) throws IOException {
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

  @Test
  void meshReplacedWithoutAStopIsBackedUpWithItsJar(@TempDir Path host) throws IOException {
    String jar = "app.jar@0123456789abcdef";
    StoredMesh first = Samples.pool(1, jar);
    MeshFiles files = Samples.files(host);
    files.save(first, Map.of(jar, Files.writeString(host.resolve("upload"), "classes")));

    files.save(StoredMesh.tombstone("pool", Samples.EPOCH + 1, true), Map.of());

    Path kept = host.resolve("replaced/pool-" + Samples.EPOCH);
    assertThat(StateDirectory.strayState(host, name -> false).orElseThrow())
        .contains("is kept in " + kept + ".");
    assertThat(Samples.files(kept).load()).containsExactly(first);
    assertThat(kept.resolve("jars").resolve(jar)).hasContent("classes");
  }

  @Test
  void stoppedMeshIsNotBackedUp(@TempDir Path host) throws IOException {
    MeshFiles files = Samples.files(host);
    files.save(Samples.pool(1), Map.of());

    files.save(StoredMesh.tombstone("pool", Samples.EPOCH, true), Map.of());
    files.save(StoredMesh.tombstone("pool", Samples.EPOCH + 1, true), Map.of());

    assertThat(host.resolve("replaced")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"/state, /host, /state/shop/alpha", "'', /host, /host/state/shop/alpha"})
  void stateIsFoundWhereTheSettingsSay(String state, String host, Path expected) {
    Settings settings =
        Settings.defaults()
            .with(
                SettingsLayer.commandLine(
                    Map.of(
                        MeshSettings.HOST_STATE_DIRECTORY.name(),
                        state,
                        MeshSettings.HOST_DIRECTORY.name(),
                        host)));

    assertThat(StateDirectory.of(settings, "shop", "alpha")).isEqualTo(expected);
  }
}
