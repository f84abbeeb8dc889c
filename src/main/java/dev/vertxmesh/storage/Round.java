package dev.vertxmesh.storage;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One request to all replicas, repeated until a majority has answered it. An answer counts only if
 * its host has stored the same voter list as this one, so two majorities always overlap.
 */
final class Round {

  private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
  private static final Duration MAX_PAUSE = Duration.ofMillis(500);
  private static final Duration RESEND_AFTER = Duration.ofSeconds(2);

  private final Hosts hosts;
  private final Quorum quorum;
  private final Request request;
  private final Duration startedAt;
  private final Map<String, AsyncResult<Answer>> answers = new LinkedHashMap<>();

  /** When each unanswered request was sent, by node. */
  private final Map<String, Duration> pending = new HashMap<>();

  private final Promise<Optional<String>> result = Promise.promise();
  private Duration pause = FIRST_PAUSE;
  private long timer = Scheduler.NO_TIMER;
  private boolean hasFailures;

  /**
   * The dependencies that all rounds of one host share. Rounds stop retrying once {@code
   * isStopping} is true.
   */
  record Hosts(Scheduler scheduler, Quorum quorum, String localNode, BooleanSupplier isStopping) {}

  /**
   * The request of a round, and its time limits.
   *
   * @param failure the beginning of the error message
   * @param grace how long to wait for all hosts before a majority suffices
   */
  record Request(
      String failure, Duration timeout, Duration grace, Function<String, Future<Answer>> ask) {}

  /**
   * The reply of a replica.
   *
   * @param roster its {@link Quorum#roster()}; absent from hosts of the third release
   * @param meshes the meshes that are newer than the caller's, if it has asked for them
   * @param damaged the meshes of which it may have forgotten a confirmed revision
   */
  record Answer(Optional<String> roster, List<StoredMesh> meshes, List<String> damaged) {

    Answer {
      roster = Objects.requireNonNullElse(roster, Optional.empty());
      meshes = Objects.requireNonNullElse(meshes, List.of());
      damaged = Objects.requireNonNullElse(damaged, List.of());
    }
  }

  private Round(Hosts hosts, Request request) {
    this.hosts = hosts;
    this.quorum = hosts.quorum();
    this.request = request;
    this.startedAt = hosts.scheduler().now();
  }

  /** Returns the roster under which a majority has answered. */
  static Future<Optional<String>> run(Hosts hosts, Request request) {
    Round round = new Round(hosts, request);
    round.tick();
    return round.result.future().andThen(done -> hosts.scheduler().cancel(round.timer));
  }

  private void tick() {
    timer = hosts.scheduler().after(pause, this::tick);
    pause = Collections.min(List.of(pause.plus(pause), MAX_PAUSE));
    Duration now = hosts.scheduler().now();
    List<String> due = replicas();
    due.removeIf(node -> !isDue(node));
    due.forEach(node -> pending.put(node, now));
    due.forEach(node -> request.ask().apply(node).onComplete(answer -> onAnswer(node, answer)));
    evaluate();
  }

  private List<String> replicas() {
    List<String> replicas = new ArrayList<>(quorum.replicas());
    if (!replicas.contains(hosts.localNode())) {
      replicas.add(hosts.localNode());
    }
    return replicas;
  }

  private boolean isDue(String node) {
    return pending.containsKey(node)
        ? !node.equals(hosts.localNode()) && hasPassed(pending.get(node), RESEND_AFTER)
        : !agrees(node) && refusal(node).isEmpty();
  }

  private void onAnswer(String node, AsyncResult<Answer> answer) {
    pending.remove(node);
    if (answer.succeeded() || !agrees(node)) {
      answers.put(node, answer);
      hasFailures |= answer.failed();
    }
    evaluate();
  }

  private boolean agrees(String node) {
    AsyncResult<Answer> answer = answers.get(node);
    if (answer == null || answer.failed()) {
      return false;
    }
    Optional<String> theirs = answer.result().roster();
    Optional<String> ours = quorum.roster();
    return theirs.isEmpty() || ours.isEmpty() || (theirs.equals(ours) && !ours.get().isEmpty());
  }

  private Optional<Throwable> failure(String node) {
    return Optional.ofNullable(answers.get(node)).map(AsyncResult::cause);
  }

  private Optional<ErrorCode> refusal(String node) {
    return failure(node).flatMap(ErrorCode::of);
  }

  private void evaluate() {
    if (result.future().isComplete()) {
      return;
    }
    List<String> replicas = replicas();
    boolean isAnswered = answers.keySet().containsAll(replicas);
    boolean waits = !isAnswered && !hasPassed(startedAt, request.grace());
    if (waits && !hasFailures) {
      return;
    }
    Set<String> agreed = new LinkedHashSet<>(answers.keySet());
    agreed.removeIf(node -> !agrees(node));
    if (isMajority(agreed)) {
      if (!waits) {
        result.complete(quorum.roster());
      }
      return;
    }
    Optional<Throwable> outdated =
        hasFailures
            ? answers.keySet().stream()
                .filter(this::hasLaterState)
                .findFirst()
                .flatMap(this::failure)
            : Optional.empty();
    if (outdated.isPresent()) {
      result.fail(outdated.get());
    } else if (hasPassed(startedAt, request.timeout()) || (isAnswered && isHopeless(replicas))) {
      result.fail(noMajority(agreed));
    }
  }

  /**
   * Whether enough hosts have agreed. Exactly half of the voters suffice only once the others are
   * unreachable.
   */
  private boolean isMajority(Set<String> agreed) {
    if (agreed.isEmpty() || !quorum.holds() || !quorum.isMajority(agreed)) {
      return false;
    }
    List<String> missing = new ArrayList<>(quorum.voters());
    int voters = missing.size();
    missing.removeAll(agreed);
    return voters - missing.size() >= required(voters)
        || missing.stream().allMatch(this::hasNoStore);
  }

  private int required(int voters) {
    return (voters + quorum.unreachableHosts().size()) / 2 + 1;
  }

  private boolean hasNoStore(String node) {
    return failure(node).filter(ReplyFailures::isNobodyThere).isPresent();
  }

  private boolean hasLaterState(String node) {
    return refusal(node)
        .filter(code -> code == ErrorCode.STALE_EPOCH || code == ErrorCode.NOT_FOUND)
        .isPresent();
  }

  private boolean isHopeless(List<String> replicas) {
    boolean repeats =
        quorum.holds() && quorum.roster().isPresent() && !hosts.isStopping().getAsBoolean();
    return !repeats
        || replicas.stream().allMatch(node -> agrees(node) || refusal(node).isPresent());
  }

  private RuntimeException noMajority(Set<String> agreed) {
    if (!quorum.holds()) {
      return ErrorCode.noQuorum(request.failure() + ": no quorum, " + quorum.reason());
    }
    boolean refused = answers.keySet().stream().anyMatch(node -> refusal(node).isPresent());
    String causes =
        replicas().stream()
            .filter(node -> !agrees(node))
            .map(this::cause)
            .distinct()
            .collect(Collectors.joining("; "));
    return (refused ? ErrorCode.FAILED : ErrorCode.UNAVAILABLE)
        .because(
            "%s: %s of %s required hosts succeeded; %s"
                .formatted(
                    request.failure(),
                    agreed.size(),
                    Math.max(required(quorum.voters().size()), agreed.size() + 1),
                    causes.isEmpty() ? quorum.reason() : causes));
  }

  private String cause(String node) {
    if (hasNoStore(node)) {
      return "a host is starting, or runs a version without persistence and needs an upgrade";
    }
    if (refusal(node).isPresent()) {
      return ReplyFailures.describe(answers.get(node).cause());
    }
    return answers.containsKey(node) && failure(node).isEmpty()
        ? "the voter list is changing"
        : "a host did not answer in time";
  }

  private boolean hasPassed(Duration since, Duration time) {
    return hosts.scheduler().now().minus(since).compareTo(time) >= 0;
  }
}
