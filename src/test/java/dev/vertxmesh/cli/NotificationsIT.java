package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.host.notification.MockEndpoint;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.registry.HostRecord;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three real hosts with one webhook, and a clustered service, which has two controllers. */
@Tag("full")
final class NotificationsIT {

  private static final String SOURCE =
      """
      package com.acme;

      public class Shop extends io.vertx.core.VerticleBase {
        @Override
        public io.vertx.core.Future<?> start() {
          if ("bad".equals(System.getenv("VERSION"))) {
            throw new IllegalStateException("no database, @channel");
          }
          return io.vertx.core.Future.succeededFuture();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  @AutoClose private final MockEndpoint endpoint = new MockEndpoint();
  private final Map<String, MeshProcess> hosts = new LinkedHashMap<>();

  @Test
  void eachChangeIsPostedOnceAcrossAFailover() throws IOException {
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    String jar = UserJar.pack(classes, folder.resolve("shop.jar")).toString();
    List<String> launcher =
        List.of("env", "MESH_HOST_WEBHOOK=" + endpoint.url(), LocalCluster.LAUNCHER);
    for (String name : List.of("alpha", "beta", "gamma")) {
      hosts.put(name, cluster.start(launcher, name, "mesh.host.archive-idle=0").awaitUp());
    }
    ClientNode client = cluster.join();
    String controller;
    try {
      Mesh mesh = Mesh.create(client.vertx());
      RealCluster.eventually(() -> assertThat(RealCluster.await(mesh.hostList())).hasSize(3));
      deploy(0, jar, "good");
      awaitEvents("service", "shop", "deployed");
      assertThat(procEnvironments())
          .isNotEmpty()
          .noneMatch(text -> text.contains(MockEndpoint.SECRET));

      deploy(1, jar, "bad");
      awaitEvents("service", "shop", "deployed", "rolled-back");
      assertThat(about("service", "shop").get(1).getString("text"))
          .contains("from version 2", "no database, ＠channel");
      controller = hostOfController(mesh);
    } finally {
      RealCluster.await(client.close());
    }

    cluster.kill(hosts.get(controller));
    awaitEvents("host", controller, "host-lost");
    deploy(0, jar, "better");
    awaitEvents("service", "shop", "deployed", "rolled-back", "deployed");
    awaitEvents("host", controller, "host-lost");
    assertThat(hosts.values())
        .noneMatch(host -> (host.answers() + host.remarks()).contains(MockEndpoint.SECRET));
  }

  private void deploy(int exitCode, String jar, String version) {
    cluster.mesh(
        exitCode,
        "deploy",
        jar,
        "--verticle=com.acme.Shop",
        "--clustered",
        "--env=VERSION=" + version,
        "--min-healthy=0s",
        "--start-timeout=100s");
  }

  private static String hostOfController(Mesh mesh) {
    String node =
        RealCluster.await(mesh.list()).stream()
            .filter(listed -> listed.name().equals("shop-procs"))
            .findFirst()
            .orElseThrow()
            .node();
    return RealCluster.await(mesh.hostList()).stream()
        .filter(host -> host.node().equals(node))
        .map(HostRecord::name)
        .findFirst()
        .orElseThrow();
  }

  /** They include the settings of each proc. */
  private List<String> procEnvironments() throws IOException {
    List<String> environments = new ArrayList<>();
    for (ProcessHandle proc :
        hosts.values().stream()
            .flatMap(host -> host.handle().descendants())
            .filter(child -> child.info().command().orElse("").endsWith("/java"))
            .toList()) {
      environments.add(
          Files.readString(Path.of("/proc/" + proc.pid(), "environ"), StandardCharsets.ISO_8859_1));
    }
    return environments;
  }

  private List<JsonObject> about(String field, String name) {
    return endpoint.messages().stream()
        .filter(message -> name.equals(message.getString(field)))
        .toList();
  }

  private void awaitEvents(String field, String name, String... events) {
    RealCluster.eventually(
        () ->
            assertThat(about(field, name))
                .map(message -> message.getString("event"))
                .containsExactly(events));
  }
}
