package dev.vertxmesh.service.artifact;

import static dev.vertxmesh.service.artifact.Jars.manifest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProgramTest {

  private static final String MAIN = "shop/Main.class";
  private static final String EXECUTABLE = manifest("Main-Class: shop.Main");

  @TempDir private Path folder;
  private Path built;
  private Path uploads;

  @BeforeEach
  void makeFolders() throws IOException {
    built = Files.createDirectories(folder.resolve("built/shop 1.0"));
    uploads = Files.createDirectory(folder.resolve("uploads"));
  }

  private static Program program(Path upload, String main) throws IOException {
    return Program.of(
        upload, Optional.of(main).filter(name -> !name.isEmpty()), upload.resolveSibling("home"));
  }

  private Path pack(Path source) throws IOException {
    return ApplicationArchive.pack(source, uploads);
  }

  private Path tar() throws IOException, InterruptedException {
    Path tar = folder.resolve("shop-1.0.tar.gz");
    String parent = built.getParent().toString();
    assertThat(
            new ProcessBuilder("tar", "-czf", tar.toString(), "-C", parent, "shop 1.0")
                .start()
                .waitFor())
        .isZero();
    return tar;
  }

  @Test
  void anExecutableJarRunsAsItIs() throws IOException {
    Path jar = Jars.write(uploads.resolve("shop.jar"), EXECUTABLE, MAIN, "shop/Tool.class");
    assertThat(pack(jar)).isEqualTo(jar);
    assertThat(program(jar, "").words()).containsExactly("-jar", jar.toString());
    assertThat(program(jar, "").home()).isEmpty();
    assertThat(program(jar, "shop.Tool").words())
        .containsExactly("-cp", jar.toString(), "shop.Tool");
    assertThatThrownBy(() -> program(jar, "shop.Toll")).hasMessageContaining("class shop.Toll");
    assertThatThrownBy(() -> program(jar, "other.jar")).hasMessageContaining("must name a class");
  }

  @Test
  void springBootMainClassIsItsStartClass() throws IOException {
    String loader = "org.springframework.boot.loader.launch.JarLauncher";
    Path jar =
        Jars.write(
            uploads.resolve("shop.jar"),
            manifest("Main-Class: " + loader, "Start-Class: shop.Main"),
            loader.replace('.', '/') + ".class");
    assertThat(program(jar, "").mainClass()).isEqualTo("shop.Main");
  }

  @Test
  void recognisesAMainClassThatWrapsTheVertxLauncher() throws IOException {
    Path own = Jars.write(uploads.resolve("own.jar"), EXECUTABLE, MAIN + "=io/vertx/core/Vertx");
    Path subclass =
        Jars.write(uploads.resolve("sub.jar"), EXECUTABLE, MAIN + "=io/vertx/core/Launcher");
    assertThat(program(own, "").hasVertxLauncher()).isFalse();
    assertThat(program(subclass, "").hasVertxLauncher()).isTrue();
  }

  @Test
  @DisplayName("a jar with external libraries runs only if its whole directory is deployed")
  void aJarThatNeedsItsLibrariesRunsFromItsDirectoryAlone() throws IOException {
    Path run =
        Jars.write(
            built.resolve("run.jar"), manifest("Main-Class: shop.Main", "Class-Path: lib/app.jar"));
    Jars.write(built.resolve("lib/app.jar"), MAIN);
    Files.createDirectory(built.resolve("logs"));
    Files.writeString(Files.createDirectory(built.resolve("conf")).resolve("é.json"), "{}");

    Program program = program(pack(built), "");
    Path home = program.home().orElseThrow();
    assertThat(program.words()).containsExactly("-jar", home.resolve("run.jar").toString());
    assertThat(home.resolve("conf/é.json")).hasContent("{}");
    assertThat(home.resolve("logs")).isEmptyDirectory();
    Path alone = Files.copy(run, uploads.resolve("run.jar"));
    assertThatThrownBy(() -> program(alone, "")).hasMessageContaining("deploy the directory");
  }

  @Test
  @DisplayName("a distribution's main class runs with all its jars on the class path")
  void aDistributionRunsAClassWithAllItsJars() throws IOException, InterruptedException {
    Jars.write(built.resolve("lib/a.jar"), "a/A.class");
    Jars.write(built.resolve("lib/shop.jar"), EXECUTABLE, MAIN);
    Path upload = pack(tar());

    Program program = program(upload, "shop.Main");
    Path home = program.home().orElseThrow();
    assertThat(upload).hasFileName("shop-1.0.zip");
    assertThat(home.resolve("lib/shop.jar")).exists();
    assertThat(program.words())
        .containsExactly("-cp", "%s:%1$s/lib/shop.jar:%1$s/lib/a.jar".formatted(home), "shop.Main");
    assertThat(program(upload, "lib/shop.jar").words())
        .isEqualTo(program(upload, "shop 1.0/lib/shop.jar").words());
    assertThatThrownBy(() -> program(upload, "")).hasMessageContainingAll("--main", "lib/shop.jar");
    assertThatThrownBy(() -> program(upload, "../../shop.jar"))
        .hasMessageContaining("does not contain");
  }

  @Test
  void aClassOfAModuleRunsWithAllJarsOnTheModulePath() throws IOException {
    Jars.write(built.resolve("lib/a.jar"), "a/A.class");
    Path jar = Jars.write(built.resolve("lib/shop.jar"), MAIN);

    Program program = program(pack(built), "shop/shop.Main");
    String path = "%s/lib/a.jar:%<s/lib/shop.jar".formatted(program.home().orElseThrow());
    assertThat(program.words()).startsWith("-p", path).endsWith("-m", "shop/shop.Main");
    assertThat(program.mainClass()).isEqualTo("shop.Main");
    assertThat(program(jar, "shop/shop.Main").words()).containsSequence("-p", jar.toString());
    for (String wrong : List.of("shop/Main", "shop/", "/shop.Main", "@file/shop.Main")) {
      assertThatThrownBy(() -> program(jar, wrong)).hasMessageContaining("correct --main");
    }
  }

  private Path archiveWithData() throws IOException {
    Jars.write(built.resolve("shop.jar"), EXECUTABLE, MAIN);
    Path data = Files.createDirectory(built.resolve("data"));
    for (String name : List.of("appended", "emptied", "linked", "deleted")) {
      Files.writeString(data.resolve(name), "shipped");
    }
    Files.writeString(Files.createDirectory(built.resolve("import")).resolve("once"), "shipped");
    return pack(built);
  }

  @Test
  void filesChangedByTheApplicationSurviveTheNextStart() throws IOException {
    Path upload = archiveWithData();
    Path home = program(upload, "").home().orElseThrow();
    Files.writeString(home.resolve("data/appended"), " and more", StandardOpenOption.APPEND);
    Files.writeString(home.resolve("data/emptied"), "");
    Files.delete(home.resolve("data/deleted"));
    Files.delete(home.resolve("data/linked"));
    Files.createSymbolicLink(home.resolve("data/linked"), Path.of("nowhere"));
    UserDirectory.delete(home.resolve("import"));

    assertThat(program(upload, "").home()).contains(home);

    assertThat(home.resolve("data/appended")).hasContent("shipped and more");
    assertThat(home.resolve("data/emptied")).isEmptyFile();
    assertThat(home.resolve("data/linked")).isSymbolicLink();
    assertThat(home.resolve("data/deleted")).doesNotExist();
    assertThat(home.resolve("import")).doesNotExist();
  }

  @Test
  void missingFilesAreRestoredAfterInterruptedUnpackingOrTmpCleanup() throws IOException {
    Path upload = archiveWithData();
    Path home = program(upload, "").home().orElseThrow();
    Files.writeString(home.resolve("data/appended"), " and more", StandardOpenOption.APPEND);
    Files.delete(home.resolve("data/deleted"));
    UserDirectory.delete(home.resolve("import"));
    Files.writeString(home.resolve("import"), "a file by now");
    Files.delete(home.resolve(Program.UNPACKED));

    program(upload, "");

    assertThat(home.resolve("data/deleted")).hasContent("shipped");
    assertThat(home.resolve("data/appended")).hasContent("shipped and more");
    assertThat(home.resolve("import")).hasContent("a file by now");

    UserDirectory.delete(home);
    program(upload, "");
    assertThat(home.resolve("data/appended")).hasContent("shipped");
  }

  @Test
  void renamingAnUnpackedJarDoesNotChangeTheProgram() throws IOException {
    Path upload = archiveWithData();
    Program byJar = program(upload, "");
    Program byClass = program(upload, "shop.Main");
    Path home = byJar.home().orElseThrow();
    Files.move(home.resolve("shop.jar"), home.resolve("download.jar"));

    assertThat(program(upload, "")).isEqualTo(byJar);
    assertThat(program(upload, "shop.Main")).isEqualTo(byClass);
  }

  @Test
  void concurrentDeploymentsOfOneJarDoNotCloseEachOthersJarFile() throws IOException {
    Path jar = Jars.write(uploads.resolve("shop.jar"), EXECUTABLE, MAIN);
    try (URLClassLoader loader = Program.loader(List.of(jar));
        InputStream reading = loader.getResourceAsStream(MAIN)) {
      program(jar, "");
      assertThat(reading).hasContent(MAIN);
    }
  }

  @Test
  void packingIsReproducibleDespiteChangedTimestamps() throws IOException {
    Path jar = Jars.write(built.resolve("shop.jar"), EXECUTABLE, MAIN);
    byte[] first = Files.readAllBytes(pack(built));
    Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
    assertThat(pack(built.resolve("."))).hasBinaryContent(first);
  }

  @Test
  void sourceWithoutAnApplicationIsNotUploaded() throws IOException, InterruptedException {
    assertThatThrownBy(() -> pack(built)).hasMessageContaining("contains no jar");
    Path damaged = Files.writeString(folder.resolve("damaged.tgz"), "<html>");
    assertThatThrownBy(() -> pack(damaged)).hasMessageContaining("not a usable archive");
    Files.createSymbolicLink(built.resolve("other.jar"), damaged);
    Path linked = tar();
    assertThatThrownBy(() -> pack(linked)).hasMessageContaining("leads outside");
    assertThat(uploads).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"../../shared/uploads", "../../shared/shop.db", "/only/on/the/hosts"})
  void aLinkThatWouldBecomeACopyOfDataIsRefused(String target) throws IOException {
    Files.createDirectories(folder.resolve("shared/uploads"));
    Files.createFile(folder.resolve("shared/shop.db"));
    Jars.write(built.resolve("shop.jar"), EXECUTABLE, MAIN);
    Files.createSymbolicLink(built.resolve("uploads"), Path.of(target));
    Path current = Files.createSymbolicLink(folder.resolve("current"), built);

    assertThatThrownBy(() -> pack(current))
        .hasMessageContainingAll("current/uploads is a link to " + target, "remove the link");
    assertThat(uploads).isEmptyDirectory();
  }

  @Test
  void linkedJarsAndLinksWithinTheDirectoryAreCopied() throws IOException {
    Path jar = Jars.write(folder.resolve("repository/shop-1.jar"), EXECUTABLE, MAIN);
    Files.createSymbolicLink(built.resolve("shop.jar"), jar);
    Files.writeString(built.resolve("production.conf"), "eu");
    Files.createSymbolicLink(built.resolve("shop.conf"), Path.of("production.conf"));

    assertThat(program(pack(built), "").home().orElseThrow().resolve("shop.conf")).hasContent("eu");
  }

  @ParameterizedTest
  @ValueSource(strings = {"../escaped", "lib/../../escaped", "/escaped", "lib/a:b.jar"})
  void unpackingStaysInsideItsDirectory(String entry) throws IOException {
    Path zip = Jars.write(uploads.resolve("shop.zip"), "shop.jar", entry);
    assertThatThrownBy(() -> program(zip, "")).hasMessageContaining("outside");
    assertThat(uploads.toFile().list()).containsExactly("shop.zip");
  }

  @Test
  void unpackingHasASizeLimit() throws IOException {
    Path zip = Jars.write(uploads.resolve("shop.zip"), "large=" + "0".repeat(17 << 20));
    assertThatThrownBy(() -> program(zip, "")).hasMessageContaining("unpacks to more than");
    assertThat(uploads.toFile().list()).containsExactly("shop.zip");
  }
}
