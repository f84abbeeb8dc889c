package dev.vertxmesh.host.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.real.Lan;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.Jars;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The directories of 0.10 move to the state directory, on one file system and across two. */
class EarlierLayoutTest {

  private static final ServiceDefinition PLAIN =
      new ServiceDefinition("Shop", Optional.empty(), Map.of());

  @TempDir private Path folder;
  private Path temporary;

  /** Writes what 0.10 leaves of a jar whose data is in the directory of an earlier version. */
  private void install(boolean isInMemory) throws IOException {
    temporary = Files.createTempDirectory(isInMemory ? Path.of("/dev/shm") : folder, "host");
    write(services().resolve("till@1a/data/orders"), "3 orders");
    Files.createSymbolicLink(
        Files.createDirectory(services().resolve("till")).resolve("data"),
        services().resolve("till@1a/data"));
  }

  @AfterEach
  void reboot() throws IOException {
    WorkingDirectory.delete(temporary);
  }

  private Path services() {
    return temporary.resolve("services");
  }

  private WorkingDirectories start(String... adopted) throws IOException {
    WorkingDirectories directories =
        new WorkingDirectories(folder.resolve("state"), services(), temporary.resolve("jars"));
    directories.adopt(Set.of(adopted));
    directories.open();
    return directories;
  }

  private Path orders() throws IOException {
    return start().prepare("till", PLAIN, Optional.empty()).resolve("data/orders");
  }

  private static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private Path upload(int number) throws IOException {
    return Jars.write(
        temporary.resolve("jars/shop.zip@%016d/shop.zip".formatted(number)),
        "shop/shop.jar",
        "shop/conf=" + number);
  }

  /** Unpacks an archive as 0.10 did, and has it write its data at that second. */
  private Path ranArchive(int number, int second) throws IOException {
    Path home = upload(number).resolveSibling("shop-procs.files/shop");
    write(home.resolve("shop.jar"), "shop/shop.jar");
    write(home.resolve("conf"), "" + number);
    write(home.getParent().resolveSibling("shop-procs.files.unpacked"), "");
    Files.setLastModifiedTime(
        write(home.resolve("data/of-" + number), "written"), FileTime.fromMillis(second * 1000L));
    return home;
  }

  private List<String> data(WorkingDirectories directories, int number) throws IOException {
    Path home = directories.prepare("shop", PLAIN, Optional.of(upload(number)));
    assertThat(home.resolve("conf")).hasContent("" + number);
    return List.of(home.resolve("data").toFile().list());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dataMovesOnceAndSurvivesAReboot(boolean isInMemory) throws IOException {
    install(isInMemory);
    ranArchive(1, 1);
    start();
    Files.writeString(orders(), "4 orders");
    assertThat(services().resolve("till/data/orders")).hasContent("4 orders");
    assertThat(orders()).hasContent("4 orders");

    reboot();
    assertThat(orders()).hasContent("4 orders");
    assertThat(data(start(), 2)).containsOnly("of-1");
  }

  @ParameterizedTest
  @CsvSource({"adopted, of-2", "restarted, of-2", "updated, of-3"})
  void theDataOfOneArchiveContinuesAndThatOfTheOthersIsKept(String how, String expected)
      throws IOException {
    install(false);
    ranArchive(1, 1);
    ranArchive(2, 2);
    ranArchive(3, 3);
    String second = WorkingDirectories.withArchive("shop", "shop.zip@%016d".formatted(2));
    WorkingDirectories directories = how.equals("adopted") ? start(second) : start();

    for (int number : new int[] {how.equals("restarted") ? 2 : 4, 1, 3, 2}) {
      assertThat(data(directories, number)).containsOnly(expected);
    }
    try (Stream<Path> all = Files.walk(folder.resolve("state"))) {
      assertThat(all.filter(Files::isRegularFile).map(file -> file.getFileName().toString()))
          .contains("of-1", "of-2", "of-3");
    }
  }

  @Test
  void aRunningReplicaKeepsWritingByItsOldPath() throws IOException {
    install(false);
    Path home = ranArchive(1, 1);
    start("till", WorkingDirectories.withArchive("shop", "shop.zip@%016d".formatted(1)));
    Files.writeString(services().resolve("till/data/orders"), "4 orders");
    Files.writeString(home.resolve("data/later"), "written");

    reboot();
    assertThat(orders()).hasContent("4 orders");
    assertThat(data(start(), 1)).containsOnly("of-1", "later");
  }

  @ParameterizedTest
  @CsvSource({"stop, 4 orders", "crash, 4 orders", "power loss, 3 orders"})
  void dataThatIsInUseLeavesItsFileSystemLater(String end, String expected) throws IOException {
    install(true);
    WorkingDirectories directories = start("till");
    Files.writeString(services().resolve("till/data/orders"), "4 orders");
    assertThat(directories.prepare("till", PLAIN, Optional.empty()).resolve("data/orders"))
        .hasContent("4 orders");

    if (end.equals("stop")) {
      directories.close();
    } else if (end.equals("crash")) {
      start();
    }
    reboot();
    assertThat(orders()).hasContent(expected);
  }

  /** Each case leaves the files as a host does that is killed after that step. */
  @ParameterizedTest
  @ValueSource(strings = {"copying", "copied", "retired", "published", "deleting", "renamed"})
  void anInterruptedMoveIsCompleted(String step) throws IOException {
    install(!step.equals("renamed"));
    Path root = Files.createDirectory(folder.resolve("state")).resolve("services.1");
    Path original = temporary.resolve("services.mesh-moved");
    if (step.equals("renamed")) {
      write(services().resolve(".mesh-moving"), "");
      Files.move(services(), root);
    } else if (step.equals("copying")) {
      write(root.resolveSibling(".mesh-part-services.1/till@1a/data/orders"), "3 or");
    } else {
      start("till");
    }
    if (List.of("retired", "published", "deleting").contains(step)) {
      Files.move(services(), original);
    }
    if (List.of("published", "deleting").contains(step)) {
      Files.move(root.resolveSibling(".mesh-copy-services.1"), root);
    }
    if (step.equals("deleting")) {
      UserDirectory.delete(original.resolve("till@1a"));
    }

    start();
    assertThat(services().resolve("till/data/orders")).hasContent("3 orders");
    assertThat(original).doesNotExist();
    assertThat(UserDirectory.list(root.getParent())).containsOnly(root);
    reboot();
    assertThat(root.resolve("till/data/orders")).hasContent("3 orders");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void linksSocketsAndModesOfTheApplicationDoNotDisturbTheMove(boolean isInMemory)
      throws IOException {
    install(isInMemory);
    Path data = services().resolve("till@1a/data");
    Files.createSymbolicLink(data.resolve("latest"), data.resolve("orders"));
    Files.createSymbolicLink(data.resolve("unmounted"), Path.of("/no/such/volume"));
    Files.createSymbolicLink(data.resolve("loop"), Path.of("."));
    Files.setPosixFilePermissions(
        data.resolve("orders"), PosixFilePermissions.fromString("rwx------"));
    try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(data.resolve("socket")));
    }
    start();
    reboot();

    assertThat(orders().resolveSibling("latest")).hasContent("3 orders").isExecutable();
    assertThat(orders().resolveSibling("unmounted")).isSymbolicLink();
  }

  @Test
  void dataStaysOnAVolumeThatAnOperatorHasLinked() throws IOException {
    install(false);
    Path volume = Files.move(services(), folder.resolve("volume"));
    Files.createSymbolicLink(services(), volume);
    start();
    reboot();

    assertThat(orders()).hasContent("3 orders");
    assertThat(orders().toRealPath()).startsWith(volume);
  }

  @Test
  void dataStaysInUseWhereItIsIfTheStateDirectoryCannotBeWritten() throws IOException {
    install(false);
    Files.createFile(folder.resolve("state"));
    assertThat(orders()).startsWithRaw(services()).hasContent("3 orders");
  }

  @Test
  @Tag("slow")
  void mountedVolumesStayInUse() throws Exception {
    temporary = folder.resolve("unused");
    assumeTrue(Lan.isPermitted(), "a mount namespace needs root");
    Process jvm =
        new ProcessBuilder(
                "unshare",
                "--mount",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                folder.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);
    assertThat(jvm.waitFor()).as(output).isZero();
  }

  /** Runs in a mount namespace of its own. */
  public static void main(String[] arguments) throws Exception {
    for (boolean isInMemory : new boolean[] {true, false}) {
      for (String point : List.of("till@1a/data", "till@1a/data/orders", "till@1a", "till", "")) {
        EarlierLayoutTest test = new EarlierLayoutTest();
        test.folder = Files.createTempDirectory(Path.of(arguments[0]), "a case");
        test.moveWithVolume(isInMemory, point);
      }
    }
  }

  private static void run(String... command) throws Exception {
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }

  private void moveWithVolume(boolean isInMemory, String point) throws Exception {
    install(isInMemory);
    write(services().resolve("blog/posts"), "2 posts");
    Path mounted = services().resolve(point);
    Path volume = folder.resolve("volume");
    run("cp", "-a", mounted.toString(), volume.toString());
    run("mount", "--bind", volume.toString(), mounted.toString());
    start("till").close();
    Files.writeString(orders(), "4 orders");
    if (!point.equals("till")) {
      assertThat(volume.resolve(Path.of(point).relativize(Path.of("till@1a/data/orders"))))
          .hasContent("4 orders");
    }

    // That deletes all but the volume, as a new container does.
    reboot();
    assertThat(orders()).hasContent("4 orders");
    assertThat(start().prepare("blog", PLAIN, Optional.empty()).resolve("posts"))
        .hasContent("2 posts");
    assertThat(folder.resolve("state/services.1/.mesh-earlier")).doesNotExist();
    run("umount", mounted.toString());
    reboot();
  }
}
