package dev.vertxmesh.runtime.storage;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Replaces files so that a crash at any point leaves either the old or the new content. Only the
 * owner can read them. Every method blocks, and a file must have one writer at a time.
 */
public final class AtomicFiles {

  private static final FileAttribute<?> PRIVATE_FILE = permissions("rw-------");
  private static final FileAttribute<?> PRIVATE_DIRECTORY = permissions("rwx------");

  private AtomicFiles() {}

  /** Writes the file, creating missing directories, and returns once it is on the disk. */
  public static void write(Path file, byte[] content) throws IOException {
    write(file, new ByteArrayInputStream(content));
  }

  /** Writes the rest of a stream, like {@link #write(Path, byte[])}. */
  public static void write(Path file, InputStream content) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    createDirectories(directory);
    // The name is fixed, so that the next write removes a temporary file left by a crash.
    Path temporary = directory.resolve("." + file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    Set<StandardOpenOption> create =
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try (FileChannel channel = FileChannel.open(temporary, create, PRIVATE_FILE)) {
      content.transferTo(Channels.newOutputStream(channel));
      channel.force(true);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    sync(directory);
  }

  /** Writes a copy like {@link #write(Path, byte[])}, with the modification time of the source. */
  public static void copy(Path source, Path target) throws IOException {
    try (InputStream content = Files.newInputStream(source)) {
      write(target, content);
    }
    Files.setLastModifiedTime(target, Files.getLastModifiedTime(source));
  }

  /** Renames a damaged file, so that it can be inspected after it has been replaced. */
  public static Path setAside(Path file) throws IOException {
    String name = file.getFileName() + ".damaged-" + System.currentTimeMillis();
    return Files.move(file, file.resolveSibling(name));
  }

  private static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectories(directory.getParent());
      Files.createDirectories(directory, PRIVATE_DIRECTORY);
      sync(directory.getParent());
    }
  }

  /** Returns once a file, or the entries of a directory, are on the disk. */
  public static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private static FileAttribute<?> permissions(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }
}
