package dev.vertxmesh.controller.event;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.ControllerMessages.Warnings.Warning;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The latest events that are no part of the ranks' history, such as uncaught exceptions. They can
 * recur each second, so a repetition replaces its predecessor. They are not saved.
 */
final class RecentWarnings {

  static final int MAX_EVENTS = 30;

  /** For how long a proc counts as throwing after an uncaught exception. */
  private static final Duration THROWING = Duration.ofMinutes(1);

  private final Map<List<?>, Warning> latest = new LinkedHashMap<>();
  private final Map<String, Thrown> thrown = new TreeMap<>();

  private record Thrown(String cause, Duration time) {}

  /** Adds an event, with the proc in which it has happened if that is known. */
  void add(MeshEvent event, Optional<String> proc, Duration now) {
    List<?> key =
        List.of(
            event.kind(),
            event.ranks(),
            proc,
            event.cause().thrown().map(one -> List.of(one.type(), one.stack())));
    latest.remove(key);
    latest.put(key, new Warning(event, proc));
    if (latest.size() > MAX_EVENTS) {
      latest.remove(latest.keySet().iterator().next());
    }
    if (event.kind() == Kind.THREW) {
      expire(now);
      proc.ifPresent(id -> thrown.put(id, new Thrown(event.cause().message(), now)));
    }
  }

  Warnings report(Duration now) {
    expire(now);
    Map<String, String> throwing = new TreeMap<>();
    thrown.forEach((proc, last) -> throwing.put(proc, last.cause()));
    return new Warnings(List.copyOf(latest.values()), throwing);
  }

  private void expire(Duration now) {
    thrown.values().removeIf(last -> now.minus(last.time()).compareTo(THROWING) >= 0);
  }
}
