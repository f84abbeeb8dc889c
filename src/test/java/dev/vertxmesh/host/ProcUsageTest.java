package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.HostMessages.HostState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ProcUsageTest {

  @TempDir Path home;

  @Test
  @DisplayName("A host reports the resource usage of its procs, where the kernel provides it")
  void usage() throws IOException {
    try (HostFixture host = new HostFixture(home)) {
      host.start();
      host.up(Ranks.range(0, 2));
      Path kernel = host.machine().resolve("proc/" + host.pid(0));
      Files.createDirectories(kernel);
      Files.writeString(kernel.resolve("status"), "Name:\tjava\nVmRSS:\t  2048 kB\nThreads:\t17\n");

      await().atMost(HostFixture.LIMIT).until(() -> proc(host, 0).usage().isPresent());

      HostState.Proc.Usage usage = proc(host, 0).usage().orElseThrow();
      assertThat(usage.memoryBytes()).isNotEmpty().allMatch(bytes -> bytes == 2 << 20);
      assertThat(usage.cpuPercent())
          .hasSameSizeAs(usage.memoryBytes())
          .allMatch(percent -> percent >= 0);
      assertThat(usage.threads()).isEqualTo(17);
      assertThat(proc(host, 1).usage()).isEqualTo(Optional.empty());
    }
  }

  private static HostState.Proc proc(HostFixture host, int rank) {
    return host.describe().procs().get(rank);
  }
}
