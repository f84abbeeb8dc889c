package dev.vertxmesh.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.machine.Interfaces.Candidate;
import java.util.List;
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

  @Test
  void routeToThisMachineBeginsOnLoopback() {
    assertThat(Interfaces.towards(List.of("localhost"))).isEqualTo("127.0.0.1");
    assertThat(Interfaces.named("127.0.0.0/8")).isEqualTo("127.0.0.1");
  }
}
