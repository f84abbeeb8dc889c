package dev.vertxmesh.runtime.storage;

import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.Set;

/** The uploaded jars from which a host starts procs; a reboot may delete them. Thread-safe. */
public interface JarCache {

  /**
   * Returns the file of a jar. A missing one is copied from {@code backup}, or else from another
   * host.
   */
  Future<Path> obtain(String jar, Path backup);

  /** Protects exactly these jars from eviction, in addition to those of running procs. */
  void retain(Set<String> jars);
}
