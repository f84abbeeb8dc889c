package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.MemberDiscovery.Endpoint;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.runtime.quorum.ListedAddress;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds out who has joined from the places at which Hazelcast looks for members. A place without a
 * port stands for its whole machine. Names are resolved, so each method may block.
 */
final class MemberAddresses {

  private final Endpoint self;
  private final Function<String, List<InetAddress>> resolver;
  private final Predicate<InetAddress> isOwn;
  private final Supplier<Map<Endpoint, Set<Endpoint>>> aliases;

  /**
   * One address of a listed entry.
   *
   * @param address empty if the entry is a name that has none
   * @param isOnly whether the entry has no other address
   */
  record Place(Endpoint entry, Optional<InetAddress> address, boolean isOnly) {

    @Override
    public String toString() {
      return address
          .filter(known -> entry.isName())
          .map(known -> "%s (%s)".formatted(entry, known.getHostAddress()))
          .orElse(entry + (address.isEmpty() ? " (an unknown name)" : ""));
    }
  }

  /**
   * Creates the view of the member at {@code self}.
   *
   * @param resolver returns the addresses of a name, or none
   * @param isOwn whether an address belongs to this machine
   * @param aliases supplies the addresses of the members' machines, each with its member's own port
   */
  MemberAddresses(
      Endpoint self,
      Function<String, List<InetAddress>> resolver,
      Predicate<InetAddress> isOwn,
      Supplier<Map<Endpoint, Set<Endpoint>>> aliases) {
    this.self = self;
    this.resolver = resolver;
    this.isOwn = isOwn;
    this.aliases = aliases;
  }

  /** Whether the entry says "loopback", which is another place on each machine. */
  boolean isLoopback(Endpoint entry) {
    return entry.isName()
        ? entry.host().equalsIgnoreCase("localhost")
        : resolver.apply(entry.host()).stream().anyMatch(InetAddress::isLoopbackAddress);
  }

  boolean isOnThisMachine(Endpoint endpoint) {
    List<InetAddress> addresses = resolver.apply(endpoint.host());
    return endpoint.host().equals(self.host())
        ? addresses.size() <= 1 || addresses.stream().allMatch(isOwn)
        : !addresses.isEmpty() && addresses.stream().allMatch(isOwn);
  }

  List<Place> resolve(List<Endpoint> entries) {
    List<Place> places = new ArrayList<>();
    for (Endpoint entry : entries) {
      List<InetAddress> addresses = addressesOf(entry.host());
      if (addresses.isEmpty()) {
        places.add(new Place(entry, Optional.empty(), true));
      }
      addresses.forEach(
          one -> places.add(new Place(entry, Optional.of(one), addresses.size() == 1)));
    }
    return places;
  }

  /** A name may also have the loopback address of its machine, or one of each IP version. */
  private List<InetAddress> addressesOf(String host) {
    boolean isVersion6 = self.host().contains(":");
    return prefer(
        prefer(resolver.apply(host), address -> !address.isLoopbackAddress()),
        address -> address.getHostAddress().contains(":") == isVersion6);
  }

  private static List<InetAddress> prefer(List<InetAddress> all, Predicate<InetAddress> wanted) {
    return all.stream().anyMatch(wanted) ? all.stream().filter(wanted).toList() : all;
  }

  /** Whether this member calls itself by a name that stands for several machines. */
  boolean hasSharedName() {
    List<InetAddress> addresses = addressesOf(self.host());
    return addresses.size() > 1 && !addresses.stream().allMatch(isOwn);
  }

  /**
   * The name of another machine may have an address that this one has too, as of Docker's bridge.
   */
  boolean includesSelf(List<Place> places) {
    Set<Endpoint> own = aliases.get().getOrDefault(self, Set.of());
    boolean needsAlias = !own.contains(self) && !hasSharedName();
    return areAllHere(places)
        || places.stream()
            .anyMatch(place -> isAt(self, place) || (needsAlias && hasAlias(self, own, place)));
  }

  private boolean areAllHere(List<Place> places) {
    return !places.isEmpty()
        && places.stream().allMatch(place -> place.address().filter(isOwn).isPresent());
  }

  /** Places that are all on this machine count as one, because no network can separate them. */
  List<ListedAddress> match(List<Place> places, List<Member> members, Predicate<String> votes) {
    if (areAllHere(places)) {
      return List.of(
          listed("this machine", Set.of(self.host()), members, this::isOnThisMachine, votes));
    }
    Map<Endpoint, Set<Endpoint>> known = aliases.get();
    return places.stream()
        .map(
            place ->
                listed(
                    place.toString(),
                    machinesOf(place),
                    members,
                    one ->
                        isAt(one, place) || hasAlias(one, known.getOrDefault(one, Set.of()), place),
                    votes))
        .toList();
  }

  /**
   * Whether the place is a further address of the member's machine, or what its public address
   * stands for. An address that is listed by itself may otherwise be that of a second JVM there.
   */
  private static boolean hasAlias(Endpoint member, Set<Endpoint> aliases, Place place) {
    int port = place.entry().port();
    return (!place.isOnly() || !aliases.contains(member))
        && aliases.stream()
            .filter(alias -> port == Endpoint.ANY_PORT || port == alias.port())
            .anyMatch(alias -> machinesOf(place).contains(alias.host()));
  }

  private static Set<String> machinesOf(Place place) {
    List<String> machines = new ArrayList<>();
    place.address().map(InetAddress::getHostAddress).ifPresent(machines::add);
    if (place.isOnly()) {
      machines.add(place.entry().host());
    }
    return Set.copyOf(machines);
  }

  private boolean isAt(Endpoint member, Place place) {
    int port = place.entry().port();
    if (port != Endpoint.ANY_PORT && port != member.port()) {
      return false;
    }
    return machinesOf(place).contains(member.host())
        || place
            .address()
            .filter(
                address ->
                    address.isLoopbackAddress()
                        ? isOnThisMachine(member)
                        : addressesOf(member.host()).equals(List.of(address)))
            .isPresent();
  }

  private static ListedAddress listed(
      String name,
      Set<String> machines,
      List<Member> members,
      Predicate<Endpoint> isThere,
      Predicate<String> votes) {
    List<Member> there =
        members.stream().filter(member -> isThere.test(Endpoint.parse(member.address()))).toList();
    Set<String> nodes =
        there.stream()
            .filter(member -> member.data() && !member.node().isEmpty())
            .map(Member::node)
            .collect(Collectors.toSet());
    return new ListedAddress(
        name,
        machines,
        !there.isEmpty(),
        nodes,
        nodes.stream().filter(votes).collect(Collectors.toSet()));
  }
}
