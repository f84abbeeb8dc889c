package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.HostSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A JVM of a test, which may be killed at any moment: a host, or a user's node that joins the
 * cluster. Each line of its input is an order, as {@link TestJvm} writes it; it prints what it has
 * done, and what its meshes and subscriptions tell it. It ends with its input.
 */
public final class TestMain {

  /** What it prints once it is part of the cluster; a host's address follows. */
  static final String UP = "up ";

  /** What it prints once it has obeyed an order, whose number follows. */
  static final String DONE = "done ";

  private final Vertx vertx;
  private final Mesh mesh;
  private final HostSpec hosts;

  private TestMain(Vertx vertx, Mesh mesh, HostSpec hosts) {
    this.vertx = vertx;
    this.mesh = mesh;
    this.hosts = hosts;
  }

  /**
   * Runs it.
   *
   * @param arguments one JSON object: {@code settings}; {@code host}, whether it is one; {@code
   *     members} whom a host on loopback joins, nobody if it founds the cluster
   */
  public static void main(String[] arguments) throws IOException {
    // Who waits for an order that has failed is to see why.
    Thread.currentThread()
        .setUncaughtExceptionHandler(
            (thread, failure) -> {
              failure.printStackTrace();
              Runtime.getRuntime().halt(1);
            });
    JsonObject given = new JsonObject(arguments[0]);
    JsonObject json = given.getJsonObject("settings");
    Map<String, String> settings = new HashMap<>(RealCluster.SLOW_STARTS);
    json.forEach(entry -> settings.put(entry.getKey(), (String) entry.getValue()));
    if (given.getBoolean("application", false)) {
      Vertx vertx = startApplication(settings);
      new TestMain(vertx, Mesh.create(vertx, new MeshOptions(json)), HostSpec.all())
          .run(Registry.of(vertx).membership().localAddress(), vertx::close);
    } else if (given.getBoolean("host")) {
      settings.put("mesh.admin.enabled", "false");
      HostNode node = await(startHost(settings, given.getJsonArray("members")));
      Mesh mesh = Mesh.create(node.vertx());
      new TestMain(node.vertx(), mesh, HostSpec.of(node.name()))
          .run(node.memberAddress(), () -> node.stop("end"));
    } else {
      ClientNode node = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
      Mesh mesh = Mesh.create(node.vertx(), new MeshOptions(json));
      new TestMain(node.vertx(), mesh, HostSpec.all()).run("", node::close);
    }
  }

  /** Joins the cluster that the settings name as a data member, or founds it. */
  static Vertx join(Map<String, String> settings) {
    ClusterOptions options =
        new ClusterOptions()
            .clusterName(settings.get("mesh.cluster.name"))
            .networkInterface(settings.getOrDefault("mesh.cluster.interface", "127.0.0.1"))
            .ephemeralPort()
            .joinDeadline(RealCluster.GENEROUS)
            .members(Stream.ofNullable(settings.get("mesh.cluster.members")).toList());
    Optional.ofNullable(settings.get("mesh.cluster.config"))
        .map(Path::of)
        .ifPresent(options::configFile);
    Optional.ofNullable(settings.get("mesh.cluster.keys")).map(Path::of).ifPresent(options::keys);
    return await(ClusteredVertx.start(options));
  }

  private static Vertx startApplication(Map<String, String> settings) {
    Vertx vertx = join(settings);
    // On a busy machine it may have founded a cluster of its own, which has yet to merge.
    Optional.ofNullable(settings.get("mesh.cluster.members"))
        .ifPresent(
            member ->
                RealCluster.eventually(
                    () -> assertThat(ClusteredVertx.memberAddresses(vertx)).contains(member)));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> await(vertx.close())));
    JsonObject config = new JsonObject(new HashMap<>(settings)).put("mesh.admin.enabled", "false");
    config.remove("mesh.cluster.members");
    config.remove("mesh.cluster.port");
    for (String role : List.of("host", "proc")) {
      if (settings.containsKey("mesh." + role + ".name")) {
        await(vertx.deployVerticle("mesh:" + role, new DeploymentOptions().setConfig(config)));
      }
    }
    return vertx;
  }

  private static Future<HostNode> startHost(Map<String, String> settings, JsonArray members) {
    return members == null
        ? HostNode.start(Settings.of(SettingsLayer.commandLine(settings)))
        : HostNode.start(
            Settings.of(SettingsLayer.commandLine(settings)),
            members.stream().map(String.class::cast).toList());
  }

  private void run(String address, Supplier<Future<?>> end) throws IOException {
    System.out.println(UP + address);
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    int done = 0;
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      obey(new JsonObject(line));
      System.out.println(DONE + ++done);
    }
    await(end.get());
  }

  private void obey(JsonObject order) {
    String name = order.getString("mesh");
    switch (order.getString("do")) {
      case "procs" -> spawnProcs(name, order);
      case "actors" -> spawnActors(name, order);
      case "subscribe" -> await(await(mesh.find(name)).subscribe(ReceivedFailure::print));
      case "external" -> await(mesh.procs(name, order.getString("proc")));
      case "own" ->
          await(
              vertx.deployVerticle(
                  new OwningApplication(),
                  new DeploymentOptions().setConfig(order.getJsonObject("config"))));
      case "step-clock" -> SteppedClock.step(duration(order, "step"));
      case "stop" -> stop(name);
      default -> throw new IllegalArgumentException(order.encode());
    }
  }

  private void spawnProcs(String name, JsonObject order) {
    ProcSpec spec =
        ProcSpec.named(name)
            .perHost(Extent.of("procs", order.getInteger("each")))
            .onFailure(ReceivedFailure::print);
    HostSpec on = order.getBoolean("everywhere", false) ? HostSpec.all() : hosts;
    if (order.containsKey("lease")) {
      spec.lease(duration(order, "lease")).poll(duration(order, "poll"));
      on.poll(duration(order, "poll"));
    }
    await(
        await(mesh.hosts(on.named(name + "-hosts").onFailure(ReceivedFailure::print))).spawn(spec));
  }

  private void spawnActors(String name, JsonObject order) {
    ActorSpec spec =
        ActorSpec.of(name, order.getString("type"))
            .perProc(Extent.of("actors", order.getInteger("each")))
            .config(order.getJsonObject("config"))
            .onFailure(ReceivedFailure::print);
    if (order.containsKey("lease")) {
      spec.lease(duration(order, "lease")).poll(duration(order, "poll"));
    }
    await(await(mesh.findProcs(order.getString("on"))).spawn(spec));
  }

  private static Duration duration(JsonObject order, String field) {
    return Duration.ofMillis(order.getLong(field));
  }

  /** Of a mesh whose ranks have all ended nothing is left to be stopped. */
  private void stop(String name) {
    List<String> present = await(mesh.list()).stream().map(MeshRecord::name).toList();
    if (present.contains(name)) {
      await(await(mesh.find(name)).stop("replaced"));
    }
  }
}
