package dev.vertxmesh.host;

import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A snapshot of a configured class path entry. A proc keeps using it even if links or directories
 * change while it runs.
 *
 * @param elements the paths, with links resolved and wildcards expanded
 */
record ClassPathVersion(String entry, List<String> elements) {

  private static final String WILDCARD = File.separator + "*";

  /**
   * Follows the links in a class path, which may not exist. Blocks.
   *
   * @param elements absolute paths
   */
  static ClassPathVersion of(String entry, List<String> elements) throws IOException {
    List<String> found = new ArrayList<>();
    for (String element : elements) {
      Path directory = Path.of(element.replaceFirst("\\*$", ""));
      if (element.endsWith(WILDCARD) && Files.isDirectory(directory)) {
        List<Path> files = UserDirectory.list(directory.toRealPath());
        for (Path jar : files.stream().filter(ClassPathVersion::isJar).sorted().toList()) {
          found.add(jar.toRealPath().toString());
        }
      } else {
        Path path = Path.of(element);
        found.add(Files.exists(path) ? path.toRealPath().toString() : element);
      }
    }
    return new ClassPathVersion(entry, List.copyOf(found));
  }

  private static boolean isJar(Path file) {
    return file.getFileName().toString().toLowerCase(Locale.ROOT).endsWith(".jar")
        && Files.exists(file);
  }

  /**
   * Describes the entry by its name, its newest file, and a hash of all its files, as {@code
   * scores: v2/scores.jar of …, sha256 …}. The hash is needed because reproducible builds give all
   * versions the same time. Blocks.
   *
   * @param hashes the last hash of each entry, so that a restart does not read the files again
   */
  String describe(Map<String, Hash> hashes) throws IOException {
    List<Newest> all = new ArrayList<>();
    List<Path> contents = new ArrayList<>();
    List<Map<String, Object>> stamps = new ArrayList<>();
    for (String element : elements) {
      Path path = Path.of(element);
      if (!Files.exists(path)) {
        continue;
      }
      try (Stream<Path> files = Files.walk(path)) {
        for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
          all.add(new Newest(nameOf(path, file), Files.getLastModifiedTime(file).toInstant()));
          if (Files.isReadable(file)) {
            contents.add(file);
            stamps.add(Files.readAttributes(file, "unix:fileKey,size,ctime"));
          }
        }
      }
    }
    if (all.isEmpty()) {
      return entry + ": no files";
    }
    Hash hash = hashes.get(entry);
    if (hash == null || !hash.stamps().equals(stamps)) {
      hash = new Hash(stamps, ApplicationArchive.hash(contents));
      hashes.put(entry, hash);
    }
    Newest newest =
        Collections.max(all, Comparator.comparing(Newest::modified).thenComparing(Newest::name));
    Instant modified = newest.modified().truncatedTo(ChronoUnit.SECONDS);
    return entry + ": " + newest.name() + " of " + modified + ", sha256 " + hash.digits();
  }

  /**
   * A cached hash, valid while the file attributes equal {@code stamps}. These include the ctime,
   * which copying a file cannot preserve.
   */
  record Hash(List<Map<String, Object>> stamps, String digits) {}

  /** Includes the element's parent directory, which often identifies the release. */
  private static String nameOf(Path element, Path file) {
    Path parent = element.getParent();
    Path grandparent = parent == null ? null : parent.getParent();
    return (grandparent == null ? file : grandparent.relativize(file)).toString();
  }

  private record Newest(String name, Instant modified) {}
}
