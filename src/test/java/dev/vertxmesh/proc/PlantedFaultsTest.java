package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.proc.PlantedFaults.Fault;
import dev.vertxmesh.proc.PlantedFaults.Row;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.runtime.process.Jdks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class PlantedFaultsTest {

  static Stream<Arguments> faults() {
    return Stream.of(Threading.EVENT_LOOP, Threading.WORKER).flatMap(PlantedFaultsTest::faultsOn);
  }

  private static Stream<Arguments> faultsOn(Threading threading) {
    return rows(threading)
        .flatMap(
            row ->
                row.faults().stream()
                    .map(fault -> Arguments.of(Named.of(fault.name(), fault), threading, row)));
  }

  private static Stream<Row> rows(Threading threading) {
    return PlantedFaults.TABLE.stream().filter(row -> row.threadings().contains(threading));
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("faults")
  @DisplayName("Each injected fault has the outcome that the fault table specifies")
  void outcome(Fault fault, Threading threading, Row row) {
    assertThat(PlantedFaults.observe(row, fault, threading)).isEqualTo(row.outcome());
  }

  @Test
  @DisplayName("Each injected fault has its specified outcome on the virtual threads of JDK 25")
  void virtualThreads(@TempDir Path folder) throws Exception {
    Path outcomes = folder.resolve("outcomes");
    Path log = folder.resolve("log");
    Process jvm =
        new ProcessBuilder(
                Jdks.java(25).toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                PlantedFaults.class.getName(),
                outcomes.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(jvm.waitFor(5, TimeUnit.MINUTES)).isTrue();
      assertThat(jvm.exitValue()).as("%s", Files.readString(log)).isZero();
    } finally {
      jvm.destroyForcibly();
    }
    assertThat(Files.readAllLines(outcomes))
        .isEqualTo(
            rows(Threading.VIRTUAL_THREAD)
                .flatMap(
                    row -> row.faults().stream().map(fault -> fault.name() + ": " + row.outcome()))
                .toList());
  }

  @Test
  @DisplayName("The manual's table of detected faults matches the tested faults")
  void manual() throws IOException {
    List<String> documented =
        Files.readAllLines(Path.of("docs/application/supervision.md")).stream()
            .dropWhile(line -> !line.equals("| fault | outcome |"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    assertThat(documented)
        .isEqualTo(
            PlantedFaults.TABLE.stream()
                .map(row -> "| " + row.text() + " | " + row.outcome().text + " |")
                .toList());
  }
}
