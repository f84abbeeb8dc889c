package dev.vertxmesh.platform.machine;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooses the address on which a node listens. Where several are possible, it fails with the
 * candidates instead of guessing. Names are resolved, so each method may block.
 */
public final class Interfaces {

  private static final String LITERAL = "[0-9a-fA-F]*:.*|[0-9.*-]+";
  private static final Pattern BLOCK = Pattern.compile("([0-9a-fA-F:.]+)/([0-9]{1,3})");

  /** The bridges of Docker, which lead to no other machine. */
  private static final Pattern DOCKER = Pattern.compile("docker(0|_gwbridge)|br-[0-9a-f]{12}");

  /** How many addresses next to one of this machine are tried, to find one that it lacks. */
  private static final int NEIGHBOURS = 7;

  /** A route does not depend on the port. */
  private static final int ANY_PORT = 9;

  private final List<Candidate> all;

  /** An address of an interface that is up. */
  record Candidate(String device, InetAddress address) {
    @Override
    public String toString() {
      return text(address) + " (" + device + ")";
    }
  }

  Interfaces(List<Candidate> all) {
    this.all = all;
  }

  private static Interfaces ofMachine() {
    try {
      List<Candidate> found = new ArrayList<>();
      for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
        if (device.isUp()) {
          device
              .inetAddresses()
              .filter(address -> !address.isLinkLocalAddress())
              .forEach(address -> found.add(new Candidate(device.getName(), address)));
        }
      }
      return new Interfaces(found);
    } catch (SocketException unknown) {
      throw new UncheckedIOException(unknown);
    }
  }

  /**
   * Returns the address that a user means by an interface, a CIDR block or the name of this
   * machine. An address is returned as it is, also with Hazelcast's wildcards.
   *
   * @throws IllegalArgumentException unless that is exactly one address
   */
  public static String named(String name) {
    String plain = name.replaceAll("^\\[|]$", "");
    return plain.matches(LITERAL) && !plain.contains("/") ? plain : ofMachine().find(plain);
  }

  String find(String name) {
    Matcher block = BLOCK.matcher(name);
    if (block.matches()) {
      List<InetAddress> network = block.group(1).matches(LITERAL) ? all(block.group(1)) : List.of();
      int bits = Integer.parseInt(block.group(2));
      return one(own -> network.stream().anyMatch(first -> isIn(first, bits, own.address())));
    }
    if (all.stream().anyMatch(own -> own.device().equals(name))) {
      return one(own -> own.device().equals(name));
    }
    List<InetAddress> addresses = all(name);
    // A name may stand for an address that no interface lists, such as 127.0.1.1.
    return addresses.size() == 1
        ? text(addresses.get(0))
        : one(own -> addresses.contains(own.address()));
  }

  private static boolean isIn(InetAddress network, int bits, InetAddress address) {
    int rest = Byte.SIZE * network.getAddress().length - bits;
    BigInteger difference =
        new BigInteger(1, network.getAddress()).xor(new BigInteger(1, address.getAddress()));
    return network.getClass() == address.getClass() && difference.bitLength() <= rest;
  }

  /**
   * Returns the address from which this machine reaches these servers. If none of them has a route,
   * that is its only address beyond loopback.
   *
   * @throws IllegalArgumentException if there are several
   */
  public static String towards(List<String> servers) {
    List<InetAddress> sources = sources(servers);
    return sources.size() == 1
        ? text(sources.get(0))
        : ofMachine()
            .one(
                own ->
                    sources.isEmpty()
                        ? !own.address().isLoopbackAddress()
                        : sources.contains(own.address()));
  }

  /**
   * Returns the addresses on which a client of these servers may listen for other clients. That is
   * where the route to the first usable server begins. If no route shows a network that the others
   * share, it is any address that leads to other machines.
   *
   * @param beyondLoopback whether there may be other clients although the server is on loopback, as
   *     a local proxy is
   */
  public static List<String> facing(List<String> servers, boolean beyondLoopback) {
    List<List<InetAddress>> addresses = servers.stream().map(Interfaces::all).toList();
    return ofMachine().facing(addresses, beyondLoopback, Interfaces::source).stream()
        .map(Interfaces::text)
        .toList();
  }

  List<InetAddress> facing(
      List<List<InetAddress>> servers,
      boolean beyondLoopback,
      Function<InetAddress, Optional<InetAddress>> route) {
    Predicate<InetAddress> isUsable =
        source -> !source.isLinkLocalAddress() && !(beyondLoopback && source.isLoopbackAddress());
    for (List<InetAddress> server : servers) {
      List<InetAddress> sources =
          server.stream()
              .flatMap(address -> route.apply(asSeenByOthers(address)).stream())
              .filter(isUsable)
              .flatMap(source -> server.contains(source) ? onSameDevice(source) : Stream.of(source))
              .toList();
      if (!sources.isEmpty()) {
        return sources;
      }
    }
    List<InetAddress> ofServers = servers.stream().flatMap(List::stream).toList();
    List<InetAddress> others =
        all.stream()
            .filter(own -> !DOCKER.matcher(own.device()).matches())
            .map(Candidate::address)
            .filter(address -> !address.isLoopbackAddress() && !ofServers.contains(address))
            .toList();
    return others.isEmpty()
        ? ofServers.stream().flatMap(address -> route.apply(address).stream()).limit(1).toList()
        : others;
  }

  /**
   * Replaces an address of this machine by one next to it. A server's address may move to another
   * machine, whereas the route to its network begins at an address that stays.
   */
  private InetAddress asSeenByOthers(InetAddress server) {
    if (server.isLoopbackAddress() || !isCandidate(server)) {
      return server;
    }
    return IntStream.rangeClosed(1, NEIGHBOURS)
        .mapToObj(bits -> flip(server, bits))
        .filter(neighbour -> !isCandidate(neighbour))
        .findFirst()
        .orElse(server);
  }

  /** Any of these may be the one that stays, if one of them is a server's. */
  private Stream<InetAddress> onSameDevice(InetAddress address) {
    List<String> devices =
        all.stream().filter(own -> own.address().equals(address)).map(Candidate::device).toList();
    return address.isLoopbackAddress() || devices.isEmpty()
        ? Stream.of(address)
        : all.stream()
            .filter(own -> devices.contains(own.device()))
            .map(Candidate::address)
            .filter(other -> other.getClass() == address.getClass());
  }

  private boolean isCandidate(InetAddress address) {
    return all.stream().anyMatch(own -> own.address().equals(address));
  }

  private static InetAddress flip(InetAddress address, int lastBits) {
    byte[] bytes = address.getAddress();
    bytes[bytes.length - 1] ^= (byte) lastBits;
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException wrongLength) {
      throw new IllegalStateException(wrongLength);
    }
  }

  /** The addresses from which the routes to these servers begin. No packet is sent. */
  public static List<InetAddress> sources(List<String> servers) {
    return servers.stream()
        .flatMap(server -> all(server).stream())
        .flatMap(server -> source(server).stream())
        .distinct()
        .toList();
  }

  private static Optional<InetAddress> source(InetAddress server) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(server, ANY_PORT));
      return Optional.of(socket.getLocalAddress());
    } catch (IOException | UncheckedIOException noRoute) {
      return Optional.empty();
    }
  }

  /** The addresses of this machine beyond loopback. */
  public static List<String> own() {
    return ofMachine().all.stream()
        .map(Candidate::address)
        .filter(address -> !address.isLoopbackAddress())
        .map(Interfaces::text)
        .toList();
  }

  /** Whether an address is one of this machine. */
  public static boolean isOwn(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException unknown) {
      throw new UncheckedIOException(unknown);
    }
  }

  /** All addresses of a name, or none if it is unknown. */
  public static List<InetAddress> all(String name) {
    try {
      return List.of(InetAddress.getAllByName(name));
    } catch (UnknownHostException unknown) {
      return List.of();
    }
  }

  /** An interface usually has an address of each version, of which that of IPv4 is taken. */
  private String one(Predicate<Candidate> wanted) {
    List<Candidate> matches = all.stream().filter(wanted).toList();
    List<Candidate> ipv4 =
        matches.stream().filter(own -> own.address() instanceof Inet4Address).toList();
    List<Candidate> best = ipv4.isEmpty() ? matches : ipv4;
    if (best.size() == 1) {
      return text(best.get(0).address());
    }
    throw new IllegalArgumentException(
        best.isEmpty()
            ? "there is no such address. This machine has " + describe(all.stream())
            : "several addresses are possible: " + describe(best.stream()));
  }

  private static String describe(Stream<Candidate> candidates) {
    return candidates.map(Candidate::toString).collect(joining(", "));
  }

  private static String text(InetAddress address) {
    return address.getHostAddress().replaceFirst("%.*", "");
  }
}
