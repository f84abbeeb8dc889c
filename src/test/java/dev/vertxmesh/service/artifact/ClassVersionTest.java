package dev.vertxmesh.service.artifact;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassVersionTest {

  @TempDir private Path folder;

  private static String compiled(String type, int java) {
    return type + ".class=\u00ca\u00fe\u00ba\u00be\0\0\0" + (char) (java + 44);
  }

  private int versionOf(String... entries) throws IOException {
    Path jar = Jars.write(folder.resolve("shop.jar"), entries);
    return ClassVersion.of(Program.of(jar, Optional.empty(), jar.resolveSibling("home")));
  }

  @Test
  void usesTheClassVersionOfTheVerticleAndIgnoresLibraries() throws IOException {
    String manifest = Jars.manifest("Main-Class: Launcher", "Main-Verticle: Shop");
    assertThat(
            versionOf(
                manifest, compiled("Launcher", 11), compiled("Shop", 21), compiled("Extra", 25)))
        .isEqualTo(21);
  }

  @Test
  void readsTheVersionOfTheSpringBootStartClass() throws IOException {
    assertThat(
            versionOf(
                Jars.manifest(
                    "Main-Class: org.springframework.boot.loader.Jar", "Start-Class: a.Shop"),
                compiled("org/springframework/boot/loader/Jar", 17),
                compiled("BOOT-INF/classes/a/Shop", 25)))
        .isEqualTo(25);
  }

  @Test
  void readsTheVersionFromTheQuarkusApplicationJar() throws IOException {
    Jars.write(folder.resolve("app/own.jar"), compiled("a/Shop", 21));
    assertThat(
            versionOf(
                Jars.manifest("Main-Class: io.quarkus.bootstrap.Main"),
                compiled("io/quarkus/bootstrap/Main", 17)))
        .isEqualTo(21);
  }

  @Test
  void readsTheVersionFromTheModulePath() throws IOException {
    Path jar = Jars.write(folder.resolve("shop.jar"), compiled("a/Shop", 25));
    assertThat(
            ClassVersion.of(
                Program.of(jar, Optional.of("shop/a.Shop"), jar.resolveSibling("home"))))
        .isEqualTo(25);
  }
}
