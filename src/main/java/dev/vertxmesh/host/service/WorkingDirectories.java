package dev.vertxmesh.host.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import dev.vertxmesh.service.artifact.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The working directories of the services of one host, in its state directory. Each archive and
 * each set of files has its own, because two versions run side by side during an update. Those of
 * one service have {@link SharedData}. Methods that declare an IOException block.
 */
public final class WorkingDirectories {

  /**
   * How long unused files are kept. It exceeds both the run of a before-update task and the wait of
   * a planned replica for its start.
   */
  public static final Duration GRACE = Duration.ofHours(1);

  /** The folder in the state directory. The number is the version of its layout. */
  private static final String FOLDER = "services.1";

  private final EarlierLayout earlier;
  private Optional<Path> root = Optional.empty();
  private volatile Set<String> adopted = Set.of();

  /**
   * Creates the working directories in a state directory.
   *
   * @param services where releases up to 0.10 ran jars
   * @param jars the uploads, beside which those releases ran archives
   */
  public WorkingDirectories(Path state, Path services, Path jars) {
    this.earlier = new EarlierLayout(services, jars, state.resolve(FOLDER));
  }

  /** The names of the directories in which these procs run. */
  public static Set<String> usedBy(List<SpawnProcs> procs) {
    return procs.stream()
        .filter(proc -> proc.service().isPresent())
        .map(
            proc ->
                name(
                    ServiceMessages.serviceOf(proc.mesh()),
                    proc.service().get(),
                    proc.classPath().stream()
                        .filter(jar -> proc.isStandalone() && InternalNames.isUploadedJar(jar))
                        .findFirst()))
        .collect(Collectors.toSet());
  }

  /** The service's name, followed by a digest of its files and its archive if it has any. */
  static String name(String service, ServiceDefinition definition, Optional<String> upload) {
    String withFiles =
        OptionTable.FILES
            .of(definition)
            .map(files -> service + "@" + digest(new TreeMap<>(files).toString()))
            .orElse(service);
    return upload
        .filter(name -> name.contains(ApplicationArchive.SUFFIX + "@"))
        .map(archive -> withArchive(withFiles, archive))
        .orElse(withFiles);
  }

  static String withArchive(String directory, String upload) {
    return serviceOf(directory) + "@" + digest(directory + "/" + upload);
  }

  static String serviceOf(String directory) {
    return directory.split("@", 2)[0];
  }

  private static String digest(String text) {
    return WorkingDirectory.digest(text.getBytes(UTF_8));
  }

  /** Names the directories of the replicas that an earlier run of this host has started. */
  public void adopt(Set<String> directories) {
    adopted = directories;
  }

  /** Returns the folder of the working directories. The first call moves earlier ones there. */
  public synchronized Path open() throws IOException {
    if (root.isEmpty()) {
      root = Optional.of(earlier.move(adopted));
    }
    return root.get();
  }

  /** Moves what could not be moved while replicas ran. Call it once they have all exited. */
  public synchronized Void close() throws IOException {
    root = Optional.of(earlier.move(Set.of()));
    return null;
  }

  /**
   * Prepares the directory in which a version of a service runs.
   *
   * @param upload the application, if it is run by its own {@code main}
   */
  public synchronized Path prepare(
      String service, ServiceDefinition definition, Optional<Path> upload) throws IOException {
    Optional<String> uploadName = upload.map(file -> file.getParent().getFileName().toString());
    Path directory = open().resolve(name(service, definition, uploadName));
    try {
      return prepare(service, definition, upload, directory);
    } catch (IOException failure) {
      throw new IOException("cannot prepare " + directory + ": " + failure.getMessage(), failure);
    }
  }

  private Path prepare(
      String service, ServiceDefinition definition, Optional<Path> upload, Path directory)
      throws IOException {
    EarlierLayout.choose(versions(service), Set.of(directory.getFileName().toString()));
    // A link leads to a volume.
    if (!Files.isSymbolicLink(directory)) {
      UserDirectory.make(directory);
    }
    // The files come first, because they take the place of those in the archive.
    WorkingDirectory.ship(definition.files(), directory);
    if (upload.isPresent() && Program.isArchive(upload.get())) {
      WorkingDirectory.index(upload.get(), directory);
      Program.unpack(upload.get(), directory);
    }
    List<WorkingDirectory> all = read(service);
    SharedData.applyDeletions(all);
    all.removeIf(version -> version.path().equals(directory));
    SharedData.link(new WorkingDirectory(directory), all);
    return Files.setLastModifiedTime(directory, FileTime.from(Instant.now()));
  }

  private List<WorkingDirectory> read(String service) throws IOException {
    List<WorkingDirectory> all = new ArrayList<>();
    for (Path version : versions(service)) {
      all.add(new WorkingDirectory(version));
    }
    return all;
  }

  private List<Path> versions(String service) throws IOException {
    return versions(open(), service);
  }

  /** The directories of a service, the most recently used first. */
  static List<Path> versions(Path root, String service) throws IOException {
    return UserDirectory.list(root).stream()
        .filter(path -> serviceOf(path.getFileName().toString()).equals(service))
        .filter(Files::isDirectory)
        .sorted(Comparator.comparing(path -> -path.toFile().lastModified()))
        .toList();
  }

  /**
   * Finds a file in these directories that two versions cannot share, as these processes use it.
   */
  public synchronized Optional<String> findUnshared(Set<String> used, List<Long> pids)
      throws IOException {
    Set<Path> logs = new HashSet<>();
    pids.forEach(pid -> logs.addAll(OpenFiles.forAppending(pid)));
    for (String name : used) {
      Optional<Path> file =
          new WorkingDirectory(open().resolve(name)).findUnshared(WorkingDirectory.TOP, logs);
      if (file.isPresent()) {
        return file.map(Path::toString);
      }
    }
    return Optional.empty();
  }

  /** Deletes all but the application's data from the directories that are not {@code used}. */
  public synchronized Void removeUnused(Set<String> used, Instant now) throws IOException {
    for (Path directory : UserDirectory.list(open())) {
      String name = directory.getFileName().toString();
      if (!name.startsWith(".")
          && !used.contains(name)
          && Files.isDirectory(directory)
          && !Files.getLastModifiedTime(directory).toInstant().plus(GRACE).isAfter(now)) {
        SharedData.applyDeletions(read(serviceOf(name)));
        new WorkingDirectory(directory).strip(linkedBy(versions(serviceOf(name))));
      }
    }
    return null;
  }

  private static Set<Path> linkedBy(List<Path> directories) throws IOException {
    Set<Path> targets = new HashSet<>();
    for (Path directory : directories) {
      targets.addAll(WorkingDirectory.linksBelow(directory).values());
    }
    return targets;
  }
}
