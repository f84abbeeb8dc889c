package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.runtime.security.KeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import ledger.Entry;
import ledger.Entry.Kind;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Installations that have the same name, keys and network, and differ only in their store. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class StagingIT {

  private static final String APART = "this JVM stays apart from the one at ";

  @AutoClose private Postgres postgres;
  @AutoClose private Site site;

  private final AtomicInteger primary = new AtomicInteger();
  private String url;

  /** An installation beside production, with a ledger of its own. */
  private final class Staging {

    private final String name;
    private final Path directory;
    private final Audit audit;
    private final List<Node> nodes = new ArrayList<>();

    Staging(String name) throws IOException {
      this.name = name;
      this.directory = Files.createDirectory(site.directory.resolve(name));
      this.audit = new Audit(directory);
    }

    Node start(int machine, String database, String schema) {
      site.variables.put("DATABASE_URL", url.replaceFirst("postgres$", database));
      String[] options = {"-Dledger.directory=" + directory, "-Dledger.schema=" + schema};
      Node node = site.start(name + nodes.size(), machine, options);
      site.variables.put("DATABASE_URL", url);
      nodes.add(node);
      return node;
    }

    void assertOnItsOwn() {
      nodes.forEach(node -> Site.awaitAnswers(audit, node, nodes));
      assertThat(answerers(audit)).allMatch(node -> node.startsWith(name));
      assertThat(answerers(site.audit)).noneMatch(node -> node.startsWith(name));
      nodes.forEach(node -> assertThat(node.output()).doesNotContain("is merging"));
      audit.assertNeverTwo();
    }
  }

  @BeforeEach
  void createSite() throws IOException {
    postgres = Postgres.start();
    site = new Site("staging", 4);
    primary.set(postgres.options().getPort());
    url = urlAt(site.expose(primary::get));
    site.variables.put("DATABASE_URL", url);
    List.of(5702, 15702).forEach(site.lan.machine(0)::open);
    postgres.sql("CREATE SCHEMA staging");
  }

  private String urlAt(int port) {
    return "postgresql://postgres:%s@%s:%s/postgres"
        .formatted(postgres.options().getPassword(), site.lan.here(), port);
  }

  private static List<String> answerers(Audit audit) {
    return audit.since(0, Kind.ANSWERED).stream()
        .map(Entry::text)
        .flatMap(nodes -> List.of(nodes.split(" ")).stream())
        .distinct()
        .toList();
  }

  private static String member(Node node) {
    return "[" + node.machine().address() + "]:5701";
  }

  private static String[] frontEndOf(Node backEnd, String classPath) {
    return new String[] {
      "-cp",
      classPath,
      "-Dledger.cluster=members " + backEnd.machine().address() + ":5701",
      "-Dledger.front-end=true",
      "-Dledger.caller=true",
      "-Dmesh.cluster.event-bus-port=15701"
    };
  }

  @Test
  void stagingJoinsNeitherFromADumpNorAtALostAddress() throws IOException {
    Node direct = site.start("direct", 0);
    int pooler = postgres.startPooler("ignore_startup_parameters = extra_float_digits").port();
    site.variables.put("DATABASE_URL", urlAt(site.expose(pooler)));
    Node pooled = site.start("pooled", 1);
    site.awaitOneCluster(List.of(direct, pooled));

    postgres.copyTo("copy");
    Staging dumped = new Staging("dumped");
    Node beside = dumped.start(0, "copy", "public");
    pooled.kill();
    Staging other = new Staging("other");
    Node successor = other.start(1, "postgres", "staging");
    Node front = site.start("front", 2, frontEndOf(direct, Release.current().classPath()));

    site.awaitLine(beside, APART + member(direct));
    site.awaitLine(direct, APART + member(pooled));
    site.awaitLine(successor, APART + member(direct));
    dumped.assertOnItsOwn();
    other.assertOnItsOwn();
    site.awaitAnswers(front, List.of(direct));
    assertThat(direct.output()).doesNotContain("is merging");
    site.audit.assertNeverTwo();
  }

  @Test
  void productionOfThePreviousReleaseStaysApartFromStagingAndIsRolled() throws IOException {
    String previous = Release.previous().classPath();
    Node old = site.start("old", 0, "-cp", previous);
    Node leaving = site.start("leaving", 1, "-cp", previous);
    site.awaitOneCluster(List.of(old, leaving));

    postgres.copyTo("copy");
    site.terminate(List.of(leaving));
    // Staging is the larger cluster, into which production would merge.
    Staging dumped = new Staging("dumped");
    List<Node> staging =
        List.of(dumped.start(1, "copy", "public"), dumped.start(0, "copy", "public"));
    dumped.assertOnItsOwn();
    staging.forEach(node -> site.awaitLine(node, APART + member(old)));
    staging.forEach(Node::kill);

    Node next = site.start("next", 2);
    site.awaitOneCluster(List.of(old, next));
    assertThat(next.output()).doesNotContain(APART + member(old));
    Node front = site.start("front", 3, frontEndOf(next, previous));
    site.terminate(List.of(old));
    site.awaitAnswers(front, List.of(next));
    assertThat(List.of(old, next))
        .allSatisfy(node -> assertThat(node.output()).doesNotContain("is merging"));
    site.audit.assertNeverTwo();
  }

  @Test
  void productionIsOneClusterAcrossAFailoverAndOtherKeysAreNotReady() throws IOException {
    Node first = site.start("first", 0);
    try (Postgres replica = postgres.startReplica()) {
      site.awaitOneCluster(List.of(first));
      postgres.crash();
      replica.promote();
      primary.set(replica.options().getPort());

      Node second = site.start("second", 1);
      Path keys = KeyFile.generate(site.directory.resolve("rotated.p12"));
      Node rotated = site.start("rotated", 2, "-Dmesh.cluster.keys=" + keys);
      site.awaitOneCluster(List.of(first, second));

      Site.await(() -> assertThat(site.audit.problem(second, "ready")).isEmpty());
      Site.await(() -> assertThat(site.audit.problem(rotated, "ready")).contains("never joined"));
      assertThat(site.audit.since(0, rotated, "ready", Kind.HEALTHY)).isEmpty();
      site.audit.assertNeverTwo();
    }
  }
}
