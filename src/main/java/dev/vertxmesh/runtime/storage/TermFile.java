package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Keeps the {@link Terms} in a state directory. Use it only on the context of the store. */
final class TermFile implements Terms {

  static final String NAME = "terms.json";

  /** Beyond this many names, those that were not in use for longest are forgotten. */
  static final int MAX_ENTRIES = 2_000;

  private static final Logger LOG = LoggerFactory.getLogger(TermFile.class);
  private static final int FORMAT = 1;
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

  private final Scheduler scheduler;
  private final Disk disk;
  private final Path file;
  private final Map<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  /** What the next write stores, so that writes which wait for the disk become one. */
  private final AtomicReference<Content> pending = new AtomicReference<>();

  private Future<?> lastWrite = Future.succeededFuture();
  private Future<Void> saved = Future.succeededFuture();
  private boolean changed;

  private record Key(String cluster, String mesh) {}

  record Content(int format, List<Entry> terms) {

    Content {
      terms = List.copyOf(Checks.require("terms", terms));
    }
  }

  TermFile(Scheduler scheduler, Disk disk, Path directory) {
    this.scheduler = scheduler;
    this.disk = disk;
    this.file = directory.resolve(NAME);
  }

  @Override
  public List<Entry> read() {
    try {
      return disk.exists(file) ? decode() : List.of();
    } catch (IOException failure) {
      LOG.error("cannot read {}: {}", file, MeshFiles.describe(failure));
      return List.of();
    }
  }

  private List<Entry> decode() throws IOException {
    String problem;
    try {
      Content content = Json.readLenient(Content.class, Buffer.buffer(disk.read(file)));
      if (content.format() == FORMAT) {
        return content.terms();
      }
      problem =
          "has format %s, and this version reads format %s".formatted(content.format(), FORMAT);
    } catch (DecodeException | RequestRejectedException damage) {
      problem = "is damaged";
    }
    LOG.error(
        "{} {}. It is kept as {}, and the other hosts restore it",
        file,
        problem,
        disk.setAside(file).getFileName());
    return List.of();
  }

  @Override
  public List<Entry> all() {
    return List.copyOf(entries.values());
  }

  @Override
  public void learn(Entry entry) {
    Key key = new Key(entry.cluster(), entry.mesh());
    Entry known = entries.get(key);
    if (known == null || known.term().compareTo(entry.term()) < 0) {
      entries.put(key, entry);
      changed = true;
    }
    if (entries.size() > MAX_ENTRIES) {
      entries.remove(entries.keySet().iterator().next());
    }
  }

  @Override
  public void note(StoredMesh mesh) {
    keyOf(mesh)
        .ifPresent(
            key ->
                learn(
                    new Entry(
                        key.cluster(), key.mesh(), new Term(mesh.epoch(), mesh.takeovers()))));
  }

  @Override
  public Optional<Term> of(StoredMesh mesh) {
    return keyOf(mesh).map(entries::get).map(Entry::term);
  }

  private static Optional<Key> keyOf(StoredMesh mesh) {
    if (mesh.persistent()) {
      return Optional.empty();
    }
    return mesh.listing()
        .flatMap(MeshRecord::clusterId)
        .map(cluster -> new Key(cluster, mesh.name()));
  }

  @Override
  public Future<Void> save() {
    boolean isRetry = lastWrite.failed();
    if (!changed && !isRetry) {
      return lastWrite.succeeded() ? Future.succeededFuture() : saved;
    }
    changed = false;
    if (pending.getAndSet(new Content(FORMAT, all())) == null) {
      lastWrite =
          disk.submit(this::write)
              .onFailure(
                  failure ->
                      LOG.atLevel(isRetry ? Level.DEBUG : Level.ERROR)
                          .log(
                              "cannot write {}; repair the disk before this host restarts: {}",
                              file,
                              failure.toString()));
      saved =
          scheduler.within(WRITE_TIMEOUT, "the write", lastWrite).recover(this::refuse).mapEmpty();
    }
    return saved;
  }

  private <T> Future<T> refuse(Throwable failure) {
    return Future.failedFuture(
        ErrorCode.FAILED.because("cannot write %s: %s".formatted(file, failure.getMessage())));
  }

  private Void write() throws IOException {
    disk.write(file, Json.toBuffer(pending.getAndSet(null)).getBytes());
    return null;
  }
}
