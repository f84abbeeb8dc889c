package dev.vertxmesh.host.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkingDirectoriesTest {

  private static final String FILE = "conf/app.yaml";

  @TempDir private Path root;

  /** A version with that content in its file, or without a file. */
  private static ServiceDefinition version(String content) {
    Map<String, String> files =
        content.isEmpty()
            ? Map.of()
            : Map.of(FILE, Base64.getEncoder().encodeToString(content.getBytes(UTF_8)));
    return new ServiceDefinition("Shop", Optional.empty(), Map.of(OptionTable.FILES, files));
  }

  private Path prepare(String content) throws IOException {
    return WorkingDirectories.prepare(root, "shop", version(content));
  }

  @Test
  void eachVersionHasItsOwnPrivateFiles() throws IOException {
    Path first = prepare("one").resolve(FILE);
    assertThat(prepare("two").resolve(FILE)).hasContent("two");
    assertThat(prepare("").resolve(FILE)).doesNotExist();
    assertThat(first).hasContent("one");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(first)))
        .isEqualTo("rw-------");
  }

  @Test
  @DisplayName(
      "files written by a service are shared by all its versions, but not with other services")
  void filesWrittenByTheApplicationReachAllItsVersionsAndNoOtherService() throws IOException {
    Files.writeString(Files.createDirectory(prepare("").resolve("data")).resolve("orders"), "1");
    Files.writeString(prepare("one").resolve("conf/node.id"), "7");
    Files.writeString(prepare("two").resolve("data/orders"), "2");

    for (String content : new String[] {"", "one", "two", "three"}) {
      assertThat(prepare(content).resolve("data/orders")).hasContent("2");
      assertThat(prepare(content).resolve("conf/node.id")).hasContent("7");
    }
    assertThat(WorkingDirectories.prepare(root, "sho", version(""))).isEmptyDirectory();
  }

  @Test
  void aLockThatWasDeletedCanBeCreatedAgain() throws IOException {
    Path lock = Files.createFile(prepare("one").resolve("lock"));
    prepare("two");
    Files.delete(lock);
    assertThat(Files.createFile(prepare("two").resolve("lock"))).isRegularFile();
  }

  @Test
  void shippedFileReplacesAnArchivedFileButNotOneWrittenByTheApplication() throws IOException {
    Files.createDirectory(root.resolve("conf"));
    Path file = Files.writeString(root.resolve(FILE), "packaged");
    WorkingDirectories.ship(version("one"), root);
    assertThat(file).hasContent("one");

    Files.writeString(file, "written");
    WorkingDirectories.ship(version("one"), root);
    assertThat(file).hasContent("written");
  }

  @Test
  void onlyUnusedAndUnchangedFilesAreRemoved() throws IOException {
    Path unused = prepare("one").resolve(FILE);
    Path changed = Files.writeString(prepare("two").resolve(FILE), "written");
    Path used = prepare("three").resolve(FILE);
    Set<String> names = Set.of(WorkingDirectories.name("shop", version("three")));
    WorkingDirectories.removeUnused(root, names, Instant.now());
    assertThat(unused).exists();

    WorkingDirectories.removeUnused(root, names, Instant.now().plus(WorkingDirectories.GRACE));

    assertThat(unused).doesNotExist();
    assertThat(changed).hasContent("written");
    assertThat(used).exists();
    assertThat(prepare("one").resolve(FILE)).hasContent("one");
  }

  private static void saveByRenaming(Path file, int second) throws IOException {
    Path draft = Files.writeString(file.resolveSibling("draft"), "saved at " + second);
    Files.setLastModifiedTime(draft, FileTime.from(Instant.ofEpochSecond(second)));
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"state.json", "conf/state.json"})
  void everyVersionStartsWithTheNewestCopyOfAFileThatIsSavedByRenaming(String name)
      throws IOException {
    int second = 1;
    saveByRenaming(prepare("one").resolve(name), second);
    prepare("three");
    for (String content : new String[] {"two", "one", "three", "", "two", "one", "four"}) {
      Path file = prepare(content).resolve(name);
      assertThat(file).hasContent("saved at " + second);
      saveByRenaming(file, ++second);
    }
  }

  @Test
  void aSupersededCopyIsKeptAndAShippedFileIsNeverSuperseded() throws IOException {
    saveByRenaming(prepare("one").resolve("state.json"), 1);
    Path plain = prepare("");
    saveByRenaming(plain.resolve("state.json"), 2);
    Files.createDirectories(plain.resolve("conf"));
    saveByRenaming(plain.resolve(FILE), Integer.MAX_VALUE);

    assertThat(prepare("one").resolve(".state.json.mesh-superseded")).hasContent("saved at 1");
    assertThat(prepare("one").resolve(FILE)).hasContent("one");
    assertThat(prepare("").resolve(".state.json.mesh-superseded")).doesNotExist();
  }
}
