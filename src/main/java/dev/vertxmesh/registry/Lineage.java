package dev.vertxmesh.registry;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The history of commands behind a record of a persistent mesh, which is used to detect outdated
 * disks. A controller that takes over reads what a majority has stored, so a later record that
 * lacks a confirmed command must come from an outdated disk.
 *
 * @param since commands up to this generation are not listed, but count as included
 * @param commands the last command that each controller has proposed, oldest first
 * @param confirmed the last command that the disks of a majority are known to have stored
 */
public record Lineage(long since, List<Command> commands, Optional<Command> confirmed) {

  private static final int MAX_COMMANDS = 32;

  /** A command, identified by the record in which the controller on {@code node} proposed it. */
  public record Command(String node, long generation) {}

  public Lineage {
    commands = List.copyOf(commands);
    confirmed = Objects.requireNonNullElse(confirmed, Optional.empty());
  }

  /** The lineage of a record of which only the generation is known. */
  public static Lineage upTo(long generation) {
    return new Lineage(generation, List.of(), Optional.empty());
  }

  /** Adds a command that is about to be written. */
  public Lineage propose(Command command) {
    List<Command> next = new ArrayList<>(commands);
    next.removeIf(earlier -> earlier.node.equals(command.node));
    next.add(command);
    long unlisted = next.size() > MAX_COMMANDS ? next.remove(0).generation : since;
    return new Lineage(unlisted, next, confirmed);
  }

  /** Notes that the disks of a majority have a record with this lineage. */
  public Lineage confirm() {
    return new Lineage(since, commands, commands.stream().reduce((earlier, later) -> later));
  }

  /** Whether this has all commands of {@code other}, confirmed or not. */
  public boolean includes(Lineage other) {
    return other.commands.stream().allMatch(this::includes);
  }

  /** Whether this has all confirmed commands of {@code other}, and one that the other lacks. */
  public boolean isAheadOf(Lineage other) {
    return !confirmed.map(other::includes).orElse(true)
        && other.confirmed.map(this::includes).orElse(true);
  }

  private boolean includes(Command command) {
    return command.generation <= since
        || commands.stream()
            .anyMatch(own -> own.node.equals(command.node) && own.generation >= command.generation);
  }
}
