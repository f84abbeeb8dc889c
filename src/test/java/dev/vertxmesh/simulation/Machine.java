package dev.vertxmesh.simulation;

import dev.vertxmesh.quorum.Voter;
import dev.vertxmesh.quorum.VoterStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What outlasts a run of a host: its configuration and its disk. */
final class Machine {

  static final int AMPLE_CAPACITY = 16;

  final String name;
  int capacity = AMPLE_CAPACITY;

  /** Whether it has what the actors with {@link Defect#NEEDS_VARIABLE} need. */
  boolean hasVariable = true;

  Optional<VoterStore.Stored> disk = Optional.empty();
  private List<String> classPathEntries = Version.NAMES;

  Machine(String name) {
    this.name = name;
  }

  List<String> classPathEntries() {
    return classPathEntries;
  }

  void removeEntry(Version version) {
    classPathEntries =
        classPathEntries.stream().filter(entry -> !entry.equals(version.name())).toList();
  }

  /** Whether there is anything that it cannot run. */
  boolean isLimited() {
    return capacity < AMPLE_CAPACITY
        || !hasVariable
        || classPathEntries.size() < Version.NAMES.size();
  }

  /** The voter file, as a host on {@code jvm} uses it. */
  VoterStore voterStore(Jvm jvm) {
    return new VoterStore() {
      @Override
      public Optional<Stored> restored() {
        return disk;
      }

      @Override
      public Future<Void> save(Stored stored) {
        Promise<Void> written = Promise.promise();
        jvm.after(Duration.ofMillis(5), written::complete);
        return written.future().onSuccess(synced -> disk = Optional.of(stored));
      }

      @Override
      public Future<Boolean> hasReleasedLock(Voter other) {
        return Future.succeededFuture(false);
      }
    };
  }

  @Override
  public String toString() {
    return name;
  }
}
