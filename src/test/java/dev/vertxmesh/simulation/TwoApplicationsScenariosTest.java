package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications that share a Hazelcast cluster, with and without names. */
@Tag("computing")
class TwoApplicationsScenariosTest extends Scenario {

  private final Application shop = new Application(world);
  private final Application blog = new Application(world, "blog-");

  private void startBoth(String shopName, String blogName) {
    shop.name = shopName;
    blog.name = blogName;
    shop.start(3);
    blog.start(1);
    if (shopName.equals(blogName)) {
      expectSharedVoters();
    }
    awaitBoth();
  }

  private void expectSharedVoters() {
    shop.electorate.add(blog);
    blog.electorate.add(shop);
  }

  private void awaitBoth() {
    shop.check.awaitConvergence();
    blog.check.awaitConvergence();
  }

  private void cutOff(ApplicationJvm... jvms) {
    cutOff(Duration.ofSeconds(170), jvms);
  }

  /** Begins a partition of three minutes, and lets that much of it pass. */
  private void cutOff(Duration time, ApplicationJvm... jvms) {
    faults.partition(
        Stream.of(jvms).map(jvm -> jvm.member.machine).toList(),
        Network.Block.DROP,
        Duration.ofMinutes(3));
    world.run(time);
  }

  private Optional<String> listedApplication() {
    return shop.up().get(0).member.side.meshes.get(shop.billing).orElseThrow().application();
  }

  @ParameterizedTest
  @CsvSource({"'',''", "shop,blog", "shop,''", "'',blog"})
  void neighbourGivesAMinorityNoQuorum(String shopName, String blogName) {
    startBoth(shopName, blogName);
    List<OfferedActor> singleton = shop.check.serving(shop.billing);
    ApplicationJvm idle = idleJvm();

    cutOff(blog.up().get(0), idle);

    assertThat(idle.tenure()).isZero();
    assertThat(shop.check.serving(shop.billing)).isEqualTo(singleton);
    assertThat(blog.check.serving(blog.billing)).hasSize(shopName.equals(blogName) ? 0 : 1);
    awaitBoth();
  }

  @Test
  void clusterThatANeighbourFoundsGivesAMinorityNoQuorum() {
    startBoth("", "");
    List<OfferedActor> singleton = shop.check.serving(shop.billing);
    ApplicationJvm idle = idleJvm();
    cutOff(Duration.ofSeconds(30), blog.up().get(0), idle);
    blog.restartAtOnce(blog.up().get(0));
    ApplicationJvm restarted = shop.restartAtOnce(idle);
    world.run(Duration.ofMinutes(2));

    assertThat(blog.check.serving(blog.billing)).hasSize(1);
    assertThat(restarted.tenure()).isZero();
    assertThat(shop.check.serving(shop.billing)).isEqualTo(singleton);
  }

  @Test
  void nameThatANeighbourHasDeletedStartsOnlyAfterItsRanksHaveStopped() {
    blog.start(4);
    shop.start(2);
    expectSharedVoters();
    awaitBoth();
    cutOff(shop.up().get(0), shop.up().get(1));
    List<OfferedActor> cutOff = shop.check.serving(shop.feeds);
    cutOff.stream()
        .filter(actor -> actor.owner == shop.up().get(0))
        .forEach(actor -> actor.occupy(Duration.ofSeconds(30)));
    shop.check.serving(shop.billing).get(0).occupy(Duration.ofSeconds(30));

    awaitBoth();

    assertThat(cutOff).isNotEmpty().noneMatch(OfferedActor::mayWork);
  }

  /** This is why the guarantees require names. */
  @Test
  void jvmsAddedBesideACutOffNeighbourRunASecondSingleton() {
    startBoth("", "");
    Stream<String> side =
        Stream.concat(Stream.of(blog.up().get(0).pod), shop.nextNames(4).stream());
    faults.separate(side.map(world::machine).toList(), Network.Block.DROP);
    world.run(Duration.ofMinutes(3));

    shop.start(4);
    world.run(Duration.ofSeconds(20));

    assertThat(shop.check.serving(shop.billing)).hasSize(2);
  }

  private ApplicationJvm idleJvm() {
    return shop.up().stream()
        .skip(1)
        .filter(jvm -> shop.check.servedBy(jvm, shop.billing) == 0)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void listNeverForgetsTheKnownVotersOfAnotherApplication() {
    startBoth("", "");
    world.run(Duration.ofMinutes(3));
    cutOff(blog.up().get(0));

    assertThat(blog.up().get(0).tenure()).isZero();
    assertThat(blog.up().get(0).quorum().reason()).contains("MeshOptions.application");
    awaitBoth();
  }

  @Test
  void applicationReturnsAfterAllItsJvmsWereKilledAndItsNeighbourNoticesNothing() {
    startBoth("shop", "blog");
    List<OfferedActor> before = blog.check.serving(blog.feeds);
    shop.up().forEach(shop::delete);
    world.run(Duration.ofMinutes(1));
    shop.start(2);

    awaitBoth();
    assertThat(blog.check.serving(blog.feeds)).isEqualTo(before);
    assertThat(blog.up().get(0).quorum().clusterIds()).hasSize(1);
  }

  @Test
  void nameOfAnotherApplicationIsRefused() {
    startBoth("shop", "blog");
    assertThat(world.await(blog.up().get(0).offer(shop.billing, 1)).cause())
        .hasMessageContaining("the name 'billing' is taken by the application 'shop'");
  }

  @Test
  void loserOfARaceForANameWaitsEvenInAPartition() {
    startBoth("shop", "blog");
    for (Application one : List.of(shop, blog)) {
      one.up().get(0).agent.offered.add("mail");
      one.up().get(0).offer("mail", 1);
    }
    world.run(Duration.ofSeconds(5));
    cutOff(blog.up().get(0));
    world.run(Duration.ofMinutes(2));

    assertThat(Stream.of(shop, blog).flatMap(one -> one.check.instances("mail").stream()))
        .singleElement()
        .matches(OfferedActor::isServing);
  }

  @ParameterizedTest
  @CsvSource({"1,true", "1,false", "3,true", "3,false"})
  void rollingUpdateAddsTheNameAndARollbackRemovesIt(int jvms, boolean hasNodeList) {
    shop.hasNodeList = hasNodeList;
    shop.start(jvms);
    shop.check.awaitConvergence();
    String cluster = shop.up().get(0).quorum().clusterIds().get(0);
    if (hasNodeList) {
      shop.check.expectGraceful();
    }
    for (String name : List.of("shop", "", "shop")) {
      rollTo(name);
      assertThat(listedApplication().orElse("")).isEqualTo(name);
      assertThat(shop.up().get(0).quorum().clusterIds()).startsWith(cluster);
    }
    assertThat(shop.check.instances(shop.billing))
        .map(actor -> actor.spawn.fencingToken())
        .isSorted();

    blog.start(1);
    awaitBoth();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "shop"})
  void renamingBesideAnUnnamedApplicationSharesItsVoters(String first) {
    startBoth(first, "");
    if (!first.isEmpty()) {
      expectSharedVoters();
    }
    rollTo(first.isEmpty() ? "shop" : "");
    awaitBoth();
    assertThat(listedApplication()).isEmpty();
  }

  private void rollTo(String name) {
    shop.name = name;
    for (ApplicationJvm old : shop.up()) {
      shop.start(1);
      shop.check.awaitConvergence();
      world.await(shop.shutDown(old));
    }
    shop.check.awaitConvergence();
    world.run(Duration.ofSeconds(5));
  }
}
