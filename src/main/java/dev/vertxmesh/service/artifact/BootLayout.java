package dev.vertxmesh.service.artifact;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** Unpacks {@code BOOT-INF/classes} and {@code BOOT-INF/lib}, which a JVM cannot load in place. */
final class BootLayout {

  static final String CLASSES = "BOOT-INF/classes/";
  private static final String LIBRARIES = "BOOT-INF/lib/";
  private static final String INDEX = "BOOT-INF/classpath.idx";
  private static final int MAX_INDEX_BYTES = 1 << 20;

  private BootLayout() {}

  /**
   * Returns the class path of a jar: the jar alone, unless it has this layout. Blocks.
   *
   * @param directory receives the unpacked files, unless it has them already
   * @throws ZipException if the jar is damaged, exceeds a limit or names a file outside itself
   */
  static List<Path> classPath(Path jar, Path directory) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      List<? extends ZipEntry> nested = zip.stream().filter(BootLayout::isNested).toList();
      if (nested.isEmpty()) {
        return List.of(jar);
      }
      Unpacker.unpack(zip, nested, directory);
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
