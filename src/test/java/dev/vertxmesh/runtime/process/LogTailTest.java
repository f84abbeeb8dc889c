package dev.vertxmesh.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogTailTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @DisplayName("JVM and SLF4J notices are filtered from the tail")
  @ValueSource(
      strings = {
        "Picked up JAVA_TOOL_OPTIONS: -XX:+UseSerialGC",
        "Picked up _JAVA_OPTIONS: -Xmx1g",
        "NOTE: Picked up JDK_JAVA_OPTIONS: -Xmx1g",
        "SLF4J: No SLF4J providers were found.",
        "SLF4J(W): No SLF4J providers were found.",
        "OpenJDK 64-Bit Server VM warning: Ignoring option UseBiasedLocking; support was removed in 18.0",
        "OpenJDK 64-Bit Server VM warning: Option UseX was deprecated in version 25.0 and will go.",
        "[0.008s][warning][cds] shared class paths mismatch",
        "[0.011s][warning][cds,dynamic] The shared archive file was created by another version",
        "WARNING: A restricted method in java.lang.System has been called",
        "WARNING: java.lang.System::loadLibrary has been called by io.netty.X (file:/netty.jar)",
        "WARNING: Use --enable-native-access=ALL-UNNAMED to avoid a warning for callers",
        "WARNING: Restricted methods will be blocked in a future release unless it is enabled",
        "WARNING: A terminally deprecated method in sun.misc.Unsafe has been called",
        "WARNING: Please consider reporting this to the maintainers of class io.netty.X",
        "WARNING: sun.misc.Unsafe::allocateMemory will be removed in a future release"
      })
  void chatter(String told) throws IOException {
    assertThat(tail("proc.err", told + "\nout of memory\n").last(10))
        .containsExactly("out of memory");
  }

  @Test
  @DisplayName("JVM warnings about low memory are kept")
  void memory() throws IOException {
    String told =
        "OpenJDK 64-Bit Server VM warning: INFO: os::commit_memory(0x0, 1, 0) failed; error='Not"
            + " enough space' (errno=12)";
    assertThat(tail("proc.err", told).last(1)).containsExactly(told);
  }

  @Test
  @DisplayName("the tail combines stdout and stderr, with the most recent output last")
  void bothStreams() throws IOException {
    LogTail out = tail("proc.out", "1\n2\n3\nDATABASE_URL is not set\n");
    LogTail err = tail("proc.err", "a\nb\nc\n");
    setAge(out, 10);
    setAge(err, 0);
    assertThat(LogTail.lastOfBoth(4, out, err))
        .containsExactly("3", "DATABASE_URL is not set", "b", "c");
    assertThat(LogTail.lastOfBoth(6, out, err)).hasSize(6).startsWith("2").endsWith("c");
    assertThat(LogTail.lastOfBoth(1, out, err)).containsExactly("c");
    assertThat(LogTail.lastOfBoth(0, out, err)).isEmpty();
    setAge(err, 20);
    assertThat(LogTail.lastOfBoth(1, out, err)).containsExactly("DATABASE_URL is not set");
    assertThat(LogTail.lastOfBoth(9, out, LogTail.fromNowOn(directory.resolve("none")))).hasSize(4);
  }

  private static void setAge(LogTail log, int seconds) throws IOException {
    Files.setLastModifiedTime(log.file(), FileTime.from(Instant.now().minusSeconds(seconds)));
  }

  private LogTail tail(String name, String text) throws IOException {
    LogTail tail = LogTail.fromNowOn(directory.resolve(name));
    Files.writeString(tail.file(), text);
    return tail;
  }
}
