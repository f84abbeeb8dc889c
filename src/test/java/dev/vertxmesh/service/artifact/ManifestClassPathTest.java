package dev.vertxmesh.service.artifact;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManifestClassPathTest {

  @TempDir private Path folder;
  @TempDir private Path host;

  @Test
  void classPathFilesBelowTheJarAreBundled() throws IOException {
    Path jar =
        Jars.write(
            folder.resolve("app/shop.jar"),
            Jars.manifest("Class-Path: . conf/ lib/a%20b+c.jar gone.jar ../outside.jar"));
    Jars.write(folder.resolve("app/lib/a b+c.jar"), Jars.manifest("Class-Path: d.jar ../shop.jar"));
    for (String other : new String[] {"app/lib/d.jar", "app/conf/x", "app/.env", "outside.jar"}) {
      Jars.write(folder.resolve(other), "entry");
    }

    Path bundle = ApplicationArchive.pack(jar, folder);

    assertThat(bundle)
        .hasFileName("shop.jar")
        .hasSameBinaryContentAs(ApplicationArchive.pack(jar, folder));
    assertThat(ManifestClassPath.unpack(bundle, host))
        .containsExactly(host.resolve("lib/a b+c.jar"), host.resolve("lib/d.jar"));
    assertThat(ApplicationArchive.list(host))
        .filteredOn(Files::isRegularFile)
        .map(file -> host.relativize(file).toString())
        .containsExactly("conf/x", "lib/a b+c.jar", "lib/d.jar", "shop.jar.unpacked");
  }

  @Test
  @DisplayName("unpacking again keeps the application's file changes, but restores missing jars")
  void aRestartKeepsWhatTheApplicationHasChanged() throws IOException {
    Path jar = Jars.write(folder.resolve("shop.jar"), Jars.manifest("Class-Path: conf/ a.jar"));
    Jars.write(folder.resolve("a.jar"), "entry");
    Files.writeString(Files.createDirectory(folder.resolve("conf")).resolve("users"), "ann");
    Files.writeString(folder.resolve("conf/first-run"), "yes");
    Path bundle = ApplicationArchive.pack(jar, folder);
    ManifestClassPath.unpack(bundle, host);

    Files.writeString(host.resolve("conf/users"), "ann, bob");
    Files.delete(host.resolve("conf/first-run"));
    Files.delete(host.resolve("a.jar"));
    ManifestClassPath.unpack(bundle, host);

    assertThat(host.resolve("conf/users")).hasContent("ann, bob");
    assertThat(host.resolve("conf/first-run")).doesNotExist();
    assertThat(host.resolve("a.jar")).exists();
  }

  @Test
  void aJarWithoutClassPathFilesIsUploadedUnchanged() throws IOException {
    Path jar =
        Jars.write(folder.resolve("shop.jar"), Jars.manifest("Class-Path: . lib/a.jar 100%"));
    assertThat(ApplicationArchive.pack(jar, host)).isEqualTo(jar);
  }
}
