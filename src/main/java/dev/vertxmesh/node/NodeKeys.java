package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.runtime.BusCheck;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import java.nio.file.Files;
import java.util.Optional;

/** Chooses the keys of a node. */
final class NodeKeys {

  /** The name of the setting, under which a member also stores the path of its key file. */
  static final String SETTING = MeshSettings.CLUSTER_KEYS.name();

  private NodeKeys() {}

  /** The keys that the options name. */
  static Optional<KeyFile> named(ClusterOptions options) {
    return options.keys.map(KeyFile::read).or(() -> options.encodedKeys.map(KeyFile::decode));
  }

  /** Whether a node with these options can start beyond loopback. */
  static boolean allowOtherMachines(ClusterOptions options) {
    return options.keys.isPresent()
        || options.encodedKeys.isPresent()
        || options.insecure
        || Files.exists(KeyFile.defaultPath());
  }

  /**
   * The keys that a node needs: none on loopback, unless the options name some.
   *
   * @throws IllegalArgumentException if other machines can reach the node and it has none
   */
  static Optional<KeyFile> of(ClusterOptions options, Config config) {
    Optional<KeyFile> named = named(options);
    if (named.isPresent() || HazelcastConfigs.isLocal(config)) {
      return named;
    }
    if (options.insecure) {
      StderrLogging.logger(NodeKeys.class).warn(BusCheck.OPEN);
      return Optional.empty();
    }
    if (!allowOtherMachines(options)) {
      throw new IllegalArgumentException(
          "Other machines can reach this node, and it has no keys. " + remedy());
    }
    return Optional.of(KeyFile.read(KeyFile.defaultPath()));
  }

  static String remedy() {
    return ("Create a key file with `mesh keys`, or with `%s`. Copy it to each machine, as %s or at"
            + " the path in %s. On an isolated network, %s = true turns this check off.")
        .formatted(
            KeyFile.COMMAND,
            KeyFile.defaultPath(),
            MeshSettings.CLUSTER_KEYS,
            MeshSettings.CLUSTER_INSECURE);
  }
}
