package dev.vertxmesh.host.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostAgentOptionsTest {

  @TempDir Path parent;

  @Test
  @DisplayName("the default directory is stable for a given user, cluster and host")
  void stable() throws IOException {
    Path first = directory("a cluster/1", "alpha");

    assertThat(first).isEqualTo(own().resolve("a-cluster-1").resolve("alpha")).isDirectory();
    assertThat(directory("a cluster/1", "alpha")).isEqualTo(first);
    assertThat(directory("other", "alpha")).isNotEqualTo(first);
    assertThat(directory("a cluster/1", "beta")).isNotEqualTo(first);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own())))
        .isEqualTo("rwx------");
  }

  @Test
  @DisplayName("an unusable directory, such as another user's volume, is reported at startup")
  void unusable() throws IOException {
    Path file = Files.createFile(parent.resolve("file"));
    JsonObject config = new JsonObject().put("mesh.host.directory", file.resolve("x").toString());

    assertThatThrownBy(() -> HostAgentOptions.from(Settings.defaults(), config, "any"))
        .hasMessageContainingAll(file.toString(), "mesh.host.directory");
  }

  @Test
  @DisplayName("procs get the keys that their host has read, even if the file changes")
  void keys() throws IOException {
    Path file = KeyFile.generate(parent.resolve("keys.p12"));
    JsonObject config =
        new JsonObject()
            .put("mesh.host.name", "alpha")
            .put("mesh.host.directory", parent.resolve("home").toString())
            .put("mesh.cluster.keys", file.toString());

    HostAgentOptions options =
        HostAgentOptions.from(Settings.defaults(), config, "any").withOwnKeys();

    Path keys = Path.of(options.settings().get(MeshSettings.CLUSTER_KEYS));
    assertThat(keys).isEqualTo(parent.resolve("home/alpha.p12")).hasSameBinaryContentAs(file);
  }

  private Path directory(String cluster, String host) throws IOException {
    return HostAgentOptions.defaultDirectory(parent, cluster, host);
  }

  private Path own() {
    return UserDirectory.in(parent);
  }
}
