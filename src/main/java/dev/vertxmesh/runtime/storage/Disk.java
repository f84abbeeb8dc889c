package dev.vertxmesh.runtime.storage;

import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The file operations of a host's store. All methods but {@link #submit} block, and must be called
 * from a submitted task.
 */
public interface Disk {

  /** Runs {@code task} off the event loop, after those that were submitted before. */
  <T> Future<T> submit(Callable<T> task);

  /** The names of the files in a directory; none if it does not exist. */
  List<String> list(Path directory) throws IOException;

  boolean exists(Path file);

  byte[] read(Path file) throws IOException;

  /** Replaces a file so that a crash or a failure leaves either the old or the new content. */
  void write(Path file, byte[] content) throws IOException;

  /** Writes a copy like {@link #write}, with the modification time of the source. */
  void copy(Path source, Path target) throws IOException;

  void delete(Path file) throws IOException;

  /** Renames a damaged file, and returns its new path. */
  Path setAside(Path file) throws IOException;
}
