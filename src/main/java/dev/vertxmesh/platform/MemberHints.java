package dev.vertxmesh.platform;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Where a member looks for others, beyond the addresses of its configuration. Hints may be stale,
 * so a start does not wait for one that does not answer.
 *
 * @param addresses supplies what the configured names stand for now, as {@code host:port}
 * @param directory the store in which the member registers
 */
public record MemberHints(Supplier<List<String>> addresses, Optional<MemberDirectory> directory) {

  public static final MemberHints NONE = new MemberHints(List::of, Optional.empty());

  public MemberHints and(Supplier<List<String>> more) {
    return new MemberHints(
        () -> Stream.concat(addresses.get().stream(), more.get().stream()).toList(), directory);
  }
}
