package dev.vertxmesh.service.serving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.Liveness;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class HeapTest {

  /** Fills its heap with a cache, and prints what watching it for a whole period finds and does. */
  static final class Cache {
    private Cache() {}

    public static void main(String[] arguments) throws InterruptedException {
      List<SoftReference<byte[]>> cache = new ArrayList<>();
      fill(() -> cache.add(new SoftReference<>(new byte[16_000])));
      boolean full = false;
      for (int second = 0; second < 7; second++) {
        full |= isFull();
        Thread.sleep(1000);
      }
      boolean intact = cache.stream().allMatch(entry -> entry.get() != null);
      System.out.print("full: " + full + ", intact: " + intact);
    }
  }

  /** Fills its heap with small objects, and leaks more while it works, until that is reported. */
  static final class Leak {
    private static final int GARBAGE_PER_ROUND = 2000;
    static Object kept;
    static volatile byte[] garbage;

    private Leak() {}

    public static void main(String[] arguments) {
      fill(Leak::grow);
      while (!isFull()) {
        for (int piece = 0; piece < GARBAGE_PER_ROUND; piece++) {
          garbage = new byte[16_000];
        }
        grow();
      }
      System.out.print("full: true");
    }

    private static void grow() {
      for (int piece = 0; piece < 200; piece++) {
        kept = new Object[] {kept, new byte[40]};
      }
    }
  }

  private static void fill(Runnable grow) {
    long limit = (long) (0.92 * Runtime.getRuntime().maxMemory());
    while (Heap.used() < limit) {
      while (Heap.used() < limit) {
        grow.run();
      }
      System.gc();
    }
  }

  private static boolean isFull() {
    return Heap.live().orElse(0.0) >= Liveness.FULL;
  }

  @Test
  void aCacheOfSoftReferencesIsNeitherReportedNorCleared() throws IOException {
    assertThat(run(Cache.class, "G1")).endsWith("full: false, intact: true");
  }

  @Test
  void aLeakIsReportedBeforeTheJvmRunsOutOfMemory() throws IOException {
    assertThat(run(Leak.class, "G1")).endsWith("full: true");
  }

  @Test
  @Tag("full")
  void bothHoldWithTheSerialCollector() throws IOException {
    assertThat(run(Cache.class, "Serial")).endsWith("full: false, intact: true");
    assertThat(run(Leak.class, "Serial")).endsWith("full: true");
  }

  private static String run(Class<?> main, String collector) throws IOException {
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+Use" + collector + "GC",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:SoftRefLRUPolicyMSPerMB=1000000",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName())
            .redirectErrorStream(true)
            .start();
    try {
      return new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } finally {
      jvm.destroyForcibly();
    }
  }
}
