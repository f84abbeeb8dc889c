package dev.vertxmesh.service.artifact;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** Unpacks entries of an uploaded archive, within limits and within one directory. */
final class Unpacker {

  static final int MAX_FILES = 100_000;
  static final String MARKER_SUFFIX = ".unpacked";

  /** An archive may unpack to this many bytes, plus {@link #MAX_RATIO} times its own size. */
  private static final long BASE_BYTES = 16L << 20;

  /** Begins the name of an incomplete file, so that it is not taken for the application's data. */
  private static final String PART = ".mesh-part";

  private static final int MAX_RATIO = 10;
  private static final int CONCURRENT_SYNCS = 16;

  private Unpacker() {}

  /**
   * Unpacks the entries that {@code directory} lacks: a crash or a cleaner of temporary files may
   * have left only some. Each file is renamed into place, because running procs may be reading an
   * earlier copy. Blocks.
   *
   * @throws ZipException if the archive is damaged, exceeds a limit or names a file outside itself
   */
  static synchronized void unpack(ZipFile zip, List<? extends ZipEntry> entries, Path directory)
      throws IOException {
    requireSafe(zip, entries);
    Files.createDirectories(directory);
    for (ZipEntry entry : entries) {
      Path target = directory.resolve(entry.getName());
      File present = target.toFile();
      if (entry.isDirectory()) {
        Files.createDirectories(target);
      } else if (!present.isFile() || present.length() != entry.getSize()) {
        Path part = Files.createTempFile(Files.createDirectories(target.getParent()), "part", "");
        try {
          copy(zip, entry, part);
          Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
          Files.deleteIfExists(part);
        }
      }
    }
  }

  /**
   * Unpacks entries into a directory that an application may write to, so no file is ever replaced.
   * Once that is complete, a file that is missing counts as deleted by the application, and only
   * jars are restored. Blocks.
   *
   * <p>The empty file {@code marker} records completion. It is never touched again, so a tmp
   * cleaner removes it no later than any other file, and the missing files are then restored.
   *
   * @param entries each by its place in the directory
   * @throws ZipException as {@link #unpack}
   */
  static synchronized void unpackOnce(
      ZipFile zip, Map<Path, ZipEntry> entries, Path directory, Path marker) throws IOException {
    requireSafe(zip, entries.values());
    if (!Files.isDirectory(directory)) {
      Files.deleteIfExists(marker);
      Files.createDirectories(directory);
    }
    boolean complete = Files.exists(marker);
    Map<Path, Path> parts = new LinkedHashMap<>();
    try {
      for (Map.Entry<Path, ZipEntry> named : entries.entrySet()) {
        Path target = directory.resolve(named.getKey());
        ZipEntry entry = named.getValue();
        if ((complete && !entry.getName().endsWith(".jar")) || !isVacant(target)) {
          continue;
        }
        if (entry.isDirectory()) {
          Files.createDirectories(target);
        } else {
          Path parent = target.getParent();
          Path part =
              Files.createTempFile(
                  Files.isDirectory(parent) ? parent : Files.createDirectories(parent), PART, "");
          parts.put(part, target);
          copy(zip, entry, part);
        }
      }
      // A file that a power loss has truncated would look as if the application had written it.
      syncAll(parts.keySet());
      for (Map.Entry<Path, Path> part : parts.entrySet()) {
        if (isVacant(part.getValue())) {
          Files.move(part.getKey(), part.getValue());
        }
      }
    } finally {
      parts.keySet().forEach(part -> part.toFile().delete());
    }
    if (!complete) {
      Files.write(marker, new byte[0]);
    }
  }

  /**
   * Whether this path is unused, and none of its parent directories has been replaced by a file.
   */
  private static boolean isVacant(Path path) {
    return !Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        && (Files.isDirectory(path.getParent()) || isVacant(path.getParent()));
  }

  /**
   * Syncs the files to disk concurrently. They then share a commit of the file system, which makes
   * them several times faster.
   */
  private static void syncAll(Collection<Path> files) throws IOException {
    ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_SYNCS);
    try {
      files.stream()
          .map(file -> CompletableFuture.runAsync(() -> sync(file), threads))
          .toList()
          .forEach(CompletableFuture::join);
    } catch (CompletionException failed) {
      throw new IOException(failed.getCause().getMessage(), failed);
    } finally {
      threads.shutdownNow();
    }
  }

  private static void sync(Path file) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  static void requireSafe(ZipFile zip, Collection<? extends ZipEntry> entries) throws IOException {
    long limit = BASE_BYTES + MAX_RATIO * Files.size(Path.of(zip.getName()));
    if (entries.size() > MAX_FILES) {
      throw new ZipException("it has more than " + MAX_FILES + " files to unpack");
    }
    long left = limit;
    for (ZipEntry entry : entries) {
      String name = entry.getName();
      // A colon would add an element of the archive's choice to the class path.
      if (name.startsWith("/")
          || ("/" + name + "/").contains("/../")
          || (name.endsWith(".jar") && name.contains(":"))) {
        throw new ZipException("the entry " + name + " leads outside its directory");
      }
      if (entry.getSize() < 0 || entry.getSize() > left) {
        throw new ZipException("it unpacks to more than " + limit + " bytes");
      }
      left -= entry.getSize();
    }
  }

  private static void copy(ZipFile zip, ZipEntry entry, Path target) throws IOException {
    try (InputStream in = zip.getInputStream(entry);
        OutputStream out = Files.newOutputStream(target)) {
      byte[] buffer = new byte[16 * 1024];
      long left = entry.getSize();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        left -= read;
        if (left < 0) {
          throw new ZipException("the entry " + entry.getName() + " is larger than it declares");
        }
        out.write(buffer, 0, read);
      }
    }
  }
}
