package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.arbiter.MySql;
import dev.vertxmesh.availability.Postgres;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Three JVMs start at once, ten times, and find each other through each kind of arbiter. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class DiscoveryArbitersIT {

  private static final int STARTS = 10;

  @AutoClose private Site site;

  @BeforeEach
  void createSite() throws IOException {
    site = new Site("discovery", 3);
  }

  @Test
  void postgres() {
    try (Postgres postgres = Postgres.start()) {
      site.variables.put("DATABASE_URL", SeveralMachinesIT.url(site, postgres));
      startTogether();
    }
  }

  @Test
  void jdbcOnMySqlWithKeysInAVariable() throws IOException {
    try (MySql mysql = MySql.start(Files.createDirectory(site.directory.resolve("mysql")))) {
      String url = "jdbc:mysql://%s:%s/shop?user=shop&password=%s";
      int port = site.expose(mysql.options().getPort());
      site.variables.put(
          "DATABASE_URL", url.formatted(site.lan.here(), port, mysql.options().getPassword()));
      site.variables.remove("MESH_CLUSTER_KEYS");
      site.variables.put(
          "MESH_CLUSTER_ENCODED_KEYS",
          Base64.getEncoder().encodeToString(Files.readAllBytes(site.keys)));
      startTogether();
    }
  }

  @Test
  void kubernetes() throws IOException, GeneralSecurityException {
    try (ControlPlane plane = ControlPlane.start(site.directory, FreePorts::one, site.lan.here())) {
      plane.createAccount("shop", List.of("get", "create", "update"), List.of("get"));
      site.variables.putAll(plane.environmentOfAccount("shop"));
      site.variables.put("KUBERNETES_SERVICE_HOST", site.lan.here());
      site.variables.put("KUBERNETES_SERVICE_PORT", String.valueOf(site.expose(plane.port())));
      startTogether();
      assertThat(plane.get(ControlPlane.LEASES).encode()).contains("vertx-mesh-shop.addresses");
    }
  }

  private void startTogether() {
    for (int start = 0; start < STARTS; start++) {
      String prefix = "start" + start + "-";
      List<Node> nodes =
          IntStream.range(0, 3).mapToObj(index -> site.boot(prefix + index, index)).toList();
      site.awaitOneCluster(nodes);
      nodes.forEach(node -> assertThat(node.output()).doesNotContain("is merging", "cannot reach"));
      site.terminate(nodes);
      nodes.forEach(node -> assertThat(node.output()).doesNotContain("took longer than"));
    }
    site.audit.assertNeverTwo();
  }
}
