package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ledger.Entry;
import ledger.Entry.Kind;

/** Reads the ledger, and checks what the verticles have done. */
final class Audit {

  private final Path directory;
  private final List<Entry> entries = new ArrayList<>();
  private long offset;

  Audit(Path directory) throws IOException {
    this.directory = directory;
    Files.createFile(directory.resolve("ledger"));
    Files.createDirectory(directory.resolve("counts"));
  }

  /** Returns the current end of the ledger. */
  int mark() {
    try (InputStream file = Files.newInputStream(directory.resolve("ledger"))) {
      file.skipNBytes(offset);
      String added = new String(file.readAllBytes(), StandardCharsets.ISO_8859_1);
      int complete = added.lastIndexOf('\n') + 1;
      added.substring(0, complete).lines().map(Entry::parse).forEach(entries::add);
      offset += complete;
      return entries.size();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  List<Entry> since(int mark, Kind... kinds) {
    Set<Kind> wanted = Set.of(kinds);
    return entries.subList(mark, mark()).stream()
        .filter(entry -> wanted.contains(entry.kind()))
        .toList();
  }

  List<Entry> since(int mark, String subject, Kind... kinds) {
    return since(mark, kinds).stream().filter(entry -> entry.subject().equals(subject)).toList();
  }

  List<Entry> since(int mark, Node node, String subject, Kind... kinds) {
    return since(mark, subject, kinds).stream()
        .filter(entry -> entry.node().equals(node.name()))
        .toList();
  }

  /** The node of each rank that has worked since the mark, and has not stopped afterwards. */
  Map<Integer, String> placement(int mark, String mesh) {
    Map<Integer, String> nodes = new HashMap<>();
    for (Entry entry : since(mark, mesh, Kind.WORKED, Kind.STOPPED)) {
      if (entry.kind() == Kind.WORKED) {
        nodes.put(entry.rank(), entry.node());
      } else {
        nodes.remove(entry.rank(), entry.node());
      }
    }
    return nodes;
  }

  /** The latest result of a health check: its problem, or "" if it has passed. */
  String problem(Node node, String check) {
    List<Entry> results = since(0, node, check, Kind.HEALTHY, Kind.UNHEALTHY);
    return results.isEmpty() ? "not checked yet" : results.get(results.size() - 1).text();
  }

  /**
   * Returns the entries of that kind which an instance wrote after its successor had started, and
   * the starts whose fencing token did not rise.
   */
  List<Entry> overlaps(Kind kind) {
    Map<String, Long> tokens = new HashMap<>();
    List<Entry> overlaps = new ArrayList<>();
    for (Entry entry : since(0, Kind.STARTED, kind)) {
      String rank =
          entry.subject() + "/" + (entry.subject().equals("orders") ? entry.node() : entry.rank());
      long latest = tokens.getOrDefault(rank, -1L);
      if (entry.kind() == Kind.STARTED && entry.token() > latest) {
        tokens.put(rank, entry.token());
      } else if (entry.kind() == Kind.STARTED || entry.token() != latest) {
        overlaps.add(entry);
      }
    }
    return overlaps;
  }

  void assertNeverTwo() {
    assertThat(overlaps(Kind.WORKED)).as("work beside a successor").isEmpty();
  }

  /** Checks what graceful changes promise. No ask may be open. */
  void assertNothingLost() {
    assertNeverTwo();
    assertThat(overlaps(Kind.STOPPED)).as("stops after the start of a successor").isEmpty();
    assertThat(asks(Kind.FAILED)).as("failed asks").isEmpty();
    assertThat(asks(Kind.ANSWERED).stream().collect(groupingBy(Entry::text, counting())))
        .isNotEmpty()
        .allSatisfy(
            (key, answers) ->
                assertThat(directory.resolve("counts").resolve(key)).hasSize(answers));
  }

  /** Leaves out plain requests, which do not wait for a rank. */
  private List<Entry> asks(Kind outcome) {
    return since(0, outcome).stream().filter(entry -> !entry.subject().equals("plain")).toList();
  }

  /** Checks that no supervised verticle has restarted, or failed an ask. */
  void assertSupervisedUndisturbed(int mark, Node node) {
    assertThat(since(mark, node, "orders", Kind.STARTED, Kind.STOPPED, Kind.FAILED)).isEmpty();
    assertThat(since(mark, node, "orders", Kind.ANSWERED)).isNotEmpty();
  }
}
