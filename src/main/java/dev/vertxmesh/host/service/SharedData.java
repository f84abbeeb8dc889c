package dev.vertxmesh.host.service;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one version of a service what its other versions have written. Data stays where it was
 * written, because a replica may be using it, and is linked from there. A directory is linked as a
 * whole, unless the two versions deploy different files in it. An application that saves a file by
 * renaming replaces its link with a copy, so the newest copy is used. Every method blocks.
 */
final class SharedData {

  private static final Logger LOG = LoggerFactory.getLogger(SharedData.class);

  private final WorkingDirectory to;
  private final Set<Path> linked = new HashSet<>();

  private SharedData(WorkingDirectory to) {
    this.to = to;
  }

  /** Links the data of the {@code others} into a directory. */
  static void link(WorkingDirectory to, List<WorkingDirectory> others) throws IOException {
    SharedData data = new SharedData(to);
    for (WorkingDirectory from : others) {
      data.linkAll(from, WorkingDirectory.TOP);
    }
    to.removeBrokenLinks();
    to.recordLinks(data.linked);
  }

  /**
   * Does to the data what the application has done to its links, so that a file which was deleted
   * or renamed does not return under its old name.
   */
  static void applyDeletions(List<WorkingDirectory> versions) throws IOException {
    // A target may itself have been a link to a further version.
    boolean hasChanged = true;
    while (hasChanged) {
      hasChanged = false;
      for (WorkingDirectory version : versions) {
        hasChanged |= applyDeletions(version);
      }
    }
  }

  private static boolean applyDeletions(WorkingDirectory version) throws IOException {
    boolean hasChanged = false;
    Map<Path, Path> formerLinks = version.formerLinks();
    // A file that is saved by renaming must not cost a search of all data at each start.
    Set<Path> links =
        formerLinks.keySet().stream().allMatch(Files::isRegularFile)
            ? Set.of()
            : WorkingDirectory.linksBelow(version.path()).keySet();
    for (Map.Entry<Path, Path> former : formerLinks.entrySet()) {
      Path link = former.getKey();
      Path target = former.getValue();
      boolean isReplaced = Files.isRegularFile(link);
      Optional<Path> newName =
          linkTo(target, isReplaced ? UserDirectory.list(link.getParent()) : links);
      if (newName.isPresent()) {
        if (Files.isDirectory(target, NOFOLLOW_LINKS)) {
          Files.delete(newName.get());
        }
        Files.move(target, newName.get(), ATOMIC_MOVE);
        hasChanged = true;
      } else if (!isReplaced && !isWrittenSince(link, target)) {
        WorkingDirectory.supersede(target);
        hasChanged = true;
      }
    }
    version.recordLinks(Set.of());
    return hasChanged;
  }

  /** Whether another version has certainly written to the target since that link was deleted. */
  private static boolean isWrittenSince(Path link, Path target) throws IOException {
    return Files.exists(link.getParent())
        && !Files.isSymbolicLink(target)
        && isOlder(link.getParent().toRealPath(), target);
  }

  private static Optional<Path> linkTo(Path target, Collection<Path> entries) throws IOException {
    for (Path entry : entries) {
      if (Files.isSymbolicLink(entry) && Files.readSymbolicLink(entry).equals(target)) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  private void linkAll(WorkingDirectory from, Path directory) throws IOException {
    for (Path name : from.list(directory)) {
      try {
        if (Files.isDirectory(from.resolve(name), NOFOLLOW_LINKS)) {
          linkDirectory(from, name);
        } else if (from.isWritten(name)) {
          linkFile(from, name);
        }
      } catch (FileAlreadyExistsException | NoSuchFileException changed) {
        // A running replica has just created, deleted or renamed it.
      }
    }
  }

  private void linkDirectory(WorkingDirectory from, Path name) throws IOException {
    Path source = from.resolve(name);
    Path target = to.resolve(name);
    if (Files.exists(target) && Files.isSameFile(source, target)) {
      linked.add(name);
      return;
    }
    Map<String, String> deployed = from.deployedBelow(name);
    boolean isWritten = from.isWritten(name);
    if (!isWritten && !deployed.isEmpty()) {
      return;
    }
    boolean isFree = to.isLink(name) ? !Files.exists(target) : !to.isWritten(name);
    if (isFree && to.checksum(name).isEmpty() && deployed.equals(to.deployedBelow(name))) {
      to.clear(name);
      create(from, name);
    } else if (isWritten && (Files.isDirectory(target) || !Files.exists(target, NOFOLLOW_LINKS))) {
      linkAll(from, name);
    }
  }

  private void linkFile(WorkingDirectory from, Path name) throws IOException {
    Path source = from.resolve(name);
    Path target = to.resolve(name);
    boolean isSameDeployment = from.checksum(name).equals(to.checksum(name));
    if ((from.isReserved(name) || to.isReserved(name)) && !isSameDeployment) {
      return;
    }
    if (!Files.exists(target, NOFOLLOW_LINKS)) {
      create(from, name);
    } else if (to.isLink(name)) {
      if (!Files.exists(target) || isOlder(target.toRealPath(), source)) {
        WorkingDirectory.link(target, source);
      }
      linked.add(name);
    } else if (to.isUnchanged(name)) {
      if (!isSameDeployment) {
        LOG.warn(
            "{} is not used as it was deployed, because the service has written its own: to replace that, ship the file with the option files",
            target);
      }
      WorkingDirectory.link(target, source);
      linked.add(name);
    } else if (!Files.isDirectory(target, NOFOLLOW_LINKS) && isOlder(target, source)) {
      WorkingDirectory.supersede(target);
      create(from, name);
    }
  }

  private void create(WorkingDirectory from, Path name) throws IOException {
    Path link = to.resolve(name);
    if (!Files.isDirectory(link.getParent())) {
      Files.createDirectories(link.getParent());
    }
    Files.createSymbolicLink(link, from.resolve(name));
    linked.add(name);
  }

  private static boolean isOlder(Path file, Path other) throws IOException {
    return Files.getLastModifiedTime(file, NOFOLLOW_LINKS)
            .compareTo(Files.getLastModifiedTime(other, NOFOLLOW_LINKS))
        < 0;
  }
}
