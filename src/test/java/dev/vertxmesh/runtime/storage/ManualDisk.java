package dev.vertxmesh.runtime.storage;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;

/** Files in memory, whose tasks wait until the test runs them. */
final class ManualDisk implements Disk {

  /** What each write throws. */
  Optional<IOException> failure = Optional.empty();

  Runnable onSubmitted = () -> {};

  private final Map<Path, byte[]> files = new HashMap<>();
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  void work() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  void cutPower() {
    tasks.clear();
  }

  @Override
  public <T> Future<T> submit(Callable<T> task) {
    Promise<T> done = Promise.promise();
    tasks.add(() -> NoDisk.INSTANCE.submit(task).onComplete(done));
    onSubmitted.run();
    return done.future();
  }

  @Override
  public List<String> list(Path directory) {
    return files.keySet().stream()
        .filter(file -> directory.equals(file.getParent()))
        .map(file -> file.getFileName().toString())
        .toList();
  }

  @Override
  public boolean exists(Path file) {
    return files.containsKey(file);
  }

  @Override
  public byte[] read(Path file) {
    return files.get(file);
  }

  @Override
  public void write(Path file, byte[] content) throws IOException {
    if (failure.isPresent()) {
      throw failure.get();
    }
    files.put(file, content);
  }

  @Override
  public void copy(Path source, Path target) throws IOException {
    write(target, read(source));
  }

  @Override
  public void delete(Path file) {
    files.remove(file);
  }

  @Override
  public Path setAside(Path file) {
    Path kept = file.resolveSibling(file.getFileName() + ".damaged");
    files.put(kept, files.remove(file));
    return kept;
  }
}
