package dev.vertxmesh.runtime;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.Optional;

/** What the record of addresses shows of the cluster that this JVM should join. Thread-safe. */
public final class JoinStatus implements Shareable {

  private volatile List<String> awaited = List.of();

  /** Without such a record, a member has to assume that the other JVMs are members too. */
  private volatile boolean othersAreMembers = true;

  public static JoinStatus of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, JoinStatus>getLocalMap(JoinStatus.class.getName())
        .computeIfAbsent("", absent -> new JoinStatus());
  }

  /**
   * Sets the latest findings.
   *
   * @param addresses those of the JVMs that this one has yet to join for the first time
   * @param hasOutsiders whether there may be any other members outside of this cluster
   */
  public void set(List<String> addresses, boolean hasOutsiders) {
    awaited = List.copyOf(addresses);
    othersAreMembers = hasOutsiders || !addresses.isEmpty();
  }

  /** Names the JVMs that this one was meant to join, and never has. */
  public Optional<String> problem() {
    return Optional.of(String.join(", ", awaited))
        .filter(addresses -> !addresses.isEmpty())
        .map(addresses -> "this JVM has not joined the cluster of " + addresses + " yet");
  }

  /** False if the application's other JVMs have no cluster that this one could join. */
  public boolean mayMissCluster() {
    return othersAreMembers;
  }
}
