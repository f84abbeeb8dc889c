package dev.vertxmesh.real;

import dev.vertxmesh.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * An archive of loaded classes, with which the JVMs that tests start need half the time to do so.
 * After each build, the first test JVM has a host write it while the tests begin; whoever starts
 * sooner starts without. The system property {@code test.class.archive} names its file. The
 * launcher has another class path, and so a second archive.
 */
public final class ClassArchive implements BeforeAllCallback {

  static {
    String file = System.getProperty("test.class.archive");
    if (file != null) {
      prepare(Path.of(file));
    }
  }

  /** Made by JUnit. */
  public ClassArchive() {}

  @Override
  public void beforeAll(ExtensionContext context) {}

  /** The value of {@code JAVA_TOOL_OPTIONS} for the launcher, and for the procs of its host. */
  public static String launcherOptions() {
    String options = Objects.toString(System.getenv("JAVA_TOOL_OPTIONS"), "");
    String file = System.getProperty("test.class.archive");
    return file == null ? options : options.replace(file, ofLauncher(Path.of(file)).toString());
  }

  private static Path ofLauncher(Path archive) {
    return archive.resolveSibling("launcher-" + archive.getFileName());
  }

  /** An archive has jars only, and is of use where these come first. */
  private static void prepare(Path archive) {
    List<String> entries =
        Arrays.asList(System.getProperty("java.class.path").split(File.pathSeparator, -1));
    System.setProperty(
        "java.class.path",
        entries.stream()
            .sorted(Comparator.comparing(entry -> Files.isDirectory(Path.of(entry))))
            .collect(Collectors.joining(File.pathSeparator)));
    List<String> jars =
        entries.stream().filter(entry -> Files.isRegularFile(Path.of(entry))).toList();
    try {
      long built = Files.getLastModifiedTime(Path.of(jars.get(0))).toMillis();
      Path output = Files.createFile(archive.resolveSibling("class-archive-" + built + ".log"));
      List<String> java =
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "@launcher/jvm.options",
              "-cp",
              String.join(File.pathSeparator, jars),
              "dev.vertxmesh.cli.Main");
      Runnable both =
          () -> {
            write(ofLauncher(archive), List.of("launcher/mesh"), output);
            write(archive, java, output);
          };
      Thread writer = new Thread(both, "class-archive");
      writer.setDaemon(true);
      writer.start();
    } catch (FileAlreadyExistsException another) {
      return;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static void write(Path archive, List<String> program, Path output) {
    Path unfinished = archive.resolveSibling(archive.getFileName() + ".part");
    String port = Integer.toString(FreePorts.one());
    List<String> words = new ArrayList<>(program);
    words.addAll(
        List.of(
            "up",
            "--cluster=archive-" + UUID.randomUUID(),
            "--members=127.0.0.1:" + port,
            "--set=mesh.cluster.port=" + port,
            "--set=mesh.admin.enabled=false",
            "--set=mesh.host.directory=" + archive + ".host"));
    ProcessBuilder command = new ProcessBuilder(words);
    command
        .environment()
        .put(
            "JAVA_TOOL_OPTIONS",
            "-XX:TieredStopAtLevel=1 -Xlog:cds=off '-XX:ArchiveClassesAtExit=" + unfinished + "'");
    try {
      Process host = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
      // A short test run may finish before the host is up.
      Runtime.getRuntime().addShutdownHook(new Thread(host::destroyForcibly));
      Awaitility.await("a host that is up")
          .atMost(RealCluster.GENEROUS)
          .until(() -> !host.isAlive() || Files.readString(output).contains("Ctrl-C"));
      host.destroy();
      if (host.waitFor() == 0) {
        Files.move(unfinished, archive, StandardCopyOption.REPLACE_EXISTING);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
