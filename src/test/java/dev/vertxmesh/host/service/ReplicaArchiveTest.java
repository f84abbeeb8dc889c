package dev.vertxmesh.host.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.process.Jdks;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.service.javaagent.JavaAgent;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ReplicaArchiveTest {

  @TempDir private Path folder;
  private Path jar;

  /** Prints a line from each kind of code that a JVM runs by itself. */
  interface Application {
    Object INITIALIZED = System.out.append("application: initializer\n");

    static void main(String[] arguments) {
      Runnable lambda = () -> System.out.println("application: lambda");
      lambda.run();
    }
  }

  @BeforeEach
  void upload() throws IOException {
    jar = Files.createDirectory(folder.resolve("shop.jar@0123456789abcdef")).resolve("shop.jar");
    Files.writeString(jar, "classes");
  }

  private LaunchPlan plan(String... options) throws IOException {
    List<String> words = new ArrayList<>(List.of(LaunchPlan.program("")));
    words.addAll(JavaAgent.jvmOptions(folder));
    words.addAll(List.of(options));
    words.addAll(List.of("-jar", jar.toString()));
    return LaunchPlan.of("shop.0", folder, words).withEnvironment(Map.of("JAVA_TOOL_OPTIONS", ""));
  }

  private ReplicaArchive archive(String... options) throws IOException {
    return ReplicaArchive.of(plan(options)).orElseThrow();
  }

  private static Path write(ReplicaArchive archive) throws IOException {
    Files.writeString(archive.list(), "Shop\n");
    Files.writeString(fileOf(archive.writer("writer"), "-XX:SharedArchiveFile="), "archive");
    return archive.keep();
  }

  private static Path fileOf(LaunchPlan plan, String option) {
    return plan.command().stream()
        .filter(word -> word.startsWith(option))
        .map(word -> Path.of(word.substring(option.length())))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-Xshare:off",
        "-XX:SharedArchiveFile=own",
        "-XX:AOTCache=own",
        "-javaagent:other.jar",
        "-Djava.system.class.loader=Own",
        "--module-path=lib",
        "@options"
      })
  void classLoadingOptionsDisableTheArchive(String option) throws IOException {
    assertThat(ReplicaArchive.of(plan(option))).isEmpty();
    assertThat(
            ReplicaArchive.of(plan().withEnvironment(Map.of("JAVA_TOOL_OPTIONS", "-ea " + option))))
        .isEmpty();
  }

  @Test
  @DisplayName(
      "the archive writer gets a cleaned class list, and only JVM options that"
          + " affect object layout")
  void archiveWriterGetsCompleteLinesAndOnlyObjectLayoutOptions() throws IOException {
    ReplicaArchive archive = archive("-Xmx40g", "-Xlog:gc:file=gc.log", "-Dpassword=secret");
    Files.writeString(archive.list(), "Shop\n@cp Shop 1\nPlugin id: 2 source: gone.jar\nUnfinis");

    LaunchPlan writer = archive.writer("writer");

    assertThat(String.join(" ", writer.command()))
        .contains("-Xshare:dump", "-Xmx40g")
        .doesNotContain("gc.log", "secret", "-agentlib", " -jar ");
    assertThat(fileOf(writer, "-XX:SharedClassListFile=")).hasContent("Shop");
  }

  @Test
  void damagedOrOutdatedArchiveIsNotUsed() throws IOException {
    Files.writeString(write(archive()), "damaged");
    assertThat(archive().using()).isEmpty();

    write(archive());
    assertThat(archive("-Dother=option").using()).isPresent();
    assertThat(archive("-XX:+UseZGC").using()).isEmpty();

    Files.writeString(jar, "other classes");
    assertThat(archive().using()).isEmpty();
  }

  @Test
  void onlyThreeArchivesAndNoClassListsAreKeptPerJar() throws IOException {
    for (int heap = 1; heap <= 5; heap++) {
      assertThat(write(archive("-Xmx" + heap + "g")).toFile().setLastModified(heap)).isTrue();
    }
    assertThat(jar.resolveSibling(ReplicaArchive.FOLDER).toFile().list()).hasSize(3);
    assertThat(archive("-Xmx5g").using()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {17, 25})
  void writerRunsNoCodeOfTheApplication(int version) throws Exception {
    String main = Application.class.getName();
    String entry = main.replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
        InputStream code = Application.class.getResourceAsStream("/" + entry)) {
      out.putNextEntry(new JarEntry(entry));
      code.transferTo(out);
    }
    List<String> command =
        LaunchPlan.java(
            Jdks.java(version).toString(),
            JavaAgent.jvmOptions(folder),
            List.of(jar.toString()),
            main);
    ReplicaArchive archive = ReplicaArchive.of(plan().running(command)).orElseThrow();

    String first = output(archive.listing());
    assertThat(first).contains("application: initializer", "application: lambda");
    assertThat(output(archive.writer("writer"))).doesNotContain("application: ");
    archive.keep();
    assertThat(output(archive.using().orElseThrow())).isEqualTo(first);
  }

  private static String output(LaunchPlan plan) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(plan.command()).redirectErrorStream(true);
    builder.environment().putAll(plan.environment());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
