package dev.vertxmesh.application.vote;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.application.vote.MemberAddresses.Place;
import dev.vertxmesh.platform.MemberDiscovery.Endpoint;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.runtime.quorum.ListedAddress;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberAddressesTest {

  private static final Map<String, List<String>> NAMES =
      Map.of(
          "shop", List.of("10.0.0.1", "10.0.0.2", "fd00::1", "fd00::2"),
          "shop-1", List.of("127.0.1.1"),
          "shop-2", List.of("fd00::2", "10.0.0.2"),
          "shop-3", List.of(),
          "docker-1", List.of("172.17.0.1", "10.0.0.1"),
          "docker-2", List.of("172.17.0.1", "10.0.0.2", "192.168.122.1"));

  private final Map<Endpoint, Set<Endpoint>> aliases = new HashMap<>();
  private MemberAddresses addresses = at("10.0.0.1:5701");

  private void announce(String member, String... others) {
    aliases.put(Endpoint.parse(member), Stream.of(others).map(Endpoint::parse).collect(toSet()));
  }

  private MemberAddresses at(String self) {
    return new MemberAddresses(
        Endpoint.parse(self),
        MemberAddressesTest::resolve,
        address ->
            address.isLoopbackAddress()
                || Set.of("10.0.0.1", "172.17.0.1").contains(address.getHostAddress()),
        () -> aliases);
  }

  private static List<InetAddress> resolve(String host) {
    return NAMES.getOrDefault(host, List.of(host)).stream()
        .flatMap(literal -> Interfaces.all(literal).stream())
        .toList();
  }

  private List<Place> places(String list) {
    return addresses.resolve(Stream.of(list.split(" ")).map(Endpoint::parse).toList());
  }

  private List<ListedAddress> match(String list, Member... members) {
    return addresses.match(places(list), List.of(members), node -> node.startsWith("voter"));
  }

  private static Member data(String node, String address) {
    return new Member(node, address, true);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1:5701, 10.0.0.1:5701 10.0.0.2:5701, true",
    "10.0.0.1:5702, 10.0.0.1:5701 10.0.0.2:5701, false",
    "10.0.0.1:5702, 10.0.0.1 10.0.0.2, true",
    "10.0.0.1:5701, 10.0.0.2 10.0.0.3, false",
    "10.0.0.1:5701, shop, true",
    "10.0.0.1:5701, shop-1 shop-2, true",
    "10.0.0.1:5701, shop-2 shop-3, false",
    "shop-1:5701, shop-1 shop-2, true",
    "10.0.0.1:5709, shop-1:5701 shop-1:5702, true",
    "192.0.2.1:5701, 192.0.2.1 192.0.2.2, true",
    "[fd00::1]:5701, shop, true",
    "10.0.0.1:5701, docker-1 docker-2, true",
    "docker-1:5701, docker-1 docker-2, true",
    "10.0.0.1:5701, docker-2 10.0.0.3, false",
    "192.0.2.1:35701, 10.0.0.1:5701 10.0.0.2:5701, true",
    "192.0.2.1:35701, shop, true",
    "192.0.2.1:35701, 10.0.0.1:5702 10.0.0.2:5701, false",
    "shop:5701, shop, false"
  })
  void findsThisMemberOnTheList(String self, String list, boolean isListed) {
    addresses = at(self);
    int port = Endpoint.parse(self).port() % 10_000;
    announce(self, "10.0.0.1:" + port, "172.17.0.1:" + port);

    assertThat(addresses.includesSelf(places(list))).isEqualTo(isListed);
    assertThat(addresses.hasSharedName()).isEqualTo(self.startsWith("shop:"));
  }

  @Test
  void oneNameStandsForEachOfItsAddressesInTheVersionOfThisMember() {
    assertThat(match("shop:5701", data("voter", "10.0.0.1:5701")))
        .extracting(ListedAddress::name, ListedAddress::hasMember)
        .containsExactly(tuple("shop:5701 (10.0.0.1)", true), tuple("shop:5701 (10.0.0.2)", false));
  }

  @Test
  void furtherAddressesOfAMachineJoinWithItsMember() {
    announce("10.0.0.1:5701", "10.0.0.1:5701", "172.17.0.1:5701");
    announce("docker-2:5701", "10.0.0.2:5701", "192.168.122.1:5701");
    Member own = data("voter-1", "10.0.0.1:5701");

    assertThat(match("docker-1 docker-2", own))
        .filteredOn(address -> !address.hasMember())
        .extracting(ListedAddress::name)
        .containsExactly("docker-2 (10.0.0.2)", "docker-2 (192.168.122.1)");
    assertThat(match("docker-1 docker-2", own, data("voter-2", "docker-2:5701")))
        .allMatch(ListedAddress::hasMember);
  }

  @Test
  void memberWithAPublicAddressJoinsFromItsPrivateOne() {
    announce("192.0.2.2:35701", "10.0.0.2:5701");

    assertThat(match("10.0.0.2:5701 10.0.0.2:5702 10.0.0.3", data("voter", "192.0.2.2:35701")))
        .extracting(ListedAddress::hasMember)
        .containsExactly(true, false, false);
  }

  @Test
  void secondAddressThatIsListedByItselfNeedsAMemberOfItsOwn() {
    announce("10.0.0.2:5701", "10.0.0.2:5701", "10.0.0.3:5701");

    assertThat(match("10.0.0.2 10.0.0.3", data("voter", "10.0.0.2:5701")))
        .extracting(ListedAddress::hasMember)
        .containsExactly(true, false);
  }

  @Test
  void unknownNameIsStillWaitedFor() {
    assertThat(
            match("shop-1 10.0.0.2 shop-3", data("a", "10.0.0.1:5701"), data("b", "shop-2:5701")))
        .filteredOn(address -> !address.hasMember())
        .extracting(ListedAddress::name)
        .containsExactly("shop-3 (an unknown name)");
  }

  @Test
  void eachListedPortNeedsAMemberOfItsOwn() {
    assertThat(match("10.0.0.2:5701 10.0.0.2:5702", data("voter", "10.0.0.2:5701")))
        .extracting(ListedAddress::hasMember)
        .containsExactly(true, false);
  }

  @Test
  void membersThatCannotVoteHaveJoinedAllTheSame() {
    assertThat(
            match(
                "10.0.0.2 10.0.0.3 10.0.0.4",
                new Member("lite", "10.0.0.2:5701", false),
                data("", "10.0.0.3:5701"),
                data("front", "10.0.0.4:5701"),
                data("voter", "10.0.0.4:5702")))
        .extracting(ListedAddress::hasMember, ListedAddress::nodes, ListedAddress::voters)
        .containsExactly(
            tuple(true, Set.of(), Set.of()),
            tuple(true, Set.of(), Set.of()),
            tuple(true, Set.of("front", "voter"), Set.of("voter")));
  }

  @Test
  void portsOfThisMachineAreNotWaitedFor() {
    assertThat(match("shop-1:5701 shop-1:5702 10.0.0.1:5703", data("voter", "10.0.0.1:5701")))
        .extracting(ListedAddress::hasMember, ListedAddress::voters)
        .containsExactly(tuple(true, Set.of("voter")));
  }
}
