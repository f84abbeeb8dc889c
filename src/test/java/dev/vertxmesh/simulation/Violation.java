package dev.vertxmesh.simulation;

import java.util.stream.Stream;

/** Ends a run that has broken an invariant. */
final class Violation extends AssertionError {
  private static final long serialVersionUID = 1L;

  enum Invariant {
    SINGLE_INSTANCE("1. A stop-first rank never has two instances that work"),
    RISING_TOKENS("2. Each new instance has a higher fencing token"),
    STAYS_STOPPED("3. A stopped rank stays stopped, and nothing runs outside the extent"),
    TRUE_SUCCESS("4. What a successful command reports is true"),
    BUDGET("5. Planned work stays within its budget of unavailable ranks"),
    CONVERGENCE("6. The mesh converges, or states what blocks it"),
    DURABLE("7. A confirmed command survives whatever keeps a majority of the disks"),
    SETTLED("8. A refused command is soon either in force and shown, or gone for good"),
    KEEPS_SERVING(
        "9. A healthy start-first replica is ended only by a command, a drain or a ready replacement"),
    ORPHANS("10. An orphan is cleaned up, and a mesh whose controller is in reach is not"),
    INBOX("11. A confirmed cast is processed once and in order, or is counted as dropped"),
    WHERE_OFFERED("12. Ranks run only where they are offered"),
    GRACEFUL("13. Graceful changes lose neither quorum nor an ask"),
    AT_REST("14. At rest, rank counts differ by one at most, and nothing moves"),
    ONE_CLUSTER("15. With a truthful list of nodes, the JVMs converge to one cluster unaided"),
    ANY_SURVIVOR("15. With an arbiter, any survivor takes over unaided"),
    BYSTANDERS("16. Healthy JVMs keep their quorum while others crash one at a time"),
    ASKS("17. An ask finds a rank that serves within reach of its sender"),
    KEYS("18. The keys come to match their table, and an edit touches no other key"),
    JOBS("19. A job runs, never twice for a planned time, and never twice at once"),
    ENTITIES("20. Each call of an entity has one outcome, and is begun at most once and in order"),
    DURABLE_ENTITIES(
        "21. The history of a durable entity is linearizable, and a stored call takes effect once"),
    NO_EXCEPTION("No exception escapes");

    final String text;

    Invariant(String text) {
      this.text = text;
    }
  }

  final Invariant invariant;

  /** Equal for all violations of one kind, so that a batch can group them. */
  final String summary;

  Violation(Invariant invariant, String summary, Object detail) {
    super(summary + ": " + detail);
    this.invariant = invariant;
    this.summary = summary;
  }

  static Violation escaped(Throwable thrown) {
    String origin =
        Stream.of(thrown.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("dev.vertxmesh."))
            .findFirst()
            .map(frame -> " at " + frame)
            .orElse("");
    Violation violation =
        new Violation(
            Invariant.NO_EXCEPTION,
            thrown.getClass().getSimpleName() + origin,
            thrown.getMessage());
    violation.initCause(thrown);
    return violation;
  }
}
