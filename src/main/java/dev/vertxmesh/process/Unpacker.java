package dev.vertxmesh.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** Unpacks entries of an uploaded archive, within limits and within one directory. */
final class Unpacker {

  static final int MAX_FILES = 100_000;

  /** An archive may unpack to this many bytes, plus {@link #MAX_RATIO} times its own size. */
  private static final long BASE_BYTES = 16L << 20;

  private static final int MAX_RATIO = 10;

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
    requireSafe(entries, BASE_BYTES + MAX_RATIO * Files.size(Path.of(zip.getName())));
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

  private static void requireSafe(List<? extends ZipEntry> entries, long limit)
      throws ZipException {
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
