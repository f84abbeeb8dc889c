package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * A local network with machines of its own, made of network namespaces, bridges and cables that can
 * be cut. This JVM is plugged in as well. Each namespace is held by a process that ends with this
 * JVM, and the kernel removes what is in it: nothing is left, whatever ends the test.
 *
 * <p>Needs the right to make namespaces, and the command {@code ip}.
 */
public final class Lan implements AutoCloseable {

  private static final String READY = "ready";
  private static final String MAINLAND = "bridge";
  private static final String ISLAND = "island";
  private static final int SUBNETS = 254;

  private final int subnet;
  private final Space bridge;
  private final List<Machine> machines = new ArrayList<>();
  private int nextHost = 150;

  /** A network namespace, and the process that holds it. */
  private record Space(Process holder) {

    static Space make() {
      Process holder =
          start(List.of("unshare", "--net", "sh", "-c", "echo " + READY + "; exec cat"));
      try {
        BufferedReader output = holder.inputReader();
        assertThat(output.readLine()).as("network namespace").isEqualTo(READY);
        return new Space(holder);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    List<String> command(String... words) {
      return Stream.concat(
              Stream.of("nsenter", "--net=/proc/" + holder.pid() + "/ns/net"), Stream.of(words))
          .toList();
    }

    void ip(String words) {
      run(command(("ip " + words).split(" ")));
    }
  }

  /** One machine of the network. */
  public final class Machine {

    private final Space space;
    private final int number;
    private int host;

    private Machine(Space space, int number) {
      this.space = space;
      this.number = number;
      this.host = number;
    }

    public String address() {
      return addressOf(host);
    }

    /** A number that stays when its address changes. */
    public int number() {
      return number;
    }

    /** Gives it an address that no machine has had. */
    public void changeAddress() {
      space.ip("addr del " + address() + "/24 dev cable");
      host = nextHost++;
      space.ip("addr add " + address() + "/24 dev cable");
    }

    /** Gives it a further address in this network, and returns that. */
    public String addAddress() {
      String further = addressOf(nextHost++);
      space.ip("addr add " + further + "/24 dev cable");
      return further;
    }

    /** Adds an interface that leads to no other machine, with the same address on each. */
    public void addDockerBridge() {
      space.ip("link add docker0 type veth peer name container");
      space.ip("addr add 172.17.0.1/16 dev docker0");
      space.ip("link set container up");
      space.ip("link set docker0 up");
    }

    /** Drops the TCP connections from other machines to any other port. */
    public void openOnly(int first, int second) {
      filter(
          "input",
          "iifname cable tcp flags & (syn | ack) == syn tcp dport != { %s, %s } drop"
              .formatted(first, second));
    }

    /** Opens a further port after {@link #openOnly}. */
    public void open(int port) {
      run(space.command("nft", "insert rule ip firewall input tcp dport " + port + " accept"));
    }

    /** Gives it a private address, which others see as {@link #address}, and returns that. */
    public String hideBehindNat() {
      String inner = "192.168.77." + number;
      space.ip("addr add " + inner + "/32 dev cable");
      space.ip("route replace " + addressOf(0) + "/24 dev cable src " + inner);
      filter("prerouting", "iifname cable ip daddr " + address() + " ip daddr set " + inner);
      filter("postrouting", "oifname cable ip saddr " + inner + " ip saddr set " + address());
      return inner;
    }

    /** The command that runs {@code words} on this machine. */
    public List<String> command(List<String> words) {
      return space.command(words.toArray(String[]::new));
    }

    /** Sets a kernel parameter below {@code /proc/sys/net} in this machine's namespace only. */
    public void setNetworkParameter(String path, int value) {
      run(space.command("sh", "-c", "echo " + value + " > /proc/sys/net/" + path));
    }

    /** Cuts its cable. */
    public void unplug() {
      bridge.ip("link set port" + number + " down");
    }

    /** Mends its cable, to the network where this JVM is. */
    public void plug() {
      bridge.ip("link set port" + number + " master " + MAINLAND);
      bridge.ip("link set port" + number + " up");
    }

    /**
     * Applies an nftables verdict, such as drop or reject, to TCP between this and {@code peer}.
     */
    public void block(String peer, String verdict) {
      filter("input", "ip saddr " + peer + " ip protocol tcp " + verdict);
      filter("output", "ip daddr " + peer + " ip protocol tcp " + verdict);
    }

    /** Drops the TCP packets that arrive here from or for {@code port}. */
    public void blockPort(int port) {
      filter("input", "tcp sport " + port + " drop");
      filter("input", "tcp dport " + port + " drop");
    }

    private void filter(String hook, String rule) {
      String script =
          "add chain ip firewall %1$s { type filter hook %1$s priority 0; }; add rule ip firewall %1$s %2$s;";
      run(space.command("nft", "add table ip firewall;", script.formatted(hook, rule)));
    }

    public void unblock() {
      run(space.command("nft", "delete table ip firewall"));
    }

    /** From now on it reaches only the others to which that happened. */
    void strand() {
      bridge.ip("link set port" + number + " master " + ISLAND);
    }
  }

  Lan(int count, int firstChoice) {
    bridge = Space.make();
    for (String name : List.of(MAINLAND, ISLAND)) {
      bridge.ip("link add " + name + " type bridge");
      bridge.ip("link set " + name + " up");
    }
    subnet = claimSubnet(firstChoice);
    String cable = cable(subnet);
    run(words("ip addr add " + here() + "/24 dev " + cable));
    run(words("ip link set " + cable + " up"));
    connect(1);
    for (int number = 2; number < count + 2; number++) {
      Space space = Space.make();
      bridge.ip("link add port" + number + " type veth peer name cable netns " + pid(space));
      space.ip("addr add " + addressOf(number) + "/24 dev cable");
      space.ip("link set cable up");
      space.ip("link set lo up");
      connect(number);
      machines.add(new Machine(space, number));
    }
  }

  /**
   * Connects this JVM to the bridge by a cable that is named after a subnet. Tests that run side by
   * side share one routing table, and the kernel gives each name to only one of them.
   */
  private int claimSubnet(int firstChoice) {
    for (int offset = 0; offset < SUBNETS; offset++) {
      int candidate = 1 + (firstChoice + offset) % SUBNETS;
      if (succeeds(
          "ip link add " + cable(candidate) + " type veth peer name port1 netns " + pid(bridge))) {
        return candidate;
      }
    }
    throw new AssertionError("ip link add failed for every subnet of 10.213.0.0/16");
  }

  private static String cable(int subnet) {
    return "mesh-test-" + subnet;
  }

  /** Whether this JVM may make network namespaces, and finds the command {@code ip}. */
  public static boolean isPermitted() {
    return succeeds("unshare --net ip -V");
  }

  public static boolean hasFirewall() {
    return succeeds("unshare --net nft list ruleset");
  }

  private static boolean succeeds(String command) {
    try {
      return start(words(command)).waitFor() == 0;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    } catch (UncheckedIOException noSuchCommand) {
      return false;
    }
  }

  /** A network of this JVM and so many machines. */
  public static Lan of(int machines) {
    return new Lan(machines, ThreadLocalRandom.current().nextInt(SUBNETS));
  }

  /** The address of this JVM. */
  public String here() {
    return addressOf(1);
  }

  /** A machine, from 0 on. */
  public Machine machine(int index) {
    return machines.get(index);
  }

  private void connect(int number) {
    bridge.ip("link set port" + number + " master " + MAINLAND);
    bridge.ip("link set port" + number + " up");
  }

  private String addressOf(int number) {
    return "10.213." + subnet + "." + number;
  }

  private static long pid(Space space) {
    return space.holder().pid();
  }

  private static List<String> words(String command) {
    return Arrays.asList(command.split(" "));
  }

  private static Process start(List<String> command) {
    try {
      return new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static void run(List<String> command) {
    Process process = start(command);
    try {
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).as("%s: %s", String.join(" ", command), output).isZero();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interrupted);
    }
  }

  @Override
  public void close() {
    run(words("ip link del " + cable(subnet)));
    machines.forEach(machine -> machine.space.holder().destroyForcibly().onExit().join());
    bridge.holder().destroyForcibly().onExit().join();
  }
}
