package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.vertxmesh.protocol.service.OptionTable;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.Validator;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class ServiceFileTest {

  private static final Path SCHEMA = Path.of("docs", "mesh.schema.json");
  private static final String SHOP = "services:\n  shop:\n    jar: shop.jar\n";
  private static final String ALL =
      """
      version: 1
      cluster:
        api: https://prod.example:7080
        certificate: api.pem
        token-file: /run/token
      services:
        shop:
          jar: shop.jar # built by Maven
          main: com.acme.Main
          arguments: [--port, 8080]
          replicas: 3
          instances: 2
          conf: {port: 8080, debug: True, zip: 01234, name: "1"}
          env-file: production.env
          env:
            A: on
            B: no
            C: 010
            D: 1.10
            E: "null"
            EMPTY: ""
            FROM_SHELL:
            OVERRIDDEN: größer 🙂
            KEY: |
              one:\ttwo\s
          java: 25
          memory: 1g
          jvm-options: -Dregion=eu
          workdir: /srv
          health: /health
          metrics: http://localhost:9000/metrics
          before-update: [migrate]
          before-update-timeout: 10m
          update-order: stop-first
          start-timeout: 2m
          stop-timeout: 90s
          hang-timeout: 40s
          warm-up: 50s
          agent-mode: minimal
          min-healthy: 0s
          accept: GET /items/:id
          watch: 1m
        mail:
          jar: shop.jar
          runtime: clustered
          verticle: com.acme.Mail
          files: {conf/app.bin: shop.jar}
      """;

  @TempDir private Path folder;
  private Path file;

  @BeforeEach
  void writeFiles() throws IOException {
    file = folder.resolve("mesh.yaml");
    Files.writeString(folder.resolve("shop.jar"), "PK");
    Files.writeString(folder.resolve("production.env"), "URL=db\nOVERRIDDEN=old\n");
    Files.writeString(folder.resolve("empty.env"), "\n");
    Files.writeString(folder.resolve("broken.env"), "A=1\nhunter2\n");
  }

  private List<ServiceFile.Service> read(String text) throws IOException {
    Files.writeString(file, text);
    return read();
  }

  private List<ServiceFile.Service> read() {
    return new ServiceFile(
            file, name -> Optional.of("shell").filter(any -> name.equals("FROM_SHELL")))
        .services();
  }

  @Test
  void everyKeyReachesTheRequest() throws IOException {
    List<ServiceFile.Service> services = read(ALL);
    assertThat(ALL).contains(ServiceFile.SERVICE_KEYS.stream().map(key -> key + ":").toList());
    assertThat(services).extracting(ServiceFile.Service::name).containsExactly("shop", "mail");
    assertThat(services).extracting(ServiceFile.Service::hasRuntime).containsExactly(false, true);
    assertThat(services.get(0).jar()).isEqualTo(folder.resolve("shop.jar"));
    assertThat(new JsonObject(services.get(0).request().encode()))
        .isEqualTo(
            new JsonObject(
                """
                {"service": "shop", "replace": true, "runtime": "standalone", "main": "com.acme.Main",
                 "arguments": ["--port", "8080"], "replicas": 3, "instances": 2,
                 "config": {"port": 8080, "debug": true, "zip": "01234", "name": "1"},
                 "env": {"URL": "db", "A": "on", "B": "no", "C": "010", "D": "1.10", "E": "null",
                   "EMPTY": "", "FROM_SHELL": "shell", "OVERRIDDEN": "größer 🙂", "KEY": "one:\\ttwo \\n"},
                 "java": 25,
                 "memory": "1g", "jvm-options": ["-Dregion=eu"], "workdir": "/srv", "health": "/health",
                 "update-order": "stop-first", "start-timeout-ms": 120000, "stop-timeout-ms": 90000,
                 "metrics": "http://localhost:9000/metrics",
                 "before-update": ["migrate"], "before-update-timeout-ms": 600000,
                 "hang-timeout-ms": 40000, "warm-up-ms": 50000, "agent-mode": "minimal",
                 "min-healthy-ms": 0, "accept": ["GET /items/:id"], "watch-ms": 60000}
                """));
    assertThat(services.get(1).request().getString("runtime")).isEqualTo("clustered");
    assertThat(services.get(1).request().getJsonObject("files"))
        .isEqualTo(JsonObject.of("conf/app.bin", "UEs="));
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,''", "UTF-8,\ufeff", "UTF-16LE,\ufeff", "UTF-16BE,''"})
  void fileIsReadRegardlessOfItsEncoding(String charset, String mark) throws IOException {
    List<ServiceFile.Service> plain = read(ALL);
    Files.write(file, (mark + ALL.replace("\n", "\r\n")).getBytes(Charset.forName(charset)));
    assertThat(read()).isEqualTo(plain);
  }

  @Test
  void noBreakSpacesAndTabsAroundValuesAreSpaces() throws IOException {
    String text = SHOP + "    replicas: 2 # two\n    env:\n      - A=1\n";
    assertThat(read(text.replace(' ', '\u00a0'))).isEqualTo(read(text));
    assertThat(read(text.replace(": ", ":\t").replace("\n", "\t\n"))).isEqualTo(read(text));
    assertThat(read(SHOP + "    env: {A: \"a\u00a0#b\"}").get(0).request().getJsonObject("env"))
        .isEqualTo(JsonObject.of("A", "a\u00a0#b"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "~", "NULL"})
  void nullCountsAsAbsent(String word) throws IOException {
    for (String key :
        List.of(
            "before-update:",
            "arguments:",
            "env-file:",
            "conf:",
            "env:",
            "env:\n      FROM_SHELL:")) {
      assertThat(read(SHOP + "    " + key + " " + word)).isEqualTo(read(SHOP + "    " + key));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "${A}",
        "\"${A}\"",
        "'${A:-hunter2}'",
        "${A-hunter2}",
        "jdbc://${DB_HOST:db}/${DB_NAME}",
        "${jwt_secret}",
        "$A",
        "$S3_KEY",
        "$HOME/hunter2",
        "pg://shop:$DB_PASSWORD@hunter2",
        "${{ secrets.A }}"
      })
  void aReferenceToAVariableIsRefusedUnlessItIsEscaped(String typed) throws IOException {
    assertThatThrownBy(() -> read(SHOP + "    env:\n      A: " + typed))
        .hasMessageContainingAll("line 5: ", "'A:' without a value", "$$")
        .hasMessageNotContaining("hunter2");
    assertThat(
            read(SHOP + "    env:\n      A: " + typed.replace("$", "$$"))
                .get(0)
                .request()
                .getJsonObject("env"))
        .isEqualTo(JsonObject.of("A", typed.replaceAll("['\"]", "")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"$2a$10$N9QO/8u", "pa$$WORD", "5$", "^a$", "${server.port}", "$Secret"})
  void otherDollarSignsArePassedOn(String text) throws IOException {
    assertThat(read(SHOP + "    env:\n      A: " + text).get(0).request().getJsonObject("env"))
        .isEqualTo(JsonObject.of("A", text));
  }

  @Test
  void anEnvFilePassesAReferenceOnlyIfItIsMarkedAsText() throws IOException {
    Path env = Files.writeString(folder.resolve("a.env"), "A='${A}'\nB=\"\\${B}\"\n");
    assertThat(read(SHOP + "    env-file: a.env").get(0).request().getJsonObject("env"))
        .isEqualTo(JsonObject.of("A", "${A}", "B", "${B}"));
    for (String line : List.of("A=${A}", "A=\"${A}\"")) {
      Files.writeString(env, "# secrets\n" + line);
      assertThatThrownBy(this::read).hasMessageContainingAll("a.env: line 2: ", "single quotes");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{A: }", "{A: null}", "[A]"})
  void aVariableThatTheShellLeavesEmptyIsRefused(String env) throws IOException {
    Files.writeString(file, SHOP + "    env: " + env);
    assertThatThrownBy(() -> new ServiceFile(file, name -> Optional.of("")).services())
        .hasMessageContainingAll("line 4: A has no value, and is empty", "write \"\"");
  }

  @Test
  void jarNameMayContainAWildcardOrAVariableWithADefault() throws IOException {
    Path jar = Files.createFile(folder.resolve("shop-1.0.jar"));
    Files.createFile(folder.resolve("shop-1.0-sources.jar"));
    String wildcard = SHOP.replace("shop.jar", "shop-*.jar");

    assertThat(read(wildcard).get(0).jar()).isEqualTo(jar);
    assertThat(read(wildcard.replace("*", "${NO_SUCH_VERSION:-1.0}")).get(0).jar()).isEqualTo(jar);

    Files.createFile(folder.resolve("shop-1.1.jar"));
    assertThatThrownBy(() -> read(wildcard)).hasMessageContaining("shop-1.0.jar and shop-1.1.jar");
  }

  @Test
  void servicesShareKeysThroughAnchors() throws IOException {
    String text =
        "x-base: &base {replicas: 2, memory: 64m}\n" + SHOP + "    <<: *base\n    memory: 1g\n";
    assertThat(read(text)).isEqualTo(read(SHOP + "    replicas: 2\n    memory: 1g\n"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          replica: 3                  | Did you mean 'replicas'?
          env_file: a                 | Did you mean 'env-file'?
          healthcheck: /health        | Did you mean 'health'?
          standalone: true            | Did you mean 'runtime'?
          token: hunter2              | does not belong in this file
          image: shop                 | it takes jar, env-file, runtime
          ports: ["80:80"]            | opens its ports itself
          command: serve              | as 'arguments'
          restart: always             | always restarted
          deploy: {replicas: 2}       | directly below the service
          jvm-options: [-Xms1g -Xmx1g]| give each separately
          replicas: many              | takes a whole number
          replicas: -1                | 'replicas' is -1
          health:                     | takes one value
          health: ready               | give an HTTP path
          health: “/health”           | typographic quotes
          start-timeout: 30           | the number has no unit
          stop-timeout: 2h            | 'stop-timeout' is 2h
          runtime: docker             | standalone
          verticle: com.acme.Shop     | needs 'runtime: clustered'
          arguments: serve --fast     | one item for each word
          jar: other.jar              | line 3 has the same key
          env-file: missing.env       | missing.env: there is no such file
          env-file: broken.env        | broken.env: line 2: expected NAME=value
          env-file: empty.env         | empty.env: it is empty
          env: A=hunter2              | NAME: value
          env: {A=hunter2}            | invalid name
          env: {UNSET: }              | not set in this shell
          env: {A: null}              | not set in this shell
          env: {JAVA_OPTS: -Dhunter2} | give its options as jvm-options
          env: {A: *hunter2}          | no anchor has that name
          env: {A: !hunter2 x}        | tags are not supported
          env: {A: {hunter2}}         | put it in quotes
          env: {A: "hunter2}          | quote is not closed
          env: {A: hunter2\u00a0x}    | no-break space
          env: [A=hunter2             | is not closed
          main: hunter2: x            | not valid YAML
          main: hunter2\u0007x        | control character
          """)
  void anErrorNamesItsLineAndNoSecret(String line, String problem) {
    assertThatThrownBy(() -> read(SHOP + "    " + line + "\n"))
        .hasMessageStartingWith(file + ", line 4: ")
        .hasMessageContaining(problem)
        .satisfies(error -> assertThat(Throwables.getStackTrace(error)).doesNotContain("hunter2"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                    | line 1: expected 'services:'
          version: 2;later: x                   | has version 2, and this mesh command reads version 1
          version: "3"                          | remove the line if it comes from a Compose file
          services:;  shop: {jar: no/a-*.jar}   | Build the application first
          service:;  shop: {}                   | Did you mean 'services'?
          services:                             | 'services' is empty
          cluster: {api: http://a:b@c};services:| line 1: 'api' takes a URL without a user
          services:;  - shop                    | takes a mapping from service names
          services:;  shop:;  jar: shop.jar     | line 2: service shop needs a 'jar'
          services:;  a/b: {jar: shop.jar}      | line 2: service name
          services:;  shop: {jar: none.jar}     | Build the application first
          services:;\tshop:                     | line 2: it is indented with a tab
          services: {};replicas: 2              | line 2: 'replicas' is not a key of the file: indent it
          services: {};---;services: {}         | line 3: a second document
          """)
  void invalidStructureIsExplained(String text, String problem) {
    assertThatThrownBy(() -> read(text.replace(';', '\n'))).hasMessageContaining(problem);
  }

  private String address(ClusterAddress options, Map<String, String> shell) {
    return options
        .resolve(name -> Optional.ofNullable(shell.get(name)), () -> ServiceFile.clusterOf(file))
        .options()
        .replace(folder + "/", "");
  }

  @Test
  void optionsOverrideTheEnvironmentWhichOverridesTheFile() throws IOException {
    assertThat(address(ClusterAddress.NONE, Map.of())).isEmpty();
    Files.writeString(file, ALL);
    String written = " --api https://prod.example:7080 --certificate api.pem";
    assertThat(address(ClusterAddress.NONE, Map.of()))
        .isEqualTo(written + " --token-file /run/token");
    assertThat(address(ClusterAddress.NONE, Map.of("MESH_API_TOKEN", "hunter2")))
        .isEqualTo(written);
    Map<String, String> staging = Map.of("MESH_API_URL", "https://staging.example");
    assertThat(address(ClusterAddress.NONE, staging))
        .as("the file's token is for its own cluster")
        .isEqualTo(" --api https://staging.example");
    assertThat(
            address(
                new ClusterAddress(
                    Optional.of("local"), Optional.empty(), Optional.empty(), Optional.empty()),
                staging))
        .isEqualTo(" --cluster local");
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "~", ""})
  void aClusterKeyWithoutAValueCountsAsAbsent(String word) throws IOException {
    String cluster =
        "cluster:\n  api: https://prod.example\n  token-file: %s\n  certificate: %<s\n";
    Files.writeString(file, cluster.formatted(word) + SHOP);
    assertThat(address(ClusterAddress.NONE, Map.of())).isEqualTo(" --api https://prod.example");
  }

  @Test
  void clusterLookupIgnoresAnInvalidFileWithoutAClusterKey() throws IOException {
    Files.writeString(file, "services: [not, even, valid");
    assertThat(ServiceFile.clusterOf(file)).isEqualTo(ClusterAddress.NONE);
  }

  @Test
  void aPastedMarkdownFenceIsReported() {
    assertThatThrownBy(() -> read("```yaml\n" + SHOP + "```\n")).hasMessageContaining("Markdown");
  }

  @Test
  void sizeDepthAndAliasesAreLimited() {
    assertThatThrownBy(() -> read("#".repeat(ServiceFile.MAX_BYTES + 1)))
        .hasMessageContaining("more than 1048576 bytes");
    assertThatThrownBy(() -> read("x-a: " + "[".repeat(100_000)))
        .hasMessageContaining("nest more than");
    StringBuilder laughs = new StringBuilder("x-0: &a0 [a, a]\n");
    for (int level = 1; level < 25; level++) {
      laughs.append("x-%s: &a%<s [*a%s, *a%<s]\n".formatted(level, level - 1));
    }
    assertThatThrownBy(() -> read(laughs + SHOP)).hasMessageContaining("each use of an alias");
  }

  @Test
  void theSchemaHasTheKeysOfTheParser() throws IOException {
    JsonObject schema = new JsonObject(Files.readString(SCHEMA));
    assertThat(schema.getJsonObject("properties").fieldNames())
        .containsExactlyElementsOf(ServiceFile.KEYS);
    assertThat(
            schema
                .getJsonObject("definitions")
                .getJsonObject("service")
                .getJsonObject("properties")
                .fieldNames())
        .containsExactlyElementsOf(ServiceFile.SERVICE_KEYS);
    assertThat(
            schema
                .getJsonObject("properties")
                .getJsonObject("cluster")
                .getJsonObject("properties")
                .fieldNames())
        .containsExactlyElementsOf(ServiceFile.CLUSTER_KEYS);
    Validator validator =
        Validator.create(
            JsonSchema.of(schema),
            new JsonSchemaOptions().setDraft(Draft.DRAFT7).setBaseUri("app://mesh"));
    Map<String, Boolean> valid =
        Map.of(ALL, true, SHOP + "    replica: 1", false, SHOP + "    replicas: x", false);
    for (Map.Entry<String, Boolean> example : valid.entrySet()) {
      JsonObject json = new JsonObject(new YAMLMapper().readTree(example.getKey()).toString());
      assertThat(validator.validate(json).getValid())
          .as(example.getKey())
          .isEqualTo(example.getValue());
    }
  }

  @Test
  void theFileHasEveryOptionOfTheCommand() {
    List<String> expected =
        new ArrayList<>(
            List.of(
                "--name",
                "--env-file",
                "--unset-env",
                "--file",
                "--dry-run",
                "--json",
                "--cluster",
                "--api",
                "--certificate",
                "--token-file"));
    OptionTable.all().stream()
        .flatMap(option -> option.flags().stream())
        .filter(option -> option.matches("--.+"))
        .forEach(expected::add);
    assertThat(new CommandLine(new DeployCommand()).getCommandSpec().options())
        .extracting(OptionSpec::longestName)
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  @DisplayName(
      "entries of 'files' keep a relative path, but only the file name of an absolute path")
  void aListedFileKeepsOnlyARelativePath() throws IOException {
    Files.writeString(Files.createDirectory(folder.resolve("conf")).resolve("a.json"), "{}");
    String files = "    files: [./conf/a.json, " + folder.resolve("shop.jar") + "]";
    assertThat(read(SHOP + files).get(0).request().getJsonObject("files"))
        .isEqualTo(JsonObject.of("conf/a.json", "e30=", "shop.jar", "UEs="));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          files: missing.yaml | is not a readable file
          files: . | is a directory
          files: [shop.jar, ./shop.jar] | two files are called shop.jar
          files: {../a: shop.jar} | within the working directory
          files: {/etc/a: shop.jar} | within the working directory
          files: {a: shop.jar, a/b: shop.jar} | both as a file and as a directory
          files: large | 256 KiB
          <<: {files: shop.jar, workdir: /srv} | exclude each other
          java: 11 | 17
          """)
  void invalidFilesAndJavaVersionsAreRefusedWithTheirLine(String line, String problem)
      throws IOException {
    Files.write(folder.resolve("large"), new byte[300_000]);
    assertThatThrownBy(() -> read(SHOP + "    " + line)).hasMessageContainingAll("line 4", problem);
  }

  @Test
  void minHealthyNoneIsTheDefaultAndDoesNotTurnTheComparisonOff() throws IOException {
    assertThat(read(SHOP + "    min-healthy: none\n").get(0).request())
        .isEqualTo(read(SHOP).get(0).request());
  }
}
