package dev.vertxmesh.host.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.Jars;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkingDirectoriesTest {

  private static final String FILE = "conf/app.yaml";

  @TempDir private Path folder;
  private WorkingDirectories directories;

  @BeforeEach
  void startHost() {
    directories =
        new WorkingDirectories(
            folder.resolve("state"), folder.resolve("services"), folder.resolve("jars"));
  }

  /** A version with that content in its file, or without a file. */
  private static ServiceDefinition version(String content) {
    Map<String, String> files =
        content.isEmpty()
            ? Map.of()
            : Map.of(FILE, Base64.getEncoder().encodeToString(content.getBytes(UTF_8)));
    return new ServiceDefinition("Shop", Optional.empty(), Map.of(OptionTable.FILES, files));
  }

  private Path prepare(String content) throws IOException {
    return directories.prepare("shop", version(content), Optional.empty());
  }

  /** Prepares a version that is an archive with these entries, as {@link Jars#write} takes them. */
  private Path archive(int number, String... entries) throws IOException {
    return directories.prepare("shop", version(""), Optional.of(upload(number, entries)));
  }

  private Path upload(int number, String... entries) throws IOException {
    return Jars.write(
        folder.resolve("jars/shop.zip@%016d/shop.zip".formatted(number)),
        Stream.concat(Stream.of("lib/shop.jar=" + number), Stream.of(entries))
            .toArray(String[]::new));
  }

  private static Path append(Path file, String text) throws IOException {
    if (!Files.isDirectory(file.getParent())) {
      Files.createDirectories(file.getParent());
    }
    return Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private void removeAllBut(Path used) throws IOException {
    directories.removeUnused(
        Set.of(used.getFileName().toString()), Instant.now().plus(Duration.ofDays(1)));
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
    assertThat(directories.prepare("sho", version(""), Optional.empty())).isEmptyDirectory();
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
    Optional<Path> upload = Optional.of(upload(1, FILE + "=packaged"));
    Path file = directories.prepare("shop", version("one"), upload).resolve(FILE);
    assertThat(file).hasContent("one");
    removeAllBut(prepare(""));
    assertThat(file).doesNotExist();
    directories.prepare("shop", version("one"), upload);
    assertThat(file).hasContent("one");

    Files.writeString(file, "written");
    directories.prepare("shop", version("one"), upload);
    assertThat(file).hasContent("written");
  }

  @ParameterizedTest
  @ValueSource(strings = {"other", "data/", "data/.gitkeep", "data/orders=", "data/seed=NUMBER"})
  void dataFollowsUpdatesAndRollbacksOfAnArchive(String entry) throws IOException {
    String expected = "";
    for (int number : new int[] {1, 2, 3, 2, 1, 4, 3}) {
      Path home = archive(number, entry.replace("NUMBER", "" + number), "conf/a=" + number);
      removeAllBut(home);
      assertThat(home.resolve("conf/a")).hasContent("" + number);
      assertThat(home.resolve("lib/shop.jar")).hasContent("" + number);
      expected += number;
      assertThat(append(home.resolve("data/orders"), "" + number)).hasContent(expected);
    }
    assertThat(prepare("").resolve("data/orders")).hasContent(expected);
    assertThat(prepare("").resolve("lib")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"other", "data/", "data/.gitkeep"})
  void versionsThatRunSideBySideShareADirectory(String entry) throws IOException {
    Path old = archive(1, entry);
    append(old.resolve("data/first"), "1");
    Path next = archive(2, entry);
    append(old.resolve("data/second"), "2");
    assertThat(next.resolve("data/second")).hasContent("2");
  }

  @Test
  void directoriesThatTwoVersionsHaveCreatedAreMerged() throws IOException {
    Path old = archive(1);
    append(archive(2).resolve("uploads/b"), "b");
    append(old.resolve("uploads/a"), "a");
    for (int number : new int[] {3, 2, 1}) {
      assertThat(archive(number).resolve("uploads").toFile().list()).containsOnly("a", "b");
    }
  }

  @Test
  void whatTheServiceHasWrittenIsNotReplacedByADeployedFile() throws IOException {
    append(archive(1, "shop.db=empty").resolve("shop.db"), ", and an order");
    assertThat(archive(2, "shop.db=from a laptop").resolve("shop.db"))
        .hasContent("empty, and an order");
  }

  @Test
  void filesOfAnEarlierArchiveDoNotReachTheNext() throws IOException {
    append(archive(1, "web/old.html", "lib/old.jar").resolve("web/upload"), "x");
    Path next = archive(2);
    assertThat(next.resolve("web").toFile().list()).containsOnly("upload");
    assertThat(next.resolve("lib").toFile().list()).containsOnly("shop.jar");
  }

  @Test
  void versionsWithoutDataLeaveNothingBehind() throws IOException {
    Path first = archive(1, "conf/a");
    append(first.resolve("data/orders"), "1");
    archive(2, "conf/a");
    Path last = archive(3, "conf/a");
    removeAllBut(last);

    assertThat(UserDirectory.list(last.getParent())).containsOnly(first, last);
    assertThat(first.toFile().list((any, name) -> !name.startsWith("."))).containsOnly("data");
  }

  @Test
  void whatWasDeletedOrRenamedDoesNotReturn() throws IOException {
    Path first = archive(1);
    for (String name : List.of("job", "inbox", "app.log", "cache/entry")) {
      append(first.resolve(name), name);
    }
    saveByRenaming(first.resolve("saved"), 1);
    Path second = archive(2);
    Files.delete(second.resolve("job"));
    Files.delete(second.resolve("cache"));
    Files.createDirectory(second.resolve("cache"));
    Files.move(second.resolve("inbox"), Files.createDirectory(second.resolve("done")).resolve("1"));
    Files.move(second.resolve("app.log"), second.resolve("app.log.1"));
    append(second.resolve("app.log"), "new");
    saveByRenaming(second.resolve("saved"), 2);
    Files.delete(archive(3).resolve("saved"));

    for (int number : new int[] {4, 2, 1, 3}) {
      Path home = archive(number);
      assertThat(home.toFile().list((any, name) -> !name.startsWith(".")))
          .containsOnly("lib", "cache", "done", "app.log", "app.log.1");
      assertThat(home.resolve("cache")).isEmptyDirectory();
      assertThat(home.resolve("done/1")).hasContent("inbox");
      assertThat(home.resolve("app.log")).hasContent("new");
      assertThat(home.resolve("app.log.1")).hasContent("app.log");
    }
  }

  @Test
  void aFileStaysIfItIsWrittenAgainAfterAnotherVersionHasDeletedIt() throws IOException {
    Path queue = append(archive(1).resolve("queue"), "1");
    Path failed = archive(2);
    Files.delete(failed.resolve("queue"));
    Files.setLastModifiedTime(failed, FileTime.from(Instant.now().minusSeconds(60)));
    append(queue, "2");

    assertThat(archive(3).resolve("queue")).hasContent("12");
  }

  @Test
  void theStateDirectoryCanBeRestoredInAnotherPlace() throws IOException {
    append(archive(1).resolve("data/orders"), "1");
    archive(2);
    Path moved = Files.move(folder.resolve("state"), folder.resolve("restored"));
    directories = new WorkingDirectories(moved, folder.resolve("services"), folder.resolve("jars"));
    assertThat(archive(2).resolve("data/orders")).hasContent("1");
  }

  @Test
  void onlyUnusedAndUnchangedFilesAreRemoved() throws IOException {
    Path unused = prepare("one").resolve(FILE);
    Path changed = Files.writeString(prepare("two").resolve(FILE), "written");
    Path used = prepare("three").resolve(FILE);
    Set<String> names = Set.of(WorkingDirectories.name("shop", version("three"), Optional.empty()));
    directories.removeUnused(names, Instant.now());
    assertThat(unused).exists();

    directories.removeUnused(names, Instant.now().plus(WorkingDirectories.GRACE));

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

  private Optional<String> unshared(Path directory) throws IOException {
    return directories.findUnshared(
        Set.of(directory.getFileName().toString()), List.of(ProcessHandle.current().pid()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"orders.txt", "conf/orders.txt", "conf/seed"})
  void aFileBesideDeployedOnesCannotBeShared(String name) throws IOException {
    Path first = archive(1, "conf/seed=1");
    append(first.resolve("data/orders.txt"), "1");
    assertThat(unshared(first)).isEmpty();

    saveByRenaming(first.resolve(name), 1);
    assertThat(unshared(first)).contains(name);
    assertThat(unshared(archive(2, "conf/seed=2"))).contains(name);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aLogThatIsOpenForAppendingIsShared() throws IOException {
    Path first = archive(1);
    try (Writer log =
        Files.newBufferedWriter(append(first.resolve("app.log"), ""), StandardOpenOption.APPEND)) {
      log.write("started");
      assertThat(unshared(first)).isEmpty();
      assertThat(unshared(archive(2))).isEmpty();
    }
    assertThat(unshared(first)).contains("app.log");
  }
}
