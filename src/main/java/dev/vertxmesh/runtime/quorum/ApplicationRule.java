package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** How the JVM of an application gets its quorum: by a vote, or from an arbiter. */
public interface ApplicationRule {

  /** Starts on the loop of the quorum, without waiting for quorum. */
  Future<Void> start(Runnable onChange);

  /** The quorum that is in force now. Thread-safe, as are all further methods. */
  Quorum quorum();

  /** The vote that is in force now; empty while an arbiter decides alone. */
  Optional<VotingQuorum> voting();

  /** See {@link Quorum#onFailing}. */
  default void onFailing(String mesh, boolean isFailing) {}

  /** See {@link Quorum#application}. */
  String application();

  /** See {@link Quorum#onOffered}. */
  void onOffered(Set<String> meshes);

  /** Runs {@code task} on the loop of the quorum, and completes on the caller's context. */
  <T> Future<T> onLoop(Supplier<Future<T>> task);

  /** See {@link Quorum#prepareHandover}. */
  default Future<Void> prepareHandover() {
    return quorum().prepareHandover();
  }

  /** Gives up the quorum for good. It may be called more than once. */
  Future<Void> leave();
}
