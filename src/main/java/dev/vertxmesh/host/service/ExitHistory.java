package dev.vertxmesh.host.service;

import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records how the replicas of services on this host have exited, with their last lines: one file
 * each, in the state directory. Every call blocks, and calls must not overlap.
 */
public final class ExitHistory {

  /** The logs of the procs of this host. */
  public interface Logs {
    /** Returns the end of a log, at most {@link #TAIL_BYTES}; empty if there is no such log. */
    String tail(String proc, LogStream stream) throws IOException;

    /**
     * Returns the time of the last write, in milliseconds since the epoch; 0 if there is no log.
     */
    long lastWrite(String proc);
  }

  /** How much of the end of each stream is kept. */
  public static final int TAIL_BYTES = 16 * 1024;

  /**
   * The maximum number of exits kept per service, counted separately for failures and other exits.
   */
  public static final int MAX_PER_KIND = 20;

  private static final Logger LOG = LoggerFactory.getLogger(ExitHistory.class);
  private static final int FORMAT = 1;
  private static final int MAX_EXITS = 500;
  private static final int NEWEST_KEPT = 5;
  private static final String SUFFIX = ".json";

  private final Path folder;
  private final Logs logs;
  private final Map<String, ReplicaExit> exits = new HashMap<>();

  /** The content of a file; while the replica is {@code running}, only its start is known. */
  record Stored(int format, ReplicaExit exit, boolean running, String out, String err) {}

  public ExitHistory(Path folder, Logs logs) {
    this.folder = folder;
    this.logs = logs;
  }

  /**
   * Loads the history. A replica that is stored as running and was not {@code adopted} is recorded
   * as having died with its host.
   */
  public void open(Set<String> adopted) throws IOException {
    List<Stored> all =
        UserDirectory.list(folder).stream()
            .filter(file -> file.toString().endsWith(SUFFIX))
            .flatMap(file -> read(file).stream())
            .filter(one -> !(one.running() && adopted.contains(one.exit().proc())))
            .toList();
    all.stream()
        .filter(one -> !one.running())
        .forEach(one -> exits.put(one.exit().proc(), one.exit()));
    for (ReplicaExit replica : all.stream().filter(Stored::running).map(Stored::exit).toList()) {
      long seen = Math.max(logs.lastWrite(replica.proc()), replica.started().toEpochMilli());
      exited(replica.ended(Instant.ofEpochMilli(seen), true, "its host crashed or lost power"));
    }
  }

  public void started(ReplicaExit replica) throws IOException {
    write(new Stored(FORMAT, replica, true, "", ""));
  }

  public void exited(ReplicaExit exit) throws IOException {
    // A full disk must not hide the exit while this host runs.
    exits.put(exit.proc(), exit);
    List<ReplicaExit> sameOutcome =
        of(exit.service()).stream().filter(other -> other.failed() == exit.failed()).toList();
    if (sameOutcome.size() > MAX_PER_KIND) {
      delete(leastInformative(sameOutcome));
    }
    if (exits.size() > MAX_EXITS) {
      delete(Collections.min(exits.values(), Comparator.comparing(ReplicaExit::ended)));
    }
    if (exits.containsKey(exit.proc())) {
      String out = logs.tail(exit.proc(), LogStream.OUT);
      write(new Stored(FORMAT, exit, false, out, logs.tail(exit.proc(), LogStream.ERR)));
    }
  }

  /**
   * Picks the exit to evict: the one that repeats the previous exit soonest, or else the oldest. A
   * crash loop thus does not evict other crashes.
   */
  private static ReplicaExit leastInformative(List<ReplicaExit> oldestFirst) {
    return IntStream.range(1, oldestFirst.size() - NEWEST_KEPT)
        .filter(at -> kind(oldestFirst.get(at)).equals(kind(oldestFirst.get(at - 1))))
        .boxed()
        .min(
            Comparator.comparingLong(
                at ->
                    oldestFirst.get(at).ended().toEpochMilli()
                        - oldestFirst.get(at - 1).ended().toEpochMilli()))
        .map(oldestFirst::get)
        .orElse(oldestFirst.get(0));
  }

  /**
   * Returns a key that is equal for repetitions of an exit. Digits in the cause are ignored,
   * because process ids and times differ.
   */
  private static String kind(ReplicaExit exit) {
    return exit.jar() + exit.cause().replaceAll("\\d+", "");
  }

  /** The exits of a service, oldest first. */
  public List<ReplicaExit> of(String service) {
    return exits.values().stream()
        .filter(exit -> exit.service().equals(service))
        .sorted(Comparator.comparing(ReplicaExit::ended))
        .toList();
  }

  /** The last lines of a replica that has exited. */
  public Optional<String> tail(String proc, LogStream stream) {
    return Optional.ofNullable(exits.get(proc))
        .flatMap(exit -> read(file(exit)))
        .map(stored -> stream == LogStream.OUT ? stored.out() : stored.err());
  }

  private Path file(ReplicaExit exit) {
    return folder.resolve(exit.proc() + SUFFIX);
  }

  private void write(Stored stored) throws IOException {
    AtomicFiles.write(file(stored.exit()), Json.toBuffer(stored).getBytes());
  }

  private void delete(ReplicaExit exit) throws IOException {
    exits.remove(exit.proc());
    Files.deleteIfExists(file(exit));
  }

  private static Optional<Stored> read(Path file) {
    try {
      Buffer content = Buffer.buffer(Files.readAllBytes(file));
      return Optional.of(Json.readLenient(Stored.class, content.toJsonObject()))
          .filter(stored -> stored.format() == FORMAT && stored.exit() != null);
    } catch (IOException | RuntimeException unreadable) {
      LOG.warn("{} is ignored: {}", file, unreadable.getMessage());
      return Optional.empty();
    }
  }
}
