package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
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
 * its host has stored the same voter list as the local host, so two majorities always overlap.
 */
final class Round {

  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(10);
  private static final Duration MAX_BACKOFF = Duration.ofMillis(500);
  static final Duration RESEND_AFTER = Duration.ofSeconds(2);

  private final Hosts hosts;
  private final StoreQuorum quorum;
  private final Request request;
  private final Duration startedAt;
  private final Map<String, AsyncResult<Answer>> answers = new LinkedHashMap<>();

  /** When each unanswered request was sent, by node. */
  private final Map<String, Duration> pending = new HashMap<>();

  /** The nodes that have answered a request that was sent after the local store began to stop. */
  private final Set<String> answeredLastAttempt = new HashSet<>();

  private final Promise<Optional<String>> result = Promise.promise();
  private Duration pause = INITIAL_BACKOFF;
  private long timer = Scheduler.NO_TIMER;
  private boolean hasFailures;

  /**
   * The dependencies that all rounds of one host share. Once {@code isStopping} is true, a round
   * makes one last attempt: the host has just left the voter list, which outdates earlier answers.
   */
  record Hosts(
      Scheduler scheduler, StoreQuorum quorum, String localNode, BooleanSupplier isStopping) {}

  /**
   * The request of a round, and its time limits.
   *
   * @param failure the prefix of the error message
   * @param grace how long to wait for all hosts before a majority suffices
   * @param resendAfter how long to wait for an answer before the request counts as lost
   * @param ask sends the request to the given node
   */
  record Request(
      String failure,
      Duration timeout,
      Duration grace,
      Duration resendAfter,
      Function<String, Future<Answer>> ask) {
    Request(
        String failure, Duration timeout, Duration grace, Function<String, Future<Answer>> ask) {
      this(failure, timeout, grace, RESEND_AFTER, ask);
    }
  }

  /**
   * The reply of a replica.
   *
   * @param roster its {@link StoreQuorum#roster()}
   * @param meshes the meshes that are newer than the caller's, if it has asked for them
   * @param damaged the meshes whose file was damaged, so that the replica may have lost a confirmed
   *     revision
   * @param entries the fenced entries that the caller has asked for
   * @param terms the stored terms, if the caller has asked for them
   */
  record Answer(
      Optional<String> roster,
      List<StoredMesh> meshes,
      List<String> damaged,
      List<FencedEntry> entries,
      List<Terms.Entry> terms) {
    Answer(Optional<String> roster, List<StoredMesh> meshes, List<String> damaged) {
      this(roster, meshes, damaged, List.of(), List.of());
    }

    Answer {
      terms = Objects.requireNonNullElse(terms, List.of());
      entries = Objects.requireNonNullElse(entries, List.of());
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

  /**
   * Runs a round, and completes with the digest of the roster under which a majority has answered.
   */
  static Future<Optional<String>> run(Hosts hosts, Request request) {
    Round round = new Round(hosts, request);
    round.tick();
    return round.result.future().andThen(done -> hosts.scheduler().cancel(round.timer));
  }

  private void tick() {
    timer = hosts.scheduler().after(pause, this::tick);
    pause = Collections.min(List.of(pause.plus(pause), MAX_BACKOFF));
    Duration now = hosts.scheduler().now();
    List<String> due = replicas();
    due.removeIf(node -> !needsRequest(node));
    due.forEach(node -> pending.put(node, now));
    due.forEach(this::send);
    evaluate();
  }

  private List<String> replicas() {
    List<String> replicas = new ArrayList<>(quorum.replicas());
    if (!replicas.contains(hosts.localNode())) {
      replicas.add(hosts.localNode());
    }
    return replicas;
  }

  private boolean needsRequest(String node) {
    return pending.containsKey(node)
        ? !node.equals(hosts.localNode()) && hasPassed(pending.get(node), request.resendAfter())
        : !hasAcknowledged(node) && refusal(node).isEmpty();
  }

  private void send(String node) {
    boolean isLastAttempt = hosts.isStopping().getAsBoolean();
    request.ask().apply(node).onComplete(answer -> onAnswer(node, answer, isLastAttempt));
  }

  private void onAnswer(String node, AsyncResult<Answer> answer, boolean isLastAttempt) {
    pending.remove(node);
    if (isLastAttempt) {
      answeredLastAttempt.add(node);
    }
    if (answer.succeeded() || !hasAcknowledged(node)) {
      answers.put(node, answer);
      hasFailures |= answer.failed();
    }
    evaluate();
  }

  private boolean hasAcknowledged(String node) {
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
    boolean allAnswered = answers.keySet().containsAll(replicas);
    boolean inGracePeriod = !allAnswered && !hasPassed(startedAt, request.grace());
    if (inGracePeriod && !hasFailures) {
      return;
    }
    Set<String> acknowledged = new LinkedHashSet<>(answers.keySet());
    acknowledged.removeIf(node -> !hasAcknowledged(node));
    if (isMajority(acknowledged)) {
      if (!inGracePeriod) {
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
    } else if (hasPassed(startedAt, request.timeout())
        || (allAnswered && isRetryPointless(replicas))) {
      result.fail(noMajority(acknowledged));
    }
  }

  /**
   * Whether enough hosts have acknowledged the request. Exactly half of the voters suffice only
   * once the others are unreachable.
   */
  private boolean isMajority(Set<String> acknowledged) {
    if (acknowledged.isEmpty() || !quorum.holds() || !quorum.isMajority(acknowledged)) {
      return false;
    }
    List<String> missing = new ArrayList<>(quorum.voters());
    int voters = missing.size();
    missing.removeAll(acknowledged);
    return voters - missing.size() >= required(voters)
        || missing.stream().allMatch(this::hasNoStore);
  }

  private int required(int voters) {
    return (voters + quorum.unreachableHosts().size()) / 2 + 1;
  }

  private boolean hasNoStore(String node) {
    return failure(node).filter(ReplyFailures::hasNoConsumer).isPresent();
  }

  private boolean hasLaterState(String node) {
    return refusal(node)
        .filter(code -> code == ErrorCode.STALE_EPOCH || code == ErrorCode.NOT_FOUND)
        .isPresent();
  }

  private boolean isRetryPointless(List<String> replicas) {
    boolean canRetry = quorum.holds() && quorum.roster().isPresent();
    return !canRetry || replicas.stream().allMatch(this::hasFinalAnswer);
  }

  private boolean hasFinalAnswer(String node) {
    return hasAcknowledged(node) || refusal(node).isPresent() || answeredLastAttempt.contains(node);
  }

  private RuntimeException noMajority(Set<String> acknowledged) {
    if (!quorum.holds()) {
      return ErrorCode.noQuorum(request.failure() + ": no quorum, " + quorum.reason());
    }
    boolean refused = answers.keySet().stream().anyMatch(node -> refusal(node).isPresent());
    String causes =
        replicas().stream()
            .filter(node -> !hasAcknowledged(node))
            .map(this::cause)
            .distinct()
            .collect(Collectors.joining("; "));
    return (refused ? ErrorCode.FAILED : ErrorCode.UNAVAILABLE)
        .because(
            "%s: %s of %s required hosts succeeded; %s"
                .formatted(
                    request.failure(),
                    acknowledged.size(),
                    Math.max(required(quorum.voters().size()), acknowledged.size() + 1),
                    causes.isEmpty() ? quorum.reason() : causes));
  }

  private String cause(String node) {
    if (hasNoStore(node)) {
      return "a host is starting or stopping, or needs an upgrade to a version with persistence";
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
