package dev.vertxmesh.application;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Share;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Finds out whether this JVM has voted and runs its share of the offered meshes. It asks their
 * controllers only if the application uses the check, and never waits long for them.
 */
final class LocalReadiness {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a check waits for new answers. Probes time out after a second by default. */
  private static final Duration PATIENCE = Duration.ofMillis(250);

  /** How many of the meshes without a problem are asked in turn, at each check. */
  private static final int BATCH = 16;

  private final ApplicationHost.Ports ports;
  private final Quorum quorum;
  private final Set<String> meshes;
  private final Supplier<Optional<String>> conflict;
  private final Map<String, Share> shares = new HashMap<>();
  private Future<?> survey = Future.succeededFuture();
  private int turn;
  private boolean used;
  private boolean voted;

  /** Once the check has passed, only failing verticles can fail it again. */
  private boolean started;

  /**
   * {@code meshes} is a view of the offered names, and {@code conflict} says why one is refused.
   */
  LocalReadiness(
      ApplicationHost.Ports ports, Set<String> meshes, Supplier<Optional<String>> conflict) {
    this.ports = ports;
    this.quorum = ports.quorum();
    this.meshes = meshes;
    this.conflict = conflict;
  }

  /** Follows the start of this JVM between the checks. */
  void review() {
    voted = voted || quorum.hasVote();
    if (used && !started) {
      problem();
    }
  }

  Future<Optional<String>> problem() {
    used = true;
    voted = voted || quorum.hasVote();
    shares.keySet().retainAll(meshes);
    if (!survey.isComplete() || !voted || !quorum.holds()) {
      return Future.succeededFuture(verdict());
    }
    survey = Future.join(due().stream().map(this::ask).toList());
    return ports
        .scheduler()
        .within(PATIENCE, "the shares", survey)
        .transform(done -> Future.succeededFuture(verdict()));
  }

  private Set<String> due() {
    List<String> all = List.copyOf(meshes);
    Set<String> due = new LinkedHashSet<>(all);
    due.removeIf(mesh -> started ? !shareOf(mesh).failing() : shareOf(mesh).started());
    for (int count = Math.min(BATCH, all.size()); count > 0; count--) {
      turn = (turn + 1) % all.size();
      due.add(all.get(turn));
    }
    return due;
  }

  private Future<Share> ask(String mesh) {
    Share.Query query = new Share.Query(mesh, ports.registry().membership().localNode());
    return ports
        .transport()
        .ask(Addresses.controller(mesh), Action.GET_SHARE, query, Share.class, TIMEOUT)
        .andThen(answer -> shares.put(mesh, answer.succeeded() ? answer.result() : Share.PENDING));
  }

  private Share shareOf(String mesh) {
    return shares.getOrDefault(mesh, Share.PENDING);
  }

  private Optional<String> verdict() {
    if (!voted && quorum.isStandby() && ports.seeksCluster().getAsBoolean()) {
      return Optional.of("this JVM has never joined the others: " + quorum.reason());
    }
    Optional<String> starting = started || quorum.isStandby() ? Optional.empty() : starting();
    started |= starting.isEmpty() && !meshes.isEmpty();
    return meshes.stream()
        .filter(mesh -> shareOf(mesh).failing() && quorum.holds())
        .findFirst()
        .map(mesh -> "%s fails in this JVM, and runs in another%s".formatted(mesh, causeOf(mesh)))
        .or(() -> starting);
  }

  private Optional<String> starting() {
    if (!voted) {
      String reason = quorum.reason();
      return Optional.of("this JVM has not voted yet" + (reason.isEmpty() ? "" : ": " + reason));
    }
    if (shares.isEmpty() && !quorum.holds()) {
      // The quorum was lost before the first check, so nothing speaks against this JVM.
      return Optional.empty();
    }
    return conflict
        .get()
        .or(
            () ->
                meshes.stream()
                    .filter(mesh -> !shareOf(mesh).started())
                    .findFirst()
                    .map(
                        mesh ->
                            "this JVM has not started its share of %s yet%s"
                                .formatted(mesh, causeOf(mesh))));
  }

  private String causeOf(String mesh) {
    String cause = shareOf(mesh).cause();
    return cause.isEmpty() ? "" : ": " + cause;
  }
}
