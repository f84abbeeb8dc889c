package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CgroupMemoryTest {

  private static final String VERSION_1 = "9:name=systemd:/\n4:memory:/docker/ab\n0::/\n";
  private static final String VERSION_2 = "0::/mesh.slice/host.service\n";

  @TempDir Path root;

  private CgroupMemory begun() {
    CgroupMemory memory = new CgroupMemory(root);
    memory.begin();
    return memory;
  }

  @Test
  @DisplayName("cgroup v2: each OOM kill in our group is attributed to one exit")
  void version2() throws IOException {
    write("proc/self/cgroup", VERSION_2);
    write("sys/fs/cgroup/mesh.slice/memory.events", "oom_kill 90\n");
    Path file =
        write(
            "sys/fs/cgroup/mesh.slice/host.service/memory.events",
            "low 0\nhigh 0\nmax 3\noom 1\noom_kill 4\noom_group_kill 7\n");

    CgroupMemory memory = begun();
    assertThat(memory.claimOomKill()).isFalse();

    Files.writeString(file, "oom_kill 6\n");
    memory.begin();
    assertThat(memory.claimOomKill()).isTrue();
    assertThat(memory.claimOomKill()).as("two were killed at once").isTrue();
    assertThat(memory.claimOomKill()).as("one that somebody killed later").isFalse();

    Files.writeString(file, "oom_kill 3\n");
    assertThat(memory.claimOomKill()).as("another group of that name").isFalse();
    Files.writeString(file, "oom_kill 4\n");
    assertThat(memory.claimOomKill()).isTrue();
  }

  @Test
  @DisplayName(
      "cgroup v1: reads the memory controller's counter, even if the mount is rooted at the group")
  void version1() throws IOException {
    write("proc/self/cgroup", VERSION_1);
    String counter = "oom_kill_disable 0\nunder_oom 0\noom_kill ";
    write("sys/fs/cgroup/memory/memory.oom_control", counter + "2\n");
    CgroupMemory memory = begun();
    write("sys/fs/cgroup/memory/memory.oom_control", counter + "3\n");
    assertThat(memory.claimOomKill()).isTrue();

    write("sys/fs/cgroup/memory/docker/ab/memory.oom_control", counter + "7\n");
    memory = begun();
    write("sys/fs/cgroup/memory/docker/ab/memory.oom_control", counter + "8\n");
    assertThat(memory.claimOomKill()).isTrue();
  }

  @Test
  @DisplayName("no OOM kill is reported if the counter is unreadable")
  void unknown() throws IOException {
    CgroupMemory memory = begun();
    assertThat(memory.claimOomKill()).isFalse();

    write("proc/self/cgroup", "nonsense\n0::/\n");
    Path file = write("sys/fs/cgroup/memory.events", "oom_kill many\n");
    assertThat(memory.claimOomKill()).isFalse();

    Files.writeString(file, "oom_kill 5\n");
    assertThat(memory.claimOomKill()).as("since when is unknown").isFalse();
  }

  private Path write(String file, String text) throws IOException {
    Path path = root.resolve(file);
    Files.createDirectories(path.getParent());
    return Files.writeString(path, text);
  }
}
