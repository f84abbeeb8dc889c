package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.host.service.WorkingDirectories;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.JoinInfo;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LaunchPlannerTest {

  private static final SpawnProcs REQUEST =
      new SpawnProcs(
          "procs",
          7,
          "mesh.controller.procs",
          Duration.ofSeconds(60),
          Extent.of("procs", 4),
          Ranks.of(1, 3),
          2,
          List.of("app"),
          "big",
          Map.of("mesh.poison", "any-failure"),
          Optional.empty(),
          Optional.empty());

  @TempDir private static Path hostDirectory;

  @Test
  @DisplayName("Class path and flags: the host's own, then the named entries of its configuration")
  void commandLine() throws IOException {
    LaunchPlan plan = plans().get(0).launch();
    Path classes = hostDirectory.resolve("app/classes");
    Path library = hostDirectory.resolve("app/lib/library.jar");

    assertThat(plan.name()).isEqualTo("procs.1.e7.2");
    String classPath = ownClassPath() + ":" + classes + ":" + library;
    assertThat(plan.command())
        .startsWith("/usr/bin/java")
        .contains("-XX:+ExitOnOutOfMemoryError")
        .endsWith("-Xmx1g", LaunchPlan.hidden("-Da=b"), "-cp", classPath, ProcBootstrap.MAIN_CLASS);
    assertThat(plan.readyTimeout()).isEqualTo(Duration.ofSeconds(30));
  }

  @ParameterizedTest
  @DisplayName("A spawn request can shorten the host's start timeout for its procs")
  @CsvSource({"5s,5", "10m,30"})
  void readyTimeout(String limit, int seconds) throws IOException {
    SpawnProcs request = request(List.of(), Map.of(MeshSettings.PROC_SPAWN_MAX_IDLE.name(), limit));
    assertThat(planner(new JsonObject()).plan(request, List.of()).get(0).launch().readyTimeout())
        .hasSeconds(seconds);
  }

  @Test
  @DisplayName("A proc keeps and reports the version that a link pointed to at its start")
  void version() throws IOException {
    for (String version : List.of("v1", "v2")) {
      Path jar = hostDirectory.resolve(version).resolve("app.jar");
      Files.createDirectories(jar.getParent());
      Files.createFile(jar);
      Files.setLastModifiedTime(jar, FileTime.from(Instant.parse("2026-01-02T03:04:05.6Z")));
    }
    Path current = hostDirectory.resolve("current");
    Files.createSymbolicLink(current, Path.of("v1"));
    LaunchPlanner planner =
        planner(new JsonObject().put("mesh.host.classpath.app", current.resolve("*").toString()));
    ProcPlan before = planner.plan(request("app"), List.of()).get(0);
    Files.delete(current);
    Files.createSymbolicLink(current, Path.of("v2"));
    ProcPlan after = planner.plan(request("app"), List.of()).get(0);

    assertThat(before.launch().command()).anyMatch(word -> word.endsWith("/v1/app.jar"));
    assertThat(before.version())
        .isEqualTo("app: v1/app.jar of 2026-01-02T03:04:05Z, sha256 e3b0c44298fc1c14");
    assertThat(after.launch().command()).anyMatch(word -> word.endsWith("/v2/app.jar"));
    assertThat(after.version())
        .isEqualTo("app: v2/app.jar of 2026-01-02T03:04:05Z, sha256 e3b0c44298fc1c14");
  }

  @Test
  @DisplayName("Two jars with the same name, size and timestamp differ in their hash")
  void equalTimestamps() throws IOException {
    Path jar = hostDirectory.resolve("app.jar");
    LaunchPlanner planner =
        planner(new JsonObject().put("mesh.host.classpath.app", jar.toString()));
    List<String> versions = new ArrayList<>();
    for (String content : List.of("abc", "abd")) {
      Path built = Files.writeString(hostDirectory.resolve("built"), content);
      Files.setLastModifiedTime(built, FileTime.from(Instant.parse("2026-01-02T03:04:05Z")));
      Files.move(built, jar, StandardCopyOption.REPLACE_EXISTING);
      versions.add(planner.plan(request("app"), List.of()).get(0).version());
    }

    assertThat(versions.get(0))
        .endsWith("app.jar of 2026-01-02T03:04:05Z, sha256 ba7816bf8f01cfea");
    assertThat(versions.get(1))
        .endsWith("app.jar of 2026-01-02T03:04:05Z, sha256 a52d159f262b2c6d");
  }

  @Test
  @DisplayName("An uploaded jar comes last, even if it has its own copy of the platform")
  void uploadedJar() throws IOException {
    LaunchPlanner planner = planner(new JsonObject());
    String fresh = upload("fresh.jar@0123456789abcdef", "com/acme/Fresh.class");
    String known = upload("known.jar@0123456789abcdef", "dev/vertxmesh/Mesh.class");
    assertThat(classPath(planner.plan(request("fresh.jar@0123456789abcdef"), List.of()).get(0)))
        .isEqualTo(ownClassPath() + ":" + fresh);
    ProcPlan first = planner.plan(request("known.jar@0123456789abcdef"), List.of()).get(0);
    assertThat(classPath(first)).isEqualTo(ownClassPath() + ":" + known);
    assertThat(first.version())
        .isEqualTo("known.jar of 2026-01-02T03:04:05Z, sha256 0123456789abcdef");
    assertThatThrownBy(() -> planner.plan(request("../known.jar@0123456789abcdef"), List.of()))
        .hasMessageContaining("no entry '../known.jar@0123456789abcdef'");
  }

  @Test
  @DisplayName("A service's environment is in neither the command line nor the bootstrap message")
  void service() throws IOException {
    upload("shop.jar@0123456789abcdef", "com/acme/Shop.class");
    LaunchPlanner planner = planner(new JsonObject());
    LaunchPlan plan = planner.plan(serviceRequest("com.acme.Shop"), List.of()).get(0).launch();

    assertThat(plan.command()).contains("-Xmx1536m").noneMatch(word -> word.contains("s3cret"));
    assertThat(plan.environment()).containsEntry("PASSWORD", "s3cret");
    assertThat(plan.environment().get(ProcBootstrap.VARIABLE))
        .contains("com.acme.Shop")
        .doesNotContain("s3cret");
    assertThatThrownBy(() -> planner.plan(serviceRequest("com.acme.Other"), List.of()))
        .hasMessageContaining("shop.jar does not contain the verticle com.acme.Other");
  }

  private static SpawnProcs serviceRequest(String verticle) {
    JsonObject service =
        JsonObject.of(
            "verticle", verticle, "memory", "1.5 GB", "env", JsonObject.of("PASSWORD", "s3cret"));
    return Json.read(
        SpawnProcs.class,
        Json.toJson(request("shop.jar@0123456789abcdef")).put("service", service));
  }

  private static String upload(String name, String file) throws IOException {
    Path jar = UploadedJars.find(options(new JsonObject()), name);
    Files.createDirectories(jar.getParent());
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry("META-INF/MANIFEST.MF"));
      out.putNextEntry(new ZipEntry(file));
    }
    Files.setLastModifiedTime(jar, FileTime.from(Instant.parse("2026-01-02T03:04:05.6Z")));
    return jar.toString();
  }

  private static String classPath(ProcPlan plan) {
    List<String> command = plan.launch().command();
    return command.get(command.indexOf("-cp") + 1);
  }

  @Test
  @DisplayName("New entries in the configuration file take effect, and a broken file is ignored")
  void newEntries(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("mesh.properties"), "mesh.host.max-procs=3\n");
    Settings settings = Settings.of(SettingsLayer.file(file));
    LaunchPlanner planner = planner(settings, new JsonObject());
    assertThatThrownBy(() -> planner.plan(request("late"), List.of()))
        .hasMessageContaining("there are none");

    String entry = "mesh.host.classpath.late=" + directory;
    Files.writeString(file, entry + "\nmesh.host.max-procs=4\n");
    assertThat(planner.plan(request("late"), List.of()).get(0).version()).startsWith("late: ");
    assertThat(planner.options().settings().get(MeshSettings.HOST_MAX_PROCS)).isEqualTo(3);

    Files.writeString(file, "mesh.host.classpath.late=a\nmesh.host.classpath.late=b\n");
    assertThat(planner.plan(request("late"), List.of())).hasSize(1);
    assertThatThrownBy(() -> planner.plan(request(directory.toString()), List.of()))
        .hasMessageContaining("no entry '" + directory + "'");
  }

  @Test
  @DisplayName("A proc receives its identity and settings, without the host-only settings")
  void bootstrap() throws IOException {
    List<ProcPlan> plans = plans();
    ProcBootstrap bootstrap = bootstrap(plans.get(1));

    assertThat(plans).extracting(ProcPlan::rank).containsExactly(1, 3);
    assertThat(bootstrap.id()).isEqualTo("procs.3.e7.2");
    assertThat(bootstrap.host()).isEqualTo("alpha");
    assertThat(bootstrap.rank()).isEqualTo(3);
    assertThat(bootstrap.epoch()).isEqualTo(7);
    assertThat(bootstrap.incarnation()).isEqualTo(2);
    assertThat(bootstrap.lease()).isEqualTo(Duration.ofSeconds(60));
    assertThat(bootstrap.settings())
        .containsOnly(
            Map.entry("mesh.cluster.name", "test"),
            Map.entry("mesh.cluster.port", "0"),
            Map.entry("mesh.hang-timeout", "3s"),
            Map.entry("mesh.poison", "any-failure"));
  }

  @Test
  @DisplayName("Invalid JVM options and an overlong name are refused at startup")
  void badOptions() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> options(new JsonObject().put("mesh.host.jvm-options.x", "-Xmx1g big")))
        .withMessageContainingAll("mesh.host.jvm-options.x", "must begin with -");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> options(new JsonObject().put("mesh.host.name", "x".repeat(96))))
        .withMessageContaining("96 characters; at most 95");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> options(new JsonObject().put("mesh.host.name", "a b")))
        .withMessageContaining("mesh.host.name");
  }

  @Test
  @DisplayName(
      "If the host's class path lacks vertx-mesh, a spawn must add an entry that contains it")
  void hiddenClassPath(@TempDir Path directory) throws IOException {
    String own = System.getProperty("java.class.path");
    LaunchPlanner planner =
        planner(
            new JsonObject()
                .put("mesh.host.classpath.none", directory.toString())
                .put("mesh.host.classpath.all", own));
    planner.plan(request("none"), List.of());
    System.setProperty("java.class.path", directory.resolve("launcher.jar").toString());
    try {
      assertThatThrownBy(() -> planner.plan(request("none"), List.of()))
          .hasMessageContainingAll("lacks vertx-mesh", "java -cp", "mesh.host.classpath.<entry>");
      planner.plan(request("all"), List.of());
    } finally {
      System.setProperty("java.class.path", own);
    }
  }

  private static SpawnProcs request(String classPath) {
    return request(List.of(classPath), Map.of());
  }

  private static SpawnProcs request(List<String> classPath, Map<String, String> settings) {
    return new SpawnProcs(
        "procs",
        1,
        "",
        Duration.ZERO,
        Extent.of("procs", 1),
        Ranks.of(0),
        1,
        classPath,
        "",
        settings,
        Optional.empty(),
        Optional.empty());
  }

  private static List<ProcPlan> plans() throws IOException {
    Path app = hostDirectory.resolve("app");
    Files.createDirectories(app.resolve("classes"));
    Files.createDirectories(app.resolve("lib"));
    Files.write(app.resolve("lib/library.jar"), new byte[0]);
    Files.write(app.resolve("lib/notes.txt"), new byte[0]);
    JsonObject config =
        new JsonObject()
            .put("mesh.host.name", "alpha")
            .put("mesh.host.classpath.app", app + "/classes:" + app + "/lib/*")
            .put("mesh.host.jvm-options.big", "-Xmx1g  -Da=b")
            .put("mesh.host.java", "/usr/bin/java")
            .put("mesh.cluster.name", "test")
            .put("mesh.cluster.port", 5701)
            .put("mesh.cluster.members", "m:2")
            .put("mesh.hang-timeout", "3s");
    return planner(config).plan(REQUEST, List.of());
  }

  private static LaunchPlanner planner(JsonObject config) {
    return planner(Settings.defaults(), config);
  }

  private static LaunchPlanner planner(Settings settings, JsonObject config) {
    HostAgentOptions options = options(settings, config);
    return new LaunchPlanner(
        options,
        new WorkingDirectories(hostDirectory.resolve("state"), options.services(), options.jars()),
        () -> new JoinInfo("", ""),
        UnaryOperator.identity());
  }

  private static HostAgentOptions options(JsonObject config) {
    return options(Settings.defaults(), config);
  }

  private static HostAgentOptions options(Settings settings, JsonObject config) {
    return HostAgentOptions.from(
        settings, config.put("mesh.host.directory", hostDirectory.toString()), "");
  }

  private static ProcBootstrap bootstrap(ProcPlan plan) {
    return Json.read(ProcBootstrap.class, plan.launch().environment().get(ProcBootstrap.VARIABLE));
  }

  private static String ownClassPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(java.io.File.pathSeparator))
        .map(element -> Path.of(element).toAbsolutePath().toString())
        .collect(Collectors.joining(java.io.File.pathSeparator));
  }

  @Test
  void theCollectorOfAProcReplacesTheOneThatItInherits() {
    Map<String, String> environment = Map.of("JAVA_TOOL_OPTIONS", "-Xmx1g -XX:+UseG1GC");
    assertThat(LaunchPlanner.deselectedCollectors(List.of("-XX:+UseZGC"), environment))
        .containsExactly("-XX:-UseG1GC");
    assertThat(LaunchPlanner.deselectedCollectors(List.of("-Xss1m"), environment)).isEmpty();
  }
}
