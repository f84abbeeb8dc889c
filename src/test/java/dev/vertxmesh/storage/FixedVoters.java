package dev.vertxmesh.storage;

import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A quorum that always holds, and whose voters are all reachable. */
final class FixedVoters implements Quorum {

  String roster = "first";

  private final List<String> voters;

  FixedVoters(List<String> voters) {
    this.voters = voters;
  }

  @Override
  public boolean holds() {
    return true;
  }

  @Override
  public String reason() {
    return "";
  }

  @Override
  public List<String> voters() {
    return voters;
  }

  @Override
  public Optional<String> roster() {
    return Optional.of(roster);
  }

  @Override
  public boolean isDead(String node) {
    return false;
  }

  @Override
  public Optional<Duration> fencedFor(String node) {
    return Optional.empty();
  }

  @Override
  public Future<?> review() {
    return Future.succeededFuture();
  }

  @Override
  public Registration watch(Runnable listener) {
    return () -> {};
  }
}
