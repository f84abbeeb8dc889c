package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs the operating system's {@code tar}. */
public final class Tar {

  private Tar() {}

  /**
   * Extracts {@code archive} into {@code directory}, or throws if the archive is unusable. Blocks.
   */
  public static void extract(Path archive, Path directory) throws IOException {
    Process tar =
        new ProcessBuilder("tar", "-xf", archive.toString(), "-C", directory.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(tar.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (tar.waitFor() != 0) {
        if (Files.getFileStore(directory).getUsableSpace() == 0) {
          throw new IOException("No space left on device");
        }
        throw new IllegalArgumentException(
            "%s is not a usable archive (%s): build it again"
                .formatted(archive.getFileName(), output.strip().lines().findFirst().orElse("")));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("extracting " + archive + " was interrupted");
    }
  }
}
