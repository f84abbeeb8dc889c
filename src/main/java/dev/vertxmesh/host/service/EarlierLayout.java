package dev.vertxmesh.host.service;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import dev.vertxmesh.service.artifact.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.ZipException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the working directories of releases up to 0.10, which were in the host's directory. Jars
 * ran below {@code services}, and each archive ran beside its upload, with data of its own. Every
 * method blocks.
 *
 * @param root where they belong now
 */
record EarlierLayout(Path services, Path jars, Path root) {

  private static final Logger LOG = LoggerFactory.getLogger(EarlierLayout.class);

  /** An unpacked archive, or a file beside it: the service, and the digest of its files. */
  private static final Pattern UNPACKED =
      Pattern.compile("((.+)-procs(@\\p{XDigit}+)?\\.files)(\\.unpacked|\\.mesh-moved)?");

  /** Marks the directory of an archive whose data was not shared with other versions. */
  private static final String SEPARATE = ".mesh-separate";

  /** Keeps the data that no version uses. */
  private static final String KEPT = ".mesh-earlier";

  /**
   * Moves all directories, and returns the folder that now has them. That is still the old one if
   * they cannot leave it yet.
   *
   * @param running the directories in which replicas run
   */
  Path move(Set<String> running) throws IOException {
    DirectoryMove move = new DirectoryMove(services, root);
    move.followLink();
    if (move.isPending() && Files.exists(root)) {
      Path kept = root.resolve(KEPT).resolve("services-" + System.currentTimeMillis());
      LOG.warn("{} was written again after its move, and is kept as {}", services, kept);
      new DirectoryMove(services, kept).run(!running.isEmpty());
    }
    for (Path upload : UserDirectory.list(jars)) {
      for (Path entry : UserDirectory.list(upload)) {
        Matcher name = UNPACKED.matcher(entry.getFileName().toString());
        if (name.matches() && InternalNames.isUploadedJar(upload.getFileName().toString())) {
          String directory = name.group(2) + (name.group(3) == null ? "" : name.group(3));
          gather(upload.resolve(name.group(1)), directory, running);
        }
      }
    }
    Path folder = Files.exists(root) && move.isPending() ? root : moveRoot(move, running);
    for (String name : running) {
      if (Files.isDirectory(folder.resolve(name))) {
        choose(WorkingDirectories.versions(folder, WorkingDirectories.serviceOf(name)), running);
      }
    }
    return folder;
  }

  private Path moveRoot(DirectoryMove move, Set<String> running) throws IOException {
    boolean wasPending = move.isPending();
    try {
      move.run(!running.isEmpty());
    } catch (IOException failure) {
      if (!move.isPending() && !Files.exists(root)) {
        throw failure;
      }
      LOG.error("the move of {} to {} is incomplete: {}", services, root, failure.toString());
    }
    if (move.isPending()) {
      LOG.warn(
          "the data of services stays in {} until this host stops, and then moves to {}: restart the host soon if a reboot empties that directory",
          services,
          root);
      return services;
    }
    if (wasPending) {
      LOG.info("the data of services has moved from {} to {}", services, root);
    }
    return root;
  }

  /** Moves an unpacked archive to the working directories of jars. */
  private void gather(Path unpacked, String directory, Set<String> running) throws IOException {
    String upload = unpacked.getParent().getFileName().toString();
    Path archive = unpacked.resolveSibling(upload.substring(0, upload.indexOf('@')));
    String name = WorkingDirectories.withArchive(directory, upload);
    Optional<String> top = topDirectory(archive);
    Path home = unpacked.resolve(top.orElse("")).normalize();
    Path folder = Files.exists(root) || Files.isSymbolicLink(services) ? root : services;
    DirectoryMove move = new DirectoryMove(home, folder.resolve(name));
    if (move.isPending() && (top.isEmpty() || Files.exists(move.to()))) {
      // Without the archive, its files cannot be told from the data.
      Path kept = folder.resolve(KEPT).resolve(name + "-" + System.currentTimeMillis());
      LOG.warn("no version uses the files in {}, which are kept as {}", home, kept);
      move = new DirectoryMove(home, kept);
    } else if (move.isPending()) {
      WorkingDirectory.index(archive, home);
      Files.write(home.resolve(SEPARATE), new byte[0]);
      if (Files.exists(unpacked.resolveSibling(unpacked.getFileName() + ".unpacked"))) {
        Files.write(home.resolve(Program.UNPACKED), new byte[0]);
      }
    }
    move.run(running.contains(name));
  }

  /** Empty if the archive is missing or damaged. */
  private static Optional<String> topDirectory(Path archive) throws IOException {
    try {
      return Optional.of(Program.topDirectory(archive));
    } catch (NoSuchFileException | ZipException unusable) {
      return Optional.empty();
    }
  }

  /**
   * Decides whose data a service keeps, among the archives that each had their own: that of the
   * versions in {@code wanted}, or else the most recently written. Merging them could corrupt a
   * database, so the others are set aside.
   */
  static void choose(List<Path> versions, Set<String> wanted) throws IOException {
    List<Path> separate =
        versions.stream().filter(version -> Files.exists(version.resolve(SEPARATE))).toList();
    Set<Path> chosen =
        versions.stream()
            .filter(version -> wanted.contains(version.getFileName().toString()))
            .collect(Collectors.toSet());
    if (chosen.isEmpty() && !separate.isEmpty()) {
      chosen = Set.of(lastWritten(versions));
    }
    for (Path version : separate) {
      if (!chosen.contains(version)) {
        setAside(version);
      }
    }
    for (Path version : separate) {
      if (Files.deleteIfExists(version.resolve(SEPARATE))) {
        AtomicFiles.sync(version);
      }
    }
  }

  private static Path lastWritten(List<Path> versions) throws IOException {
    Path latest = versions.get(0);
    long time = 0;
    for (Path version : versions) {
      long written = lastWrite(new WorkingDirectory(version), WorkingDirectory.TOP);
      if (written > time) {
        latest = version;
        time = written;
      }
    }
    return latest;
  }

  private static long lastWrite(WorkingDirectory version, Path directory) throws IOException {
    long time = 0;
    for (Path name : version.list(directory)) {
      Path entry = version.resolve(name);
      if (Files.isDirectory(entry, NOFOLLOW_LINKS)) {
        time = Math.max(time, lastWrite(version, name));
      } else if (version.isWritten(name)) {
        time = Math.max(time, Files.getLastModifiedTime(entry, NOFOLLOW_LINKS).toMillis());
      }
    }
    return time;
  }

  private static void setAside(Path version) throws IOException {
    new WorkingDirectory(version).strip(Set.of());
    if (Files.exists(version)) {
      Path kept = UserDirectory.make(version.resolveSibling(KEPT));
      LOG.info(
          "the files that an earlier version has written are kept in {}",
          Files.move(
              version, kept.resolve(version.getFileName() + "-" + System.currentTimeMillis())));
    }
  }
}
