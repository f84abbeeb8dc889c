package dev.vertxmesh.runtime.quorum;

import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Where the list of nodes comes from.
 *
 * @param unread stands for the list until its first answer
 */
public record NodeSource(Listing unread, Supplier<Future<Listing>> reader) {

  /** Whether the list comes from Hazelcast, and not from the application. */
  public boolean isDiscovered() {
    return unread.isDiscovered();
  }

  public static NodeSource ofNames(Supplier<Future<Set<String>>> names) {
    return new NodeSource(NameListing.EMPTY, () -> names.get().map(NameListing::new));
  }

  /** {@code mayBePartial} says that the addresses may lack those of JVMs that still run. */
  public static NodeSource ofAddresses(
      Supplier<Future<List<ListedAddress>>> addresses, boolean mayBePartial) {
    return new NodeSource(
        new AddressListing(List.of(), mayBePartial),
        () -> addresses.get().map(read -> new AddressListing(read, mayBePartial)));
  }
}
