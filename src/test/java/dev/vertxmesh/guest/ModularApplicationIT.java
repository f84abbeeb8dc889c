package dev.vertxmesh.guest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.platform.Capability;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On the module path, the JVM takes away every capability that needs an unexported package. */
class ModularApplicationIT {

  private static final String MODULE =
      """
      module shop {
        requires dev.vertxmesh;
        requires io.vertx.auth.common;
        requires io.vertx.web;
        exports dev.vertxmesh.guest;
      }
      """;

  private static final String ADVICE = "To restore them, start the JVM with ";

  @TempDir private Path folder;

  @Test
  void runsWithoutOptionsAndNamesThoseThatRestoreTheCapabilities()
      throws IOException, InterruptedException {
    compile();

    List<String> warnings = warnings(run(SixCalls.class, List.of()));
    assertThat(warnings).hasSize(1);
    String warning = warnings.get(0);
    assertThat(EnumSet.complementOf(EnumSet.of(Capability.HEARTBEATS, Capability.RESOURCES)))
        .allSatisfy(lost -> assertThat(warning).contains("(" + lost.title() + ")"));

    String options = warning.substring(warning.indexOf(ADVICE) + ADVICE.length());
    assertThat(warnings(run(SixCalls.class, List.of(options.split(" "))))).isEmpty();
  }

  @Test
  void guardThatMayHideALoginAdmitsNoCustomer() throws IOException, InterruptedException {
    compile();
    String export = "io.vertx.web/io.vertx.ext.web.impl=dev.vertxmesh";

    assertThat(run(GuardedPages.class, List.of()))
        .contains("login: 403", "late: 403", "role: 200")
        .anyMatch(line -> line.contains("--add-exports " + export));
    assertThat(run(GuardedPages.class, List.of("--add-exports", export)))
        .contains("login: 401", "late: 200", "role: 200");
  }

  private static List<String> warnings(List<String> log) {
    return log.stream().filter(line -> line.contains("without the capabilities")).toList();
  }

  private void compile() throws IOException {
    Path descriptor = Files.writeString(folder.resolve("module-info.java"), MODULE);
    int status =
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(
                System.out,
                System.err,
                "--module-path",
                libraries(),
                "-d",
                folder.resolve("classes").toString(),
                descriptor.toString(),
                "src/test/java/dev/vertxmesh/guest/SixCalls.java",
                "src/test/java/dev/vertxmesh/guest/GuardedPages.java");
    assertThat(status).isZero();
  }

  private List<String> run(Class<?> program, List<String> options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(options);
    command.add(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Dlogback.configurationFile=src/test/resources/logback-test.xml",
            "--module-path",
            libraries() + File.pathSeparator + folder.resolve("classes"),
            "--module",
            "shop/" + program.getName(),
            String.valueOf(FreePorts.one())));
    Path log = folder.resolve("log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as(Files.readString(log))
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
    return Files.readAllLines(log);
  }

  /** The jar and its dependencies, without the optional ones except for a logger. */
  private static String libraries() throws IOException {
    try (Stream<Path> jars = Files.list(Path.of("target/lib"))) {
      return Stream.concat(jars, Stream.of(Path.of("target/vertx-mesh.jar")))
          .filter(
              jar ->
                  !jar.getFileName()
                      .toString()
                      .matches(".*(launcher|opentelemetry|picocli|snakeyaml).*"))
          .map(Path::toString)
          .collect(Collectors.joining(File.pathSeparator));
    }
  }
}
