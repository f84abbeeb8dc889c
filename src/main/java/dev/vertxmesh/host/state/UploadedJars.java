package dev.vertxmesh.host.state;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.JarPart;
import dev.vertxmesh.protocol.HostMessages.ReadJar;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages.JarOffset;
import dev.vertxmesh.protocol.ServiceMessages.UploadJar;
import dev.vertxmesh.protocol.ServiceMessages.Uploaded;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import dev.vertxmesh.runtime.storage.JarCache;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.file.AsyncFile;
import io.vertx.core.file.OpenOptions;
import io.vertx.core.streams.ReadStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores uploaded jars, each in a folder named after its file and content hash. A host fetches
 * missing jars from other hosts. It keeps the jars in use, and the most recently used ones for
 * restarts and rollbacks.
 */
public final class UploadedJars implements JarCache {

  private static final Logger LOG = LoggerFactory.getLogger(UploadedJars.class);
  private static final long DEFAULT_LIMIT = 500L << 20;
  private static final int KEPT = 10;

  private static final Duration PART_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration REPLICATION_TIMEOUT = Duration.ofSeconds(30);

  private final Vertx vertx;
  private final EventBusClient client;
  private final HostAgentOptions options;
  private final long limit;
  private final Supplier<Future<List<HostRecord>>> hosts;
  private final Procs procs;
  private final Context context;
  private final Map<String, Future<Void>> copies = new HashMap<>();
  private volatile Set<String> retained = Set.of();

  /**
   * Creates the jar store of a host. It accepts uploads by default if {@code isLoopback}, because
   * no other machine can then send one.
   */
  public UploadedJars(
      Vertx vertx,
      HostAgentOptions options,
      boolean isLoopback,
      Supplier<Future<List<HostRecord>>> hosts,
      Procs procs) {
    this.vertx = vertx;
    this.context = vertx.getOrCreateContext();
    this.client = new EventBusClient(vertx);
    this.options = options;
    this.limit =
        options.settings().get(MeshSettings.HOST_JAR_LIMIT).orElse(isLoopback ? DEFAULT_LIMIT : 0L);
    this.hosts = hosts;
    this.procs = procs;
  }

  /** Returns the local path of an uploaded jar. The file may not exist. */
  public static Path find(HostAgentOptions options, String jar) {
    return options.jars().resolve(jar).resolve(jar.substring(0, jar.indexOf('@')));
  }

  /** Whether that file is in one of the folders of uploaded jars. */
  public static boolean isUploaded(Path jar) {
    return jar.getParent() != null
        && InternalNames.isUploadedJar(String.valueOf(jar.getParent().getFileName()));
  }

  /** Describes a jar by its name, build time and hash. Blocks. */
  public static String describe(Path jar) throws IOException {
    Instant built = Files.getLastModifiedTime(jar).toInstant().truncatedTo(ChronoUnit.SECONDS);
    String folder = jar.getParent().getFileName().toString();
    return jar.getFileName() + " of " + built + ", sha256 " + folder.replaceFirst(".*@", "");
  }

  /**
   * Stores an uploaded jar. Callable from any context.
   *
   * @param modified when it was built
   * @param content called only if the host accepts the upload
   * @return its name in class paths
   */
  public Future<String> add(
      String file, long size, Instant modified, Supplier<ReadStream<Buffer>> content) {
    requireWithinLimit(file, size);
    return store(
            file,
            modified,
            jar ->
                vertx
                    .fileSystem()
                    .open(jar.toString(), new OpenOptions())
                    .compose(out -> receive(content.get(), out)))
        .compose(name -> replicate(name).map(name));
  }

  /**
   * Writes a stream to a file. A pipe would miss the failure of its last writes. After a failure
   * the rest is discarded, because a sender reads the answer only when it has sent everything.
   */
  private static Future<Void> receive(ReadStream<Buffer> in, AsyncFile out) {
    Promise<Void> received = Promise.promise();
    AtomicReference<Future<Void>> written = new AtomicReference<>(Future.succeededFuture());
    in.exceptionHandler(received::tryFail).endHandler(end -> received.tryComplete());
    in.handler(
        part -> {
          in.pause();
          written.set(written.get().compose(earlier -> out.write(part)));
          written.get().onComplete(done -> in.resume());
        });
    in.resume();
    return received.future().compose(all -> written.get()).eventually(out::close);
  }

  /**
   * Asks all other hosts to copy a jar. A host that fails to do so fetches it when it is needed.
   */
  private Future<?> replicate(String name) {
    return otherHosts()
        .compose(all -> Future.join(all.map(host -> replicate(name, host)).toList()))
        .otherwiseEmpty();
  }

  private Future<Stream<HostRecord>> otherHosts() {
    return hosts.get().map(all -> all.stream().filter(host -> !host.name().equals(options.name())));
  }

  private Future<Void> replicate(String name, HostRecord host) {
    return client
        .tell(host.address(), Action.FETCH_JAR, new ReadJar(name, 0), REPLICATION_TIMEOUT)
        .onFailure(
            failure ->
                LOG.warn(
                    "host {} has no copy of {}: {}",
                    host.name(),
                    name,
                    ReplyFailures.describe(failure)));
  }

  public Future<Ack> onFetchJar(ReadJar request) {
    return provide(request.jar()).map(Ack.YES);
  }

  @Override
  public void retain(Set<String> jars) {
    retained = Set.copyOf(jars);
  }

  @Override
  public Future<Path> obtain(String jar, Path backup) {
    return Contexts.on(
        context,
        () ->
            Blocking.inOrder(vertx, () -> restore(jar, backup))
                .compose(present -> present ? Future.succeededFuture() : fetch(jar))
                .map(find(options, jar)));
  }

  private Future<Void> fetch(String jar) {
    requireWithinLimit(jar, 0);
    return provide(jar);
  }

  /** Copies a missing jar from an intact backup, and returns whether the jar is present. */
  private boolean restore(String name, Path backup) throws IOException {
    Path jar = find(options, name);
    if (Files.exists(jar) || !Files.exists(backup)) {
      return Files.exists(jar);
    }
    if (!name.endsWith(ApplicationArchive.hash(List.of(backup)))) {
      LOG.error(
          "{} is damaged, and is kept as {}. The other hosts restore it; if there are none, upload it again",
          backup,
          AtomicFiles.setAside(backup).getFileName());
      return false;
    }
    AtomicFiles.copy(backup, jar);
    return true;
  }

  /** Fetches a jar from a node of the cluster. */
  public Future<Uploaded> onUpload(UploadJar request) {
    requirePermission();
    LongFunction<Future<JarPart>> parts = from -> read(request, from);
    return parts
        .apply(0)
        .compose(
            first -> store(request.file(), first.modified(), jar -> write(jar, 0, first, parts)))
        .compose(name -> replicate(name).map(new Uploaded(name)));
  }

  /** Has {@code fill} write a new file, stores that file as a jar, and returns the jar's name. */
  private Future<String> store(String file, Instant modified, Function<Path, Future<Void>> fill) {
    return Blocking.run(vertx, () -> newFile(file))
        .compose(
            jar ->
                fill.apply(jar)
                    .compose(whole -> Blocking.run(vertx, () -> keep(jar, modified)))
                    .onFailure(failure -> Blocking.run(vertx, () -> delete(jar))))
        .recover(failure -> Future.failedFuture(explain(file, failure)))
        .onSuccess(name -> context.runOnContext(turn -> deleteUnused()));
  }

  /** Adds the place to a failure of the disk. */
  public Throwable explain(String file, Throwable failure) {
    Throwable cause = failure instanceof VertxException ? failure.getCause() : failure;
    return cause instanceof IOException
        ? ErrorCode.FAILED.because(
            "host %s cannot store %s in %s (%s): free space there, or change %s"
                .formatted(
                    options.name(),
                    file,
                    options.jars(),
                    cause.getMessage(),
                    MeshSettings.HOST_DIRECTORY))
        : failure;
  }

  /** Refuses unless this host accepts code from users: a jar, or a JVM's environment. */
  public void requirePermission() {
    if (limit == 0) {
      throw ErrorCode.FORBIDDEN.because(
          "host %s accepts no jars: set %s = 500MB there to allow it"
              .formatted(options.name(), MeshSettings.HOST_JAR_LIMIT));
    }
  }

  private void requireWithinLimit(String file, long size) {
    requirePermission();
    if (size > limit) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s has %s bytes, and host %s accepts at most %s (%s)"
              .formatted(file, size, options.name(), limit, MeshSettings.HOST_JAR_LIMIT));
    }
  }

  private Path newFile(String name) throws IOException {
    Path folder = Files.createTempDirectory(UserDirectory.make(options.jars()), "new");
    return Files.createFile(folder.resolve(ApplicationArchive.fileName(name)));
  }

  /** Moves a complete jar to its final location, and returns its name. */
  private String keep(Path jar, Instant modified) throws IOException {
    String file = jar.getFileName().toString();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      LOG.debug("{} has {} files", jar, zip.size());
    } catch (ZipException broken) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s is not a jar, or is truncated (%s): build it again"
              .formatted(file, broken.getMessage()));
    }
    String name = ApplicationArchive.uploadName(jar);
    Path folder = options.jars().resolve(name);
    // A power loss must not leave a partial jar under its final name.
    AtomicFiles.sync(jar);
    Files.setLastModifiedTime(jar, FileTime.from(modified));
    try {
      Files.move(jar.getParent(), folder);
    } catch (FileSystemException moveFailure) {
      if (!Files.exists(find(options, name))) {
        throw moveFailure;
      }
      delete(jar);
    }
    touch(folder);
    return name;
  }

  private static boolean delete(Path jar) throws IOException {
    Files.deleteIfExists(jar);
    return Files.deleteIfExists(jar.getParent());
  }

  /**
   * Makes the uploaded jars among these entries available locally. Runs on the agent's context.
   *
   * @return fails if no host has one of the jars
   */
  public Future<Void> provide(List<String> classPath) {
    return Future.all(
            classPath.stream().filter(InternalNames::isUploadedJar).map(this::provide).toList())
        .mapEmpty();
  }

  private Future<Void> provide(String name) {
    Future<Void> inProgress = copies.get(name);
    if (inProgress != null) {
      return inProgress;
    }
    Future<Void> copy =
        Blocking.run(vertx, () -> Files.exists(find(options, name)))
            .compose(isPresent -> isPresent ? Future.succeededFuture() : copy(name));
    copies.put(name, copy);
    return copy.onComplete(done -> copies.remove(name));
  }

  private record Source(HostRecord host, JarPart first) {}

  private Future<Void> copy(String name) {
    return source(name)
        .compose(
            source -> {
              String file = find(options, name).getFileName().toString();
              requireWithinLimit(file, source.first().size());
              return store(
                  file,
                  source.first().modified(),
                  jar -> write(jar, 0, source.first(), from -> read(source.host(), name, from)));
            })
        .mapEmpty();
  }

  /** Finds the first host that has the jar. */
  private Future<Source> source(String name) {
    return otherHosts()
        .map(
            all ->
                all.map(host -> read(host, name, 0).map(part -> new Source(host, part))).toList())
        .compose(replies -> Future.any(replies).map(replies))
        .map(replies -> replies.stream().filter(Future::succeeded).findFirst().get().result())
        .recover(
            notFound ->
                Future.failedFuture(
                    ErrorCode.NOT_FOUND.because(
                        "no host has %s any more: upload it again with `mesh deploy` or `mesh roll --jar`"
                            .formatted(name))));
  }

  private Future<JarPart> read(HostRecord host, String name, long from) {
    return client
        .ask(host.address(), Action.READ_JAR, new ReadJar(name, from), JarPart.class, PART_TIMEOUT)
        .map(
            part -> {
              if (part.bytes().filter(bytes -> bytes.length > 0).isEmpty()) {
                throw ErrorCode.NOT_FOUND.because("host " + host.name() + " does not have " + name);
              }
              return part;
            });
  }

  private Future<JarPart> read(UploadJar upload, long from) {
    return client
        .ask(upload.source(), Action.READ_JAR, new JarOffset(from), JarPart.class, PART_TIMEOUT)
        .map(
            part -> {
              int length = part.bytes().map(bytes -> bytes.length).orElse(0);
              if (length == 0) {
                throw ErrorCode.BAD_REQUEST.because(
                    upload.file() + " is empty or truncated: build it again");
              }
              requireWithinLimit(upload.file(), Math.max(part.size(), from + length));
              return part;
            });
  }

  private Future<Void> write(
      Path jar, long from, JarPart part, LongFunction<Future<JarPart>> readPart) {
    byte[] bytes = part.bytes().orElseThrow();
    long next = from + bytes.length;
    return Blocking.run(vertx, () -> Files.write(jar, bytes, StandardOpenOption.APPEND))
        .compose(
            written ->
                next < part.size()
                    ? readPart
                        .apply(next)
                        .compose(following -> write(jar, next, following, readPart))
                    : Future.succeededFuture());
  }

  public Future<JarPart> onReadJar(ReadJar request) {
    return Blocking.run(
        vertx,
        () -> {
          Path jar = find(options, request.jar());
          return Files.exists(jar)
              ? JarPart.read(jar, request.from())
              : new JarPart(Optional.empty(), 0, Instant.EPOCH);
        });
  }

  /** Deletes unused jars, except the most recently used. Runs on the agent's context. */
  private void deleteUnused() {
    Set<String> used = new HashSet<>(retained);
    procs.live().forEach(proc -> used.addAll(proc.plan().request().classPath()));
    Predicate<Path> isUsed = folder -> used.contains(folder.getFileName().toString());
    Blocking.run(vertx, () -> deleteUnused(options.jars(), isUsed))
        .onFailure(failure -> LOG.warn("old jars were not removed", failure));
  }

  public static Void deleteUnused(Path jars, Predicate<Path> isUsed) throws IOException {
    for (Path folder : UserDirectory.latestFirst(jars)) {
      if (isUsed.test(folder)) {
        touch(folder);
      }
    }
    List<Path> others = UserDirectory.latestFirst(jars).stream().skip(KEPT).toList();
    for (Path folder : others) {
      if (!isUsed.test(folder)) {
        UserDirectory.delete(folder);
      }
    }
    return null;
  }

  /** Records the use of a folder in its modification time. */
  private static void touch(Path folder) throws IOException {
    Files.setLastModifiedTime(folder, FileTime.from(Instant.now()));
  }
}
