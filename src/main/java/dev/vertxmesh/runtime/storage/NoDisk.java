package dev.vertxmesh.runtime.storage;

import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

/** The disk and the jars of an application host, whose meshes need neither. */
enum NoDisk implements Disk, JarCache {
  INSTANCE;

  @Override
  public <T> Future<T> submit(Callable<T> task) {
    try {
      return Future.succeededFuture(task.call());
    } catch (Exception failure) {
      return Future.failedFuture(failure);
    }
  }

  @Override
  public List<String> list(Path directory) {
    return List.of();
  }

  @Override
  public boolean exists(Path file) {
    return false;
  }

  @Override
  public byte[] read(Path file) throws IOException {
    throw refusal();
  }

  @Override
  public void write(Path file, byte[] content) throws IOException {
    throw refusal();
  }

  @Override
  public void copy(Path source, Path target) throws IOException {
    throw refusal();
  }

  @Override
  public void delete(Path file) {}

  @Override
  public Path setAside(Path file) throws IOException {
    throw refusal();
  }

  @Override
  public Future<Path> obtain(String jar, Path backup) {
    return Future.failedFuture(refusal());
  }

  @Override
  public void retain(Set<String> jars) {}

  private static IOException refusal() {
    return new IOException("an application host stores no files");
  }
}
