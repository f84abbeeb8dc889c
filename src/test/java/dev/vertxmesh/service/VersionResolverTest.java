package dev.vertxmesh.service;

import static dev.vertxmesh.service.artifact.Jars.entry;
import static dev.vertxmesh.service.artifact.Jars.manifest;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.service.VersionResolver.Resolved;
import dev.vertxmesh.service.artifact.ApplicationArchive;
import dev.vertxmesh.service.artifact.Jars;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

class VersionResolverTest {

  private static final String VERTICLE = "dev.vertxmesh.Shop";
  private static final String LAUNCHER = "io.vertx.launcher.application.VertxApplication";
  private static final String VERSION = "META-INF/vertx/vertx-version.txt=";

  private static final String CLUSTERED = "'runtime': 'clustered'";

  @TempDir private Path folder;
  private Optional<ServiceDefinition> current = Optional.empty();
  private Map<String, String> settings = Map.of();

  private static String classOf(String type) {
    return type.replace('.', '/') + ".class";
  }

  /** A jar as start.vertx.io builds it. */
  private Path generated(String... more) throws IOException {
    Stream<String> usual =
        Stream.of(
            manifest("Main-Class: " + LAUNCHER, "Main-Verticle: " + VERTICLE),
            classOf(LAUNCHER),
            classOf(VERTICLE));
    return Jars.write(
        folder.resolve("shop.jar"), Stream.concat(usual, Stream.of(more)).toArray(String[]::new));
  }

  private Path withOwnMain() throws IOException {
    return Jars.write(
        folder.resolve("own.jar"), manifest("Main-Class: shop.Main"), "shop/Main.class");
  }

  /** A class of a Vert.x module that calls a method of {@code Vertx}. */
  private static String module(String name, String method, String descriptor) {
    ClassWriter type = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.visit(Opcodes.V17, Opcodes.ACC_PUBLIC, name, null, "java/lang/Object", null);
    MethodVisitor code = type.visitMethod(Opcodes.ACC_STATIC, "connect", "()V", null, null);
    code.visitInsn(Opcodes.ACONST_NULL);
    code.visitMethodInsn(Opcodes.INVOKEINTERFACE, "io/vertx/core/Vertx", method, descriptor, true);
    code.visitInsn(Opcodes.RETURN);
    code.visitMaxs(0, 0);
    return name + ".class=" + new String(type.toByteArray(), ISO_8859_1);
  }

  private Resolved resolve(Path file, String fields) throws IOException {
    JsonObject json = new JsonObject("{" + fields.replace('\'', '"') + "}").put("service", "shop");
    return VersionResolver.resolve(
        Json.read(DeployService.class, json),
        file,
        Optional.empty(),
        current,
        Settings.of(SettingsLayer.commandLine(settings)));
  }

  private boolean isStandalone(Path file, String fields) throws IOException {
    return resolve(file, fields).definition().standalone().isPresent();
  }

  @Test
  void aNewServiceIsStandaloneIfItsJarCanRunByItself() throws IOException {
    assertThat(isStandalone(generated(), "")).isTrue();
    assertThat(resolve(generated(), "").warnings()).isEmpty();
    assertThat(isStandalone(withOwnMain(), "")).isTrue();
    assertThat(isStandalone(thin(verticleThatCalls("isClustered")), "")).isTrue();
    assertThat(isStandalone(generated(), "'verticle': '" + VERTICLE + "'")).isFalse();
    assertThat(isStandalone(generated(VERSION + "5.0.10"), CLUSTERED)).isFalse();
  }

  @Test
  void aNewServiceIsClusteredIfItsJarNeedsTheLibrariesOfTheHost() throws IOException {
    String own = "shop/Main.class=io/vertx/core/Vertx";
    for (String main : List.of("Other: none", "Main-Class: " + LAUNCHER, "Main-Class: shop.Main")) {
      String manifest = manifest(main, "Main-Verticle: " + VERTICLE);
      Path jar = Jars.write(folder.resolve("shop.jar"), manifest, classOf(VERTICLE), own);
      assertThat(resolve(jar, "").definition().verticle()).isEqualTo(VERTICLE);
    }
  }

  @Test
  void aServiceKeepsItsRuntime() throws IOException {
    current = Optional.of(resolve(withOwnMain(), "'arguments': ['--port', '80']").definition());
    assertThat(resolve(generated(), "").definition().standalone().orElseThrow().arguments())
        .containsExactly("--port", "80");

    current = Optional.of(resolve(generated(), "'runtime': 'clustered'").definition());
    assertThat(resolve(generated(), "").definition().verticle()).isEqualTo(VERTICLE);
    assertThatThrownBy(() -> resolve(generated(VERSION + "4.5.21"), ""))
        .hasMessageContainingAll("Vert.x 4.5.21", "--standalone");
    assertThatThrownBy(() -> resolve(generated(), "'arguments': ['x']"))
        .hasMessageContaining("need --standalone");
  }

  @Test
  void aMinimalAgentBelongsToTheStandaloneRuntime() throws IOException {
    current = Optional.of(resolve(generated(), "'agent-mode': 'minimal'").definition());
    assertThat(current.get().standalone()).isPresent();
    assertThat(OptionTable.AGENT_MODE.of(resolve(generated(), "").definition()))
        .contains("minimal");
    for (String change : List.of("'agent-mode': 'full'", "'runtime': 'clustered'")) {
      assertThat(OptionTable.AGENT_MODE.of(resolve(generated(), change).definition())).isEmpty();
    }

    assertThatThrownBy(
            () -> resolve(generated(), "'runtime': 'clustered', 'agent-mode': 'minimal'"))
        .hasMessageContaining("--agent-mode needs --standalone");
    assertThatThrownBy(() -> resolve(generated(), "'agent-mode': 'off'"))
        .hasMessageContaining("give full or minimal");
  }

  @Test
  void incompatibleVertxModuleIsReportedByName() throws IOException {
    String older = VERSION + "5.0.7";
    String inherited = module("io/vertx/config/Retriever", "isMetricsEnabled", "()Z");
    assertThat(isStandalone(generated(older, inherited), CLUSTERED)).isFalse();
    current = Optional.of(resolve(generated(), CLUSTERED).definition());

    Path jar = generated(older, inherited, module("io/vertx/mssqlclient/impl/Pool", "gone", "()V"));
    assertThat(resolve(jar, "").warnings())
        .singleElement()
        .asString()
        .contains("vertx-mssql-client");
    current = Optional.empty();
    assertThat(isStandalone(jar, "")).isTrue();
    assertThatThrownBy(() -> resolve(jar, "'runtime': 'clustered'"))
        .hasMessageContainingAll("5.0.7", "vertx-mssql-client", "Vertx.gone", "--standalone")
        .hasMessageNotContaining("vertx-config");
  }

  private static String verticleThatCalls(String method) {
    return module(VERTICLE.replace('.', '/'), method, "()Z");
  }

  /** What {@code future.onComplete(promise)} is compiled to for Vert.x 4. */
  private static String verticleThatPassesItsPromise() {
    ClassWriter type = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.visit(Opcodes.V17, 0, VERTICLE.replace('.', '/'), null, "java/lang/Object", null);
    MethodVisitor code = type.visitMethod(0, "start", "(Lio/vertx/core/Promise;)V", null, null);
    code.visitInsn(Opcodes.ACONST_NULL);
    code.visitVarInsn(Opcodes.ALOAD, 1);
    String descriptor = "(Lio/vertx/core/Handler;)Lio/vertx/core/Future;";
    code.visitMethodInsn(
        Opcodes.INVOKEINTERFACE, "io/vertx/core/Future", "onComplete", descriptor, true);
    code.visitInsn(Opcodes.RETURN);
    code.visitMaxs(0, 0);
    return classOf(VERTICLE) + "=" + new String(type.toByteArray(), ISO_8859_1);
  }

  /** A jar with that verticle, which has Vert.x 4 beside it. */
  private Path thin(String verticle) throws IOException {
    Jars.write(folder.resolve("lib/core.jar"), VERSION + "4.5.21", classOf(LAUNCHER));
    Path jar =
        Jars.write(
            folder.resolve("thin.jar"),
            manifest(
                "Main-Class: " + LAUNCHER,
                "Main-Verticle: " + VERTICLE,
                "Class-Path: lib/core.jar"),
            verticle);
    return ApplicationArchive.pack(jar, folder);
  }

  @Test
  void aThinJarStaysClusteredIfItLinksAgainstTheHost() throws IOException {
    Resolved resolved = resolve(thin(verticleThatCalls("isClustered")), CLUSTERED);
    assertThat(resolved.definition().standalone()).isEmpty();
    assertThat(resolved.warnings()).singleElement().asString().contains("Class-Path");
    for (String verticle : List.of(verticleThatCalls("gone"), verticleThatPassesItsPromise())) {
      assertThatThrownBy(() -> resolve(thin(verticle), CLUSTERED))
          .hasMessageContaining("--standalone");
    }
  }

  @Test
  void theClusteredRuntimeWarnsOfALocalOnlyCodec() throws IOException {
    assertThat(resolve(generated(entry(LocalCodec.class)), CLUSTERED).warnings())
        .singleElement()
        .asString()
        .contains("LocalCodec", "--standalone");
    assertThat(resolve(generated(entry(WireCodec.class)), CLUSTERED).warnings()).isEmpty();
    assertThat(
            resolve(generated(entry(LocalCodec.class), entry(Local.class)), CLUSTERED).warnings())
        .isEmpty();
  }

  @Test
  void theClusteredRuntimeSaysWhatItIgnores() throws IOException {
    Path jar =
        Jars.write(
            folder.resolve("shop.jar"),
            manifest("Main-Class: shop.Main", "Main-Verticle: " + VERTICLE),
            classOf(VERTICLE),
            "log4j2.xml");
    assertThat(String.join("\n", resolve(jar, CLUSTERED).warnings()))
        .contains("shop.Main is not run", "VertxOptions", "log4j2.xml");
  }

  @Test
  void standaloneConfigAndInstancesOptionsRequireAVertxLauncher() throws IOException {
    String options = "'runtime': 'standalone', 'config': {'port': 80}, 'instances': 2";
    assertThat(resolve(generated(), options).definition().instances()).isEqualTo(2);
    assertThatThrownBy(() -> resolve(withOwnMain(), options))
        .hasMessageContainingAll("--conf", "shop.Main");
    assertThatThrownBy(() -> resolve(generated(), "'runtime': 'standalone', 'verticle': 'a.B'"))
        .hasMessageContaining("--verticle needs --clustered");
  }

  @Test
  void theMainClassMustBeAllowed() throws IOException {
    settings = Map.of("mesh.spawn.allow", "com.acme.");
    assertThatThrownBy(() -> resolve(withOwnMain(), ""))
        .hasMessageContainingAll("shop.Main", "mesh.spawn.allow");
    settings = Map.of("mesh.spawn.allow", "shop.");
    assertThat(isStandalone(withOwnMain(), "")).isTrue();
  }

  abstract static class LocalCodec implements MessageCodec<String, String> {
    @Override
    public void encodeToWire(Buffer buffer, String text) {
      throw new UnsupportedOperationException("local only");
    }
  }

  abstract static class WireCodec implements MessageCodec<String, String> {
    @Override
    public void encodeToWire(Buffer buffer, String text) {
      buffer.appendString(text);
    }
  }

  static final class Local {
    void start(Vertx vertx) {
      vertx.eventBus().localConsumer("projects");
    }
  }
}
