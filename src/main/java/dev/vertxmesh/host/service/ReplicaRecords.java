package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.process.ProcessIdentity;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files from which the next run of a host adopts standalone replicas: one for each replica, in
 * the state directory. The name of a file has the replica's token, so that the process can be found
 * even if the content is damaged. Every method blocks.
 */
public final class ReplicaRecords {

  /** The file format version. Increase it only for a change that earlier hosts cannot ignore. */
  public static final int FORMAT = 1;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRecords.class);
  private static final Pattern NAME = Pattern.compile("([^.].*)\\.([0-9a-f-]{36})\\.json");

  private final Path folder;
  private final Map<String, Path> written = new ConcurrentHashMap<>();

  /** The content of a file. The request has the variables of the service, and so its secrets. */
  record Stored(int format, SpawnProcs request, int rank, String version, ProcessIdentity process) {

    Stored {
      Objects.requireNonNull(request, "request");
      Objects.requireNonNull(version, "version");
      Objects.requireNonNull(process, "process");
    }
  }

  /** A file, whose content is absent if it is damaged or of an unknown format. */
  record Entry(Path file, String proc, String token, Optional<Stored> content) {}

  ReplicaRecords(Path stateDirectory) {
    this.folder = stateDirectory.resolve("replicas");
  }

  /**
   * Describes the replicas that run without a host, searching all state directories under a root.
   */
  public static List<String> detached(Path root) {
    List<String> found = new ArrayList<>();
    try {
      for (Path cluster : directories(root)) {
        for (Path host : directories(cluster)) {
          for (Entry entry : new ReplicaRecords(host).list()) {
            entry
                .content()
                .map(Stored::process)
                .filter(process -> process.isRunning() && !process.hasHost())
                .map(process -> "%s (%s) of host %s".formatted(entry.proc(), process, name(host)))
                .ifPresent(found::add);
          }
        }
      }
    } catch (IOException unreadable) {
      throw new UncheckedIOException("cannot look for replicas in " + root, unreadable);
    }
    return found;
  }

  private static List<Path> directories(Path parent) throws IOException {
    return UserDirectory.list(parent).stream()
        .filter(path -> Files.isDirectory(path) && Files.isReadable(path))
        .sorted()
        .toList();
  }

  private static String name(Path path) {
    return path.getFileName().toString();
  }

  List<Entry> list() throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (Path file : UserDirectory.list(folder)) {
      Matcher name = NAME.matcher(name(file));
      if (name.matches()) {
        String proc = name.group(1);
        String token = name.group(2);
        entries.add(new Entry(file, proc, token, read(file, proc, token)));
      }
    }
    return entries;
  }

  private static Optional<Stored> read(Path file, String proc, String token) {
    try {
      return Optional.of(Json.readLenient(Stored.class, Files.readString(file)))
          .filter(stored -> stored.format() == FORMAT && stored.request().isStandalone())
          .filter(stored -> stored.request().procId(stored.rank()).equals(proc))
          .filter(stored -> stored.process().token().equals(token));
    } catch (IOException | RuntimeException unreadable) {
      // The message may quote a secret.
      LOG.debug("the record of {} is unreadable: {}", proc, unreadable.getClass());
      return Optional.empty();
    }
  }

  /**
   * Writes a replica's record, and returns whether it is on the disk. The replica runs even without
   * a record.
   */
  boolean write(ProcPlan plan, ProcessIdentity process) {
    Path file = folder.resolve(plan.id() + "." + process.token() + ".json");
    Stored stored = new Stored(FORMAT, plan.request(), plan.rank(), plan.version(), process);
    try {
      written.put(plan.id(), file);
      AtomicFiles.write(file, Json.toBuffer(stored).getBytes());
      return true;
    } catch (IOException failure) {
      LOG.warn("{} cannot be recorded in {}, so no host can adopt it", plan.id(), folder, failure);
      return false;
    }
  }

  /** Takes ownership of a record that an earlier run of this host wrote. Does not block. */
  void adopt(Entry entry) {
    written.put(entry.proc(), entry.file());
  }

  /** Deletes the record of that proc, if it has one. */
  void delete(String proc) throws IOException {
    Path file = written.remove(proc);
    if (file != null) {
      Files.deleteIfExists(file);
    }
  }
}
