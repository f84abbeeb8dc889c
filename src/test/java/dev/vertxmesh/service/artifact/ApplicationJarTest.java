package dev.vertxmesh.service.artifact;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ApplicationJarTest {

  private static final String SHOP = "com/acme/Shop.class";
  private static final String VERTX = "io/vertx/core/Vertx.class";
  private static final String VERSION = "META-INF/vertx/vertx-version.txt=";

  @TempDir private Path folder;

  private Path jar(String name, String... entries) throws IOException {
    return Jars.write(folder.resolve(name), entries);
  }

  private String library(String name, String... entries) throws IOException {
    return "BOOT-INF/lib/" + name + "=" + Files.readString(jar(name, entries), ISO_8859_1);
  }

  private static List<String> names(List<String> classPath) {
    return classPath.stream().map(element -> Path.of(element).getFileName().toString()).toList();
  }

  @Test
  @DisplayName(
      "on the class path, a fat jar follows the platform and precedes the jars it overrides")
  void fatJarComesAfterThePlatformAndBeforeTheJarsItOverrides() throws IOException {
    String embedding = jar("embedding.jar", SHOP).toString();
    String vertx = jar("vertx.jar", VERTX, "default.properties").toString();
    String old = jar("old.jar", SHOP, VERTX).toString();
    String unrelated = jar("unrelated.jar", "org/other/A.class").toString();
    ApplicationJar fat = ApplicationJar.open(jar("fat.jar", SHOP, VERTX, "default.properties"));

    assertThat(names(fat.addTo(List.of(vertx, unrelated, old), List.of(vertx))))
        .containsExactly("vertx.jar", "unrelated.jar", "fat.jar", "old.jar");
    assertThat(names(fat.addTo(List.of(embedding, vertx), List.of(embedding, vertx))))
        .containsExactly("vertx.jar", "fat.jar", "embedding.jar");
  }

  @Test
  void bootLayoutIsUnpackedInTheOrderOfItsIndexAndRepaired() throws IOException {
    Path file =
        jar(
            "boot.jar",
            "BOOT-INF/classes/" + SHOP + "=new",
            library("a.jar", "a/A.class"),
            library("b.jar", "b/B.class"),
            "BOOT-INF/classpath.idx=- \"BOOT-INF/lib/b.jar\"\n- \"BOOT-INF/lib/a.jar\"\n");
    ApplicationJar boot = ApplicationJar.open(file);
    List<String> classPath = boot.addTo(List.of(jar("old.jar", SHOP).toString()), List.of());

    assertThat(names(classPath))
        .containsExactly("classes", "boot.jar", "b.jar", "a.jar", "old.jar");
    assertThat(List.of("com.acme.Shop", "a.A", "guice:any.Name")).noneMatch(boot::lacks);
    assertThat(boot.lacks("com.acme.Other")).isTrue();
    Path shop = Path.of(classPath.get(0), SHOP);
    Files.writeString(shop, "");
    ApplicationJar.open(file);
    assertThat(shop).hasContent("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.5.21", "5.99.0", "6.0.0-SNAPSHOT"})
  void unsupportedVertxVersionIsRefused(String version) throws IOException {
    for (Path file :
        List.of(
            jar("fat.jar", VERSION + version),
            jar("boot.jar", library("core.jar", VERSION + version)))) {
      assertThatThrownBy(ApplicationJar.open(file)::checkVertx)
          .hasMessageContainingAll("contains Vert.x " + version, "not supported");
    }
  }

  @Test
  void theManifestAndTheLoggingConfigurationBecomeJvmOptions() throws IOException {
    String manifest =
        Jars.manifest("Add-Opens: java.base/java.util  java.base/java.io", "Add-Exports: -Xmx1");
    Path file = jar("fat.jar", manifest, "logback.xml");
    assertThat(ApplicationJar.open(file).jvmOptions())
        .containsExactly(
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "--add-opens=java.base/java.io=ALL-UNNAMED",
            "-Dlogback.configurationFile=jar:" + file.toUri() + "!/logback.xml");
    assertThat(ApplicationJar.open(jar("thin.jar", SHOP)).jvmOptions()).isEmpty();
  }

  @Test
  void olderMinorVersionIsAWarning() throws IOException {
    assertThat(ApplicationJar.open(jar("fat.jar", VERSION + "5.0.10")).checkVertx().orElseThrow())
        .contains("fat.jar contains Vert.x 5.0.10");
    assertThat(ApplicationJar.open(jar("thin.jar", SHOP)).checkVertx()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"BOOT-INF/classes/../../../escaped", "BOOT-INF/lib/a:b.jar"})
  void unpackingStaysInsideItsDirectory(String entry) throws IOException {
    Path file = jar("boot.jar", "BOOT-INF/classes/" + SHOP, entry);
    assertThatThrownBy(() -> ApplicationJar.open(file)).hasMessageContaining("outside");
    assertThat(folder.toFile().list()).containsExactly("boot.jar");
  }

  @Test
  void unpackingHasASizeLimit() throws IOException {
    Path file = jar("boot.jar", "BOOT-INF/classes/large=" + "0".repeat(17 << 20));
    assertThatThrownBy(() -> ApplicationJar.open(file))
        .hasMessageContaining("unpacks to more than");
    assertThat(folder.toFile().list()).containsExactly("boot.jar");
  }

  @Test
  void buildIdDependsOnlyOnVertxMeshClasses() throws IOException {
    assertThat(buildId("dev/vertxmesh/A.class=1"))
        .matches("[0-9a-f]{8}")
        .isEqualTo(buildId(SHOP, "dev/vertxmesh/A.class=1"))
        .isNotEqualTo(buildId("dev/vertxmesh/A.class=2"));
  }

  private String buildId(String... entries) throws IOException {
    return Build.id(URI.create("jar:" + jar("mesh.jar", entries).toUri() + "!/").toURL());
  }
}
