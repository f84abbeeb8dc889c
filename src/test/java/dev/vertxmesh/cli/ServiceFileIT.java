package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A service file with a before-update is deployed to a real host over TLS. */
class ServiceFileIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String SOURCE =
      """
      package com.acme;

      import java.nio.file.*;

      public class Shop {
        public static void main(String[] arguments) throws Exception {
          String schema = System.getenv("SCHEMA");
          if (arguments.length > 0) {
            System.out.println("migrating to " + schema);
            if (schema.equals("broken")) {
              throw new IllegalStateException("no such column");
            }
            Files.writeString(Path.of(System.getenv("JOURNAL")), schema + " ",
                StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            if (!schema.equals("endless")) {
              return;
            }
          }
          new java.util.concurrent.CountDownLatch(1).await();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private MeshProcess host;
  private String url;

  @BeforeEach
  void start() throws IOException {
    List<String> settings =
        new ArrayList<>(List.of("mesh.admin.enabled=true", "mesh.admin.port=0"));
    try (MeshProcess keys =
        MeshProcess.start(folder, "keys", "--api=localhost", folder.toString())) {
      assertThat(keys.exitCode()).as(keys::remarks).isZero();
      keys.answers().lines().filter(line -> line.startsWith("mesh.")).forEach(settings::add);
    }
    host = cluster.start("alpha", settings.toArray(String[]::new));
    Path classes = UserJar.compile(folder.resolve("Shop.java"), SOURCE, folder.resolve("classes"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Class: com.acme.Shop\n");
    UserJar.pack(classes, folder.resolve("shop.jar"));
    host.awaitUp();
    url =
        Pattern.compile("https://127\\.0\\.0\\.1:\\d+")
            .matcher(host.answers() + host.remarks())
            .results()
            .findFirst()
            .orElseThrow()
            .group();
  }

  @Test
  void aMigrationRunsOnceForEachVersionAndExitsWithItsHost() throws IOException {
    assertThat(deploy(1, "broken", ""))
        .contains(
            "migrating to broken", "before-update failed", "Its last lines:", "no such column");
    assertThat(deploy(0, "first", "OLD: hunter2")).contains("migrating to first", "shop created");
    assertThat(deploy(0, "first", "OLD: hunter2"))
        .contains("shop unchanged")
        .doesNotContain("migrating");
    assertThat(deploy(0, "second", "", "--dry-run"))
        .contains(
            "would be updated",
            "env SCHEMA: changed",
            "env OLD: removed",
            "before-update would run")
        .doesNotContain("jar:", "second", "hunter2");
    assertThat(deploy(0, "second", "")).contains("migrating to second", "shop updated");
    assertThat(deploy(0, "second", "", "--dry-run", "--json"))
        .containsPattern("\"changed\" ?: false");

    try (MeshProcess endless = launch("endless", "")) {
      await()
          .atMost(TIMEOUT)
          .until(
              () ->
                  endless.remarks().contains("migrating to endless")
                      && Files.readString(journal()).contains("endless"));
      List<ProcessHandle> started = host.handle().descendants().toList();
      assertThat(started)
          .anyMatch(child -> child.info().commandLine().orElse("").endsWith(" migrate"));
      cluster.crash(host);
      await()
          .atMost(TIMEOUT)
          .until(() -> started.stream().allMatch(child -> child.info().command().isEmpty()));
    }
    assertThat(journal()).hasContent("first second endless ");
    assertThat(host.answers() + host.remarks())
        .doesNotContain(Files.readString(folder.resolve("api.token")).strip());
  }

  private Path journal() {
    return folder.resolve("journal");
  }

  private MeshProcess launch(String schema, String variable, String... options) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("shop.yaml"),
            """
            cluster: {api: "%s", certificate: api.pem, token-file: api.token}
            services:
              shop:
                jar: shop.jar
                before-update: [migrate]
                min-healthy: 0s
                watch: 0s
                env:
                  JOURNAL: %s
                  SCHEMA: %s
                  %s
            """
                .formatted(url, journal(), schema, variable));
    List<String> words = new ArrayList<>(List.of("deploy", "--file=" + file));
    words.addAll(List.of(options));
    return MeshProcess.start(folder, words.toArray(String[]::new));
  }

  private String deploy(int code, String schema, String variable, String... options)
      throws IOException {
    try (MeshProcess process = launch(schema, variable, options)) {
      assertThat(process.exitCode())
          .as(() -> process.answers() + process.remarks() + host.answers() + host.remarks())
          .isEqualTo(code);
      return process.answers() + process.remarks();
    }
  }
}
