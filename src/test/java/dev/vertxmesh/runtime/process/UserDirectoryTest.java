package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("owner-only directories")
class UserDirectoryTest {

  private final String user = System.getProperty("user.name");
  private final String temporary = System.getProperty("java.io.tmpdir");
  @TempDir Path parent;

  @AfterEach
  void restore() {
    System.setProperty("user.name", user);
    System.setProperty("java.io.tmpdir", temporary);
  }

  @Test
  @DisplayName("a user that Java reports as '?' is identified by file ownership")
  void userWithoutName() throws IOException {
    System.setProperty("user.name", "?");
    assertThat(UserDirectory.user()).isEqualTo(Files.getOwner(parent).getName());
    System.setProperty("user.name", "DOMAIN\\ada");
    assertThat(UserDirectory.in(parent)).isEqualTo(parent.resolve("mesh-DOMAIN-ada"));
  }

  @Test
  @DisplayName("an accessible directory is made owner-only, and a link is not followed")
  void make() throws IOException {
    Path open = Files.createDirectory(parent.resolve("open"));
    Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(UserDirectory.isOwn(open)).isFalse();
    assertThat(UserDirectory.isOwn(UserDirectory.make(open))).isTrue();

    Path file = Files.createFile(parent.resolve("file"));
    assertThatThrownBy(() -> UserDirectory.make(file))
        .hasMessage(file + ": this user cannot create it");

    Path elsewhere = Files.createDirectory(parent.resolve("elsewhere"));
    Files.setPosixFilePermissions(elsewhere, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path link = Files.createSymbolicLink(parent.resolve("link"), elsewhere);
    assertThatThrownBy(() -> UserDirectory.make(link)).hasMessageContaining("it is a link");
    assertThat(UserDirectory.isOwn(elsewhere)).isFalse();
  }

  @Test
  @DisplayName("a stable alternative is used if others own or can access the default directory")
  void taken() throws IOException {
    Path usual = UserDirectory.in(parent);
    Path elsewhere = Files.createDirectory(parent.resolve("elsewhere"));
    Files.setPosixFilePermissions(elsewhere, PosixFilePermissions.fromString("rwx------"));
    Files.createSymbolicLink(usual, elsewhere);
    Files.createSymbolicLink(Path.of(usual + "-0"), elsewhere);
    assertThat(UserDirectory.in(parent)).isEqualTo(usual);

    Path own = UserDirectory.claim(parent);
    assertThat(own.toString()).startsWith(usual + "-").isNotEqualTo(usual + "-0");
    assertThat(UserDirectory.isOwn(own)).isTrue();

    Files.delete(usual);
    assertThat(UserDirectory.in(parent)).isEqualTo(own);
    assertThat(UserDirectory.claim(parent)).isEqualTo(own);
  }

  @Test
  @DisplayName("temporary files go to the host's directory if the usual one cannot be written")
  void temporaryFiles() throws IOException {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.host.directory", parent.toString())));
    UserDirectory.keepTemporaryFiles(settings);
    assertThat(System.getProperty("java.io.tmpdir")).isEqualTo(temporary);

    System.setProperty("java.io.tmpdir", "/proc/self/fdinfo/none");
    UserDirectory.keepTemporaryFiles(Settings.defaults());
    assertThat(System.getProperty("java.io.tmpdir")).startsWith("/proc");
    UserDirectory.keepTemporaryFiles(settings);
    assertThat(Path.of(System.getProperty("java.io.tmpdir")))
        .isEqualTo(parent.resolve("tmp"))
        .isDirectory();
  }
}
