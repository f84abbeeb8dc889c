package dev.vertxmesh.storage;

import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest revision of each resident mesh that this host knows, with its jars. Queries are safe
 * from any thread; changes belong to one context.
 */
final class Replica {

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** Tombstones of persistent meshes do not count: an old disk may return at any time. */
  static final int MAX_TOMBSTONES = 1000;

  private final Vertx vertx;
  private final String host;
  private final Path directory;
  private final MeshFiles files;
  private final JarCache jars;
  private final Map<String, StoredMesh> meshes = new ConcurrentHashMap<>();
  private final Set<String> tombstones = new LinkedHashSet<>();
  private final Set<String> failing = new HashSet<>();

  Replica(Vertx vertx, String host, Path directory, JarCache jars) {
    this.vertx = vertx;
    this.host = host;
    this.directory = directory;
    this.files = new MeshFiles(directory);
    this.jars = jars;
  }

  Future<?> load() {
    return onDisk("read", files::load).onSuccess(found -> found.forEach(this::remember));
  }

  Optional<StoredMesh> get(String name) {
    return Optional.ofNullable(meshes.get(name));
  }

  List<StoredMesh> all() {
    return List.copyOf(meshes.values());
  }

  List<String> clusterIds() {
    return all().stream()
        .flatMap(mesh -> mesh.listing().flatMap(MeshRecord::clusterId).stream())
        .toList();
  }

  Revision revision(String name) {
    return get(name).map(StoredMesh::revision).orElse(Revision.NONE);
  }

  /** Whether the mesh of that epoch was deleted, or replaced by another of the same name. */
  boolean isDeleted(String name, long epoch) {
    return get(name)
        .filter(known -> known.epoch() > epoch || (known.epoch() == epoch && known.isTombstone()))
        .isPresent();
  }

  /** Whether the mesh was deleted, or has a later controller than the author of the record. */
  boolean isSuperseded(ControllerRecord record) {
    return revision(record.mesh())
        .isAfter(new Revision(record.epoch(), record.takeovers(), Long.MAX_VALUE));
  }

  /** Stores a proposed revision and the jars that it adds. A failure changes nothing. */
  Future<Void> store(StoredMesh mesh) {
    Set<String> added = new HashSet<>(mesh.targetJars());
    get(mesh.name()).ifPresent(known -> added.removeAll(known.jars()));
    return save(mesh, added).onSuccess(saved -> remember(mesh));
  }

  /** Accepts a revision that is already in effect elsewhere, and saves it in the background. */
  void learn(StoredMesh mesh) {
    if (remember(mesh)) {
      saveOrLog(mesh);
    }
  }

  /** Forgets a mesh without leaving a tombstone. */
  void forget(String name) {
    meshes.remove(name);
  }

  /** Repeats failed writes, and fetches missing jars. */
  Future<?> saveAll() {
    return Future.join(
        all().stream()
            .filter(mesh -> !mesh.isTombstone() || failing.contains(mesh.name()))
            .map(this::saveOrLog)
            .toList());
  }

  /** Completes after the writes that are queued. */
  Future<?> idle() {
    return vertx.executeBlocking(() -> null);
  }

  /** Returns whether the revision is new. An equal one replaces the known one in memory. */
  private boolean remember(StoredMesh mesh) {
    Revision known = revision(mesh.name());
    if (known.isAfter(mesh.revision())) {
      return false;
    }
    Set<String> jarsBefore = get(mesh.name()).map(StoredMesh::jars).orElse(Set.of());
    meshes.put(mesh.name(), mesh);
    if (!mesh.jars().equals(jarsBefore)) {
      jars.retain(all().stream().flatMap(each -> each.jars().stream()).collect(Collectors.toSet()));
    }
    limitTombstones(mesh);
    return mesh.revision().isAfter(known);
  }

  private void limitTombstones(StoredMesh latest) {
    tombstones.remove(latest.name());
    if (latest.isTombstone() && !latest.persistent()) {
      tombstones.add(latest.name());
    }
    if (tombstones.size() > MAX_TOMBSTONES) {
      String oldest = tombstones.iterator().next();
      tombstones.remove(oldest);
      meshes.remove(oldest);
    }
  }

  private Future<Void> saveOrLog(StoredMesh mesh) {
    return save(mesh, Set.of())
        .onSuccess(saved -> failing.remove(mesh.name()))
        .onFailure(
            failure -> {
              if (failing.add(mesh.name())) {
                LOG.error("mesh {}: {}", mesh.name(), failure.getMessage());
              }
            })
        .otherwiseEmpty();
  }

  /** Only a missing {@code required} jar is a failure: a lost one must not prevent a stop. */
  private Future<Void> save(StoredMesh mesh, Set<String> required) {
    Map<String, Path> sources = new ConcurrentHashMap<>();
    List<Future<?>> copies = new ArrayList<>();
    for (String jar : mesh.jars()) {
      Future<?> copy = jars.obtain(jar, files.jar(jar)).map(file -> sources.put(jar, file));
      copies.add(required.contains(jar) ? copy : copy.otherwiseEmpty());
    }
    return Contexts.here(vertx, Future.join(copies))
        .compose(
            obtained ->
                onDisk(
                    "write to",
                    () -> {
                      files.save(mesh, sources);
                      return null;
                    }));
  }

  private <T> Future<T> onDisk(String verb, Callable<T> task) {
    return vertx.executeBlocking(
        () -> {
          try {
            return task.call();
          } catch (IOException failure) {
            throw ErrorCode.FAILED.because(
                "host %s cannot %s %s (%s): repair that directory, or set %s"
                    .formatted(
                        host,
                        verb,
                        directory,
                        MeshFiles.describe(failure),
                        MeshSettings.HOST_STATE_DIRECTORY));
          }
        });
  }
}
