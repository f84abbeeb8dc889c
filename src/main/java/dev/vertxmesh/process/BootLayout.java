package dev.vertxmesh.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** Unpacks {@code BOOT-INF/classes} and {@code BOOT-INF/lib}, which a JVM cannot load in place. */
final class BootLayout {

  private static final String CLASSES = "BOOT-INF/classes/";
  private static final String LIBRARIES = "BOOT-INF/lib/";
  private static final String INDEX = "BOOT-INF/classpath.idx";
  private static final int MAX_INDEX_BYTES = 1 << 20;
  private static final int MAX_FILES = 100_000;

  /** A jar may unpack to this many bytes, plus {@link #MAX_RATIO} times its own size. */
  private static final long BASE_BYTES = 16L << 20;

  private static final int MAX_RATIO = 10;

  private BootLayout() {}

  /**
   * Returns the class path of a jar: the jar alone, unless it has this layout. Blocks.
   *
   * @param directory receives the unpacked files, unless it has them already
   * @throws ZipException if the jar is damaged, exceeds a limit or names a file outside itself
   */
  static synchronized List<Path> classPath(Path jar, Path directory) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      List<? extends ZipEntry> nested = zip.stream().filter(BootLayout::isNested).toList();
      if (nested.isEmpty()) {
        return List.of(jar);
      }
      requireSafe(nested, BASE_BYTES + MAX_RATIO * Files.size(jar));
      if (!isComplete(nested, directory)) {
        unpack(zip, nested, directory);
      }
      // The jar itself holds the application's META-INF/services.
      List<Path> elements =
          new ArrayList<>(List.of(Files.createDirectories(directory.resolve(CLASSES)), jar));
      libraries(zip, nested).forEach(name -> elements.add(directory.resolve(name)));
      return elements;
    }
  }

  private static boolean isNested(ZipEntry entry) {
    return !entry.isDirectory()
        && (entry.getName().startsWith(CLASSES) || isLibrary(entry.getName()));
  }

  private static boolean isLibrary(String name) {
    return name.startsWith(LIBRARIES) && name.endsWith(".jar");
  }

  private static void requireSafe(List<? extends ZipEntry> entries, long limit)
      throws ZipException {
    if (entries.size() > MAX_FILES) {
      throw new ZipException("it has more than " + MAX_FILES + " files to unpack");
    }
    long left = limit;
    for (ZipEntry entry : entries) {
      String name = entry.getName();
      // A colon would add an element of the jar's choice to the class path.
      if ((name + "/").contains("/../") || (isLibrary(name) && name.contains(":"))) {
        throw new ZipException("the entry " + name + " leads outside its directory");
      }
      if (entry.getSize() < 0 || entry.getSize() > left) {
        throw new ZipException("it unpacks to more than " + limit + " bytes");
      }
      left -= entry.getSize();
    }
  }

  /** A crash or a cleaner of temporary files may have left only a part. */
  private static boolean isComplete(List<? extends ZipEntry> entries, Path directory) {
    return entries.stream()
        .allMatch(
            entry -> {
              File file = directory.resolve(entry.getName()).toFile();
              return file.isFile() && file.length() == entry.getSize();
            });
  }

  /** Renames each file into place, because running procs may be reading an earlier copy. */
  private static void unpack(ZipFile zip, List<? extends ZipEntry> entries, Path directory)
      throws IOException {
    Path part = Files.createTempFile(Files.createDirectories(directory), "part", "");
    try {
      for (ZipEntry entry : entries) {
        Path target = directory.resolve(entry.getName());
        Files.createDirectories(target.getParent());
        copy(zip, entry, part);
        Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
      }
    } finally {
      Files.deleteIfExists(part);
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

  /** Returns the libraries in the order of the index, followed by those that it omits. */
  private static List<String> libraries(ZipFile zip, List<? extends ZipEntry> entries)
      throws IOException {
    String index = index(zip);
    return entries.stream()
        .map(ZipEntry::getName)
        .filter(BootLayout::isLibrary)
        .sorted(
            Comparator.comparingInt(
                name -> index.contains(name) ? index.indexOf(name) : Integer.MAX_VALUE))
        .toList();
  }

  private static String index(ZipFile zip) throws IOException {
    ZipEntry index = zip.getEntry(INDEX);
    if (index == null) {
      return "";
    }
    try (InputStream in = zip.getInputStream(index)) {
      return new String(in.readNBytes(MAX_INDEX_BYTES), StandardCharsets.UTF_8);
    }
  }
}
