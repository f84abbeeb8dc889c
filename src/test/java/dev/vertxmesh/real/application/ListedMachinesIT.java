package dev.vertxmesh.real.application;

import static dev.vertxmesh.arbiter.ControlPlane.PODS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.real.Lan;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import ledger.Entry.Kind;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** A new cluster waits for each listed JVM that could run, and for nothing else. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class ListedMachinesIT {

  private static final String WAITING = "waiting for the listed nodes ";

  private final Map<String, List<String>> names = new ConcurrentHashMap<>();
  @AutoClose private Fleet fleet;
  private NameServer server;
  private Lan.Machine first;
  private Lan.Machine second;

  @BeforeEach
  void createFleet() throws IOException {
    fleet = new Fleet("listed-machines", 3, 2).withQuorumTimeout(Duration.ofSeconds(8));
    fleet.withNameServer().property("sun.net.inetaddr.ttl", 1);
    server = new NameServer(fleet.here(), (client, name) -> names.getOrDefault(name, List.of()));
    first = fleet.nextMachine();
    second = fleet.nextMachine();
  }

  @AfterEach
  void stopServer() {
    server.close();
  }

  private void assertWaits(Node node, String text) {
    fleet.await(() -> assertThat(node.output()).contains(WAITING, text));
    assertThat(fleet.audit.since(0, "billing", Kind.STARTED)).isEmpty();
  }

  private void settle() {
    fleet.load();
    fleet.awaitSettled();
    fleet.audit.assertNeverTwo();
  }

  /** The two also start apart, so that they learn of each other's addresses in a merge. */
  @Test
  void nameOfAMachineAlsoHasTheAddressOfDocker() throws IOException {
    second.addDockerBridge();
    names.put("one.test", List.of(first.address()));
    names.put("two.test", List.of("172.17.0.1", second.address()));
    fleet.withKeys().set("members", "one.test:5701,two.test:5701");
    first.block(second.address(), "reject with tcp reset");

    Node one = fleet.launch("a", first);
    Node other = fleet.launch("b", second);
    assertWaits(one, second.address());
    assertWaits(other, first.address());
    first.unblock();

    settle();
  }

  @Test
  void serviceHasAddressesOfBothVersions() {
    names.put("shop.test", List.of(first.address(), second.address(), "fd00::1", "fd00::2"));
    fleet.inPods().set("discovery", "kubernetes");
    fleet.property("hazelcast.kubernetes.service-dns", "shop.test");

    assertWaits(fleet.launch("a", first), second.address());
    fleet.launch("b", second);

    settle();
  }

  @Test
  void membersWithPublicAddressesAreListedByTheirPrivateOnes() {
    fleet.set("members", first.address() + ":5701," + second.address() + ":5701");

    fleet.property("hazelcast.local.publicAddress", first.addAddress() + ":5701");
    Node one = fleet.launch("a", first);
    fleet.property("hazelcast.local.publicAddress", second.addAddress() + ":5701");
    fleet.launch("b", second);

    settle();
    assertThat(one.output()).doesNotContain("is not on Hazelcast's list");
  }

  @Test
  void firstPodOfAStatefulSetNamesItsPolicy() throws IOException {
    names.put("shop-0.shop.test", List.of(first.address()));
    fleet.inPods().withKeys().set("members", "shop-0.shop.test:5701,shop-1.shop.test:5701");

    assertWaits(fleet.launch("a", first), "podManagementPolicy: Parallel");
  }

  @Test
  void firstJvmWithAnArbiterWaitsForTheVoterThatItCannotReach() {
    fleet.launch("old", first);
    settle();
    second.block(first.address(), "reject with tcp reset");

    Node added = fleet.withArbiter().launch("new", second);
    fleet.await(() -> assertThat(added.output()).contains(WAITING + first.address()));
    // A new record alone holds a JVM back for little more than one timeout.
    Awaitility.await()
        .during(Duration.ofSeconds(12))
        .atMost(Duration.ofMinutes(1))
        .until(() -> fleet.audit.since(0, added, "billing", Kind.STARTED).isEmpty());
    second.unblock();

    settle();
  }

  @Test
  void podsCountUntilTheyHaveTerminatedOrAreDeleted() throws IOException, GeneralSecurityException {
    Vertx proxy = Vertx.vertx();
    try (ControlPlane plane = ControlPlane.start(fleet.directory, FreePorts::one, fleet.here())) {
      useApi(plane, proxy);
      addPod(plane, "a", first);
      addPod(plane, "b", second);
      Lan.Machine third = fleet.nextMachine();
      addPod(plane, "evicted", third);
      Node older = fleet.launch("a", first);
      fleet.launch("b", second);
      assertWaits(older, WAITING + third.address());

      setStatus(plane, "evicted", JsonObject.of("phase", "Failed", "reason", "Evicted"));
      settle();

      // Of two voters, the older one has the casting vote.
      fleet.kill(older);
      plane.delete(PODS + "/a");
      settle();
    } finally {
      proxy.close().await();
    }
  }

  private void useApi(ControlPlane plane, Vertx proxy) throws IOException {
    NetClient client = proxy.createNetClient();
    int port =
        proxy
            .createNetServer()
            .connectHandler(
                pod -> {
                  pod.pause();
                  client
                      .connect(plane.port(), "127.0.0.1")
                      .onSuccess(api -> pod.pipeTo(api))
                      .onSuccess(api -> api.pipeTo(pod));
                })
            .listen(0, fleet.here())
            .await()
            .actualPort();
    plane.createAccount("shop", List.of("get"), List.of("list", "get"));
    Path account = Path.of(plane.environmentOfAccount("shop").get("SERVICE_ACCOUNT"));
    String prefix = "hazelcast.kubernetes.";
    fleet
        .set("discovery", "kubernetes")
        .property(prefix + "kubernetes-master", "https://" + fleet.here() + ":" + port)
        .property(prefix + "namespace", ControlPlane.NAMESPACE)
        .property(prefix + "api-token", Files.readString(account.resolve("token")))
        .property(prefix + "ca-certificate", Files.readString(account.resolve("ca.crt")))
        .property(prefix + "expose-externally", false)
        .property(prefix + "pod-label-name", "app,tier")
        .property(prefix + "pod-label-value", "shop,web");
    plane.createPod("stranger", "shop", "other");
    setStatus(plane, "stranger", JsonObject.of("phase", "Running", "podIP", fleet.here()));
  }

  private static void addPod(ControlPlane plane, String name, Lan.Machine machine) {
    plane.createPod(name, "shop", "shop");
    JsonObject labels = JsonObject.of("labels", JsonObject.of("app", "shop", "tier", "web"));
    plane.send("PATCH", PODS + "/" + name, JsonObject.of("metadata", labels));
    setStatus(plane, name, JsonObject.of("phase", "Running", "podIP", machine.address()));
  }

  private static void setStatus(ControlPlane plane, String pod, JsonObject status) {
    plane.send("PATCH", PODS + "/" + pod + "/status", JsonObject.of("status", status));
  }
}
