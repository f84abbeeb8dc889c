package dev.vertxmesh.runtime.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that reserves disk space, so that a rollback or a stop can still be stored on a full disk.
 * When a write fails, the file is deleted and the write is retried. The file is then created again,
 * before anything else fills the space.
 */
record SpaceReserve(Path file) {

  static final int BYTES = 512 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(SpaceReserve.class);

  interface Write {
    void run() throws IOException;
  }

  /** Runs {@code write}, and once more without the reserve if it fails. */
  void runWithFallback(Write write) throws IOException {
    try {
      write.run();
    } catch (IOException failure) {
      if (!release(failure)) {
        throw failure;
      }
      try {
        write.run();
      } finally {
        refill();
      }
      return;
    }
    refill();
  }

  private boolean release(IOException failure) {
    try {
      return Files.deleteIfExists(file);
    } catch (IOException readOnly) {
      failure.addSuppressed(readOnly);
      return false;
    }
  }

  /**
   * Fills the file as far as the disk allows. The bytes are random, because zeros would take no
   * space on a compressing file system.
   */
  private void refill() {
    try {
      long size = Files.exists(file) ? Files.size(file) : 0;
      if (size < BYTES) {
        byte[] filler = new byte[(int) (BYTES - size)];
        ThreadLocalRandom.current().nextBytes(filler);
        Files.write(file, filler, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
    } catch (IOException full) {
      LOG.debug("cannot reserve all of {}", file, full);
    }
  }
}
