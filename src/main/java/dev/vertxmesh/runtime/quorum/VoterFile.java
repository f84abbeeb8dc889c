package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a host keeps its roster. The host holds its {@link HostLock} while it uses the
 * file.
 */
final class VoterFile implements VoterStore {

  static final String NAME = "voters.json";

  private static final Logger LOG = LoggerFactory.getLogger(VoterFile.class);
  private static final String FORMAT_FIELD = "format";
  private static final int FORMAT = 1;

  private final Vertx vertx;
  private final Path file;
  private final Optional<Stored> restored;
  private final boolean damaged;
  private final Voter host;
  private final HostLock lock;
  private Future<Void> lastWrite = Future.succeededFuture();

  /**
   * Reads the file in {@code directory}, and takes the lock. Blocks.
   *
   * @param machine the IP address of this host
   * @throws IllegalStateException if a newer version wrote the file
   */
  VoterFile(
      Vertx vertx, Path directory, String name, String node, String machine, Duration timeout) {
    this.vertx = vertx;
    this.file = directory.resolve(NAME);
    Optional<Stored> found = read(file);
    this.damaged = found.isEmpty() && Files.exists(file) && !HostLock.isLoopback(machine);
    // The file may be a copy of another host's, or belong to a host of the same name that is still
    // running.
    this.restored =
        found
            .filter(stored -> stored.host().name().equals(name))
            .filter(stored -> !HostLock.isHeld(directory, stored.host().node()));
    this.lock = HostLock.acquire(directory, node);
    String seat =
        restored.map(Stored::host).map(Voter::seat).orElseGet(() -> UUID.randomUUID().toString());

    Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    this.host = new Voter(seat, name, node, machine, lock.path(), timeout.toMillis(), now);
  }

  private static Optional<Stored> read(Path file) {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      JsonObject json = new JsonObject(Buffer.buffer(Files.readAllBytes(file)));
      if (json.getValue(FORMAT_FIELD) instanceof Number format && format.longValue() > FORMAT) {
        throw new IllegalStateException(
            "%s has format %s, and this version reads format %s. Start the newer version, or move the file away."
                .formatted(file, format, FORMAT));
      }
      return Optional.of(Json.readLenient(Stored.class, json));
    } catch (IOException | DecodeException | RequestRejectedException unreadable) {
      keepDamaged(file, unreadable);
      return Optional.empty();
    }
  }

  private static void keepDamaged(Path file, Exception cause) {
    Path copy = file.resolveSibling(NAME + ".damaged");
    LOG.error(
        "{} is damaged, and is kept as {}. The other hosts restore it; if there are none, delete it and restart this host: {}",
        file,
        copy.getFileName(),
        cause.getMessage());
    try {
      Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException failure) {
      LOG.warn("cannot write {}: {}", copy, failure.toString());
    }
  }

  /** This run of the host. */
  Voter host() {
    return host;
  }

  @Override
  public Optional<Stored> restored() {
    return restored;
  }

  @Override
  public boolean isDamaged() {
    return damaged;
  }

  @Override
  public Future<Void> save(Stored stored) {
    JsonObject json = new JsonObject().put(FORMAT_FIELD, FORMAT).mergeIn(Json.toJson(stored));
    lastWrite = lastWrite.transform(before -> Blocking.run(vertx, () -> write(json)));
    return lastWrite;
  }

  private Void write(JsonObject json) throws IOException {
    AtomicFiles.write(
        file, new JacksonCodec().toString(json, true).getBytes(StandardCharsets.UTF_8));
    return null;
  }

  @Override
  public Future<Optional<Roster>> rosterOf(Voter other) {
    return isNeighbour(other) && !other.lock().isEmpty()
        ? Blocking.run(vertx, () -> peek(Path.of(other.lock()).resolveSibling(NAME)))
        : Future.succeededFuture(Optional.empty());
  }

  /**
   * Reads the roster of another host. A damaged file is ignored, and left for that host to handle.
   */
  private static Optional<Roster> peek(Path file) {
    try {
      return Optional.of(
          Json.readLenient(Stored.class, Buffer.buffer(Files.readAllBytes(file))).roster());
    } catch (IOException | DecodeException | RequestRejectedException unreadable) {
      return Optional.empty();
    }
  }

  @Override
  public Future<Boolean> hasReleasedLock(Voter other) {
    return isNeighbour(other)
        ? Blocking.run(vertx, () -> HostLock.isReleased(other))
        : Future.succeededFuture(false);
  }

  private boolean isNeighbour(Voter other) {
    return other.machine().equals(host.machine()) || HostLock.isLoopback(other.machine());
  }

  @Override
  public Future<Void> close() {
    return lastWrite.transform(written -> Blocking.run(vertx, lock::release));
  }
}
