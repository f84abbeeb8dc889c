package dev.vertxmesh.host.service;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import dev.vertxmesh.runtime.process.Mounts;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Moves a directory, and leaves a link in its place for the processes that know the old path. One
 * of the two places has all files at any time, and a move that was interrupted is completed by the
 * next one. What is mounted in the directory stays, and the new place gets a link to it. Every
 * method blocks.
 */
record DirectoryMove(Path from, Path to) {

  /** Travels with the directory, and is removed once the links to its old place are corrected. */
  private static final String UNFINISHED = ".mesh-moving";

  /**
   * Moves the directory, unless that is done.
   *
   * @param isInUse whether a process may write to it. Such a directory cannot move to another file
   *     system, or away from its mounts. It then stays, and is only copied; the next move uses that
   *     copy if the original is lost by then
   */
  void run(boolean isInUse) throws IOException {
    Path copy = to.resolveSibling(".mesh-copy-" + to.getFileName());
    Path original = from.resolveSibling(from.getFileName() + ".mesh-moved");
    List<Path> mounts = Mounts.below(from);
    if (isPending()) {
      UserDirectory.make(to.getParent());
      Files.write(from.resolve(UNFINISHED), new byte[0]);
      if (!mounts.isEmpty() || !rename()) {
        copyTo(copy, mounts);
        if (isInUse) {
          return;
        }
        if (mounts.isEmpty()) {
          Files.move(from, original, ATOMIC_MOVE);
        } else {
          Files.move(copy, to, ATOMIC_MOVE);
          AtomicFiles.sync(to.getParent());
          WorkingDirectory.delete(from);
        }
        AtomicFiles.sync(from.getParent());
      }
    }
    if (Files.exists(copy) && !Files.exists(to) && !mounts.contains(from)) {
      Files.move(copy, to, ATOMIC_MOVE);
    }
    if (Files.exists(to.resolve(UNFINISHED))) {
      finish(mounts);
    }
    for (Path mount : mounts) {
      link(mount);
    }
    WorkingDirectory.delete(copy);
    WorkingDirectory.delete(original);
  }

  /**
   * Makes the new place a link too if the old one is an operator's link, as to another volume. The
   * files then stay where they are.
   */
  void followLink() throws IOException {
    if (Files.isSymbolicLink(from)
        && Files.isDirectory(from)
        && !Files.readSymbolicLink(from).endsWith(to.getFileName())
        && !Files.exists(to, NOFOLLOW_LINKS)) {
      Files.write(from.resolve(UNFINISHED), new byte[0]);
      UserDirectory.make(to.getParent());
      Files.createSymbolicLink(to, from.toRealPath());
    }
  }

  /** Whether the old place still has anything but mounts. */
  boolean isPending() throws IOException {
    return Files.isDirectory(from, NOFOLLOW_LINKS) && isMovable(from, Mounts.below(from));
  }

  private static boolean isMovable(Path entry, List<Path> mounts) throws IOException {
    if (mounts.stream().noneMatch(mount -> mount.startsWith(entry))) {
      return true;
    }
    for (Path child : mounts.contains(entry) ? List.<Path>of() : UserDirectory.list(entry)) {
      if (isMovable(child, mounts)) {
        return true;
      }
    }
    return false;
  }

  /** Returns false if the new place is on another file system. */
  private boolean rename() throws IOException {
    try {
      Files.move(from, to, ATOMIC_MOVE);
      return true;
    } catch (AtomicMoveNotSupportedException otherFileSystem) {
      return false;
    }
  }

  /** Links a mount into the new place, unless that has data of the same name. */
  private void link(Path mount) throws IOException {
    Path link = moved(mount);
    if (Files.isDirectory(link, NOFOLLOW_LINKS) && UserDirectory.list(link).isEmpty()) {
      Files.delete(link);
    }
    if (!Files.exists(link, NOFOLLOW_LINKS)) {
      if (!Files.isDirectory(link.getParent())) {
        UserDirectory.make(link.getParent());
      }
      Files.createSymbolicLink(link, mount);
    }
  }

  private Path moved(Path old) {
    return to.resolve(from.relativize(old));
  }

  private void finish(List<Path> mounts) throws IOException {
    if (Files.isDirectory(from.getParent()) && !Files.exists(from, NOFOLLOW_LINKS)) {
      Files.createSymbolicLink(from, to);
    }
    AtomicFiles.sync(to.getParent());
    Map<Path, Path> links = WorkingDirectory.linksBelow(to);
    for (Path mount : mounts) {
      links.putAll(WorkingDirectory.linksBelow(mount));
    }
    for (var link : links.entrySet()) {
      if (link.getValue().startsWith(from) && !moved(link.getValue()).equals(link.getKey())) {
        WorkingDirectory.link(link.getKey(), moved(link.getValue()));
      }
    }
    Files.delete(to.resolve(UNFINISHED));
  }

  /** Replaces {@code copy} once the new copy is complete and on the disk. */
  private void copyTo(Path copy, List<Path> mounts) throws IOException {
    Path part = to.resolveSibling(".mesh-part-" + to.getFileName());
    WorkingDirectory.delete(part);
    try {
      copy(from, part, mounts);
      WorkingDirectory.delete(copy);
      Files.move(part, copy, ATOMIC_MOVE);
      AtomicFiles.sync(to.getParent());
    } finally {
      WorkingDirectory.delete(part);
    }
  }

  /** Leaves out sockets and pipes, which hold no data. */
  private static void copy(Path source, Path target, List<Path> mounts) throws IOException {
    try {
      if (mounts.contains(source)) {
        Files.createSymbolicLink(target, source);
      } else if (Files.isSymbolicLink(source)) {
        Files.copy(source, target, NOFOLLOW_LINKS);
      } else if (Files.isRegularFile(source)) {
        AtomicFiles.sync(Files.copy(source, target, COPY_ATTRIBUTES));
      } else if (Files.isDirectory(source)) {
        Files.createDirectory(target);
        for (Path entry : UserDirectory.list(source)) {
          copy(entry, target.resolve(entry.getFileName()), mounts);
        }
        Files.setLastModifiedTime(target, Files.getLastModifiedTime(source));
        AtomicFiles.sync(target);
        Files.setPosixFilePermissions(target, Files.getPosixFilePermissions(source));
      }
    } catch (NoSuchFileException missing) {
      // A running replica may delete or rename a file at any time.
      if (Files.exists(source, NOFOLLOW_LINKS)) {
        throw missing;
      }
    }
  }
}
