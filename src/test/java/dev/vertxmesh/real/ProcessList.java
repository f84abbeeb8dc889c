package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.registry.ProcRecord;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The processes that tests start, as an operator sees them. */
public final class ProcessList {

  /** What tests share, and therefore do not end. */
  private static final Set<Long> SHARED = ConcurrentHashMap.newKeySet();

  private ProcessList() {}

  /** These processes, and what they start, are no leftovers of the test that started them. */
  public static void share(List<Long> pids) {
    SHARED.addAll(pids);
  }

  /** The living procs of a mesh, in rank order. */
  static List<ProcRecord> of(Mesh mesh, String procs) {
    return RealCluster.await(mesh.procList()).stream()
        .filter(proc -> proc.mesh().equals(procs))
        .sorted(Comparator.comparingInt(ProcRecord::rank))
        .toList();
  }

  static boolean isAlive(long pid) {
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
  }

  /** SIGKILL. */
  static void kill(long pid) {
    Optional<ProcessHandle> process = ProcessHandle.of(pid);
    assertThat(process).as("process %s", pid).isPresent();
    assertThat(process.get().destroyForcibly()).isTrue();
  }

  /** Sends the signal of that name. */
  public static void signal(String signal, long pid) {
    try {
      Process kill =
          new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).inheritIO().start();
      assertThat(kill.waitFor()).isZero();
    } catch (IOException | InterruptedException failure) {
      throw new AssertionError(failure);
    }
  }

  static void awaitGone(long pid) {
    RealCluster.eventually(() -> assertThat(isAlive(pid)).as("process %s lives", pid).isFalse());
  }

  /** Waits until no process is left that this JVM has started, save those that tests share. */
  static void awaitNoneLeft() {
    RealCluster.eventually(
        () ->
            assertThat(
                    ProcessHandle.current()
                        .children()
                        .filter(child -> !SHARED.contains(child.pid()))
                        .flatMap(child -> Stream.concat(Stream.of(child), child.descendants()))
                        .filter(ProcessHandle::isAlive))
                .as("processes that are left")
                .isEmpty());
  }
}
