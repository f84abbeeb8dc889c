package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a host does for a program that uses neither Vert.x nor a port. */
final class StandaloneHostIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String SOURCE =
      """
      package com.acme;

      import java.nio.channels.FileChannel;
      import java.nio.file.*;
      import java.util.List;
      import java.util.concurrent.CountDownLatch;
      import java.util.concurrent.TimeUnit;

      public class Consumer {
        static FileChannel lock;

        public static void main(String[] arguments) throws Exception {
          System.out.println("consumer " + List.of(arguments) + " " + System.getProperty("region")
              + " " + Files.readString(Path.of("conf/queue.txt")));
          if (List.of(arguments).contains("quit")) {
            System.out.println("nothing to do");
            return;
          }
          if (List.of(arguments).contains("stuck")) {
            Runtime.getRuntime().addShutdownHook(
                new Thread(new java.util.concurrent.Semaphore(0)::acquireUninterruptibly));
          }
          if (System.getenv("LOCK") != null) {
            lock = FileChannel.open(
                Path.of(System.getenv("LOCK")), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() == null) {
              throw new IllegalStateException("the queue is locked by another process");
            }
          }
          if (List.of(arguments).contains("late")) {
            new CountDownLatch(1).await(20, TimeUnit.SECONDS);
            var server = com.sun.net.httpserver.HttpServer.create(
                new java.net.InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[1])), 0);
            server.createContext("/", exchange -> {
              exchange.sendResponseHeaders(204, -1);
              exchange.close();
            });
            server.start();
          }
          new CountDownLatch(1).await();
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  private MeshProcess host;
  private String application;

  @BeforeEach
  void build() throws IOException {
    Path classes =
        UserJar.compile(folder.resolve("Consumer.java"), SOURCE, folder.resolve("classes"));
    Files.writeString(
        Files.createDirectory(classes.resolve("META-INF")).resolve("MANIFEST.MF"),
        "Manifest-Version: 1.0\nMain-Class: com.acme.Consumer\n");
    Path conf = Files.createDirectories(folder.resolve("orders/conf"));
    Files.writeString(conf.resolve("queue.txt"), "from orders");
    UserJar.pack(classes, conf.resolveSibling("orders.jar"));
    application = conf.getParent().toString();
  }

  private void startHost() {
    host = cluster.up("alpha", "mesh.orphan-timeout=15s", "mesh.supervision.poll-frequency=2s");
  }

  @Test
  void aReplicaIsRestartedAndUpdatedAndExitsWhenItsHostCrashes() {
    startHost();
    assertThat(cluster.mesh(1, "deploy", application, "--", "quit")).contains("nothing to do");
    String archive = "--jvm-option=-XX:+AutoCreateSharedArchive";
    assertThat(cluster.mesh(2, "deploy", application, archive)).contains("beside the Java agent");
    assertThat(cluster.mesh(2, "deploy", application, archive, "--standalone", "--dry-run"))
        .contains("beside the Java agent");

    cluster.mesh(
        0,
        "deploy",
        application,
        "--jvm-option=-Dregion=${logs} \"eu\"",
        "--env=LOCK=" + folder.resolve("lock"),
        "--min-healthy=1s",
        "--",
        "${name}",
        "@two words");
    assertThat(cluster.mesh(0, "logs", "orders"))
        .contains("[${name}, @two words] ${logs} \"eu\" from orders");

    ProcessHandle first = replica();
    first.destroyForcibly();
    await().atMost(TIMEOUT).until(() -> cluster.mesh(0, "events", "orders").contains("restarted"));
    assertThat(cluster.mesh(0, "describe", "orders")).contains("KILL");

    assertThat(cluster.mesh(1, "deploy", "--name=orders", "--", "v2"))
        .contains("locked by another process", "--update-order stop-first");
    cluster.mesh(0, "deploy", "--name=orders", "--update-order=stop-first", "--", "v2");
    ProcessHandle updated = replica();
    assertThat(updated.info().arguments().orElseThrow()).endsWith("v2");

    cluster.crash(host);
    await().atMost(TIMEOUT).until(() -> !updated.isAlive());
  }

  @Test
  @Tag("full")
  void aLeaseIsRenewedDuringALongStartAndExpiresWhenTheHostFreezes()
      throws IOException, InterruptedException {
    startHost();
    String port = String.valueOf(FreePorts.one());
    assertThat(
            cluster.mesh(
                1, "deploy", application, "--health=/", "--start-timeout=2s", "--", "late", port))
        .contains("not ready within 2", "--start-timeout");
    // Only a stop-first replica has a lease that expires.
    cluster.mesh(
        0,
        "deploy",
        application,
        "--update-order=stop-first",
        "--health=/",
        "--start-timeout=2m",
        "--",
        "late",
        port);
    assertThat(HttpLoad.once(Integer.parseInt(port), "/")).startsWith("204");

    ProcessHandle replica = replica();
    assertThat(
            new ProcessBuilder("sh", "-c", "kill -STOP " + host.handle().pid()).start().waitFor())
        .isZero();
    // A frozen parent cannot reap its child, which keeps its pid and loses its command.
    await().atMost(TIMEOUT).until(() -> replica.info().command().isEmpty());
  }

  @Test
  @Tag("full")
  void anUpdateReportsAReplicaThatWasKilledInItsShutdownHook() {
    cluster.useSharedHost();
    cluster.mesh(0, "deploy", application, "--stop-timeout=1s", "--min-healthy=0s", "--", "stuck");

    assertThat(cluster.transcript(0, "deploy", "--name=orders", "--", "stuck", "v2"))
        .contains("Warning: replica 0 was killed", "--stop-timeout");
    assertThat(cluster.mesh(0, "events", "orders")).containsOnlyOnce("the old JVM was killed");

    assertThat(
            cluster.transcript(
                0, "deploy", "--name=orders", "--update-order=stop-first", "--", "v3"))
        .contains("Warning: replica 0 was killed");
    assertThat(cluster.mesh(0, "events", "orders"))
        .contains("is being replaced: the old JVM was killed");
  }

  private ProcessHandle replica() {
    List<ProcessHandle> replicas =
        host.handle()
            .children()
            .filter(child -> child.info().commandLine().orElse("").contains("orders.jar"))
            .toList();
    assertThat(replicas).hasSize(1);
    return replicas.get(0);
  }
}
