package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.real.RealCluster;
import dev.vertxmesh.runtime.process.Jdks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A replica gets its Java, libraries, files, variables and temporary directory from its version.
 */
class ReplicaEnvironmentIT {

  private static final String SOURCE =
      """
      package com.acme;

      import java.nio.file.*;

      public class Shop extends io.vertx.core.AbstractVerticle {
        @Override
        public void start() throws Exception {
          Library.report();
        }
      }

      class Main {
        public static void main(String[] arguments) throws Exception {
          Library.report();
          var server = new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress());
          while (true) {
            server.accept().close();
          }
        }
      }

      class Library {
        static void report() throws Exception {
          String config = Files.readString(Path.of("conf/app.yaml"));
          if (config.contains("password")) {
            throw new IllegalStateException("cannot use " + config.lines().findFirst().get());
          }
          Path starts = Files.createDirectories(Path.of("data")).resolve("starts");
          Files.writeString(starts, "x", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
          String report = "replica %s, version %s, Java %s, %s, start %s%n%s".formatted(
              System.getenv("MESH_REPLICA"), System.getenv("MESH_VERSION"), Runtime.version().feature(),
              config, Files.size(starts), Files.createTempFile("shop", ""));
          Files.writeString(Path.of(System.getenv("REPORTS"), System.getenv("MESH_SERVICE")), report);
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private Path classes;

  @BeforeEach
  void start() throws IOException {
    MeshProcess host = startHost();
    classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    for (String type : List.of("Shop", "Main", "Library")) {
      compiledFor(17, type);
    }
    Path library = Files.createDirectories(folder.resolve("library/com/acme"));
    Files.move(classes.resolve("com/acme/Library.class"), library.resolve("Library.class"));
    UserJar.pack(
        folder.resolve("library"),
        Files.createDirectory(folder.resolve("lib")).resolve("library.jar"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Class: com.acme.Main\nClass-Path: lib/library.jar\n");
    host.awaitUp();
  }

  private MeshProcess startHost() throws IOException {
    return cluster.start(
        "alpha",
        "mesh.host.java=" + Jdks.java(17),
        "mesh.host.jdks=" + Jdks.java(25).getParent().getParent());
  }

  private void compiledFor(int java, String type) throws IOException {
    Path file = classes.resolve("com/acme/" + type + ".class");
    byte[] bytes = Files.readAllBytes(file);
    bytes[7] = (byte) (java + 44);
    Files.write(file, bytes);
  }

  private String deploy(int code, String service, String config, String... options)
      throws IOException {
    Stream<String> common =
        Stream.of(
            "deploy",
            UserJar.pack(classes, folder.resolve(service + ".jar")).toString(),
            "--files=conf/app.yaml=" + Files.writeString(folder.resolve("app.yaml"), config),
            "--env=REPORTS=" + folder,
            "--min-healthy=0s");
    return cluster.transcript(
        code, Stream.concat(common, Stream.of(options)).toArray(String[]::new));
  }

  private List<String> report(String service) throws IOException {
    return Files.readAllLines(folder.resolve(service));
  }

  @Test
  void aRollbackRestoresAVersionAfterAFailedDeploymentAndAReboot() throws IOException {
    deploy(0, "shop", "red");
    assertThat(report("shop")).startsWith("replica 0, version 1, Java 17, red, start 1");
    Path temporary = Path.of(report("shop").get(1));
    assertThat(temporary).exists();

    deploy(0, "shop", "blue", "--java=25");
    assertThat(report("shop")).startsWith("replica 0, version 2, Java 25, blue, start 2");
    await().atMost(RealCluster.GENEROUS).until(() -> Files.notExists(temporary.getParent()));

    assertThat(deploy(1, "shop", "password: hunter2\nport: 1"))
        .contains("(masked:conf/app.yaml)")
        .doesNotContain("hunter2");
    assertThat(cluster.mesh(0, "describe", "shop")).contains("conf/app.yaml", "good version (1)");
    // That is "blue" in Base64.
    assertThat(cluster.mesh(0, "describe", "shop", "--json")).doesNotContain("Ymx1ZQ", "hunter2");

    Path killed = Path.of(report("shop").get(1));
    cluster.killAll();
    startHost().awaitUp();
    await()
        .atMost(RealCluster.GENEROUS)
        .until(
            () ->
                report("shop").contains("replica 0, version 2, Java 25, blue, start 3")
                    && Files.notExists(killed));

    assertThat(cluster.transcript(5, "rollback", "shop", "3")).contains("has no good version 3");
    assertThat(cluster.mesh(0, "rollback", "shop")).contains("back at version 1", "No migration");
    assertThat(report("shop")).startsWith("replica 0, version 1, Java 17, red, start 4");
  }

  @Test
  @Tag("full")
  void servicesOfOneHostGetTheJavaThatTheirJarsNeed() throws IOException {
    assertThat(cluster.mesh(0, "hosts")).contains("17,25");
    deploy(0, "old", "red");
    compiledFor(21, "Shop");
    deploy(0, "clustered", "red", "--verticle=com.acme.Shop");
    compiledFor(25, "Main");
    deploy(0, "new", "red");

    assertThat(report("old")).startsWith("replica 0, version 1, Java 17, red, start 1");
    assertThat(report("clustered")).startsWith("replica 0, version 1, Java 25, red, start 1");
    assertThat(report("new")).startsWith("replica 0, version 1, Java 25, red, start 1");
    assertThat(report("clustered").get(1)).contains("clustered-procs");

    assertThat(deploy(1, "clustered", "password: hunter2\nport: 1"))
        .contains("(masked:conf/app.yaml)")
        .doesNotContain("hunter2");
    assertThat(deploy(2, "new", "red", "--java=17")).contains("is compiled for Java 25");
    compiledFor(30, "Main");
    assertThat(deploy(5, "new", "red")).contains("needs Java 30 or newer (host alpha has 17, 25)");
  }
}
