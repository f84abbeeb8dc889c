package dev.vertxmesh.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that gives up its space to a write that has failed, so that a rollback or a stop is still
 * stored on a full disk. It takes the space back afterwards, before anything else fills it.
 */
record SpaceReserve(Path file) {

  static final int BYTES = 512 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(SpaceReserve.class);

  interface Write {
    void run() throws IOException;
  }

  /** Runs {@code write}, and once more without the reserve if it fails. */
  void cover(Write write) throws IOException {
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

  /** As much as fits stays reserved. Zeros would take no space on a compressing file system. */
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
