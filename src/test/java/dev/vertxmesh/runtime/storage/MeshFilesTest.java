package dev.vertxmesh.runtime.storage;

import static dev.vertxmesh.runtime.storage.Samples.pool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.runtime.storage.StoredMesh.Claim;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeshFilesTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/state-1/meshes");
  private static final String JAR = "app.jar@0123456789abcdef";

  @TempDir Path directory;

  private Path file() {
    return directory.resolve("meshes/pool.json");
  }

  private List<StoredMesh> load() throws IOException {
    return Samples.files(directory).load();
  }

  private void save(StoredMesh mesh) throws IOException {
    MeshFiles files = Samples.files(directory);
    files.load();
    files.save(mesh, Map.of());
  }

  @Test
  void readsAndWritesFormatOne() throws IOException {
    List<StoredMesh> meshes = List.of(pool(3), StoredMesh.tombstone("stopped", 5, true));
    for (StoredMesh mesh : meshes) {
      save(mesh);
      Path written = file().resolveSibling(mesh.name() + ".json");
      assertThat(written).hasSameBinaryContentAs(GOLDEN.resolve(written.getFileName()));
      Files.copy(
          GOLDEN.resolve(written.getFileName()), written, StandardCopyOption.REPLACE_EXISTING);
    }
    assertThat(load()).containsExactlyInAnyOrderElementsOf(meshes);
  }

  @Test
  void filesArePrivate() throws IOException {
    save(pool(1));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file())))
        .isEqualTo("rw-------");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file().getParent())))
        .isEqualTo("rwx------");
  }

  @Test
  void lateWriteReplacesNeitherNewerRevisionNorTombstone() throws IOException {
    save(pool(2));
    save(pool(1));
    assertThat(load()).containsExactly(pool(2));
    save(StoredMesh.tombstone("pool", Samples.EPOCH, true));
    save(pool(3));
    assertThat(load()).singleElement().matches(StoredMesh::isTombstone);
  }

  @Test
  void successorsClaimSurvivesLateWritesByTheOldController() throws IOException {
    Optional<Claim> claim = Optional.of(new Claim(1, "successor"));
    save(pool(1));
    save(pool(1).with(claim));
    save(pool(2));
    assertThat(load()).containsExactly(pool(2).with(claim));
  }

  @Test
  void nonPersistentMeshIsNotWrittenButDeletesItsPredecessor() throws IOException {
    StoredMesh successor = StoredMesh.tombstone("pool", Samples.EPOCH + 1, false);
    save(successor);
    assertThat(directory).isEmptyDirectory();
    save(pool(1));
    save(successor);
    assertThat(load()).singleElement().matches(StoredMesh::isTombstone);
  }

  @Test
  void interruptedWriteKeepsThePreviousRevision() throws IOException {
    save(pool(1));
    InputStream closed = InputStream.nullInputStream();
    closed.close();
    assertThatThrownBy(() -> AtomicFiles.write(file(), closed)).isInstanceOf(IOException.class);
    Path leftover = Files.writeString(file().resolveSibling(".pool.json.tmp"), "{\"form");
    assertThat(load()).containsExactly(pool(1));
    save(pool(2));
    assertThat(leftover).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "(?s).*,''",
    "(?s).+,null",
    "(?s).+,[]",
    "(?s)controller.*,''",
    "host-1,host-2",
    "format,formal"
  })
  void damagedFileIsKeptAndReplaced(String pattern, String replacement) throws IOException {
    save(pool(1));
    Files.writeString(file(), Files.readString(file()).replaceFirst(pattern, replacement));
    assertThat(load()).isEmpty();
    save(pool(1));
    assertThat(load()).containsExactly(pool(1));
    assertThat(file().getParent()).isDirectoryContaining("glob:**/pool.json.damaged-*");
  }

  @Test
  void newerFormatIsNamedAndNeverReplaced() throws IOException {
    save(pool(1));
    Files.writeString(file(), "{\"format\":2}");
    assertThatThrownBy(() -> save(pool(2)))
        .hasMessageContainingAll(file().toString(), "format 2", "upgrade");
    assertThat(file()).hasContent("{\"format\":2}");
  }

  @Test
  void jarIsKeptWhileTheStateNamesIt(@TempDir Path cache) throws IOException {
    MeshFiles files = Samples.files(directory);
    files.save(pool(1, JAR), Map.of(JAR, Files.writeString(cache.resolve("app.jar"), "classes")));
    save(pool(2, JAR));
    assertThat(files.jar(JAR)).hasContent("classes");
    save(pool(3));
    assertThat(files.jar(JAR)).doesNotExist();
  }
}
