package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.TillClient;
import ledger.Tills;

/** The JVMs of {@link Tills} in a fleet, and a {@link TillClient} that keeps sending to them. */
final class PlainTraffic {

  private final Fleet fleet;
  private final Audit audit;
  private final Path generated;
  private Node client;
  private int started;

  /** Generates the service proxy with Vert.x's annotation processor. */
  PlainTraffic(Fleet fleet) throws IOException {
    this.fleet = fleet;
    this.audit = fleet.audit;
    generated = Files.createDirectory(fleet.directory.resolve("generated"));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    String[] arguments = {
      "-processor",
      "io.vertx.codegen.processor.Processor",
      "-d",
      generated.toString(),
      "src/test/java/ledger/service/package-info.java",
      "src/test/java/ledger/service/TillService.java"
    };
    int status = ToolProvider.getSystemJavaCompiler().run(null, output, output, arguments);
    assertThat(status).as(() -> output.toString(StandardCharsets.UTF_8)).isZero();
  }

  /** Starts a JVM of each release, and then the load. */
  void begin(Release first, Release... others) {
    start(first);
    client = run("client", withoutOurJar(), TillClient.class);
    Stream.of(others).forEach(this::start);
    fleet.await(() -> assertThat(audit.since(0, Kind.STARTED)).hasSizeGreaterThanOrEqualTo(6));
    fleet.execute(client, "load");
    awaitServed();
  }

  /** Starts one more JVM, and waits until it is ready. */
  Node start(Release release) {
    Node node =
        fleet.expect(run(release.name() + "-" + ++started, release.classPath(), Tills.class));
    fleet.awaitEntry(0, node, "start", Kind.DONE);
    return node;
  }

  private Node run(String name, String classPath, Class<?> main) {
    String all = classPath + File.pathSeparator + generated;
    return fleet.run(name, fleet.nextMachine(), Fleet.java(), "-cp", all, main.getName());
  }

  private static String withoutOurJar() {
    Path ours = Release.current().jar();
    return Stream.of(Release.current().classPath().split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).equals(ours))
        .collect(joining(File.pathSeparator));
  }

  /** Waits until each address has answered a request that is sent from now on. */
  void awaitServed() {
    int mark = audit.mark();
    fleet.await(
        () ->
            assertThat(outcomes(mark, audit.mark(), Kind.ANSWERED))
                .filteredOn(answer -> answer.subject().contains("/REQUEST/"))
                .map(answer -> answer.subject().split("/", 2)[0])
                .containsAll(TillClient.ADDRESSES));
  }

  /** The JVM in which the singleton has begun its latest start. */
  Node holder() {
    List<Entry> starts = audit.since(0, "billing", Kind.STARTED);
    String name = starts.get(starts.size() - 1).node();
    return fleet.nodes().stream().filter(node -> node.name().equals(name)).findAny().orElseThrow();
  }

  /** Stops the load, and checks that each message has one outcome, and was handled at most once. */
  void finish() {
    fleet.execute(client, "unload");
    assertThat(sorted(audit.since(0, Kind.ANSWERED, Kind.FAILED).stream().map(Entry::subject)))
        .as("the messages with an outcome")
        .isEqualTo(sorted(sent(0, audit.mark()).stream()));
    assertThat(audit.since(0, Kind.ANSWERED)).allMatch(one -> one.text().equals(one.subject()));
    assertThat(handled()).as("the handled messages").doesNotHaveDuplicates();
    Set<String> handled = Set.copyOf(handled());
    assertThat(audit.since(0, Kind.FAILED))
        .as("messages that were refused and handled")
        .noneMatch(one -> one.text().contains("NO_HANDLERS") && handled.contains(one.subject()));
    audit.assertNeverTwo();
  }

  /** The failures of the messages that were sent between two marks. */
  List<Entry> failures(int from, int to) {
    return outcomes(from, to, Kind.FAILED);
  }

  /** The messages that were sent between two marks, and that no verticle has handled. */
  Set<String> unhandled(int from, int to) {
    Set<String> ids = sent(from, to);
    handled().forEach(ids::remove);
    return ids;
  }

  private List<Entry> outcomes(int from, int to, Kind kind) {
    Set<String> ids = sent(from, to);
    return audit.since(from, kind).stream().filter(one -> ids.contains(one.subject())).toList();
  }

  private Set<String> sent(int from, int to) {
    List<Entry> all = audit.since(from, TillClient.SENT, Kind.DONE);
    Set<Entry> later = Set.copyOf(audit.since(to, TillClient.SENT, Kind.DONE));
    return all.stream().filter(one -> !later.contains(one)).map(Entry::text).collect(toSet());
  }

  private List<String> handled() {
    return audit.since(0, Kind.WORKED).stream().map(Entry::text).toList();
  }

  private static List<String> sorted(Stream<String> ids) {
    return ids.sorted().toList();
  }
}
