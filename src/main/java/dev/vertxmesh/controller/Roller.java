package dev.vertxmesh.controller;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.event.Level;

/**
 * Gives the ranks of a mesh another version, a few at a time: the next ones go when the last ones
 * run. One that does not start ends the roll, and goes on as it was.
 */
final class Roller {

  private static final Duration LONGEST = Duration.ofMinutes(10);

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final MeshOrder order;
  private final MeshStrategy strategy;
  private final RankStates states;

  private Promise<Void> over = Promise.promise();
  private RollMesh request;
  private Ranks away = Ranks.none();
  private Duration since = Duration.ZERO;
  private String problem = "";

  Roller(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.order = scope.order();
    this.strategy = mesh.strategy;
    this.states = mesh.states;
    over.complete();
  }

  /**
   * Begins.
   *
   * @param resting ranks that are not to run: they only get the new version if they are started
   * @return completed once all ranks have the new version; failed with the cause if one could not
   *     start by it
   */
  Future<Void> roll(RollMesh wanted, Ranks resting) {
    if (!over.future().isComplete()) {
      throw ErrorCode.CONFLICT.because(
          "'" + scope.mesh() + "' is " + describe(true) + "; wait for it");
    }
    if (scope.spec().kind() == MeshKind.ACTORS && wanted.ofProcs()) {
      throw ErrorCode.BAD_REQUEST.because(
          "'%s' consists of actors, which have the classes and the JVM of their procs: roll '%s', and they move along"
              .formatted(scope.mesh(), scope.spec().on().orElse("")));
    }
    if (wanted.back() && !order.canGoBack()) {
      throw ErrorCode.CONFLICT.because(
          "'" + scope.mesh() + "' was not rolled: there is nothing to go back to");
    }
    if (wanted.back()) {
      order.goBack(strategy.placement().all());
    } else {
      order.change(order.latest().with(wanted), strategy.placement().all());
    }
    order.take(resting);
    over = Promise.promise();
    request = wanted;
    problem = "";
    log("a roll begins: " + wanted.reason());
    next();
    return over.future();
  }

  /** Those that do not run go first: nobody misses them. */
  private void next() {
    Ranks left = order.left();
    if (left.isEmpty() || !problem.isEmpty() || mesh.restarter.isClosed()) {
      end(left);
      return;
    }
    Ranks running = states.ranksThat(left, status -> status == Status.RUNNING);
    Ranks first = running.equals(left) ? left : left.minus(running);
    since = scope.now();
    away = Ranks.of(first.stream().limit(request.atMost()).toArray());
    boolean overlap = strategy.canOverlap() && running.containsAll(away);
    (overlap ? replace(away) : move(away))
        .onSuccess(done -> order.take(away))
        .onFailure(failure -> problem = EventBusClient.describe(failure))
        .onComplete(
            done -> {
              away = Ranks.none();
              next();
            });
  }

  private void end(Ranks left) {
    Ranks all = strategy.placement().all();
    order.forgetUnused(all);
    if (left.isEmpty()) {
      log("the roll is over: all ranks have the new version");
      over.complete();
    } else {
      String why = problem.isEmpty() ? "the mesh stops" : problem;
      String moved = left.equals(all) ? "no rank has moved" : describe(false);
      log("the roll has ended: " + moved + ": " + why);
      over.fail(ErrorCode.FAILED.because("the roll has ended, " + moved + ": " + why));
    }
  }

  private void log(String line) {
    mesh.publisher.logLater(Level.INFO, line);
  }

  /** One life ends, then the next begins. */
  private Future<Void> move(Ranks ranks) {
    List<MeshOrder.Part> before = order.split(ranks);
    return mesh.restarter.tryMove(
        ranks, request.reason(), () -> order.take(ranks), () -> order.giveBack(before));
  }

  /** The next life begins beside the present one. */
  private Future<Void> replace(Ranks ranks) {
    mesh.announce(Kind.MOVING, Status.INITIALIZING, ranks, request.reason());
    List<Future<Void>> all = ranks.stream().mapToObj(this::replace).toList();
    return Future.join(all).mapEmpty();
  }

  private Future<Void> replace(int rank) {
    Ranks one = Ranks.of(rank);
    long incarnation = mesh.restarter.nextIncarnation();
    Promise<Void> replaced = Promise.promise();
    strategy
        .replace(rank, incarnation)
        .onComplete(done -> replaced.tryComplete(), replaced::tryFail);
    BooleanSupplier decided =
        () ->
            replaced.future().isComplete()
                || states.alive(one).isEmpty()
                || states.incarnation(rank) > incarnation;
    mesh.stopper
        .await(decided, LONGEST)
        .onComplete(
            ended ->
                replaced.tryFail(ErrorCode.FAILED.because("it ended while its successor started")));
    return replaced
        .future()
        .onSuccess(
            done -> {
              order.take(one);
              mesh.announce(Kind.MOVED, Status.RUNNING, one, "its successor has taken over");
            })
        .onFailure(
            failure -> {
              if (states.status(rank) == Status.RUNNING) {
                String why = "it stays as it was: " + EventBusClient.describe(failure);
                mesh.announce(Kind.MOVED, Status.RUNNING, one, why);
              }
            });
  }

  /** How far it is; empty if all ranks have the same version. */
  Optional<MeshState.Roll> state() {
    Ranks left = order.left();
    boolean underWay = !over.future().isComplete();
    return underWay || !left.isEmpty()
        ? Optional.of(
            new MeshState.Roll(
                strategy.placement().all().minus(left), left, underWay, describe(underWay) + why()))
        : Optional.empty();
  }

  private String why() {
    return problem.isEmpty() ? "" : ": " + problem;
  }

  /** As "half rolled: ranks 0-3 have class path v2, ranks 4-7 have class path v1". */
  private String describe(boolean underWay) {
    Ranks left = order.left();
    Ranks moved = strategy.placement().all().minus(left);
    if (underWay) {
      moved = moved.minus(away);
      String time = DurationText.spoken(scope.now().minus(since));
      String now = away.isEmpty() ? "" : "; %s on the way for %s".formatted(away.named(), time);
      return "rolling: %s of %s ranks have %s%s"
          .formatted(moved.size(), states.ranks(), latest(), now);
    }
    StringBuilder text = new StringBuilder("half rolled: ");
    text.append(having(moved, latest()));
    for (MeshOrder.Part part : order.split(left)) {
      text.append(", ")
          .append(having(part.ranks(), version(part.order(), order.latest(), "the one before")));
    }
    return text.toString();
  }

  private static String having(Ranks ranks, String version) {
    return ranks.named() + (ranks.size() == 1 ? " has " : " have ") + version;
  }

  private String latest() {
    return version(order.latest(), order.before(), "the new version");
  }

  private static String version(SpawnMesh one, SpawnMesh other, String otherwise) {
    String difference = MeshOrder.difference(one, other);
    return difference.isEmpty() ? otherwise : difference;
  }
}
