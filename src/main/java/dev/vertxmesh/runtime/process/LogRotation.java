package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.function.LongConsumer;

/** Rotates a log that a process appends to. Its host does so, or a replica without a host. */
public final class LogRotation {

  /** The file name suffix of the rotated copy. */
  public static final String COPY = ".1";

  /** The maximum number of passes that copy output written during a rotation. */
  private static final int MAX_PASSES = 8;

  private LogRotation() {}

  public static Path copyOf(Path file) {
    return file.resolveSibling(file.getFileName() + COPY);
  }

  /**
   * If the file exceeds {@code limit}, copies its last {@code limit} bytes and truncates it. The
   * writing process is unaffected, but output between the last check and the truncation is lost. If
   * the disk is full, the copy is dropped so that the limit still holds. Blocks.
   *
   * @param onTruncate receives the length of the file just before it is truncated
   * @return whether it was rotated
   * @throws IOException if the file, or the copy, could not be written
   */
  public static boolean rotate(Path file, long limit, LongConsumer onTruncate) throws IOException {
    if (file.toFile().length() <= limit) {
      return false;
    }
    try (FileChannel source =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      try {
        copyTail(source, copyOf(file), limit);
      } catch (IOException failure) {
        Files.deleteIfExists(copyOf(file));
        throw failure;
      } finally {
        onTruncate.accept(source.size());
        source.truncate(0);
      }
    }
    return true;
  }

  private static void copyTail(FileChannel source, Path copy, long limit) throws IOException {
    try (FileChannel target =
        FileChannel.open(
            copy,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      long at = source.size() - limit;
      for (int pass = 0; pass < MAX_PASSES && at < source.size(); pass++) {
        at += source.transferTo(at, source.size() - at, target);
      }
    }
  }
}
