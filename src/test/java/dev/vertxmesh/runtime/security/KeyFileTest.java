package dev.vertxmesh.runtime.security;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("the keys of a cluster")
@Tag("slow")
class KeyFileTest {

  @TempDir private Path directory;

  private static void permit(Path file, String permissions) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
  }

  @Test
  @DisplayName("a generated key file is owner-only, and never overwrites an existing file")
  void made() throws IOException {
    Path file = KeyFile.generate(directory.resolve("new/keys.p12"));

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(file.getParent()).isDirectoryContaining(file::equals);
    assertThatThrownBy(() -> KeyFile.generate(file)).isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName(
      "a key file may be group-readable, as in a Kubernetes Secret, but not world-readable")
  void permissions() throws IOException {
    Path file = KeyFile.generate(directory.resolve("keys.p12"));
    permit(file, "r--r-----");
    Path link = Files.createSymbolicLink(directory.resolve("link"), file);
    assertThat(KeyFile.read(link).context().getProtocol()).isEqualTo("TLSv1.3");

    for (String mode : List.of("r--r--r--", "rw-r--r--")) {
      permit(file, mode);
      assertThatThrownBy(() -> KeyFile.read(file)).hasMessageContainingAll("chmod o=", "mesh keys");
    }
    Files.createDirectory(directory.resolve("..data"));
    assertThat(KeyFile.read(file).file()).as("a Secret with the usual mode").contains(file);
  }

  @Test
  @DisplayName("keys stay as they were read when their file is replaced")
  void replaced() throws IOException {
    Path file = KeyFile.generate(directory.resolve("keys.p12"));
    byte[] before = Files.readAllBytes(file);
    KeyFile keys = KeyFile.read(file);
    Files.move(KeyFile.generate(directory.resolve("new.p12")), file, REPLACE_EXISTING);

    assertThat(keys.options().getValue().getBytes()).isEqualTo(before);
    Path copy = keys.copyTo(directory.resolve("copy.p12"));
    assertThat(copy).hasBinaryContent(before);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
        .isEqualTo("rw-------");
    assertThat(KeyFile.read(file).copyTo(copy)).as("written over").hasSameBinaryContentAs(file);
  }

  @Test
  @DisplayName("keys are read from a variable, and never quoted in an error")
  void decoded() throws IOException {
    Path file = KeyFile.generate(directory.resolve("keys.p12"));
    String lines = Base64.getMimeEncoder().encodeToString(Files.readAllBytes(file)) + "\n";

    assertThat(KeyFile.decode(lines).pem()).isEqualTo(KeyFile.read(file).pem());
    assertThatThrownBy(() -> KeyFile.decode(lines.substring(0, 600)))
        .hasMessageContaining("mesh.cluster.encoded-keys")
        .hasMessageNotContaining(lines.substring(0, 20));
    assertThatThrownBy(() -> KeyFile.read(Path.of(lines)))
        .hasMessageContaining("mesh.cluster.encoded-keys")
        .hasMessageNotContaining(lines.substring(0, 20));
  }

  @Test
  @DisplayName("the JDK alone makes keys, by the command of the manual")
  void madeWithKeytool() throws IOException, InterruptedException {
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", KeyFile.COMMAND).directory(directory.toFile());
    shell.environment().put("PATH", System.getProperty("java.home") + "/bin:/usr/bin:/bin");

    assertThat(shell.start().waitFor()).isZero();
    assertThat(KeyFile.read(directory.resolve("keys.p12")).context()).isNotNull();
    assertThat(Path.of("docs/application/several-machines.md")).content().contains(KeyFile.COMMAND);
  }

  @Test
  @DisplayName("a missing or invalid key file is reported as such")
  void unusable() throws IOException {
    Path text = Files.writeString(directory.resolve("text"), "keys");
    permit(text, "rw-------");

    assertThatThrownBy(() -> KeyFile.read(text)).hasMessageContainingAll("text", "PKCS#12");
    assertThatThrownBy(() -> KeyFile.read(directory.resolve("none")))
        .hasMessageContainingAll("none", "NoSuchFile");
  }

  @ParameterizedTest
  @CsvSource({"volume, false", "volume/keys.p12, true"})
  void readOnlyMountOfAFileThatAllCanReadMustBeASecret(String mounted, boolean isAccepted)
      throws Exception {
    assumeTrue(Lan.isPermitted(), "a mount namespace needs root");
    Path file = KeyFile.generate(directory.resolve("volume/keys.p12"));
    permit(file, "r--r--r--");
    Process jvm =
        new ProcessBuilder(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount -t tmpfs none /dev/shm && cp -a \"$0\" /dev/shm/source"
                    + " && mount --bind -o ro /dev/shm/source \"$0\" && exec \"$@\"",
                directory.resolve(mounted).toString(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                file.toString())
            .redirectErrorStream(true)
            .start();

    assertThat(jvm.inputReader().lines())
        .anyMatch(line -> line.contains(isAccepted ? "BEGIN CERTIFICATE" : "chmod o="));
  }

  public static void main(String[] arguments) {
    System.out.println(KeyFile.read(Path.of(arguments[0])).pem());
  }
}
