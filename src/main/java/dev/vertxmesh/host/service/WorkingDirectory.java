package dev.vertxmesh.host.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.vertxmesh.protocol.service.ServiceFiles;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import dev.vertxmesh.service.artifact.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;

/**
 * The working directory of one version of a service. It tells apart what was deployed, what the
 * application has written, and the links to what other versions have written. A name is a path
 * relative to the directory. Methods that declare an IOException block.
 */
final class WorkingDirectory {

  /** The name of the directory itself. */
  static final Path TOP = Path.of("");

  // The number in the name of each index is its format version.

  /** Has the digest and the name of a file of the option {@code files} on each line. */
  private static final String FILES = ".mesh-files.1";

  /** A JSON object with the CRC-32 of each file of the archive. */
  private static final String ARCHIVE = ".mesh-archive.1";

  /** A JSON object with the directory to which each of the host's links leads. */
  private static final String LINKS = ".mesh-links.1";

  private static final String SUPERSEDED = ".mesh-superseded";
  private static final Pattern OF_THE_HOST = Pattern.compile("\\.+mesh-.*|\\..*\\.mesh-superseded");

  private final Path path;
  private final Map<Path, String> files = new HashMap<>();

  /** The checksums of all deployed files, sorted so that those below a name are adjacent. */
  private final NavigableMap<String, String> deployed;

  private Map<String, String> links;

  WorkingDirectory(Path path) throws IOException {
    this.path = path;
    this.deployed = read(ARCHIVE);
    this.links = read(LINKS);
    Path index = path.resolve(FILES);
    for (String line : Files.exists(index) ? Files.readAllLines(index) : List.<String>of()) {
      String[] parts = line.split(" ", 2);
      files.put(Path.of(parts[parts.length - 1]), parts[0]);
      deployed.put(parts[parts.length - 1], parts[0]);
    }
  }

  /** Writes the missing files of the option {@code files}. */
  static void ship(Map<String, byte[]> files, Path directory) throws IOException {
    if (!files.isEmpty() && !Files.exists(directory.resolve(FILES))) {
      StringBuilder index = new StringBuilder();
      files.forEach((name, content) -> index.append(digest(content) + " " + name + "\n"));
      AtomicFiles.write(directory.resolve(FILES), index.toString().getBytes(UTF_8));
    }
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Path target = directory.resolve(file.getKey());
      if (!Files.exists(target, NOFOLLOW_LINKS)) {
        AtomicFiles.write(target, file.getValue());
      }
    }
  }

  /** Records which files of a directory come from that archive. */
  static void index(Path archive, Path directory) throws IOException {
    if (!Files.exists(directory.resolve(ARCHIVE))) {
      write(directory.resolve(ARCHIVE), Program.checksums(archive));
    }
  }

  Path path() {
    return path;
  }

  Path resolve(Path name) {
    return path.resolve(name);
  }

  /** The names within a subdirectory, without the host's own files. */
  List<Path> list(Path name) throws IOException {
    return UserDirectory.list(resolve(name)).stream()
        .filter(entry -> !OF_THE_HOST.matcher(entry.getFileName().toString()).matches())
        .map(path::relativize)
        .toList();
  }

  /** The checksum with which that file was deployed, if it was. */
  Optional<String> checksum(Path name) {
    return Optional.ofNullable(deployed.get(name.toString()));
  }

  /** The checksums of the deployed files below that name. */
  Map<String, String> deployedBelow(Path name) {
    // The digit follows the slash in the order of characters.
    return deployed.subMap(name + "/", name + "0");
  }

  /** Whether only this version's own content may have that name: a jar, or one of its files. */
  boolean isReserved(Path name) {
    return files.containsKey(name)
        || (checksum(name).isPresent() && name.toString().endsWith(".jar"));
  }

  /** Whether that is a deployed file, with the content that was deployed. */
  boolean isUnchanged(Path name) throws IOException {
    Path file = resolve(name);
    if (checksum(name).isEmpty() || !Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return false;
    }
    if (files.containsKey(name)) {
      return Files.size(file) <= ServiceFiles.MAX_BYTES
          && digest(Files.readAllBytes(file)).equals(files.get(name));
    }
    // A jar is the program, whatever has been written to it.
    return isReserved(name) || crc(file).equals(deployed.get(name.toString()));
  }

  /** Whether that is a link which the host has made, also before the state directory was moved. */
  boolean isLink(Path name) throws IOException {
    if (!Files.isSymbolicLink(resolve(name))) {
      return false;
    }
    Path target = Files.readSymbolicLink(resolve(name));
    Path root = path.getParent();
    String recorded = links.get(name.toString());
    return (recorded != null && target.endsWith(Path.of(recorded).resolve(name)))
        || (target.startsWith(root)
            && target.getNameCount() == root.getNameCount() + 1 + name.getNameCount()
            && target.endsWith(name));
  }

  /** Whether the application has written that file, or any file below that name. */
  boolean isWritten(Path name) throws IOException {
    if (!Files.isDirectory(resolve(name), NOFOLLOW_LINKS)) {
      return Files.exists(resolve(name), NOFOLLOW_LINKS) && !isLink(name) && !isUnchanged(name);
    }
    for (Path entry : list(name)) {
      if (isWritten(entry)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Finds a written file that another version gets only as a link of its own, which a save by
   * renaming would break. A directory in which nothing is deployed is linked as a whole.
   *
   * @param logs the real paths of files that are open for appending, which works through a link
   */
  Optional<Path> findUnshared(Path directory, Set<Path> logs) throws IOException {
    for (Path name : list(directory)) {
      Path entry = resolve(name);
      Optional<Path> found = Optional.empty();
      try {
        if (Files.isDirectory(entry, NOFOLLOW_LINKS) && !deployedBelow(name).isEmpty()) {
          found = findUnshared(name, logs);
        } else if (Files.isRegularFile(entry)
            && !isUnchanged(name)
            && !logs.contains(entry.toRealPath())) {
          found = Optional.of(name);
        }
      } catch (NoSuchFileException renamed) {
        found = Optional.of(name);
      }
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /**
   * Records the links among these names, and forgets those that no longer exist. One that a file
   * has replaced stays on record, so that its target goes when that file is deleted.
   */
  void recordLinks(Set<Path> names) throws IOException {
    Set<Path> candidates = new TreeSet<>(names);
    links.keySet().forEach(name -> candidates.add(Path.of(name)));
    Map<String, String> present = new TreeMap<>();
    for (Path name : candidates) {
      if (isLink(name)) {
        Path target = Files.readSymbolicLink(resolve(name));
        int directory = target.getNameCount() - name.getNameCount() - 1;
        present.put(name.toString(), target.getName(directory).toString());
      } else if (Files.isRegularFile(resolve(name)) && links.containsKey(name.toString())) {
        present.put(name.toString(), links.get(name.toString()));
      }
    }
    if (!present.equals(links)) {
      // A recorded link that a power loss has taken would look as if the application had deleted
      // it.
      for (Path parent :
          present.keySet().stream()
              .map(name -> path.resolve(name).getParent())
              .collect(Collectors.toSet())) {
        AtomicFiles.sync(parent);
      }
      write(path.resolve(LINKS), present);
      links = present;
    }
  }

  /**
   * Removes the links to deleted files. The old replica may have deleted a file, such as a lock,
   * that the next one has to create.
   */
  void removeBrokenLinks() throws IOException {
    Set<Path> names = new TreeSet<>(list(TOP));
    links.keySet().forEach(name -> names.add(Path.of(name)));
    for (Path name : names) {
      if (isLink(name) && !Files.exists(resolve(name))) {
        Files.deleteIfExists(resolve(name));
      }
    }
  }

  /** Deletes an entry that holds nothing of the application. */
  void clear(Path name) throws IOException {
    if (links.keySet().removeIf(link -> Path.of(link).startsWith(name))) {
      write(path.resolve(LINKS), links);
    }
    delete(resolve(name));
  }

  /** The recorded links that the application has removed or replaced, with targets that exist. */
  Map<Path, Path> formerLinks() {
    Map<Path, Path> targets = new HashMap<>();
    links.forEach(
        (name, directory) -> {
          Path target = path.resolveSibling(directory).resolve(name);
          if (!Files.isSymbolicLink(path.resolve(name)) && Files.exists(target, NOFOLLOW_LINKS)) {
            targets.put(path.resolve(name), target);
          }
        });
    return targets;
  }

  /**
   * Deletes whatever can be deployed or linked again, and the directory itself if that is all.
   *
   * @param needed the targets of links, which stay
   */
  void strip(Set<Path> needed) throws IOException {
    Files.deleteIfExists(path.resolve(Program.UNPACKED));
    delete(path.resolve(ReplicaArchive.FOLDER));
    Files.deleteIfExists(path.resolve(LINKS));
    strip(TOP, needed);
    if (list(TOP).isEmpty()
        && UserDirectory.list(path).stream().noneMatch(e -> e.toString().endsWith(SUPERSEDED))) {
      delete(path);
    }
  }

  private void strip(Path directory, Set<Path> needed) throws IOException {
    for (Path name : list(directory)) {
      Path entry = resolve(name);
      if (needed.contains(entry)) {
        continue;
      }
      if (isLink(name) || isUnchanged(name)) {
        Files.delete(entry);
      } else if (Files.isDirectory(entry, NOFOLLOW_LINKS) && !deployedBelow(name).isEmpty()) {
        strip(name, needed);
        try {
          Files.delete(entry);
        } catch (DirectoryNotEmptyException hasData) {
          // It stays with the application's files.
        }
      }
    }
  }

  /** Makes a link, which replaces a file or another link atomically. */
  static void link(Path link, Path target) throws IOException {
    Path draft = link.resolveSibling(".mesh-link");
    Files.deleteIfExists(draft);
    Files.move(Files.createSymbolicLink(draft, target), link, ATOMIC_MOVE);
  }

  /** Frees a name, and keeps its content under a hidden one. */
  static void supersede(Path entry) throws IOException {
    Path backup = entry.resolveSibling("." + entry.getFileName() + SUPERSEDED);
    delete(backup);
    Files.move(entry, backup, ATOMIC_MOVE);
  }

  /** The target of each link in a tree, which running replicas may be changing. */
  static Map<Path, Path> linksBelow(Path directory) throws IOException {
    Map<Path, Path> found = new HashMap<>();
    try {
      for (Path entry : UserDirectory.list(directory)) {
        if (Files.isSymbolicLink(entry)) {
          found.put(entry, Files.readSymbolicLink(entry));
        } else if (Files.isReadable(entry)) {
          found.putAll(linksBelow(entry));
        }
      }
    } catch (NoSuchFileException deleted) {
      return linksBelow(directory);
    }
    return found;
  }

  /** Deletes a file, a link or a tree, if it exists. */
  static void delete(Path entry) throws IOException {
    if (Files.exists(entry, NOFOLLOW_LINKS)) {
      UserDirectory.delete(entry);
    }
  }

  static String digest(byte[] content) {
    return Long.toHexString(UUID.nameUUIDFromBytes(content).getLeastSignificantBits());
  }

  private static String crc(Path file) throws IOException {
    CRC32 crc = new CRC32();
    Files.copy(file, new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    return Long.toHexString(crc.getValue());
  }

  private NavigableMap<String, String> read(String index) throws IOException {
    NavigableMap<String, String> entries = new TreeMap<>();
    if (Files.exists(path.resolve(index))) {
      new JsonObject(Files.readString(path.resolve(index)))
          .forEach(entry -> entries.put(entry.getKey(), entry.getValue().toString()));
    }
    return entries;
  }

  private static void write(Path index, Map<String, String> entries) throws IOException {
    AtomicFiles.write(index, new JsonObject(new TreeMap<>(entries)).toBuffer().getBytes());
  }
}
