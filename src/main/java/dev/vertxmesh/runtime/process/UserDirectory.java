package dev.vertxmesh.runtime.process;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Manages directories that only the current user can access. Every call blocks. */
public final class UserDirectory {

  private static final String TEMPORARY = "java.io.tmpdir";
  private static final Path PROCESS = Path.of("/proc/self");
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  private UserDirectory() {}

  /**
   * Returns the current user's name as a file owner. For a user without an entry in {@code
   * /etc/passwd}, as in many containers, Java reports "?", so this returns the uid.
   */
  public static String user() {
    String name = System.getProperty("user.name");
    try {
      return name.equals("?") ? Files.getOwner(PROCESS).getName() : name;
    } catch (IOException unknown) {
      return name;
    }
  }

  /**
   * Returns this user's directory in a shared parent, without creating it. It is {@code
   * mesh-<user>}, with a suffix if another user owns or can access that one.
   */
  public static Path in(Path parent) {
    Path usual = parent.resolve("mesh-" + user().replaceAll("[^A-Za-z0-9._-]", "-"));
    if (isOwn(usual)) {
      return usual;
    }
    try (DirectoryStream<Path> others =
        Files.newDirectoryStream(parent, usual.getFileName() + "-*")) {
      return StreamSupport.stream(others.spliterator(), false)
          .filter(UserDirectory::isOwn)
          .min(Comparator.naturalOrder())
          .orElse(usual);
    } catch (IOException unreadable) {
      return usual;
    }
  }

  /** Creates this user's directory in a shared parent, unless it exists. */
  public static Path claim(Path parent) throws IOException {
    Path own = in(parent);
    try {
      return isOwn(own)
          ? own
          : Files.createDirectory(own, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    } catch (FileAlreadyExistsException taken) {
      return isOwn(own) ? own : Files.createTempDirectory(parent, own.getFileName() + "-");
    }
  }

  /** Whether the path is an owner-only directory of this user, and not a link. */
  public static boolean isOwn(Path directory) {
    try {
      PosixFileAttributes found = attributes(directory);
      return isOfUser(found) && found.permissions().equals(OWNER_ONLY);
    } catch (IOException missing) {
      return false;
    }
  }

  /**
   * Creates an owner-only directory and its parents, or restricts the permissions of an existing
   * one.
   *
   * @throws IOException if it cannot be created, belongs to another user, or is a link
   */
  public static Path make(Path directory) throws IOException {
    try {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    } catch (AccessDeniedException | FileAlreadyExistsException unusable) {
      throw new FileSystemException(unusable.getFile(), null, "this user cannot create it");
    }
    if (!isOwn(directory)) {
      PosixFileAttributes found = attributes(directory);
      if (!isOfUser(found)) {
        String reason = "it is a link, or belongs to another user: " + found.owner().getName();
        throw new FileSystemException(directory.toString(), null, reason);
      }
      Files.setPosixFilePermissions(directory, OWNER_ONLY);
    }
    return directory;
  }

  private static PosixFileAttributes attributes(Path directory) throws IOException {
    return Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
  }

  private static boolean isOfUser(PosixFileAttributes found) throws IOException {
    return found.isDirectory()
        && (Files.exists(PROCESS)
            ? found.owner().equals(Files.getOwner(PROCESS))
            : found.owner().getName().equals(user()));
  }

  /** Lists a directory, most recently modified first. */
  public static List<Path> latestFirst(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .sorted(Comparator.comparing((Path entry) -> -entry.toFile().lastModified()))
          .toList();
    }
  }

  /** Lists a directory, or returns an empty list if it is missing. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries =
        Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
      return entries.toList();
    }
  }

  /** Deletes a directory recursively, except for what is mounted in it and the paths to that. */
  public static void delete(Path directory) throws IOException {
    delete(directory, Mounts.below(directory));
  }

  private static void delete(Path entry, List<Path> mounts) throws IOException {
    if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) && !mounts.contains(entry)) {
      for (Path child : list(entry)) {
        delete(child, mounts);
      }
    }
    if (mounts.stream().noneMatch(mount -> mount.startsWith(entry))) {
      Files.deleteIfExists(entry);
    }
  }

  /**
   * Points {@code java.io.tmpdir} into the host directory if the default is read-only, as in a
   * container with one writable volume. Call it before any temporary file is created.
   */
  public static void keepTemporaryFiles(Settings settings) throws IOException {
    String host = settings.get(MeshSettings.HOST_DIRECTORY);
    if (!host.isEmpty() && !Files.isWritable(Path.of(System.getProperty(TEMPORARY)))) {
      System.setProperty(TEMPORARY, make(Path.of(host).toAbsolutePath().resolve("tmp")).toString());
    }
  }
}
