package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.ApplicationRuns.Kind;
import java.util.Optional;

/** What determines a random run. Only that of an application has a kind. */
record Seed(long number, Optional<Kind> kind) {

  static Seed of(long number) {
    return number < 0 ? of(number, Kind.of(number)) : new Seed(number, Optional.empty());
  }

  static Seed of(long number, Kind kind) {
    return new Seed(number, Optional.of(kind));
  }

  /** Reads {@code 279}, {@code -104} or {@code -104:CRASH_LOOP}. */
  static Seed parse(String text) {
    String[] parts = text.split(":", 2);
    long number = Long.parseLong(parts[0]);
    return parts.length == 1 ? of(number) : of(number, Kind.valueOf(parts[1]));
  }

  @Override
  public String toString() {
    return number + kind.map(name -> ":" + name).orElse("");
  }
}
