package dev.vertxmesh.host.service;

import dev.vertxmesh.process.UserDirectory;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceFiles;
import dev.vertxmesh.storage.AtomicFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The working directories of services, with the files that are shipped to them. Each set of files
 * has its own directory, because two versions run side by side during an update. Files that the
 * application writes to one directory are linked into the others. An application that saves a file
 * by renaming replaces its link with a copy, so the newest copy is used. Methods that declare an
 * IOException block.
 */
public final class WorkingDirectories {

  /**
   * How long unused files are kept. It exceeds both the run of a before-update task and the wait of
   * a planned replica for its start.
   */
  public static final Duration GRACE = Duration.ofHours(1);

  /**
   * The index file, which has the digest and the name of a shipped file on each line. The number is
   * its format version.
   */
  private static final String INDEX = ".mesh-files.1";

  /** The suffix of the backup that remains when a newer copy takes the place of a file. */
  private static final String SUPERSEDED = ".mesh-superseded";

  private WorkingDirectories() {}

  /** {@code name}, followed by a digest of the service's files if it has any. */
  public static String name(String name, ServiceDefinition service) {
    return OptionTable.FILES
        .of(service)
        .map(files -> new TreeMap<>(files).toString().getBytes(StandardCharsets.UTF_8))
        .map(all -> name + "@" + digest(all))
        .orElse(name);
  }

  /** Prepares the directory below {@code root} in which that version of a service runs. */
  public static synchronized Path prepare(Path root, String name, ServiceDefinition service)
      throws IOException {
    Path directory = ship(service, UserDirectory.make(root.resolve(name(name, service))));
    for (Path other : UserDirectory.latestFirst(root)) {
      if (!other.equals(directory) && (other.getFileName() + "@").startsWith(name + "@")) {
        link(root, other, directory, shipped(other).keySet(), shipped(directory).keySet());
      }
    }
    return Files.setLastModifiedTime(directory, FileTime.from(Instant.now()));
  }

  /**
   * Writes the service's missing files. The first call also overwrites files unpacked from an
   * archive.
   */
  static synchronized Path ship(ServiceDefinition service, Path directory) throws IOException {
    boolean isNew = !Files.exists(directory.resolve(INDEX));
    StringBuilder index = new StringBuilder();
    for (Map.Entry<String, byte[]> file : service.files().entrySet()) {
      Path target = directory.resolve(file.getKey());
      if (isNew || !Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
        AtomicFiles.write(target, file.getValue());
      }
      index.append(digest(file.getValue())).append(' ').append(file.getKey()).append('\n');
    }
    if (isNew && !index.isEmpty()) {
      AtomicFiles.write(
          directory.resolve(INDEX), index.toString().getBytes(StandardCharsets.UTF_8));
    }
    return directory;
  }

  /**
   * Links the files that the application wrote in {@code from} into {@code to}, unless that has a
   * copy which is at least as new.
   */
  private static void link(
      Path root, Path from, Path to, Set<Path> sourceShipped, Set<Path> targetShipped)
      throws IOException {
    for (Path entry : UserDirectory.list(from)) {
      Path target = to.resolve(entry.getFileName());
      if (Files.isSymbolicLink(entry)
          || entry.endsWith(INDEX)
          || entry.toString().endsWith(SUPERSEDED)
          || sourceShipped.contains(entry)) {
        continue;
      }
      if (holdsAny(entry, sourceShipped) || holdsAny(target, targetShipped)) {
        if (!Files.isSymbolicLink(target) && !Files.isRegularFile(target)) {
          link(root, entry, target, sourceShipped, targetShipped);
        }
        continue;
      }
      try {
        if (!targetShipped.contains(target)) {
          removeIfOlder(root, target, entry);
        }
        Files.createDirectories(to);
        Files.createSymbolicLink(target, entry);
      } catch (FileAlreadyExistsException present) {
        // It is linked already, or the application has written its own.
      } catch (NoSuchFileException deleted) {
        // A running replica has just deleted or renamed it.
      }
    }
    removeBrokenLinks(from, to);
  }

  /**
   * Frees the name {@code target} if the file {@code copy} is newer. Directories, and the links
   * that the application has made, stay.
   */
  private static void removeIfOlder(Path root, Path target, Path copy) throws IOException {
    boolean isOlder =
        Files.isRegularFile(copy)
            && Files.isRegularFile(target)
            && !Files.isSameFile(target, copy)
            && Files.getLastModifiedTime(target).compareTo(Files.getLastModifiedTime(copy)) < 0;
    if (Files.isSymbolicLink(target)) {
      Path linked = Files.readSymbolicLink(target);
      boolean isOurs = linked.startsWith(root) && linked.endsWith(target.getFileName());
      if (isOurs && (isOlder || !Files.exists(target))) {
        Files.delete(target);
      }
    } else if (isOlder) {
      Path backup = target.resolveSibling("." + target.getFileName() + SUPERSEDED);
      Files.move(target, backup, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /**
   * Removes the links to deleted files. The old replica may have deleted a file, such as a lock,
   * that the next one has to create.
   */
  private static void removeBrokenLinks(Path from, Path to) throws IOException {
    for (Path entry : UserDirectory.list(to)) {
      if (Files.isSymbolicLink(entry)
          && Files.readSymbolicLink(entry).equals(from.resolve(entry.getFileName()))
          && !Files.exists(entry)) {
        Files.deleteIfExists(entry);
      }
    }
  }

  private static boolean holdsAny(Path directory, Set<Path> files) {
    return files.stream().anyMatch(file -> file.getParent().startsWith(directory));
  }

  /** Deletes the unchanged shipped files of the directories whose names are not {@code used}. */
  public static synchronized void removeUnused(Path root, Set<String> used, Instant now)
      throws IOException {
    for (Path directory : UserDirectory.list(root)) {
      if (used.contains(directory.getFileName().toString())
          || Files.getLastModifiedTime(directory).toInstant().plus(GRACE).isAfter(now)) {
        continue;
      }
      for (Map.Entry<Path, String> file : shipped(directory).entrySet()) {
        Path path = file.getKey();
        if (Files.isRegularFile(path)
            && Files.size(path) <= ServiceFiles.MAX_BYTES
            && digest(Files.readAllBytes(path)).equals(file.getValue())) {
          Files.delete(path);
        }
      }
    }
  }

  /** The digest of each file that was shipped to a directory. */
  private static Map<Path, String> shipped(Path directory) throws IOException {
    Path index = directory.resolve(INDEX);
    Map<Path, String> files = new HashMap<>();
    for (String line : Files.exists(index) ? Files.readAllLines(index) : List.<String>of()) {
      String[] parts = line.split(" ", 2);
      files.put(directory.resolve(parts[parts.length - 1]), parts[0]);
    }
    return files;
  }

  private static String digest(byte[] content) {
    return Long.toHexString(UUID.nameUUIDFromBytes(content).getLeastSignificantBits());
  }
}
