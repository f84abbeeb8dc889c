package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the persistent meshes in a state directory: {@code meshes/NAME.json} and {@code
 * jars/JAR}. Each folder in {@code replaced} has the same layout. Reads and writes block.
 */
final class MeshFiles {

  private static final Logger LOG = LoggerFactory.getLogger(MeshFiles.class);
  private static final int FORMAT = 1;
  private static final String SUFFIX = ".json";

  /** The checksum covers the bytes of the mesh, so it does not depend on a JSON encoder. */
  private static final Pattern LAYOUT =
      Pattern.compile("\\{\"format\":1,\"crc32c\":\"(\\w+)\",\"mesh\":(.*)}\\s*", Pattern.DOTALL);

  private final Disk disk;
  private final Path directory;
  private final Path meshes;
  private final Path jars;
  private final Map<String, StoredMesh> written = new HashMap<>();

  /** Maps each mesh whose file is unreadable, and must not be overwritten, to the read error. */
  private final Map<String, String> protectedFiles = new HashMap<>();

  private final Set<String> damaged = new HashSet<>();

  MeshFiles(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
    this.meshes = directory.resolve("meshes");
    this.jars = directory.resolve("jars");
  }

  /** Reads all meshes and tombstones. Files that cannot be used are logged and kept. */
  synchronized List<StoredMesh> load() throws IOException {
    for (String file : disk.list(meshes)) {
      if (file.endsWith(SUFFIX)) {
        load(file.substring(0, file.length() - SUFFIX.length()));
      }
    }
    return List.copyOf(written.values());
  }

  /** The meshes whose files {@link #load} has found damaged. */
  synchronized Set<String> damaged() {
    return Set.copyOf(damaged);
  }

  private void load(String name) {
    try {
      read(name);
    } catch (IOException unusable) {
      String problem =
          "%s cannot be read, and is left unchanged: %s".formatted(file(name), describe(unusable));
      LOG.error(problem);
      protectedFiles.put(name, problem);
    }
  }

  private void read(String name) throws IOException {
    try {
      written.put(name, decode(name, Buffer.buffer(disk.read(file(name))).toString()));
    } catch (DecodeException | RequestRejectedException damage) {
      // The parser's message is not logged, because it may quote a password.
      damaged.add(name);
      LOG.error(
          "{} is damaged, and is kept as {}. The other hosts restore mesh {}; if there are none, restore the file from a backup",
          file(name),
          disk.setAside(file(name)).getFileName(),
          name);
    }
  }

  private static StoredMesh decode(String name, String text) throws IOException {
    Matcher parts = LAYOUT.matcher(text);
    boolean isKnown = parts.matches();
    if (!isKnown
        && new JsonObject(text).getValue("format") instanceof Number format
        && format.longValue() > FORMAT) {
      throw new IOException(
          "it has format %s, and this version reads format %s; upgrade this host"
              .formatted(format, FORMAT));
    }
    if (!isKnown
        || !parts.group(1).equals(checksum(parts.group(2).getBytes(StandardCharsets.UTF_8)))) {
      throw new DecodeException("wrong checksum");
    }
    StoredMesh mesh = Json.readLenient(StoredMesh.class, parts.group(2));
    if (!mesh.name().equals(name)) {
      throw new IOException(
          "it belongs to mesh '" + mesh.name() + "'; move it out of the directory");
    }
    return mesh;
  }

  private static byte[] encode(StoredMesh mesh) {
    byte[] json = Json.toBuffer(mesh).getBytes();
    String head = "{\"format\":" + FORMAT + ",\"crc32c\":\"" + checksum(json) + "\",\"mesh\":";
    return Buffer.buffer(head.length() + json.length + 2)
        .appendString(head)
        .appendBytes(json)
        .appendString("}\n")
        .getBytes();
  }

  private static String checksum(byte[] json) {
    CRC32C crc = new CRC32C();
    crc.update(json);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /**
   * Brings the disk up to date with {@code mesh}. A mesh that is not persistent is not written; it
   * only deletes an earlier persistent mesh of its name.
   *
   * @param sources the files of its jars, by name
   */
  synchronized void save(StoredMesh mesh, Map<String, Path> sources) throws IOException {
    if (mesh.persistent()) {
      for (Map.Entry<String, Path> source : sources.entrySet()) {
        if (!disk.exists(jar(source.getKey()))) {
          disk.copy(source.getValue(), jar(source.getKey()));
        }
      }
      write(mesh);
    } else if (written.containsKey(mesh.name()) && !written.get(mesh.name()).isTombstone()) {
      write(StoredMesh.tombstone(mesh.name(), mesh.epoch() - 1, true));
    }
  }

  private void write(StoredMesh mesh) throws IOException {
    Path file = file(mesh.name());
    boolean exists = disk.exists(file);
    if (exists && protectedFiles.containsKey(mesh.name())) {
      throw new IOException(protectedFiles.get(mesh.name()));
    }
    protectedFiles.remove(mesh.name());
    Optional<StoredMesh> onDisk = Optional.ofNullable(exists ? written.get(mesh.name()) : null);
    if (onDisk.isEmpty() || mesh.addsTo(onDisk.get())) {
      StoredMesh merged = onDisk.map(known -> known.merge(mesh)).orElse(mesh);
      if (onDisk.filter(old -> old.isDisplacedBy(merged)).isPresent()) {
        keep(onDisk.get(), merged);
      }
      disk.write(file, encode(merged));
      written.put(mesh.name(), merged);
      deleteUnusedJars();
    }
  }

  /**
   * Copies a mesh that is about to be overwritten, with its jars, to the folder of replaced meshes.
   * A successor with a later epoch may come from a separately formed cluster that spawned the same
   * name, which cannot be distinguished from a stop and a spawn that this host has missed. A
   * successor with the same epoch means that the two states have diverged.
   */
  private void keep(StoredMesh replaced, StoredMesh successor) throws IOException {
    String generation =
        replaced.epoch() == successor.epoch() ? "-" + replaced.revision().generation() : "";
    Path folder =
        StateDirectory.replaced(directory)
            .resolve(replaced.name() + "-" + replaced.epoch() + generation);
    MeshFiles kept = new MeshFiles(disk, folder);
    for (String name : replaced.jars()) {
      if (disk.exists(jar(name))) {
        disk.copy(jar(name), kept.jar(name));
      }
    }
    disk.write(kept.file(replaced.name()), encode(replaced));
    LOG.warn(StateDirectory.describeReplaced(List.of(folder)));
  }

  /**
   * Deletes the jars that no mesh needs. Does nothing while a mesh file is unreadable, because its
   * jars are unknown.
   */
  private void deleteUnusedJars() {
    if (!damaged.isEmpty() || !protectedFiles.isEmpty()) {
      return;
    }
    try {
      Set<String> unused = new HashSet<>(disk.list(jars));
      unused.removeIf(file -> !InternalNames.isUploadedJar(file));
      written.values().stream()
          .takeWhile(any -> !unused.isEmpty())
          .forEach(mesh -> unused.removeAll(mesh.jars()));
      for (String name : unused) {
        disk.delete(jar(name));
      }
    } catch (IOException failure) {
      LOG.warn("cannot delete unused jars in {}: {}", jars, describe(failure));
    }
  }

  Path jar(String name) {
    return jars.resolve(name);
  }

  private Path file(String mesh) {
    return meshes.resolve(mesh + SUFFIX);
  }

  /** Describes a failure, and adds the exception's type if the message is only a path. */
  static String describe(IOException failure) {
    return failure instanceof FileSystemException bare && bare.getReason() == null
        ? failure.getMessage() + ": " + failure.getClass().getSimpleName()
        : failure.getMessage();
  }
}
