package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import com.hazelcast.config.EndpointConfig;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.MultiMapConfig;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperties;
import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterConfigFilesTest {

  private static Config load(Path file) {
    return HazelcastConfigs.load(new ClusterOptions().configFile(file));
  }

  @ParameterizedTest
  @ValueSource(strings = {"loopback.xml", "lan.xml", "kubernetes.xml"})
  @DisplayName("no file of cluster-config has an unsafe default")
  void noUnsafeDefaults(String name) {
    Config config = load(Path.of("cluster-config", name));

    assertThat(HazelcastConfigs.warnings(config)).isEmpty();
    assertThat(config.getClusterName()).startsWith("vertx-mesh");
    assertThat(config.getNetworkConfig().getJoin().isAutoDetectionEnabled()).isFalse();
    JavaSerializationFilterConfig filter =
        config.getSerializationConfig().getJavaSerializationFilterConfig();
    assertThat(filter.getWhitelist().isListed("io.vertx.core.json.JsonObject")).isTrue();
    assertThat(filter.getWhitelist().isListed("org.example.Gadget")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "9, 9"})
  @DisplayName("A file without a connect timeout gets one, and a file with one keeps it")
  void connectTimeout(int given, int effective, @TempDir Path directory) throws IOException {
    String xml =
        Files.readString(Path.of("cluster-config", "lan.xml"))
            .replace("<connect-timeout-seconds>2", "<connect-timeout-seconds>" + given);
    Config config = load(Files.writeString(directory.resolve("lan.xml"), xml));

    assertThat(config.getAdvancedNetworkConfig().getEndpointConfigs().values())
        .singleElement()
        .returns(effective, EndpointConfig::getSocketConnectTimeoutSeconds);
  }

  @Test
  @DisplayName(
      "The default cluster name includes the user name, which separates the users of a machine")
  void clusterNameOfTheUser() {
    assertThat(HazelcastConfigs.load(new ClusterOptions()).getClusterName())
        .isEqualTo("vertx-mesh-" + System.getProperty("user.name"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"loopback.xml", "lan.xml", "kubernetes.xml"})
  @DisplayName("Every file of cluster-config has the timings and the maps that the mesh needs")
  void timingsAndMaps(String name) {
    Config config = load(Path.of("cluster-config", name));
    HazelcastProperties properties = new HazelcastProperties(config);

    assertThat(properties.getInteger(ClusterProperty.HEARTBEAT_INTERVAL_SECONDS)).isEqualTo(1);
    assertThat(properties.getInteger(ClusterProperty.MAX_NO_HEARTBEAT_SECONDS)).isBetween(15, 20);
    assertThat(properties.getInteger(ClusterProperty.WAIT_SECONDS_BEFORE_JOIN)).isBetween(0, 1);
    assertThat(properties.getInteger(ClusterProperty.CONNECT_ALL_WAIT_SECONDS)).isZero();
    assertThat(properties.getInteger(ClusterProperty.MEMBER_LIST_PUBLISH_INTERVAL_SECONDS))
        .isEqualTo(10);
    Duration retries =
        Duration.ofMillis(properties.getInteger(ClusterProperty.INVOCATION_RETRY_PAUSE))
            .multipliedBy(properties.getInteger(ClusterProperty.INVOCATION_MAX_RETRY_COUNT));
    assertThat(retries).as("as long as by default").isEqualTo(Duration.ofSeconds(125));
    assertThat(properties.getInteger(ClusterProperty.MERGE_FIRST_RUN_DELAY_SECONDS))
        .isLessThanOrEqualTo(30);
    assertThat(properties.getInteger(ClusterProperty.TCP_JOIN_PORT_TRY_COUNT))
        .isGreaterThanOrEqualTo(20);
    assertThat(properties.getBoolean(ClusterProperty.METRICS_ENABLED)).isFalse();
    assertThat(config.findMapConfig("mesh.hosts").getBackupCount()).isEqualTo(1);
    assertThat(config.findMapConfig("mesh.epochs").getMergePolicyConfig().getPolicy())
        .isEqualTo("dev.vertxmesh.registry.HighestTermMergePolicy");
    assertThat(config.findMultiMapConfig("__vertx.subs").getValueCollectionType())
        .isEqualTo(MultiMapConfig.ValueCollectionType.SET);
  }

  @ParameterizedTest
  @CsvSource({"6s, 15, 6", "6500ms, 15, 7", "8s, 5, 5", "1s, 15, 5", "15s, 40, 40", "30s, 15, 15"})
  @DisplayName("A short quorum timeout shortens the heartbeat timeout of hosts and clients")
  void heartbeatTimeoutFollows(String timeout, int inFile, int effective, @TempDir Path directory) {
    Path file = RealCluster.quickConfiguration("lan.xml", inFile, directory);
    Settings settings =
        Settings.ofVerticle(
            Map.of("mesh.quorum.timeout", timeout, "mesh.cluster.config", file.toString()));

    assertThat(List.of(ClusterOptions.host(settings), ClusterOptions.client(settings)))
        .map(options -> new HazelcastProperties(HazelcastConfigs.load(options)))
        .map(properties -> properties.getInteger(ClusterProperty.MAX_NO_HEARTBEAT_SECONDS))
        .containsOnly(effective);
  }

  @Test
  @DisplayName("The jar carries the files, and loopback.xml is the default")
  void defaultIsLoopback() {
    Config config = HazelcastConfigs.load(new ClusterOptions());

    assertThat(config.getNetworkConfig().getInterfaces().getInterfaces())
        .containsExactly("127.0.0.1");
    assertThat(List.of("loopback.xml", "lan.xml", "kubernetes.xml"))
        .allSatisfy(
            name ->
                assertThat(getClass().getResource("/cluster-config/" + name))
                    .as("%s on the class path", name)
                    .isNotNull());
  }

  @Test
  @DisplayName("Each unsafe Hazelcast default causes a warning")
  void hazelcastDefaultsAreWarnedOf() {
    assertThat(String.join("\n", HazelcastConfigs.warnings(new Config())))
        .contains(
            "\"dev\"",
            "multicast",
            "phones home",
            "every interface",
            "waits 5 s before it joins (hazelcast.wait.seconds.before.join)",
            "for 1 s, and up to 120 s (hazelcast.connect.all.wait.seconds)",
            "may wait for 60 s (hazelcast.member.list.publish.interval.seconds)",
            "noticed only after 60 s (hazelcast.max.no.heartbeat.seconds)",
            "any class");
  }

  @ParameterizedTest
  @CsvSource({
    "::1,::1,false,true",
    "[::1],::1,false,true",
    "0:0:0:0:0:0:0:1,0:0:0:0:0:0:0:1,false,true",
    "fd00::7,fd00::7,false,false",
    "localhost,127.0.0.1,true,true",
    "10.0.*.*,10.0.*.*,true,false"
  })
  @DisplayName("A node listens on the intended address, including IPv6")
  void interfaces(String given, String address, boolean ipv4, boolean local) {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.cluster.interface", given)));
    Config config = HazelcastConfigs.load(ClusterOptions.host(settings));

    assertThat(config.getNetworkConfig().getInterfaces().getInterfaces()).containsExactly(address);
    assertThat(new HazelcastProperties(config).getBoolean(ClusterProperty.PREFER_IPv4_STACK))
        .isEqualTo(ipv4);
    assertThat(HazelcastConfigs.isLocal(config)).isEqualTo(local);
  }

  @Test
  @DisplayName("Members in the options replace the file's discovery method")
  void membersReplaceDiscovery() {
    JoinConfig join =
        HazelcastConfigs.load(
                new ClusterOptions()
                    .configFile(Path.of("cluster-config", "kubernetes.xml"))
                    .members(List.of("10.0.0.1:5701")))
            .getNetworkConfig()
            .getJoin();

    assertThat(join.getKubernetesConfig().isEnabled()).isFalse();
    assertThat(join.getTcpIpConfig().isEnabled()).isTrue();
    assertThat(join.getTcpIpConfig().getMembers()).containsExactly("10.0.0.1:5701");
  }

  @Test
  @DisplayName("A node on an ephemeral port still looks for members on the configured ports")
  void ephemeralPortKeepsMemberPorts() {
    Config config = HazelcastConfigs.load(new ClusterOptions().ephemeralPort());

    assertThat(config.getNetworkConfig().getJoin().getTcpIpConfig().getMembers())
        .hasSize(20)
        .startsWith("127.0.0.1:5701", "127.0.0.1:5702")
        .endsWith("127.0.0.1:5720");
  }

  @Test
  @DisplayName("A YAML file is read as well")
  void yaml(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("c.yaml"), "hazelcast:\n  cluster-name: mine\n");

    assertThat(load(file).getClusterName()).isEqualTo("mine");
  }

  @Test
  @DisplayName(
      "A configuration that is missing, broken or of another kind is named with its problem")
  void badFilesAreNamed(@TempDir Path folder) throws IOException {
    Path broken = Files.writeString(folder.resolve("broken.xml"), "<hazelcast><nonsense>");
    Path brokenYaml = Files.writeString(folder.resolve("broken.yaml"), "nonsense: 1");
    Path other = Files.writeString(folder.resolve("config.txt"), "");

    assertThatThrownBy(() -> load(folder.resolve("absent.xml")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("absent.xml", "no such file");
    assertThatThrownBy(() -> load(broken))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("broken.xml");
    assertThatThrownBy(() -> load(brokenYaml))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("broken.yaml");
    assertThatThrownBy(() -> load(other))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(".yaml");
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-8,\ufeff,UTF-8",
    "UTF-16LE,\ufeff,UTF-8",
    "UTF-16BE,\ufeff,UTF-16",
    "UTF-16LE,'',UTF-8",
    "ISO-8859-1,'',ISO-8859-1"
  })
  @DisplayName("A configuration file is read regardless of its encoding and name")
  void charsets(String charset, String mark, String declared, @TempDir Path folder)
      throws IOException {
    String xml =
        "<?xml version=\"1.0\" encoding=\"%s\"?>\r\n<hazelcast xmlns=\"http://www.hazelcast.com/schema/config\"><cluster-name>z\u00fcrich</cluster-name></hazelcast>";
    String yaml = "# our cluster\r\nhazelcast:\r\n  cluster-name: z\u00fcrich\r\n";
    String saved = mark + xml.formatted(declared);
    Path file = folder.resolve("cluster.yaml");
    Files.write(file, saved.getBytes(Charset.forName(charset)));
    assertThat(load(file).getClusterName()).isEqualTo("z\u00fcrich");
    if (!charset.startsWith("ISO")) {
      Files.write(file, (mark + yaml).getBytes(Charset.forName(charset)));
      assertThat(load(file).getClusterName()).isEqualTo("z\u00fcrich");
    }
  }

  @Test
  @DisplayName("No-break spaces pasted from a web page are read as spaces")
  void noBreakSpaces(@TempDir Path folder) throws IOException {
    String yaml = "hazelcast:\n\u00a0 cluster-name:\u00a0shop\n";
    assertThat(load(Files.writeString(folder.resolve("c.yaml"), yaml)).getClusterName())
        .isEqualTo("shop");
  }

  @ParameterizedTest
  @CsvSource({
    "'hazelcast:\n\tcluster-name: a',line 2: a tab",
    "'hazelcast:\n  cluster-name: a\n  cluster-name: b',line 3: found duplicate key cluster-name",
    "'hazelcast:\n  map:\n    a:\n      sise: 1\n      color: 2',hazelcast/map/a: extraneous key [sise]",
    "'hazelcast:\n  map:\n    a:\n      sise: 1\n      color: 2',hazelcast/map/a: extraneous key [color]",
    "'hazelcast:\n  network:\n    port:\n      port: x',hazelcast/network/port/port: expected type: Integer",
    "'hazelcast:\ncluster-name: a',Mis-indented hazelcast configuration property found: [cluster-name]",
    "'spec:\n  ports: []',a YAML configuration begins with hazelcast:",
    "'hazelcast:\n  group:\n    name: a',It is for Hazelcast 3",
    "'<hazelcast xmlns=\"http://www.hazelcast.com/schema/config\">\n<group><name>a</name></group></hazelcast>','line 2: ''group'' is not allowed here. It is'",
    "'<hazelcast xmlns=\"http://www.hazelcast.com/schema/config\">\n<group><name>a</name></group></hazelcast>',It is for Hazelcast 3",
    "'hazelcast-client:\n  cluster-name: a',it configures a Hazelcast client",
    "mesh.cluster.name=a,begins with hazelcast:",
    "' ',it is empty"
  })
  @DisplayName("A configuration file error includes the line or key")
  void problems(String text, String problem, @TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("c.yml"), text);
    assertThatThrownBy(() -> load(file))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("Cluster configuration " + file + ": ")
        .hasMessageContaining(problem)
        .message()
        .hasSizeLessThan(700);
  }

  @Test
  @DisplayName("A port out of range is refused with the number")
  void portOutOfRange() {
    assertThatThrownBy(() -> HazelcastConfigs.load(new ClusterOptions().port(70_000)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("70000");
  }
}
