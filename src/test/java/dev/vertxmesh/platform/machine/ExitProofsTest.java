package dev.vertxmesh.platform.machine;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.ProcessList;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ExitProofsTest {

  private static final String KERNEL = "boot.1";

  /** Linux gives no process an id above 2^22. */
  private static final String HIDDEN = "vertx-mesh-1." + KERNEL + ".5000000.ab";

  @TempDir private Path memory;
  private Process other;
  private String identity;

  /** Marks itself, also as a process that no other can see, and runs until its input is closed. */
  static final class Other {
    public static void main(String[] arguments) throws IOException {
      Path directory = Path.of(arguments[0]);
      List<Object> held = new ArrayList<>();
      held.add(FileChannel.open(directory.resolve(HIDDEN), CREATE, WRITE).lock());
      ExitProofs own = new ExitProofs(directory, KERNEL);
      held.add(own);
      System.out.println(own.identity().orElseThrow());
      System.out.println(System.in.read() + held.size());
    }
  }

  @BeforeEach
  void startOther() throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    other = new ProcessBuilder(java, "-cp", classPath, Other.class.getName(), memory + "").start();
    identity = other.inputReader().readLine();
  }

  @AfterEach
  void killOther() {
    other.destroyForcibly().onExit().join();
  }

  @Test
  void frozenOrHiddenProcessHasNotExited() throws IOException {
    ExitProofs proofs = new ExitProofs(memory, KERNEL);
    ProcessList.signal("STOP", other.pid());

    assertThat(List.of(identity, HIDDEN, proofs.identity().orElseThrow(), "", "../" + identity))
        .noneMatch(proofs::hasExited);

    killOther();
    assertThat(List.of(identity, HIDDEN)).allMatch(proofs::hasExited);
  }

  @Test
  void neitherACloneNorAnotherKernelHasProof(@TempDir Path memoryOfClone) throws IOException {
    killOther();

    assertThat(new ExitProofs(memoryOfClone, KERNEL).hasExited(identity)).isFalse();
    assertThat(new ExitProofs(memory, "boot.2").hasExited(identity)).isFalse();
    assertThat(new ExitProofs(memory, KERNEL).hasExited(identity)).isTrue();
  }

  @Test
  @EnabledIfSystemProperty(named = "user.name", matches = "root")
  void freeLockOfAnotherUserProvesNothing() throws IOException {
    ExitProofs proofs = new ExitProofs(memory, KERNEL);
    killOther();
    Files.setAttribute(memory.resolve(HIDDEN), "unix:uid", 4711);
    Files.setAttribute(memory.resolve(identity), "unix:gid", 4711);

    assertThat(List.of(identity, HIDDEN)).noneMatch(proofs::hasExited);
  }

  @Test
  void filesOfEarlierContainersAreDeletedOnceTheyAreUnlocked() throws IOException {
    ExitProofs proofs = new ExitProofs(memory, "boot.2");
    long pid = ProcessHandle.current().pid();
    Path withSameIds = Files.createFile(memory.resolve("vertx-mesh-1.boot.2." + pid + ".ab"));
    for (Path file : List.of(withSameIds, memory.resolve(identity), memory.resolve(HIDDEN))) {
      Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
    }

    proofs.sweep(Instant.now());
    assertThat(withSameIds).doesNotExist();
    assertThat(memory.resolve(identity)).exists();

    killOther();
    proofs.sweep(Instant.now());
    proofs.close();
    assertThat(memory).isEmptyDirectory();
    assertThat(proofs.identity()).isEmpty();
  }

  @Test
  void markOutlastsAllHoldsButTheLast() {
    ExitProofs.Hold first = new ExitProofs.Hold();
    ExitProofs.Hold second = new ExitProofs.Hold();
    String mark = first.acquire().flatMap(ExitProofs::identity).orElseThrow();
    ExitProofs proofs = second.acquire().orElseThrow();

    first.release();
    first.release();

    assertThat(proofs.identity()).contains(mark);
    assertThat(first.acquire()).isEmpty();
    second.release();
  }

  @Test
  void filesOfExitedProcessesOutlastTheNextStartAndAreDeletedLater() throws IOException {
    ExitProofs proofs = new ExitProofs(memory, KERNEL);
    Instant later = Instant.now().plus(Duration.ofHours(1));
    proofs.sweep(later);
    proofs.sweep(later);
    killOther();

    proofs.sweep(later);
    proofs.sweep(Instant.now());
    assertThat(proofs.hasExited(identity)).isTrue();

    proofs.sweep(later);
    try (var files = Files.list(memory)) {
      assertThat(files).containsExactly(memory.resolve(proofs.identity().orElseThrow()));
    }
  }
}
