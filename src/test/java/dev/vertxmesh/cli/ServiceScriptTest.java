package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.process.ControlSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mesh-service} around scripts that stand for the host. */
@Tag("slow")
class ServiceScriptTest {

  @TempDir private Path folder;

  private Path install(String host) throws IOException {
    Path mesh = Files.writeString(folder.resolve("mesh"), "#!/bin/sh\n" + host);
    Files.setPosixFilePermissions(mesh, PosixFilePermissions.fromString("rwx------"));
    return Files.copy(Path.of("src/dist/mesh-service"), folder.resolve("mesh-service"));
  }

  private MeshProcess start(String host, String... arguments) throws IOException {
    Path script = install("cd \"${0%/*}\"\n" + host);
    return MeshProcess.run(
        folder, Stream.concat(Stream.of("bash", script.toString()), Stream.of(arguments)).toList());
  }

  @Test
  void exitsWithAFailingHostIfNoReplicaIsServing() throws IOException {
    try (MeshProcess service = start("exit 3", "up")) {
      assertThat(service.exitCode()).isEqualTo(3);
    }
  }

  @Test
  void outlivesAFailingHostWhileAReplicaServesAndTerminatesTheReplicaOnStop() throws IOException {
    String host =
        """
        if [ -f serving ]; then echo "again: $*"; exit 2; fi
        %s=1 sh -c 'trap "echo shutdown hook; exit" TERM; touch serving; while [ -f serving ]; do sleep 0.1; done' &
        until [ -f serving ]; do sleep 0.1; done
        exit 1
        """
            .formatted(ControlSocket.TOKEN_VARIABLE);
    try (MeshProcess service = start(host, "up")) {
      assertThat(service.awaitAnswer("again: up").terminate().exitCode()).isEqualTo(2);
      assertThat(service.answers()).containsSubsequence("up --adopt-and-stop", "shutdown hook");
    }
  }

  @Test
  void aReloadEntersAWorkingDirectoryThatWasReplaced() throws IOException {
    Path script =
        install(
            "[ ! -f new ] || exit 0; mv -T $PWD ../old && mkdir $PWD && touch $PWD/new && exit 75");
    Path installation = Files.createDirectory(folder.resolve("installation"));
    List<String> command = List.of("env", "-C", installation.toString(), "bash", script.toString());
    try (MeshProcess service = MeshProcess.run(folder, command)) {
      assertThat(service.exitCode()).isZero();
    }
  }

  @Test
  void theStartFailsIfTheMainProcessExitsBeforeAHostAnswers() throws IOException {
    try (MeshProcess main = MeshProcess.run(folder, List.of("true"))) {
      main.exitCode();
      assertThat(start("exit 3", "--await", Long.toString(main.handle().pid())).exitCode()).isOne();
    }
  }

  @Test
  void theStartSucceedsOnceAHostAnswers() throws IOException {
    String main = Long.toString(ProcessHandle.current().pid());
    assertThat(start("exit 0", "--await", main).exitCode()).isZero();
  }
}
