package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import ledger.Entry.Kind;
import ledger.Replica;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * Machines as an operator has them: each with an interface of Docker, a firewall that opens two
 * ports, and a new address at each start. Their {@link Replica}s get a database and keys.
 */
final class Site implements AutoCloseable {

  final Lan lan;
  final Path directory;
  final Path keys;
  final Audit audit;

  /** The environment of the JVMs that start from now on. */
  final Map<String, String> variables = new HashMap<>();

  private final Vertx vertx = Vertx.vertx();
  private final NetClient client = vertx.createNetClient();
  private final Set<NetSocket> connections = ConcurrentHashMap.newKeySet();
  private final List<Node> started = new ArrayList<>();
  private volatile boolean serverAway;

  Site(String name, int machines) throws IOException {
    directory = Fleet.newDirectory(name);
    audit = new Audit(directory);
    keys = KeyFile.generate(directory.resolve("keys.p12"));
    variables.put("MESH_CLUSTER_KEYS", keys.toString());
    lan = Lan.of(machines);
    for (int index = 0; index < machines; index++) {
      lan.machine(index).addDockerBridge();
      lan.machine(index).openOnly(5701, 15701);
    }
  }

  /** Lets the machines reach a server on loopback, and returns its port at {@link Lan#here}. */
  int expose(int port) {
    return expose(() -> port);
  }

  /** As {@link #expose(int)}, for a server that fails over. */
  int expose(IntSupplier port) {
    return vertx
        .createNetServer()
        .connectHandler(machine -> forward(machine.pause(), port.getAsInt()))
        .listen(0, lan.here())
        .await()
        .actualPort();
  }

  private void forward(NetSocket machine, int port) {
    if (serverAway) {
      machine.close();
      return;
    }
    connections.add(machine.closeHandler(closed -> connections.remove(machine)));
    client
        .connect(port, "127.0.0.1")
        .onSuccess(
            server -> {
              machine.pipeTo(server);
              server.pipeTo(machine);
            })
        .onFailure(refused -> machine.close());
  }

  void setServerAway(boolean away) {
    serverAway = away;
    connections.stream().filter(socket -> away).forEach(NetSocket::close);
  }

  /** Starts a replica on a machine that has just got a new address. */
  Node boot(String name, int machine, String... options) {
    lan.machine(machine).changeAddress();
    return start(name, machine, options);
  }

  Node start(String name, int machine, String... options) {
    List<String> command = new ArrayList<>(Fleet.java());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of("-Dledger.node=" + name, "-Dledger.directory=" + directory));
    command.addAll(List.of(options));
    command.add(Replica.class.getName());
    return run(name, machine, command);
  }

  Node run(String name, int machine, List<String> command) {
    Node node = Node.start(name, lan.machine(machine), directory, variables, command);
    started.add(node);
    return node;
  }

  /** Waits until the typed calls of each node reach the singleton, and keys on all of them. */
  void awaitOneCluster(List<Node> nodes) {
    nodes.forEach(node -> awaitAnswers(node, nodes));
  }

  void awaitAnswers(Node caller, List<Node> servers) {
    awaitAnswers(audit, caller, servers);
  }

  static void awaitAnswers(Audit audit, Node caller, List<Node> servers) {
    int mark = audit.mark();
    String all = servers.stream().map(Node::name).sorted().collect(joining(" "));
    await(
        () ->
            assertThat(audit.since(mark, caller, "all", Kind.ANSWERED))
                .as(caller::tail)
                .anyMatch(answer -> answer.text().equals(all)));
  }

  /** Waits for a line with all these parts. */
  void awaitLine(Node node, String... parts) {
    await(
        () ->
            assertThat(node.output().lines()).anySatisfy(line -> assertThat(line).contains(parts)));
  }

  void terminate(List<Node> nodes) {
    nodes.forEach(node -> node.signal("TERM"));
    nodes.forEach(Node::awaitExit);
  }

  static void await(ThrowingRunnable check) {
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .pollInterval(Duration.ofMillis(250))
        .pollInSameThread()
        .untilAsserted(check);
  }

  @Override
  public void close() {
    started.forEach(Node::kill);
    vertx.close().await();
    lan.close();
  }
}
