package dev.vertxmesh.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.platform.machine.Interfaces.Candidate;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InterfacesTest {

  private final Interfaces machine =
      new Interfaces(
          List.of(
              own("docker0", "172.17.0.1"),
              own("eth0", "fd00::7"),
              own("eth0", "10.0.0.7"),
              own("eth1", "10.0.1.7"),
              own("eth1", "10.0.1.8"),
              own("lo", "127.0.0.1")));

  private static Candidate own(String device, String address) {
    return new Candidate(device, Interfaces.all(address).get(0));
  }

  @ParameterizedTest
  @CsvSource({
    "eth0, 10.0.0.7",
    "10.0.0.0/24, 10.0.0.7",
    "10.0.0.200/24, 10.0.0.7",
    "10.0.1.8/32, 10.0.1.8",
    "172.16.0.0/12, 172.17.0.1",
    "fd00::/8, fd00:0:0:0:0:0:0:7"
  })
  void interfaceOrBlockNamesOneAddress(String name, String address) {
    assertThat(machine.find(name)).isEqualTo(address);
  }

  @ParameterizedTest
  @CsvSource({
    "eth1, 'possible: 10.0.1.7 (eth1), 10.0.1.8 (eth1)'",
    "10.0.0.0/16, 'possible: 10.0.0.7 (eth0), 10.0.1.7 (eth1)'",
    "192.168.0.0/16, 'no such address. This machine has 172.17.0.1 (docker0)'",
    "10.0.0.7/33, no such address"
  })
  void doubtFailsWithTheCandidates(String name, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> machine.find(name))
        .withMessageContaining(message);
  }

  /** Routes lead into the networks of this table, and by default nowhere. */
  private static List<String> facing(String devices, String servers, boolean hasKeys) {
    List<Candidate> all =
        Stream.of((devices + " docker0=172.17.0.1 lo=127.0.0.1").strip().split(" "))
            .map(device -> own(device.replaceFirst("=.*", ""), device.replaceFirst(".*=", "")))
            .toList();
    Map<String, String> routes =
        Map.of("127.0.0", "127.0.0.1", "10.0.0", "10.0.0.7", "169.254.0", "169.254.0.2");
    Function<InetAddress, Optional<InetAddress>> route =
        server ->
            all.stream()
                .map(Candidate::address)
                .filter(server::equals)
                .findAny()
                .or(
                    () ->
                        Optional.of(server.getHostAddress().replaceFirst("\\.[0-9]+$", ""))
                            .map(routes::get)
                            .map(source -> Interfaces.all(source).get(0)));
    List<List<InetAddress>> addresses =
        Stream.of(servers.split(" "))
            .map(name -> name.equals("unknown") ? List.<InetAddress>of() : Interfaces.all(name))
            .toList();
    return new Interfaces(all)
        .facing(addresses, hasKeys, route).stream().map(InetAddress::getHostAddress).toList();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "another machine, eth0=10.0.0.7 eth1=10.0.1.7, 10.0.0.9, true, 10.0.0.7",
    "a laptop, eth0=10.0.0.7, 127.0.0.1, false, 127.0.0.1",
    "a laptop without a network, '', 127.0.0.1, true, 127.0.0.1",
    "a sidecar, eth0=10.0.0.7, 127.0.0.1, true, 10.0.0.7",
    "a sidecar and two networks, eth0=10.0.0.7 eth1=10.0.1.7, 127.0.0.1, true, 10.0.0.7 10.0.1.7",
    "a link-local source, eth0=10.0.0.7, 169.254.0.1, true, 10.0.0.7",
    "this machine, eth0=10.0.0.7 eth1=10.0.1.7, 10.0.0.7, true, 10.0.0.7",
    "a floating address, eth0=10.0.0.7 eth0=10.0.0.6 eth1=10.0.1.7, 10.0.0.6, true, 10.0.0.7",
    "a floating address without a network, eth0=10.0.0.7 lo=10.9.9.9, 10.9.9.9, true, 10.0.0.7",
    "a floating network, eth0=10.0.0.7 eth0=10.0.1.7, 10.0.0.7, true, 10.0.0.7 10.0.1.7",
    "a list, eth0=10.0.0.7 eth1=10.0.1.7, unknown 10.5.5.5 10.0.0.9, true, 10.0.0.7"
  })
  void clientListensWhereTheOtherClientsReachIt(
      String situation, String devices, String servers, boolean hasKeys, String candidates) {
    assertThat(facing(devices, servers, hasKeys)).containsExactly(candidates.split(" "));
  }

  @Test
  void routeToThisMachineBeginsOnLoopback() {
    assertThat(Interfaces.towards(List.of("localhost"))).isEqualTo("127.0.0.1");
    assertThat(Interfaces.named("127.0.0.0/8")).isEqualTo("127.0.0.1");
  }
}
