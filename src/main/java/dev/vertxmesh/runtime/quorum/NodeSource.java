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

  public static NodeSource ofNames(Supplier<Future<Set<String>>> names) {
    return new NodeSource(NameListing.EMPTY, () -> names.get().map(NameListing::new));
  }

  public static NodeSource ofAddresses(Supplier<Future<List<ListedAddress>>> addresses) {
    return new NodeSource(AddressListing.EMPTY, () -> addresses.get().map(AddressListing::new));
  }
}
