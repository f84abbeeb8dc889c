package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.security.KeyFile;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Application;
import ledger.Entry;
import ledger.Entry.Kind;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;

/**
 * The JVMs of an {@link Application}, each on a new machine, with the default timeouts unless a
 * test shortens them. Their logs and the ledger are kept in {@code target/fleets}.
 */
final class Fleet implements AutoCloseable {

  final Audit audit;
  final Path directory;

  private final Lan lan;
  private final int ranks;
  private final String clusterName = "fleet-" + UUID.randomUUID();
  private final String members;
  private final List<String> properties = new ArrayList<>();
  private final List<String> wrappers = new ArrayList<>();
  private final List<Node> started = new ArrayList<>();
  private final List<Node> serving = new ArrayList<>();
  private final Set<Node> loaded = new HashSet<>();
  private final List<String> freezes = new ArrayList<>();
  private final Set<String> listed = new HashSet<>();
  private Optional<Database> database = Optional.empty();
  private String classPath = System.getProperty("java.class.path");
  private Duration clockOffset = Duration.ZERO;
  private int usedMachines;

  /**
   * Creates the network.
   *
   * @param ranks the count of the mesh {@code feeds}
   */
  Fleet(String name, int machines, int ranks) throws IOException {
    this.ranks = ranks;
    directory = newDirectory(name);
    audit = new Audit(directory);
    lan = Lan.of(machines);
    members =
        IntStream.range(0, machines)
            .mapToObj(index -> lan.machine(index).address() + ":5701")
            .collect(joining(","));
    set("directory", directory).set("cluster", clusterName).set("ranks", ranks);
    listMachinesInUse();
  }

  static Path newDirectory(String name) throws IOException {
    return Files.createTempDirectory(
        Files.createDirectories(Path.of("target", "fleets").toAbsolutePath()), name + "-");
  }

  /** Sets an option of the JVMs that start from now on. */
  Fleet set(String option, Object value) {
    return property("ledger." + option, value);
  }

  /** Sets a system property of the JVMs that start from now on. */
  Fleet property(String name, Object value) {
    properties.add("-D" + name + "=" + value);
    return this;
  }

  /**
   * Gives each JVM the machines that are in use at its start as its members, because a new cluster
   * waits for all of them.
   */
  private Fleet listMachinesInUse() {
    return set("members", directory.resolve("members"));
  }

  /** The address at which the machines reach this JVM. */
  String here() {
    return lan.here();
  }

  Path keys() throws IOException {
    Path keys = directory.resolve("keys.p12");
    return Files.exists(keys) ? keys : KeyFile.generate(keys);
  }

  /** Lets the JVMs join through {@code ClusteredVertx}, with mutual TLS and {@code lan.xml}. */
  Fleet withKeys() throws IOException {
    return set("keys", keys());
  }

  /** Declares the network isolated, so that JVMs without keys log no warning. */
  void insecure() {
    properties.add("-Dmesh.cluster.insecure=true");
  }

  /** Lets the applications that start from now on ask a {@link NameServer} in this JVM. */
  Fleet withNameServer() throws IOException {
    Path file = Files.writeString(directory.resolve("resolv.conf"), "nameserver " + here() + "\n");
    String script = "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"";
    wrappers.addAll(List.of("sh", "-c", script, file.toString()));
    return this;
  }

  /** Gives the applications that start from now on the variable that each pod has. */
  Fleet inPods() {
    wrappers.addAll(List.of("env", "KUBERNETES_SERVICE_HOST=" + here()));
    return this;
  }

  /** Gives the JVMs the list of the nodes that were started and not yet deleted. */
  Fleet withNodeList() {
    return set("nodes", directory.resolve("nodes")).set("members", members);
  }

  /** Gives the JVMs that start from now on a PostgreSQL server as their arbiter. */
  Fleet withArbiter() {
    database = database.or(() -> Optional.of(new Database(lan.here())));
    return set("arbiter", database().uri()).listMachinesInUse();
  }

  /** Lets the JVMs that start from now on vote. */
  Fleet withoutArbiter() {
    return set("arbiter", "").listMachinesInUse();
  }

  /** Lets the JVMs that start from now on run that release, hosts and commands included. */
  Fleet with(Release release) {
    classPath = release.classPath();
    return this;
  }

  Database database() {
    return database.orElseThrow();
  }

  /** Starts the JVMs from now on without a cluster manager, and without the jars of Hazelcast. */
  Fleet withoutHazelcast() {
    classPath =
        Stream.of(classPath.split(File.pathSeparator))
            .filter(entry -> !Path.of(entry).getFileName().toString().contains("hazelcast"))
            .collect(joining(File.pathSeparator));
    return set("unclustered", true);
  }

  Fleet withQuorumTimeout(Duration timeout) {
    properties.add("-Dmesh.quorum.timeout=" + timeout.toMillis() + "ms");
    return set("silence", timeout.toSeconds());
  }

  /** Shifts the wall clock of the JVMs that start from now on. Skips the test without faketime. */
  Fleet withClockOffset(Duration offset) {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/faketime")), "needs faketime");
    clockOffset = offset;
    return this;
  }

  /** Preloads faketime's library, because its command would not pass signals on to the JVM. */
  private Map<String, String> clockVariables() {
    return clockOffset.isZero()
        ? Map.of()
        : Map.of(
            "LD_PRELOAD",
            "/usr/$LIB/faketime/libfaketimeMT.so.1",
            "FAKETIME",
            "%+d".formatted(clockOffset.toSeconds()),
            "FAKETIME_DONT_FAKE_MONOTONIC",
            "1",
            "FAKETIME_FORCE_MONOTONIC_FIX",
            "0");
  }

  /** The applications that are expected to run ranks, oldest first. */
  List<Node> nodes() {
    return List.copyOf(serving);
  }

  /** Starts applications together, and puts them under load once they are ready. */
  void start(String... names) {
    List.of(names).forEach(this::launch);
    load();
  }

  /** Starts an application, and does not wait for it. */
  Node launch(String name) {
    return launch(name, nextMachine());
  }

  Node launch(String name, Lan.Machine machine) {
    List<String> program = Stream.concat(wrappers.stream(), java().stream()).toList();
    return expect(run(name, machine, program, "-cp", classPath, Application.class.getName()));
  }

  static List<String> java() {
    return List.of(
        Node.JAVA,
        "-Xmx256m",
        "-XX:+UseSerialGC",
        "@launcher/jvm.options",
        "-Dlogback.configurationFile=logback-test.xml");
  }

  Lan.Machine nextMachine() {
    return lan.machine(usedMachines++);
  }

  /** Runs a program with the system properties of an application. */
  Node run(String name, Lan.Machine machine, List<String> program, String... arguments) {
    listed.add(name);
    publish("nodes", listed);
    Stream<Lan.Machine> inUse =
        started.stream().filter(node -> node.process().isAlive()).map(Node::machine);
    publish(
        "members",
        Stream.concat(inUse, Stream.of(machine))
            .map(one -> one.address() + ":5701")
            .distinct()
            .toList());
    List<String> command = new ArrayList<>(program);
    command.addAll(properties);
    command.addAll(List.of("-Dledger.node=" + name, "-Dledger.address=" + machine.address()));
    command.addAll(List.of(arguments));
    Node node = Node.start(name, machine, directory, clockVariables(), command);
    started.add(node);
    return node;
  }

  /** Runs the {@code mesh} command with the settings of a host on that machine. */
  Node mesh(String log, Lan.Machine machine, Path hostDirectory, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(java());
    command.addAll(List.of("-cp", classPath, "dev.vertxmesh.cli.Main"));
    command.addAll(List.of(arguments));
    Map<String, String> settings =
        Map.of(
            "MESH_CLUSTER_CONFIG",
            "cluster-config/lan.xml",
            "MESH_CLUSTER_NAME",
            clusterName,
            "MESH_CLUSTER_MEMBERS",
            members,
            // Not every machine has a host.
            "MESH_QUORUM_INITIAL_HOSTS",
            "1",
            "MESH_CLUSTER_INTERFACE",
            machine.address(),
            "MESH_CLUSTER_KEYS",
            keys().toString(),
            "MESH_HOST_DIRECTORY",
            hostDirectory.toString(),
            "MESH_HOST_STATE_DIRECTORY",
            hostDirectory.resolve("state").toString(),
            "MESH_PROC_SPAWN_MAX_IDLE",
            "100s",
            "MESH_SPAWN_ALLOW",
            "dev.vertxmesh.");
    Node node = Node.start(log, machine, directory, settings, command);
    started.add(node);
    return node;
  }

  /** From now on, the node is expected to run its share of the ranks. */
  Node expect(Node node) {
    serving.add(node);
    return node;
  }

  /** From now on, the node is expected to run no ranks. */
  void exclude(Node node) {
    serving.remove(node);
  }

  /** Puts each application under load once it is ready, as a load balancer would. */
  void load() {
    for (Node node : serving) {
      if (!loaded.contains(node)) {
        awaitReady(node);
        load(node);
      }
    }
  }

  /** Puts an application under load, even if it is not ready. */
  void load(Node node) {
    loaded.add(node);
    execute(node, "load");
  }

  /** Stops the asks of a node, and waits for those that are open. */
  void unload(Node node) {
    if (loaded.remove(node)) {
      execute(node, "unload");
    }
  }

  void execute(Node node, String command) {
    int mark = audit.mark();
    node.send(command);
    awaitEntry(mark, node, command, Kind.DONE);
  }

  /** Sends SIGTERM to all of these at once, and waits until they have exited. */
  void terminate(List<Node> nodes) {
    nodes.forEach(this::unload);
    nodes.forEach(node -> node.signal("TERM"));
    nodes.forEach(Node::awaitExit);
    nodes.forEach(this::delete);
  }

  void kill(Node node) {
    exclude(node);
    node.kill();
  }

  void freeze(Node node) {
    exclude(node);
    freezes.add(node.name());
    node.signal("STOP");
  }

  void thaw(Node node) {
    expect(node).signal("CONT");
  }

  /** Removes a node that has exited from the list of nodes. */
  void delete(Node node) {
    exclude(node);
    listed.remove(node.name());
    publish("nodes", listed);
  }

  private void publish(String file, Collection<String> lines) {
    try {
      Path draft = Files.write(directory.resolve(file + ".part"), lines);
      Files.move(draft, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Waits until every rank works, the ranks are evenly spread, and each node is healthy and gets
   * answers.
   *
   * @return the node that runs {@code billing}
   */
  Node awaitSettled() {
    int mark = audit.mark();
    List<String> names = serving.stream().map(Node::name).toList();
    await(
        () -> {
          Collection<String> feeds = audit.placement(mark, "feeds").values();
          assertThat(feeds).as("the nodes of feeds").hasSize(ranks).isSubsetOf(names);
          assertThat(names)
              .map(name -> Collections.frequency(feeds, name))
              .as("the ranks of %s", names)
              .isSubsetOf(ranks / names.size(), ranks / names.size() + 1);
          assertThat(audit.placement(mark, "billing").get(0)).as("the node of billing").isIn(names);
        });
    int placed = audit.mark();
    for (Node node : serving) {
      awaitReady(node);
      List.of("orders", "billing", "feeds")
          .forEach(mesh -> awaitEntry(placed, node, mesh, Kind.ANSWERED));
    }
    return serving.get(names.indexOf(audit.placement(mark, "billing").get(0)));
  }

  /** Waits until a node under load refuses asks as a standby. */
  void awaitStandby(Node node) {
    int mark = audit.mark();
    await(
        () ->
            assertThat(audit.since(mark, node, "billing", Kind.FAILED))
                .anyMatch(failure -> failure.text().contains("standby")));
  }

  private void awaitReady(Node node) {
    await(
        () ->
            assertThat(List.of("readiness", "liveness"))
                .map(check -> audit.problem(node, check))
                .as("the health of %s", node.name())
                .containsOnly(""));
  }

  void awaitEntry(int mark, Node node, String subject, Kind kind) {
    await(
        () ->
            assertThat(audit.since(mark, node, subject, kind))
                .as("%s %s on %s", kind, subject, node.name())
                .isNotEmpty());
  }

  /** Waits until the check passes. It fails at once if the {@code main} of a node has thrown. */
  void await(ThrowingRunnable check) {
    try {
      Awaitility.await()
          .atMost(RealCluster.GENEROUS)
          .pollInterval(Duration.ofMillis(200))
          .pollInSameThread()
          .failFast(
              () ->
                  started.forEach(
                      node ->
                          assertThat(node.output()).doesNotContain("Exception in thread \"main\"")))
          .untilAsserted(check);
    } catch (ConditionTimeoutException timeout) {
      throw new AssertionError(
          timeout.getMessage() + serving.stream().map(Node::tail).collect(joining("\n", "\n", "")),
          timeout);
    }
  }

  /**
   * Checks that all tokens have risen, and that nothing has worked beside its successor, except the
   * handler in which a thread was {@linkplain #freeze frozen}.
   */
  void assertNeverTwo() {
    List<Entry> overlaps = audit.overlaps(Kind.WORKED);
    assertThat(overlaps).as("tokens that fell").noneMatch(entry -> entry.kind() == Kind.STARTED);
    for (Entry late : overlaps) {
      assertThat(overlaps)
          .filteredOn(
              entry -> entry.node().equals(late.node()) && entry.thread().equals(late.thread()))
          .as("work beside a successor")
          .hasSizeLessThanOrEqualTo(Collections.frequency(freezes, late.node()));
    }
  }

  /** Stops the load, and checks that no ask has failed and no count is lost. */
  void assertNothingLost() {
    List.copyOf(loaded).forEach(this::unload);
    audit.assertNothingLost();
  }

  @Override
  public void close() {
    started.forEach(Node::kill);
    database.ifPresent(Database::close);
    lan.close();
  }
}
