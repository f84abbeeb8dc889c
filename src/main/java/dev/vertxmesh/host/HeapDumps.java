package dev.vertxmesh.host;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.stream.Stream;

/** Recognizes a JVM that is writing a heap dump, during which none of its threads runs. */
final class HeapDumps {

  private static final int HEADER_BYTES = 32;

  private HeapDumps() {}

  /** Whether the process has a heap dump open for writing; false without procfs. Blocks. */
  static boolean isWriting(long pid) {
    try (Stream<Path> open = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
      return open.anyMatch(HeapDumps::isDump);
    } catch (IOException | UncheckedIOException gone) {
      return false;
    }
  }

  private static boolean isDump(Path descriptor) {
    try {
      return Files.getPosixFilePermissions(descriptor, LinkOption.NOFOLLOW_LINKS)
              .contains(PosixFilePermission.OWNER_WRITE)
          && (Files.readSymbolicLink(descriptor).toString().contains(".hprof")
              || (Files.isRegularFile(descriptor) && hasHeader(descriptor)));
    } catch (IOException closed) {
      return false;
    }
  }

  /**
   * Whether a file begins like a heap dump. A compressed dump is recognized by the comment in its
   * gzip header.
   */
  private static boolean hasHeader(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String header = new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1);
      return header.startsWith("JAVA PROFILE") || header.contains("HPROF BLOCKSIZE");
    }
  }
}
