package dev.vertxmesh.simulation;

import dev.vertxmesh.runtime.quorum.Roster;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.quorum.VoterStore;
import dev.vertxmesh.runtime.storage.Disk;
import dev.vertxmesh.runtime.storage.StoredFiles;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The state directory of a machine. A task takes effect some time after it is submitted, and is
 * synced and reported some time after that; a power loss in between may undo it.
 */
final class SimulatedDisk {

  enum Fault {
    /** Files can be deleted, but not written. */
    FULL,
    READ_ONLY,
    /** A task takes up to 15 s. */
    SLOW,
    /** A file is renamed into place, but the sync of its directory fails. */
    FAILING_SYNCS
  }

  static final String NO_SPACE = "No space left on device";

  private final Timeline timeline;
  private final Path directory;
  private final Map<Path, byte[]> files = new TreeMap<>();

  /** A completed write, and the times between which its task has waited for the disk. */
  record Write(Path file, long submittedAt, long syncedAt) {}

  private final List<Write> writes = new ArrayList<>();

  /** Undoes the changes that are not synced, latest first. */
  private final Deque<Runnable> unsynced = new ArrayDeque<>();

  private Optional<VoterStore.Stored> voters = Optional.empty();
  private boolean wasErased;
  private boolean sparesVoters;
  private Fault fault = Fault.SLOW;
  private long faultUntil = Long.MIN_VALUE;
  private long noRoomForJarsUntil = Long.MIN_VALUE;

  SimulatedDisk(Timeline timeline, Path directory) {
    this.directory = directory;
    this.timeline = timeline;
  }

  Stream<Write> writesOf(String mesh) {
    Path file = directory.resolve("meshes").resolve(mesh + ".json");
    return writes.stream().filter(write -> write.file().equals(file));
  }

  Optional<VoterStore.Stored> voters() {
    return voters;
  }

  /** A fault that spares the voter file, as a full disk does that has no room for a large jar. */
  void failMeshes(Fault kind, Duration time) {
    fail(kind, time);
    sparesVoters = true;
  }

  void fail(Fault kind, Duration time) {
    sparesVoters = false;
    fault = kind;
    faultUntil = timeline.now() + time.toMillis();
  }

  /** Leaves room for state files, but for no further jar. */
  void refuseJars(Duration time) {
    noRoomForJarsUntil = timeline.now() + time.toMillis();
  }

  boolean hasRoomForJars() {
    return timeline.now() >= noRoomForJarsUntil;
  }

  boolean exists(Path file) {
    return files.containsKey(file);
  }

  private boolean is(Fault kind) {
    return fault == kind && timeline.now() < faultUntil;
  }

  void erase() {
    files.clear();
    unsynced.clear();
    voters = Optional.empty();
    wasErased = true;
  }

  /** The content of a disk at one moment. */
  record Snapshot(Map<Path, byte[]> files, Optional<VoterStore.Stored> voters) {

    /** What the manual's backup has: everything but the voter list. */
    Snapshot withoutVoters() {
      return new Snapshot(files, Optional.empty());
    }
  }

  Snapshot snapshot() {
    return new Snapshot(new TreeMap<>(files), voters);
  }

  /** Replaces the whole content. */
  void restore(Snapshot snapshot) {
    restoreFiles(snapshot);
    voters = snapshot.voters();
  }

  /** Replaces all but the voter list. The snapshot may be that of another host. */
  void restoreFiles(Snapshot snapshot) {
    unsynced.clear();
    files.clear();
    snapshot
        .files()
        .forEach(
            (file, content) ->
                files.put(directory.resolve(file.subpath(2, file.getNameCount())), content));
  }

  /** The files of the meshes and tombstones that are in use. */
  List<Path> meshFiles() {
    return files.keySet().stream()
        .filter(file -> file.getParent().equals(directory.resolve("meshes")))
        .filter(file -> file.toString().endsWith(".json"))
        .toList();
  }

  List<String> unfinishedSpawns() {
    return meshFiles().stream()
        .flatMap(file -> StoredFiles.unfinishedSpawn(files.get(file)).stream())
        .toList();
  }

  /** Whether this disk has every command in that file of {@code other}, with the jars. */
  boolean covers(SimulatedDisk other, Path file) {
    byte[] original = other.files.get(file);
    byte[] copy = files.get(directory.resolve(other.directory.relativize(file)));
    return copy != null
        && StoredFiles.covers(copy, original)
        && StoredFiles.jars(copy).stream()
            .allMatch(jar -> exists(directory.resolve("jars").resolve(jar)));
  }

  /** Truncates a file to half of its length. */
  void damage(Path file) {
    unsynced.clear();
    files.compute(file, (same, content) -> Arrays.copyOf(content, content.length / 2));
  }

  boolean wasErased() {
    return wasErased;
  }

  /** The files in the folders of replaced meshes, by their path in a state directory. */
  Map<Path, byte[]> replaced() {
    Map<Path, byte[]> kept = new TreeMap<>();
    files.forEach(
        (file, content) -> {
          if (file.getName(2).toString().equals("replaced")) {
            kept.put(file.subpath(4, file.getNameCount()), content);
          }
        });
    return kept;
  }

  /** Whether a mesh file has {@code text}, be it in use or replaced. */
  boolean has(String text) {
    return files.values().stream()
        .anyMatch(content -> new String(content, StandardCharsets.UTF_8).contains(text));
  }

  /** Copies files into a state directory, as an operator would. */
  void copyTo(Path directory, Map<Path, byte[]> copied) {
    copied.forEach((file, content) -> files.put(directory.resolve(file), content));
  }

  void losePower() {
    while (!unsynced.isEmpty() && timeline.chance(0.5)) {
      unsynced.pop().run();
    }
    unsynced.clear();
  }

  /** {@code neighbours} finds the latest run of a host by name, if it shares the machine. */
  Mount mount(Jvm jvm, Function<String, Optional<Host>> neighbours) {
    return new Mount(jvm, neighbours);
  }

  private void requireWritable() throws IOException {
    if (is(Fault.FULL) || is(Fault.READ_ONLY)) {
      throw new IOException(is(Fault.FULL) ? NO_SPACE : "Read-only file system");
    }
  }

  private void sync(Runnable undo) throws IOException {
    unsynced.push(undo);
    if (is(Fault.FAILING_SYNCS)) {
      throw new IOException("Input/output error");
    }
  }

  /** The disk as one run of a host uses it. */
  final class Mount implements Disk, VoterStore {

    private final Jvm jvm;
    private final Function<String, Optional<Host>> neighbours;
    private final Optional<Stored> restored = voters;

    /** The files that the present task has written. */
    private final List<Path> written = new ArrayList<>();

    private Future<?> lastTask = Future.succeededFuture();
    private Future<?> lastVoters = Future.succeededFuture();

    private Mount(Jvm jvm, Function<String, Optional<Host>> neighbours) {
      this.neighbours = neighbours;
      this.jvm = jvm;
    }

    @Override
    public <T> Future<T> submit(Callable<T> task) {
      long since = timeline.now();
      Future<T> result =
          after(lastTask, true, task)
              .andThen(
                  done -> {
                    if (done.succeeded()) {
                      written.forEach(file -> writes.add(new Write(file, since, timeline.now())));
                    }
                    written.clear();
                  });
      lastTask = result;
      return result;
    }

    private <T> Future<T> after(Future<?> previous, boolean maySlow, Callable<T> task) {
      Context caller = jvm.context();
      Promise<T> result = Promise.promise();
      previous.onComplete(
          done ->
              timeline.schedule(
                  caller, latency(maySlow), () -> run(task, maySlow, caller, result)));
      return result.future();
    }

    private <T> void run(Callable<T> task, boolean maySlow, Context caller, Promise<T> result) {
      int before = unsynced.size();
      try {
        T value = task.call();
        List<Runnable> own = new ArrayList<>(unsynced).subList(0, unsynced.size() - before);
        timeline.schedule(
            caller,
            own.isEmpty() ? 0 : latency(maySlow),
            () -> {
              // A sync also covers the earlier changes.
              while (!Collections.disjoint(own, unsynced)) {
                unsynced.removeLast();
              }
              result.complete(value);
            });
      } catch (Exception failure) {
        result.fail(failure);
      }
    }

    private long latency(boolean maySlow) {
      return 1L + timeline.random.nextInt(maySlow && is(Fault.SLOW) ? 7_500 : 4);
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
    public byte[] read(Path file) throws IOException {
      if (!exists(file)) {
        throw new NoSuchFileException(file.toString());
      }
      return files.get(file);
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
      requireWritable();
      byte[] before = files.put(file, content);
      written.add(file);
      sync(() -> files.compute(file, (same, now) -> before));
    }

    @Override
    public void copy(Path source, Path target) throws IOException {
      if (!hasRoomForJars()) {
        throw new IOException(NO_SPACE);
      }
      write(target, files.getOrDefault(source, new byte[0]));
    }

    @Override
    public void delete(Path file) throws IOException {
      if (is(Fault.READ_ONLY)) {
        requireWritable();
      }
      files.remove(file);
    }

    @Override
    public Path setAside(Path file) throws IOException {
      Path copy = file.resolveSibling(file.getFileName() + ".damaged-" + timeline.now());
      byte[] content = read(file);
      delete(file);
      files.put(copy, content);
      return copy;
    }

    @Override
    public Optional<Stored> restored() {
      return restored;
    }

    @Override
    public Future<Void> save(Stored stored) {
      Future<Void> result = after(lastVoters, !sparesVoters, () -> writeVoters(stored));
      lastVoters = result;
      return result;
    }

    private Void writeVoters(Stored stored) throws IOException {
      if (!sparesVoters) {
        requireWritable();
      }
      Optional<Stored> before = voters;
      voters = Optional.of(stored);
      sync(() -> voters = before);
      return null;
    }

    @Override
    public Future<Boolean> hasReleasedLock(Voter other) {
      return Future.succeededFuture(
          neighbours
              .apply(other.name())
              .filter(host -> !host.jvm.isAlive() || !host.member.localNode().equals(other.node()))
              .isPresent());
    }

    @Override
    public Future<Optional<Roster>> rosterOf(Voter other) {
      return Future.succeededFuture(
          neighbours
              .apply(other.name())
              .flatMap(host -> host.machine.disk.voters())
              .map(Stored::roster));
    }

    @Override
    public Future<Void> close() {
      return lastVoters.<Void>mapEmpty().otherwiseEmpty();
    }
  }
}
