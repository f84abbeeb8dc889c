package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.runtime.process.LaunchedProcess.EndedBy;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LaunchedProcessTest {
  @TempDir Path directory;
  private final FakeProcess process = new FakeProcess();
  private Vertx vertx;
  private LaunchedProcess launched;

  @BeforeEach
  void launch() throws IOException {
    vertx = Vertx.vertx();
    Context context = vertx.getOrCreateContext();
    launched =
        new LaunchedProcess(
            context,
            LaunchPlan.of("fake", directory, List.of("fake")),
            process,
            true,
            ProcessIdentity.beforeStart("a token that no process has", directory),
            new ControlSocketServer(context, directory).expect("token"),
            directory.resolve("record"),
            LogTail.fromNowOn(directory.resolve("out")),
            LogTail.fromNowOn(directory.resolve("err")),
            new CgroupMemory(directory));
    launched.watch();
  }

  @AfterEach
  void close() throws Exception {
    get(vertx.close());
  }

  @Test
  @DisplayName(
      "A process is killed even if its group cannot be inspected, and its descendants afterwards")
  void noGroup() throws Exception {
    process.groupsAfterDeath = true;
    process.groups = false;

    assertThat(get(launched.kill())).isEqualTo(EndedBy.KILL);
    assertThat(get(launched.ended())).isEqualTo(new Exit(137));
  }

  @Test
  @DisplayName("Termination fails if the descendants cannot be terminated")
  void neverAnyGroup() {
    process.groups = false;

    assertThatThrownBy(() -> get(launched.kill())).hasMessageContaining("not valid");
  }

  @Test
  @DisplayName("Termination fails if the process survives SIGKILL")
  void outlastsKill() {
    process.immortal = true;
    launched.killLimit = Duration.ofMillis(100);

    assertThatThrownBy(() -> get(launched.kill()))
        .hasMessageContainingAll("'fake'", "still exists 100ms after KILL");

    process.dead.countDown();
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.await(30, TimeUnit.SECONDS);
  }

  /** Nobody has its pid, which is above all that the system gives, or refused as a group. */
  private static final class FakeProcess extends Process {
    private final CountDownLatch dead = new CountDownLatch(1);
    private volatile boolean groups = true;
    private volatile boolean groupsAfterDeath;
    private volatile boolean immortal;

    @Override
    public long pid() {
      return groups ? Integer.MAX_VALUE : 1;
    }

    @Override
    public ProcessHandle.Info info() {
      return ProcessHandle.current().info();
    }

    @Override
    public Process destroyForcibly() {
      groups |= groupsAfterDeath;
      if (!immortal) {
        dead.countDown();
      }
      return this;
    }

    @Override
    public void destroy() {}

    @Override
    public boolean isAlive() {
      return dead.getCount() > 0;
    }

    @Override
    public int waitFor() throws InterruptedException {
      dead.await();
      return exitValue();
    }

    @Override
    public int exitValue() {
      return 137;
    }

    @Override
    public OutputStream getOutputStream() {
      return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
      return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
      return InputStream.nullInputStream();
    }
  }
}
