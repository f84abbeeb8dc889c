package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.real.ProcessList;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts of one test, each a process of {@code mesh up}, in a cluster with a random name and
 * ports. Commands run in the test's JVM. Closing it kills all that it has started.
 *
 * <p>A test that neither harms nor configures its host calls {@link #useSharedHost} instead of
 * starting one.
 */
final class LocalCluster implements AutoCloseable {

  static final String LAUNCHER = Path.of("launcher/mesh").toAbsolutePath().toString();

  /** Started by the first test that needs it, and killed when the JVM exits. */
  private static LocalCluster shared;

  private final String name = "test-" + UUID.randomUUID().toString().substring(0, 8);
  private final Path folder;
  private final Map<String, Integer> ports = new LinkedHashMap<>();
  private final List<MeshProcess> processes = new ArrayList<>();

  /** The processes of a host that has exited are no longer its descendants. */
  private final Set<ProcessHandle> descendants = new LinkedHashSet<>();

  private boolean usesSharedHost;

  /** Hosts that start at the same time must be named here, so that each lists the others. */
  LocalCluster(String... hosts) {
    Stream.of(hosts).forEach(this::port);
    try {
      folder = Files.createTempDirectory("mesh-test");
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  String name() {
    return usesSharedHost ? shared.name : name;
  }

  /** Holds the test's files, and a directory with the name of each host. */
  Path folder() {
    return folder;
  }

  /**
   * Sends all commands to the host that the tests of this JVM share, which has default settings.
   * Its services are stopped at {@link #close}. Their logs remain, so choose unique names.
   */
  void useSharedHost() {
    startSharedHost();
    usesSharedHost = true;
  }

  private static synchronized void startSharedHost() {
    if (shared == null) {
      LocalCluster cluster = new LocalCluster();
      Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
      ProcessList.share(List.of(cluster.up("alpha").handle().pid()));
      shared = cluster;
    }
  }

  /** Leaves the hosts empty for the next test. */
  void stopServices() {
    mesh(0, "services", "--names").lines().forEach(service -> mesh(0, "stop", service));
  }

  /** Starts a host, and waits until it is up. A setting is given as {@code key=value}. */
  MeshProcess up(String host, String... settings) {
    return start(host, settings).awaitUp();
  }

  /** Starts a host without waiting for it. */
  MeshProcess start(String host, String... settings) {
    return start(List.of(LAUNCHER), host, settings);
  }

  /** Starts a host with another command than the launcher, such as a wrapper around it. */
  MeshProcess start(List<String> program, String host, String... settings) {
    return launch(program, "up", "--host=" + host, "--config=" + configure(host, settings));
  }

  /** Writes the settings file of a host. The given settings replace those of the fixture. */
  private Path configure(String host, String... settings) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("mesh.host.name", host);
    all.put("mesh.host.directory", folder.resolve(host));
    all.put("mesh.cluster.port", port(host));
    all.put("mesh.cluster.members", members());
    all.put("mesh.admin.enabled", false);
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      all.put(parts[0].strip(), parts[1]);
    }
    try {
      return Files.write(
          settingsFile(host), all.entrySet().stream().map(Object::toString).toList());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  Path settingsFile(String host) {
    return folder.resolve(host + ".properties");
  }

  private int port(String host) {
    return ports.computeIfAbsent(host, any -> FreePorts.one());
  }

  private String members() {
    return ports.values().stream()
        .map(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(","));
  }

  /** Makes the test's JVM a node of the cluster. The caller closes it. */
  ClientNode join() {
    Map<String, String> settings =
        Map.of("mesh.cluster.name", name, "mesh.cluster.members", members());
    return RealCluster.await(ClientNode.join(Settings.fromProcess(Optional.empty(), settings)));
  }

  /** Runs a command that must exit with {@code code}. Returns its stdout for 0, else its stderr. */
  String mesh(int code, String... arguments) {
    StringWriter stdout = new StringWriter();
    StringWriter stderr = new StringWriter();
    run(code, stdout, stderr, arguments);
    return (code == 0 ? stdout : stderr).toString();
  }

  /** Runs a command that must exit with {@code code}, and returns both streams as one text. */
  String transcript(int code, String... arguments) {
    StringWriter both = new StringWriter();
    run(code, both, both, arguments);
    return both.toString();
  }

  private void run(int code, StringWriter stdout, StringWriter stderr, String... arguments) {
    Console console = new Console(new PrintWriter(stdout), new PrintWriter(stderr), false, "mesh");
    Await await = new Await(console);
    // A command that hangs is interrupted, as by Ctrl-C.
    var unused = await.stopping.completeOnTimeout(null, 9, TimeUnit.MINUTES);
    assertThat(Main.run(console, await, addressed(arguments).toArray(String[]::new)))
        .as(() -> String.join(" ", arguments) + ":\n" + stdout + stderr + logs())
        .isEqualTo(code);
  }

  /** Starts a command as a process, for a test that acts while it runs. */
  MeshProcess launch(String... arguments) {
    return launch(List.of(LAUNCHER), arguments);
  }

  MeshProcess launch(List<String> program, String... arguments) {
    MeshProcess process =
        MeshProcess.run(
            folder, Stream.concat(program.stream(), addressed(arguments).stream()).toList());
    processes.add(process);
    return process;
  }

  /** Adds the cluster's name before the arguments of an application. */
  private List<String> addressed(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add(all.contains("--") ? all.indexOf("--") : all.size(), "--cluster=" + name());
    return all;
  }

  /** All that the hosts and the launched commands have printed. */
  String logs() {
    return (usesSharedHost ? shared.logs() : "")
        + processes.stream()
            .map(process -> process.answers() + process.remarks())
            .collect(Collectors.joining("\n"));
  }

  /** Kills only the JVM of a host. */
  void crash(MeshProcess host) {
    host.handle().descendants().forEach(descendants::add);
    host.close();
    host.exitCode();
  }

  /** Kills these hosts at once with all their processes, as a power loss does. */
  void kill(MeshProcess... hosts) {
    List<ProcessHandle> started =
        Stream.of(hosts).flatMap(host -> host.handle().descendants()).toList();
    Stream.of(hosts).forEach(MeshProcess::close);
    destroy(started);
    Stream.of(hosts).forEach(MeshProcess::exitCode);
  }

  void killAll() {
    // The pid of a process that has exited may belong to another one by now.
    kill(processes.stream().filter(one -> one.handle().isAlive()).toArray(MeshProcess[]::new));
    destroy(List.copyOf(descendants));
  }

  private static void destroy(List<ProcessHandle> all) {
    all.forEach(ProcessHandle::destroyForcibly);
    await()
        .atMost(RealCluster.GENEROUS)
        .until(() -> all.stream().noneMatch(ProcessHandle::isAlive));
  }

  @Override
  public void close() {
    killAll();
    if (usesSharedHost) {
      stopServices();
    }
    try {
      UserDirectory.delete(folder);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
