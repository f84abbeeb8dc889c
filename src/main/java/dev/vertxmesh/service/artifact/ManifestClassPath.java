package dev.vertxmesh.service.artifact;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Ships the files in a manifest's {@code Class-Path} to the hosts. They are added to a copy of the
 * jar, so that the upload still gets the runtime and the working directory of a jar. A host unpacks
 * them beside the jar, where the JVM looks for them. Every call blocks.
 */
final class ManifestClassPath {

  /**
   * The Quarkus launcher needs more than its manifest names, so the whole directory must be
   * deployed.
   */
  static final String QUARKUS = "io.quarkus.bootstrap.";

  /** Lists the added entries, one on each line. The number is the version of this format. */
  private static final String INDEX = "META-INF/vertx-mesh/class-path.1";

  private static final int MAX_INDEX_BYTES = 16 << 20;

  private ManifestClassPath() {}

  /**
   * Returns a copy of the jar in {@code scratch} that includes its {@code Class-Path} files, or
   * {@code jar} itself if there are none to add.
   */
  static Path bundle(Path jar, Path scratch) throws IOException {
    if (!Files.isRegularFile(jar) || attribute(jar, "Main-Class").startsWith(QUARKUS)) {
      return jar;
    }
    Path real = jar.toRealPath();
    Set<Path> files = new LinkedHashSet<>(List.of(real));
    collect(real, real.getParent(), files);
    files.remove(real);
    if (files.isEmpty()) {
      return jar;
    }
    Path copy = Files.createTempDirectory(scratch, "jar").resolve(jar.getFileName());
    write(
        real,
        files.stream().map(file -> real.getParent().relativize(file).toString()).toList(),
        copy);
    return Files.setLastModifiedTime(copy, Files.getLastModifiedTime(jar));
  }

  /** Collects the entries below {@code base}. Skips ".", which may contain unrelated files. */
  private static void collect(Path jar, Path base, Set<Path> files) throws IOException {
    for (String url : attribute(jar, "Class-Path").split("\\s+", -1)) {
      if (!url.matches("(?!/)([^:%]|%\\p{XDigit}{2})++")) {
        continue;
      }
      String name = URLDecoder.decode(url.replace("+", "%2B"), StandardCharsets.UTF_8);
      Path path = jar.resolveSibling(name).normalize();
      if (!path.startsWith(base) || path.equals(base)) {
        continue;
      }
      if (url.endsWith("/") && Files.isDirectory(path)) {
        ApplicationArchive.list(path, FileVisitOption.FOLLOW_LINKS).stream()
            .filter(Files::isRegularFile)
            .forEach(files::add);
      } else if (Files.isRegularFile(path) && files.add(path)) {
        collect(path, base, files);
      }
    }
  }

  private static String attribute(Path jar, String name) {
    try {
      return ApplicationJar.attribute(jar, name).orElse("");
    } catch (IOException reportedByTheHost) {
      return "";
    }
  }

  private static void write(Path jar, List<String> added, Path copy) throws IOException {
    Set<String> written = new HashSet<>(List.of(INDEX));
    try (ZipFile zip = new ZipFile(jar.toFile());
        ZipOutputStream out =
            new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(copy)))) {
      for (ZipEntry entry : zip.stream().toList()) {
        if (written.add(entry.getName())) {
          ZipEntry effective = zip.getEntry(entry.getName());
          try (InputStream in = zip.getInputStream(effective)) {
            out.putNextEntry(effective);
            in.transferTo(out);
          }
        }
      }
      for (String name : added) {
        if (written.add(name)) {
          out.putNextEntry(ApplicationArchive.entry(name));
          Files.copy(jar.resolveSibling(name), out);
        }
      }
      out.putNextEntry(ApplicationArchive.entry(INDEX));
      out.write(String.join("\n", added).getBytes(StandardCharsets.UTF_8));
    }
  }

  /**
   * Unpacks the files that {@link #bundle} has added, and returns the jars among them. A file that
   * the application has changed stays as it is.
   *
   * @throws ZipException as {@link Unpacker#unpack}
   */
  static List<Path> unpack(Path jar, Path directory) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      ZipEntry index = zip.getEntry(INDEX);
      if (index == null) {
        return List.of();
      }
      Map<Path, ZipEntry> entries = new LinkedHashMap<>();
      try (InputStream in = zip.getInputStream(index)) {
        new String(in.readNBytes(MAX_INDEX_BYTES), StandardCharsets.UTF_8)
            .lines()
            .filter(name -> !directory.resolve(name).normalize().equals(jar.normalize()))
            .map(zip::getEntry)
            .filter(Objects::nonNull)
            .forEach(entry -> entries.put(Path.of(entry.getName()), entry));
      }
      Path marker = directory.resolve(jar.getFileName() + Unpacker.MARKER_SUFFIX);
      Unpacker.unpackOnce(zip, entries, directory, marker);
      return entries.values().stream()
          .map(ZipEntry::getName)
          .filter(name -> name.endsWith(".jar"))
          .map(directory::resolve)
          .toList();
    }
  }
}
