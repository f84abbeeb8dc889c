package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This host's copy of the resident meshes: the latest known revision of each, with its jars. A
 * revision here may not have been confirmed by a majority. Use this class only on the context of
 * the store.
 */
final class Replica {

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /**
   * How many tombstones are kept. Tombstones of persistent meshes are exempt, because an old disk
   * may return at any time.
   */
  static final int MAX_TOMBSTONES = 1000;

  private final Scheduler scheduler;
  private final Disk disk;
  private final String host;
  private final Path directory;
  private final MeshFiles files;
  private final JarCache jars;
  private final Terms terms;
  private final Map<String, StoredMesh> meshes = new TreeMap<>();

  /**
   * Caches the jars of each mesh that has any, because finding them walks through the mesh's whole
   * state.
   */
  private final Map<String, Set<String>> jarsOf = new HashMap<>();

  private final Set<String> tombstones = new LinkedHashSet<>();

  /** The highest epoch that the fencing tokens of any mesh have reached, even of a deleted one. */
  private long reachedEpoch;

  /** The meshes whose background write has not reached the disk yet. */
  private final Set<String> unsaved = new HashSet<>();

  /** The meshes whose last write to the disk has failed. */
  private final Set<String> failing = new HashSet<>();

  /** Why this host could not obtain a jar of a persistent mesh, by jar. */
  private final Map<String, Throwable> missingJars = new HashMap<>();

  /** The missing jars that no other voter had either. Waiting for them would not help. */
  private final Set<String> lostJars = new HashSet<>();

  /** When this host has learned the remnants of each mesh that has any. */
  private final Map<String, Duration> remnantsSince = new HashMap<>();

  /** The meshes whose file was damaged, until the other hosts have restored them. */
  private final Set<String> damaged = new HashSet<>();

  Replica(Scheduler scheduler, Disk disk, String host, Path directory, JarCache jars, Terms terms) {
    this.scheduler = scheduler;
    this.disk = disk;
    this.host = host;
    this.directory = directory;
    this.files = new MeshFiles(disk, directory);
    this.jars = jars;
    this.terms = terms;
  }

  Future<?> load() {
    record Found(List<Terms.Entry> terms, List<StoredMesh> meshes) {}
    return onDisk("read", () -> new Found(terms.read(), files.load()))
        .onSuccess(found -> found.terms().forEach(terms::learn))
        .onSuccess(found -> found.meshes().forEach(this::remember))
        .onSuccess(found -> damaged.addAll(files.damaged()));
  }

  /** The meshes with a damaged file, for which this host may have lost an acknowledged revision. */
  List<String> damaged() {
    return List.copyOf(damaged);
  }

  void onRecovered() {
    damaged.clear();
  }

  Optional<StoredMesh> get(String name) {
    return Optional.ofNullable(meshes.get(name));
  }

  List<StoredMesh> all() {
    return List.copyOf(meshes.values());
  }

  List<Terms.Entry> terms() {
    return terms.all();
  }

  /** The highest epoch of any mesh or token, including meshes of which only the term is left. */
  long lastEpoch() {
    return LongStream.concat(
            meshes.values().stream().mapToLong(StoredMesh::epoch),
            terms().stream().mapToLong(entry -> entry.term().epoch()))
        .reduce(reachedEpoch, Math::max);
  }

  List<String> clusterIds() {
    return all().stream()
        .flatMap(mesh -> mesh.listing().flatMap(MeshRecord::clusterId).stream())
        .toList();
  }

  Revision revision(String name) {
    return get(name).map(StoredMesh::revision).orElse(Revision.NONE);
  }

  /**
   * The instances that deleted meshes of that name may have left running, each with its remaining
   * time.
   */
  List<Remnant> remnants(String name) {
    Duration now = scheduler.now();
    return Remnant.after(
        now.minus(remnantsSince.getOrDefault(name, now)),
        get(name).flatMap(StoredMesh::remnants).orElse(List.of()));
  }

  /** Whether the mesh of that epoch was deleted, or replaced by another of the same name. */
  boolean isDeleted(String name, long epoch) {
    return get(name)
        .filter(known -> known.epoch() > epoch || (known.epoch() == epoch && known.isTombstone()))
        .isPresent();
  }

  /** Whether the mesh was deleted, or has a later controller than the author of the record. */
  boolean isSuperseded(ControllerRecord record) {
    return get(record.mesh())
        .filter(
            known ->
                known.epoch() > record.epoch()
                    || (known.epoch() == record.epoch()
                        && (known.isTombstone() || known.takeovers() > record.takeovers())))
        .isPresent();
  }

  /**
   * Stores a proposed revision, unless its controller is superseded. A write to the disk fails if a
   * jar that the revision adds cannot be obtained.
   */
  Future<Void> store(StoredMesh mesh, Durability durability) {
    Future<Void> admitted = admit(mesh);
    if (admitted.failed()) {
      return admitted;
    }
    Set<String> added = new HashSet<>(mesh.targetJars());
    added.removeAll(jarsOf.getOrDefault(mesh.name(), Set.of()));
    if (!mesh.persistent() || durability == Durability.MEMORY) {
      boolean isFirst = revision(mesh.name()).epoch() != mesh.epoch();
      remember(mesh);
      if (isFirst || mesh.isTombstone() || !added.isEmpty()) {
        saveOrLog(mesh);
      }
      return Future.succeededFuture();
    }
    return save(mesh, added)
        .compose(
            saved -> {
              // Check again: a later controller whose claim was granted during the write has not
              // read this revision.
              Future<Void> stillAdmitted = admit(mesh);
              remember(mesh);
              return stillAdmitted;
            });
  }

  private Future<Void> admit(StoredMesh mesh) {
    recallTerm(mesh);
    if (get(mesh.name())
        .filter(known -> known.overrules(mesh) || mesh.revives(known))
        .isPresent()) {
      learn(mesh);
    }
    boolean isLatest =
        mesh.isTombstone() || !(isSuperseded(mesh.controller().orElseThrow()) || hasRival(mesh));
    return isLatest ? Future.succeededFuture() : Future.failedFuture(outdated(mesh));
  }

  /**
   * Applies the stored term of a mesh whose records this host has lost, before it judges a request.
   */
  private void recallTerm(StoredMesh mesh) {
    if (revision(mesh.name()).epoch() < mesh.epoch()
        && terms
            .of(mesh)
            .filter(term -> term.compareTo(mesh.controller().orElseThrow().term()) > 0)
            .isPresent()) {
      remember(mesh.with(Optional.empty()));
    }
  }

  /**
   * Whether another controller has written the same or a later revision in the same term. The
   * controller that lags must give up.
   */
  private boolean hasRival(StoredMesh mesh) {
    return get(mesh.name())
        .filter(known -> !mesh.addsTo(known) && known.isRivalOf(mesh))
        .isPresent();
  }

  private RuntimeException outdated(StoredMesh mesh) {
    StoredMesh known = meshes.get(mesh.name());
    return known.isTombstone() && known.epoch() == mesh.epoch()
        ? ErrorCode.NOT_FOUND.because("mesh '" + mesh.name() + "' was stopped")
        : ErrorCode.STALE_EPOCH.because("mesh '" + mesh.name() + "' has a later controller");
  }

  /**
   * Grants the term that {@code mesh} claims for a new controller, and refuses lower terms from now
   * on. Each term is granted once.
   */
  Future<Void> grant(StoredMesh mesh, Durability durability) {
    if (damaged.contains(mesh.name())) {
      return Future.failedFuture(damagedFile("host " + host, mesh.name()));
    }
    recallTerm(mesh);
    boolean isTaken =
        get(mesh.name())
            .filter(known -> known.epoch() >= mesh.epoch())
            .filter(known -> known.epoch() > mesh.epoch() || known.takeovers() >= mesh.takeovers())
            .filter(known -> known.epoch() > mesh.epoch() || !known.claim().equals(mesh.claim()))
            .isPresent();
    if (isTaken) {
      return Future.failedFuture(outdated(mesh));
    }
    remember(mesh);
    if (durability == Durability.MEMORY) {
      return Future.succeededFuture();
    }
    return mesh.persistent() ? save(meshes.get(mesh.name()), Set.of()) : terms.save();
  }

  static RuntimeException damagedFile(String host, String mesh) {
    return ErrorCode.UNAVAILABLE.because(
        ("%s had a damaged file of mesh '%s', and waits for the other hosts; start them, or run"
                + " `mesh hosts forget` for one that is certainly down")
            .formatted(host, mesh));
  }

  /** Merges a revision from another replica, and saves it in the background. */
  void learn(StoredMesh mesh) {
    if (remember(mesh)) {
      saveOrLog(get(mesh.name()).orElse(mesh));
    }
  }

  /** Merges a term from another replica. The next {@link #saveAll} saves it. */
  void learn(Terms.Entry term) {
    terms.learn(term);
    get(term.mesh()).ifPresent(this::remember);
  }

  /** Forgets a mesh without leaving a tombstone. */
  void forget(String name) {
    meshes.remove(name);
    remnantsSince.remove(name);
    retain(name, Set.of());
  }

  /**
   * Brings the disk up to date, and fetches missing jars. Returns whether the disk has every mesh
   * and jar.
   *
   * @param allVoters whether all voters can be asked, in which case a jar that no voter has counts
   *     as lost
   */
  Future<Boolean> saveAll(boolean allVoters) {
    List<Future<Boolean>> saves =
        all().stream()
            .filter(mesh -> !mesh.isTombstone() || unsaved.contains(mesh.name()))
            .map(this::saveOrLog)
            .toList();
    meshes.values().forEach(terms::note);
    return Future.join(Future.join(saves), terms.save().otherwiseEmpty())
        .onSuccess(done -> reviewMissingJars(allVoters))
        .map(done -> saves.stream().allMatch(Future::result) && !lacksJars() && damaged.isEmpty());
  }

  private void reviewMissingJars(boolean allVoters) {
    missingJars
        .keySet()
        .removeIf(jar -> jarsOf.values().stream().noneMatch(of -> of.contains(jar)));
    if (allVoters) {
      lostJars.addAll(missingJars.keySet());
    }
    lostJars.removeIf(
        jar -> !missingJars.containsKey(jar) || !ErrorCode.NOT_FOUND.matches(missingJars.get(jar)));
  }

  private boolean lacksJars() {
    return !lostJars.containsAll(missingJars.keySet());
  }

  /** Whether the last write of a mesh to the disk has failed, or a jar is missing there. */
  boolean isFailing() {
    return !failing.isEmpty() || lacksJars();
  }

  /** Completes after the writes that are queued. */
  Future<?> idle() {
    return disk.submit(() -> null);
  }

  /**
   * Merges a revision into memory, and returns whether it adds anything. An equal revision replaces
   * the known one.
   */
  private boolean remember(StoredMesh mesh) {
    Optional<StoredMesh> known = get(mesh.name());
    StoredMesh combined = known.map(before -> before.merge(mesh)).orElse(mesh);
    StoredMesh merged = terms.of(combined).map(combined::after).orElse(combined);
    meshes.put(mesh.name(), merged);
    terms.note(merged);
    mesh.controller()
        .ifPresent(record -> reachedEpoch = Math.max(reachedEpoch, record.reachedEpoch()));
    boolean isReinstated =
        known.filter(before -> combined.revision().isAfter(before.revision())).isPresent()
            && combined.revision().isAfter(mesh.revision());
    if (isReinstated) {
      LOG.warn(
          "mesh {} was taken over from an outdated disk; it returns to its later confirmed state",
          mesh.name());
    }
    if (known.filter(before -> before.revision().equals(merged.revision())).isEmpty()) {
      retain(mesh.name(), merged.jars());
    }
    if (merged.remnants().isEmpty()) {
      remnantsSince.remove(mesh.name());
    } else if (known.map(merged::addsTo).orElse(true)
        || !known.get().remnants().equals(merged.remnants())) {
      remnantsSince.put(mesh.name(), scheduler.now());
    }
    limitTombstones(merged);
    return isReinstated || known.map(mesh::addsTo).orElse(true);
  }

  private void retain(String name, Set<String> needed) {
    Set<String> before = needed.isEmpty() ? jarsOf.remove(name) : jarsOf.put(name, needed);
    if (!needed.equals(Objects.requireNonNullElse(before, Set.of()))) {
      jars.retain(jarsOf.values().stream().flatMap(Set::stream).collect(Collectors.toSet()));
    }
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
      remnantsSince.remove(oldest);
    }
  }

  private Future<Boolean> saveOrLog(StoredMesh mesh) {
    unsaved.add(mesh.name());
    terms.save();
    return save(mesh, Set.of())
        .onSuccess(
            saved -> {
              if (!revision(mesh.name()).isAfter(mesh.revision())) {
                unsaved.remove(mesh.name());
              }
            })
        .map(true)
        .otherwise(false);
  }

  /**
   * Fetches the jars of a mesh, and writes it to the disk. A missing jar is a failure only if it is
   * {@code required}, because a lost jar must not prevent a stop.
   */
  private Future<Void> save(StoredMesh mesh, Set<String> required) {
    Map<String, Path> sources = new ConcurrentHashMap<>();
    List<Future<?>> copies = new ArrayList<>();
    Map<String, Throwable> failures = new ConcurrentHashMap<>();
    boolean isKnown = mesh.revision().equals(revision(mesh.name()));
    for (String jar : isKnown ? jarsOf.getOrDefault(mesh.name(), Set.of()) : mesh.jars()) {
      Future<?> copy =
          jars.obtain(jar, files.jar(jar))
              .map(file -> sources.put(jar, file))
              .onFailure(failure -> failures.put(jar, failure));
      copies.add(
          required.contains(jar) ? copy.recover(Replica::refuseForJar) : copy.otherwiseEmpty());
    }
    Promise<Void> obtained = Promise.promise();
    Executor here = scheduler.currentExecutor();
    Future.join(copies)
        .<Void>mapEmpty()
        .onComplete(all -> here.execute(() -> obtained.handle(all)));
    return obtained
        .future()
        .compose(all -> write(mesh, sources))
        .compose(
            written ->
                mesh.persistent()
                    ? noteJars(sources.keySet(), failures)
                    : Future.succeededFuture());
  }

  /** A write that fails with {@code NOT_FOUND} would tell its controller to stop the mesh. */
  private static <T> Future<T> refuseForJar(Throwable failure) {
    return Future.failedFuture(
        ErrorCode.NOT_FOUND.matches(failure)
            ? ErrorCode.FAILED.because(failure.getMessage())
            : failure);
  }

  /**
   * Records which jars are missing. A jar that the cache could not provide may still be in the
   * state directory.
   */
  private Future<Void> noteJars(Set<String> saved, Map<String, Throwable> failures) {
    missingJars.keySet().removeAll(saved);
    if (failures.isEmpty()) {
      return Future.succeededFuture();
    }
    return disk.submit(
            () -> failures.keySet().stream().filter(jar -> !disk.exists(files.jar(jar))).toList())
        .onSuccess(absent -> absent.forEach(jar -> onMissing(jar, failures.get(jar))))
        .mapEmpty();
  }

  private void onMissing(String jar, Throwable failure) {
    if (missingJars.put(jar, failure) == null) {
      LOG.warn(
          "host {} has no copy of {}, so at least one voter that has it must stay: {}",
          host,
          jar,
          failure.getMessage());
    }
  }

  private Future<Void> write(StoredMesh mesh, Map<String, Path> sources) {
    Callable<Void> write =
        () -> {
          files.save(mesh, sources);
          return null;
        };
    return onDisk("write to", write)
        .onSuccess(written -> failing.remove(mesh.name()))
        .onFailure(
            failure -> {
              if (failing.add(mesh.name())) {
                LOG.error("mesh {}: {}", mesh.name(), failure.getMessage());
              }
            });
  }

  private <T> Future<T> onDisk(String verb, Callable<T> task) {
    return disk.submit(
        () -> {
          try {
            return task.call();
          } catch (IOException failure) {
            String cause = MeshFiles.describe(failure);
            throw ErrorCode.FAILED.because(
                "host %s cannot %s %s (%s): repair that directory, or set %s"
                    .formatted(host, verb, directory, cause, MeshSettings.HOST_STATE_DIRECTORY));
          }
        });
  }
}
