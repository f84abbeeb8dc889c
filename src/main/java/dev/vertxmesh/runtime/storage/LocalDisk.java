package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.platform.Blocking;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** The file system of this machine. */
record LocalDisk(Vertx vertx, SpaceReserve reserve) implements Disk {

  /** The disk of that state directory. */
  LocalDisk(Vertx vertx, Path directory) {
    this(vertx, new SpaceReserve(directory.resolve("reserve")));
  }

  @Override
  public <T> Future<T> submit(Callable<T> task) {
    return Blocking.inOrder(vertx, task);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Override
  public boolean exists(Path file) {
    return Files.exists(file);
  }

  @Override
  public byte[] read(Path file) throws IOException {
    return Files.readAllBytes(file);
  }

  @Override
  public void write(Path file, byte[] content) throws IOException {
    reserve.runWithFallback(() -> AtomicFiles.write(file, content));
  }

  @Override
  public void copy(Path source, Path target) throws IOException {
    AtomicFiles.copy(source, target);
  }

  @Override
  public void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  @Override
  public Path setAside(Path file) throws IOException {
    return AtomicFiles.setAside(file);
  }
}
