package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The quorum of a JVM whose application has an arbiter. The store needs all members of the record,
 * so any survivor has every confirmed write. Safe from any thread, and never blocks.
 */
public final class ArbiterQuorum implements Quorum, TokenCeiling, DurableEntries {

  private final String node;
  private final String application;
  private final Scheduler scheduler;
  private final Executor loop;
  private final QuorumFence fence;
  private final Commands commands;
  private final Map<Runnable, Executor> listeners =
      Collections.synchronizedMap(new LinkedHashMap<>());
  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private volatile Standing standing;
  private Optional<QuorumFence.Tenure> tenure = Optional.empty();

  /** What has to run on the loop. */
  interface Commands {

    Future<Void> firstContact();

    void submit(RecordWriter.Request request);

    void onCaughtUp(String roster);

    Future<Void> prepareHandover();
  }

  ArbiterQuorum(
      String node,
      String application,
      Scheduler scheduler,
      QuorumFence fence,
      Commands commands,
      Standing standing) {
    this.node = node;
    this.application = application;
    this.scheduler = scheduler;
    this.loop = scheduler.currentExecutor();
    this.fence = fence;
    this.commands = commands;
    this.standing = standing;
  }

  void publish(Standing next) {
    Optional<QuorumFence.Tenure> current = fence.tenure();
    boolean isChanged = !next.summary.equals(standing.summary) || !current.equals(tenure);
    standing = next;
    tenure = current;
    if (isChanged) {
      listeners.forEach((listener, caller) -> caller.execute(listener));
    }
  }

  public Standing standing() {
    return standing;
  }

  /** The outcome of the first attempt to read and replace the record. */
  public Future<Void> firstContact() {
    return onLoop(result -> commands.firstContact().onComplete(result));
  }

  /** Runs {@code task} on the loop, and completes on the caller's context. */
  private <T> Future<T> onLoop(Consumer<Promise<T>> task) {
    Executor caller = scheduler.currentExecutor();
    Promise<T> result = Promise.promise();
    loop.execute(
        () ->
            Future.<T>future(task::accept)
                .onComplete(done -> caller.execute(() -> result.handle(done))));
    return result.future();
  }

  private <T> Future<T> write(Function<Draft, T> edit) {
    return write(edit, true);
  }

  private <T> Future<T> write(Function<Draft, T> edit, boolean needsTenure) {
    return onLoop(
        result ->
            commands.submit(
                new RecordWriter.Request(
                    edit.andThen(value -> () -> result.complete(value)),
                    result::fail,
                    needsTenure)));
  }

  @Override
  public Future<Block> reserve(long above) {
    return write(
        draft -> {
          QuorumFence.Tenure current =
              fence.tenure().orElseThrow(() -> ErrorCode.noQuorum("no quorum, " + reason()));
          return new Block(draft.reserve(above), current::isValid);
        });
  }

  @Override
  public <T> Future<T> edit(Function<Map<String, String>, T> change) {
    return write(draft -> draft.edit(change));
  }

  @Override
  public Future<Void> post(String name, String text) {
    return write(draft -> draft.edit(texts -> texts.put(name, text)), false).mapEmpty();
  }

  @Override
  public Map<String, String> known() {
    return standing.entries;
  }

  @Override
  public boolean decidesAlone() {
    return !standing.needsVotes();
  }

  @Override
  public Optional<TokenCeiling> tokenCeiling() {
    return Optional.of(this);
  }

  @Override
  public Optional<DurableEntries> durableEntries() {
    return Optional.of(this);
  }

  @Override
  public boolean holds() {
    return holds(standing);
  }

  private boolean holds(Standing known) {
    return scheduler.now().compareTo(known.deadline) < 0;
  }

  @Override
  public boolean isStandby() {
    return standing.standby;
  }

  @Override
  public void onFailing(String mesh, boolean isFailing) {
    if (isFailing) {
      failing.add(mesh);
    } else {
      failing.remove(mesh);
    }
  }

  boolean isFailing() {
    return !failing.isEmpty();
  }

  @Override
  public String reason() {
    Standing known = standing;
    return holds(known) ? known.absences() : known.obstacle();
  }

  @Override
  public List<String> voters() {
    return standing.summary.voters();
  }

  /** Without a tenure there are none, because this JVM's store may be of another era. */
  @Override
  public List<String> replicas() {
    Standing known = standing;
    return holds(known) ? known.members() : List.of();
  }

  @Override
  public Optional<String> roster() {
    Standing known = standing;
    return Optional.of(holds(known) ? known.summary.roster() : "");
  }

  @Override
  public boolean isMajority(Collection<String> nodes) {
    Standing known = standing;
    return holds(known) && nodes.containsAll(known.members());
  }

  @Override
  public boolean awaitsCatchUp() {
    return standing.summary.behind();
  }

  @Override
  public void onCaughtUp(String roster) {
    loop.execute(() -> commands.onCaughtUp(roster));
  }

  @Override
  public Future<Void> prepareHandover() {
    return onLoop(result -> commands.prepareHandover().onComplete(result));
  }

  @Override
  public List<String> unreachableHosts() {
    return standing.summary.unreachable();
  }

  @Override
  public String application() {
    return application;
  }

  /** The first id keeps voters from taking over the meshes, and this JVM from taking theirs. */
  @Override
  public List<String> clusterIds() {
    return Stream.concat(
            Stream.of(NameRules.ARBITER_CLUSTER + application), standing.record.absorbed().stream())
        .toList();
  }

  /** Always false. A JVM that has terminated is removed, and so counts as fenced. */
  @Override
  public boolean isDead(String other) {
    return false;
  }

  /** A JVM that has joined unnoticed has no ranks, because it needs this one's store first. */
  @Override
  public Optional<Duration> fencedFor(String other) {
    Standing known = standing;
    return holds(known) && !known.isMember(Members.memberOf(other))
        ? Optional.of(Duration.ZERO)
        : Optional.empty();
  }

  @Override
  public boolean fencesItself(String other) {
    return true;
  }

  @Override
  public boolean mayStillControl(String other) {
    return fencedFor(other).isEmpty();
  }

  @Override
  public boolean hasVote() {
    return holds() && voters().contains(node);
  }

  @Override
  public Future<?> review() {
    return Future.succeededFuture();
  }

  @Override
  public Registration watch(Runnable listener) {
    listeners.put(listener, scheduler.currentExecutor());
    return () -> listeners.remove(listener);
  }
}
