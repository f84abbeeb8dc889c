package dev.vertxmesh.platform;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Addresses at which a member looks for others, beyond those of its configuration. They may be
 * stale, so a start does not wait for one that does not answer.
 *
 * @param beforeJoin receives the member's own address once it answers there, and may block
 * @param addresses supplies the current ones, as {@code host:port}
 */
public record MemberHints(Consumer<String> beforeJoin, Supplier<List<String>> addresses) {

  public static final MemberHints NONE = new MemberHints(own -> {}, List::of);

  public MemberHints and(Supplier<List<String>> more) {
    return new MemberHints(
        beforeJoin, () -> Stream.concat(addresses.get().stream(), more.get().stream()).toList());
  }
}
