package dev.vertxmesh.quorum;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.util.Optional;

/** The advice on {@link MeshSettings#QUORUM_INITIAL_HOSTS}, for the log and {@code mesh doctor}. */
public final class InitialHosts {

  /**
   * The smallest cluster that gets the advice. In a smaller one, waiting for a second host would
   * mean waiting for all hosts.
   */
  private static final int MIN_MEMBERS = 3;

  private InitialHosts() {}

  /** Recommends a higher value if several members are listed, and a host may still start alone. */
  public static Optional<String> advice(Settings settings) {
    long members = settings.get(MeshSettings.CLUSTER_MEMBERS).stream().distinct().count();
    if (members < MIN_MEMBERS || settings.get(MeshSettings.QUORUM_INITIAL_HOSTS) > 1) {
      return Optional.empty();
    }
    return Optional.of(
        ("%s members are listed, but a host with an empty or outdated disk can get quorum alone,"
                + " and then runs an outdated state. Set %s=%s on every host.")
            .formatted(members, MeshSettings.QUORUM_INITIAL_HOSTS, members / 2 + 1));
  }
}
