package dev.vertxmesh.settings;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsSourcesTest {
  @TempDir Path directory;

  @Test
  void everySettingHasAVariableThatSetsIt() {
    Map<Setting<?>, String> particular =
        Map.of(
            AdminSettings.URL,
            "http://x",
            MeshSettings.HOST_WEBHOOK,
            "http://x",
            MeshSettings.HOST_JDKS,
            "/opt",
            MeshSettings.HOST_JAR_LIMIT,
            "1MB");
    for (Setting<?> setting : MeshSettings.all()) {
      String some = particular.getOrDefault(setting, "x");
      Settings settings =
          Settings.of(
              SettingsLayer.environment(
                  Map.of(
                      setting.environmentName(),
                      setting.defaultText().isEmpty() ? some : setting.defaultText())));
      assertThat(settings.source(setting)).isEqualTo("environment " + setting.environmentName());
      assertThat(settings.explicit()).containsOnlyKeys(setting.name());
      assertThat(settings.warnings()).isEmpty();
    }
  }

  @Test
  void aVariableIsUpperCaseWithUnderscores() {
    assertThat(MeshSettings.SUPERVISION_POLL_FREQUENCY.environmentName())
        .isEqualTo("MESH_SUPERVISION_POLL_FREQUENCY");
  }

  @ParameterizedTest
  @CsvSource({
    "MESH_SERVICE_HOST,MESH_",
    "MESH_CLUSTER_SERVICE_PORT,MESH_",
    "MESH_ORPHAN_TIMOUT,MESH_ORPHAN_TIMEOUT",
    "MESH_SUPERVISION_POLL_FREQUENCE,MESH_SUPERVISION_POLL_FREQUENCY",
    "MESH_HOST_CLASSPATH_,MESH_HOST_CLASSPATH_<entry>",
    "MESH_host_name,MESH_HOST_NAME"
  })
  @DisplayName("an unknown variable is a warning that names the nearest known one")
  void unknownVariable(String variable, String nearest) {
    Settings settings = Settings.of(SettingsLayer.environment(Map.of(variable, "10.0.0.1")));
    assertThat(settings.explicit()).isEmpty();
    assertThat(settings.warnings())
        .singleElement()
        .asString()
        .startsWith("Environment variable " + variable + " matches no setting; ignored.")
        .contains("The nearest known one is " + nearest);
  }

  @ParameterizedTest
  @CsvSource({"MESH_CLUSTER_MEMBER,mesh.cluster.members", "MESH_CLUSTER_KEY,mesh.cluster.keys"})
  void misspeltVariableOfTheClusterIsAnError(String variable, String meant) {
    assertThatThrownBy(() -> Settings.of(SettingsLayer.environment(Map.of(variable, "10.0.0.1"))))
        .hasMessageContainingAll(variable, "The nearest known one is " + meant);
  }

  @Test
  @DisplayName(
      "the variable that Kubernetes sets for a service named mesh-cluster causes a warning, and is"
          + " not read as the port")
  void serviceAddress() {
    Settings settings =
        Settings.of(SettingsLayer.environment(Map.of("MESH_CLUSTER_PORT", "tcp://10.0.0.1:5701")));
    assertThat(settings.get(MeshSettings.CLUSTER_PORT)).isZero();
    assertThat(settings.warnings())
        .containsExactly(
            "Environment variable MESH_CLUSTER_PORT = \"tcp://10.0.0.1:5701\" is the address of a"
                + " service, not a setting; ignored.");
  }

  @Test
  void aBadValueInTheEnvironmentNamesItsVariable() {
    SettingsLayer layer = SettingsLayer.environment(Map.of("MESH_CLUSTER_PORT", "70000"));
    assertThatThrownBy(() -> Settings.of(layer))
        .hasMessageContaining("mesh.cluster.port = \"70000\" (environment MESH_CLUSTER_PORT)")
        .hasMessageContaining("above 65535");
  }

  @Test
  void unrelatedVariablesAreIgnored() {
    SettingsLayer layer = SettingsLayer.environment(Map.of("PATH", "/bin", "MESHED_X", "1"));
    assertThat(Settings.of(layer).warnings()).isEmpty();
  }

  @Test
  void aFileIsPropertiesTextInUtf8() throws IOException {
    Path file = directory.resolve("mesh.properties");
    Files.writeString(file, "# hosts\nmesh.host.name = Zürich\nmesh.host.max-procs: 8\n");
    Settings settings = Settings.of(SettingsLayer.file(file));
    assertThat(settings.get(MeshSettings.HOST_NAME)).isEqualTo("Zürich");
    assertThat(settings.get(MeshSettings.HOST_MAX_PROCS)).isEqualTo(8);
    assertThat(settings.source(MeshSettings.HOST_NAME)).isEqualTo("file " + file);
  }

  @Test
  void aMissingFileIsNamed() {
    Path file = directory.resolve("none.properties");
    assertThatThrownBy(() -> SettingsLayer.file(file))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("Configuration file " + file + ": there is no such file.");
  }

  @Test
  void aFileThatIsNotUtf8IsNamed() throws IOException {
    Path file = directory.resolve("latin.properties");
    Files.write(file, "mesh.host.name=Zürich".getBytes(StandardCharsets.ISO_8859_1));
    assertThatThrownBy(() -> SettingsLayer.file(file))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("Configuration file " + file + ": it is not UTF-8 text; save it as UTF-8.");
  }

  @Test
  void aDirectoryIsRefusedAsASettingsFile() {
    assertThatThrownBy(() -> SettingsLayer.file(directory))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Configuration file " + directory);
  }

  @Test
  void aMalformedEscapeIsNamed() {
    StringReader text = new StringReader("mesh.host.name=\\u00zz");
    assertThatThrownBy(() -> SettingsLayer.file("bad.properties", text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("Configuration file bad.properties: Malformed \\uxxxx encoding..");
  }

  @Test
  void aKeyGivenTwiceIsNamedWithBothValues() {
    StringReader text = new StringReader("mesh.host.max-procs=8\nmesh.host.max-procs=9");
    assertThatThrownBy(() -> SettingsLayer.file("f", text))
        .hasMessage(
            "Configuration file f: mesh.host.max-procs is given twice, as \"8\" and as \"9\";"
                + " remove one.");
  }

  @Test
  @DisplayName("a secret that is given twice, or stands where a name is expected, is not shown")
  void secretsAreNotShown() {
    for (String text :
        List.of(
            "mesh.admin.token=8d1f0c2a9b7e4c55\nmesh.admin.token=8d1f0c2a9b7e4c55",
            "mesh.admin.tokn=8d1f0c2a9b7e4c55\nmesh.admin.tokn=8d1f0c2a9b7e4c55",
            "mesh.admin.token=\n8d1f0c2a9b7e4c55",
            "8d1f0c2a9b7e4c55\n8d1f0c2a9b7e4c55",
            "mesh.host.jvm-options.a=-Dx=\"a 8d1f0c2a9b7e4c55\"")) {
      assertThatThrownBy(() -> Settings.of(SettingsLayer.file("f", new StringReader(text))))
          .isInstanceOf(IllegalArgumentException.class)
          .message()
          .doesNotContain("8d1f0c2a9b7e4c55");
    }
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE", "UTF-16BE"})
  @DisplayName("a byte order mark is not part of the first name")
  void byteOrderMark(String charset) throws IOException {
    String text = "\ufeffmesh.host.name=alpha\r\nmesh.cluster.name=\u5317\r\n";
    Path file = Files.write(directory.resolve("f"), text.getBytes(Charset.forName(charset)));
    Settings settings = Settings.of(SettingsLayer.file(file));
    assertThat(settings.get(MeshSettings.HOST_NAME)).isEqualTo("alpha");
    assertThat(settings.get(MeshSettings.CLUSTER_NAME)).isEqualTo("\u5317");
  }

  @ParameterizedTest
  @CsvSource({
    "'mesh:\n  host:\n    name: alpha',YAML",
    "'# ours\nhazelcast:\n  cluster-name: a\n  network:\n    port: 1\n    port: 2',YAML",
    "'---\nmesh.host.name: alpha',YAML",
    "'{\"mesh.host.name\": \"alpha\"}',JSON",
    "'<?xml version=\"1.0\"?>\n<hazelcast/>',XML",
    "'[mesh]\nhost.name = \"alpha\"',INI or TOML"
  })
  @DisplayName("a file in another format is identified, with the expected syntax")
  void otherFormats(String text, String format) {
    assertThatThrownBy(() -> SettingsLayer.file("f", new StringReader(text)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(
            "Configuration file f: this is %s; settings are .properties", format)
        .message()
        .contains("mesh.cluster.name=production")
        .matches(said -> said.contains("mesh.cluster.config") == text.contains("hazelcast"));
  }

  @Test
  @DisplayName(
      "surrounding quotes, whitespace and comments are stripped from values that cannot contain"
          + " them")
  void quotesAndComments() {
    String text =
        """
        mesh.hang-timeout = "3s"
        mesh.host.max-procs = 8   # small machine
        mesh.admin.enabled = 'no' # for now
        mesh.host.name = \u201calpha\u201d
        mesh.message.limit = 8MB\u00a0
        mesh.cluster.members = "10.0.0.1:5701, 10.0.0.2"
        mesh.host.jvm-options.open = "--add-opens java.base/java.io=ALL-UNNAMED -Xmx64m"
        """;
    Settings settings = Settings.of(SettingsLayer.file("f", new StringReader(text)));
    assertThat(settings.get(MeshSettings.HANG_TIMEOUT)).hasSeconds(3);
    assertThat(settings.get(MeshSettings.HOST_MAX_PROCS)).isEqualTo(8);
    assertThat(settings.get(AdminSettings.ENABLED)).isFalse();
    assertThat(settings.get(MeshSettings.HOST_NAME)).isEqualTo("alpha");
    assertThat(settings.get(MeshSettings.MESSAGE_LIMIT)).isEqualTo(8 << 20);
    assertThat(settings.get(MeshSettings.CLUSTER_MEMBERS))
        .containsExactly("10.0.0.1:5701", "10.0.0.2");
    assertThat(settings.entries(MeshSettings.HOST_JVM_OPTIONS))
        .containsEntry("open", "--add-opens=java.base/java.io=ALL-UNNAMED -Xmx64m");
    assertThat(settings.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"'\"shop\"'", "shop   # the live one", "shop\u00a0"})
  @DisplayName("quotes and comment-like text in a name are kept, with a warning")
  void doubtfulNames(String name) {
    Settings settings =
        Settings.of(
            SettingsLayer.file("f", new StringReader("mesh.cluster.name=" + name)),
            SettingsLayer.environment(Map.of("MESH_ADMIN_TOKEN", "'a secret'")));
    assertThat(settings.get(MeshSettings.CLUSTER_NAME)).isEqualTo(name);
    assertThat(settings.warnings())
        .hasSize(2)
        .anyMatch(warning -> warning.matches("mesh.cluster.name \\(file f\\) .* mean shop, .*"))
        .noneMatch(warning -> warning.contains("secret"));
  }

  @Test
  @DisplayName("a leading ~ expands to the home directory, unless a file has that literal name")
  void home() throws IOException {
    String home = System.getProperty("user.home");
    for (String text : List.of("~/mesh", "${HOME}/mesh", "$HOME/mesh", "\"~/mesh\" # logs")) {
      Settings settings =
          Settings.of(SettingsLayer.commandLine(Map.of("mesh.host.directory", text)));
      assertThat(settings.get(MeshSettings.HOST_DIRECTORY)).isEqualTo(home + "/mesh");
    }
    String literal = Files.createDirectory(directory.resolve("a #b ${c}")).toString();
    Map<String, String> given =
        Map.of("mesh.host.directory", literal, "mesh.host.classpath.app", "~/lib/*:/x.jar");
    Settings settings = Settings.of(SettingsLayer.commandLine(given));
    assertThat(settings.get(MeshSettings.HOST_DIRECTORY)).isEqualTo(literal);
    assertThat(settings.entries(MeshSettings.HOST_CLASSPATH))
        .containsEntry("app", home + "/lib/*:/x.jar");
    SettingsLayer unknown =
        SettingsLayer.commandLine(Map.of("mesh.host.java", "${NO_SUCH_VARIABLE}/bin/java"));
    assertThatThrownBy(() -> Settings.of(unknown))
        .hasMessageContaining("the environment has no NO_SUCH_VARIABLE");
  }

  @Test
  @DisplayName("an empty variable, as compose files make them, sets nothing")
  void emptyVariable() {
    Settings settings =
        Settings.of(
            SettingsLayer.file("f", new StringReader("mesh.cluster.name=shop")),
            SettingsLayer.environment(
                Map.of("MESH_CLUSTER_NAME", "", "MESH_CLUSTER_PORT", " ", "MESH_NOTHING", "")));
    assertThat(settings.get(MeshSettings.CLUSTER_NAME)).isEqualTo("shop");
    assertThat(settings.warnings()).isEmpty();
  }

  @Test
  @DisplayName(
      "other software's mesh.* properties and MESH_* variables are ignored, but a"
          + " mistyped setting is an error")
  void namesOfOthers() {
    Properties properties = new Properties();
    properties.setProperty("mesh.home", "/opt/mesh");
    properties.setProperty("mesh.colour", "blue");
    Settings settings =
        Settings.of(
            SettingsLayer.systemProperties(properties),
            SettingsLayer.environment(Map.of("MESH_HOME", "/opt/mesh", "MESH_API_TOKEN", "x")));
    assertThat(settings.explicit()).isEmpty();
    assertThat(settings.warnings())
        .singleElement()
        .asString()
        .startsWith("System property mesh.colour matches no setting; ignored.");
    properties.setProperty("mesh.host.nmae", "alpha");
    assertThatThrownBy(() -> Settings.of(SettingsLayer.systemProperties(properties)))
        .hasMessageStartingWith("Unknown setting mesh.host.nmae")
        .hasMessageNotContaining("colour");
  }

  @Test
  @Timeout(5)
  @Tag("timed")
  @DisplayName("a file of nonsense is refused at once")
  void nonsenseInTime() throws IOException {
    nonsense();
  }

  @Test
  @DisplayName("a file of nonsense is refused with a short message")
  @Tag("slow")
  void nonsense() throws IOException {
    String many = IntStream.range(0, 10_000).mapToObj(i -> "k" + i + "=1\n").collect(joining());
    SettingsLayer unknown = SettingsLayer.file("f", new StringReader(many));
    assertThatThrownBy(() -> Settings.of(unknown))
        .message()
        .hasLineCount(21)
        .endsWith("Further problems are not shown.");
    SettingsLayer endless = SettingsLayer.file("f", new StringReader("mesh.x".repeat(170_000)));
    assertThatThrownBy(() -> Settings.of(endless)).message().hasSizeLessThan(500);
    Path large = Files.write(directory.resolve("f"), new byte[(1 << 20) + 1]);
    assertThatThrownBy(() -> SettingsLayer.file(large)).hasMessageContaining("more than 1048576");
  }
}
