package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.partition.NoDataMemberInClusterException;
import dev.vertxmesh.settings.MeshSettings;
import java.net.BindException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeoutException;

/** This node could not join its cluster; the message says why and what to check. */
public final class ClusterStartException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_LIST_LENGTH = 3;

  private static final String DEADLINE_ADVICE =
      "give a longer join deadline (" + MeshSettings.CLUSTER_JOIN_TIMEOUT + ")";

  private static final String VERSION_ADVICE =
      "All members need one version: this node has Hazelcast "
          + ClusteredVertx.hazelcastVersion()
          + ".";

  private final Reason reason;

  public enum Reason {
    /** A lite member found no host, or none that answers in time. */
    NO_HOST,
    PORT_IN_USE,
    OTHER
  }

  private ClusterStartException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  /**
   * Explains why a start failed. Searches for the cause if the exception does not have it, which
   * takes up to five seconds.
   *
   * @param cause a {@link TimeoutException} if it took longer than {@code deadline}
   */
  static ClusterStartException explain(Throwable cause, Config config, Duration deadline) {
    if (cause instanceof TimeoutException) {
      return timedOut(config, deadline);
    }
    NetworkConfig network = config.getNetworkConfig();
    for (Throwable each = cause; each != null; each = each.getCause()) {
      String text = String.valueOf(each.getMessage()).toLowerCase(Locale.ROOT);
      if (each instanceof ClusterStartException known) {
        return known;
      }
      if (each instanceof NoDataMemberInClusterException) {
        return noHost(config, cause);
      }
      if (text.contains("already in use") || text.contains("is in use")) {
        return portInUse(network, cause);
      }
      if (each instanceof BindException || text.contains("matching network interface")) {
        return new ClusterStartException(
            Reason.OTHER,
            ("Cannot listen on %s: no address of this machine matches, or it may not be used (%s)."
                    + " Check the interfaces section of the cluster configuration.")
                .formatted(network.getInterfaces().getInterfaces(), each.getMessage()),
            cause);
      }
    }
    return new ClusterStartException(
        Reason.OTHER,
        "Cannot " + describeJoin(config) + ": " + cause.getMessage() + ". " + versionAdvice(config),
        cause);
  }

  static ClusterStartException otherKeys(Config config, Object peer) {
    return new ClusterStartException(
        Reason.OTHER,
        ("Cannot %s: %s has different keys from this node. Give all nodes the same keys"
                + " (%s), and start them again.")
            .formatted(describeJoin(config), peer, MeshSettings.CLUSTER_KEYS),
        null);
  }

  static ClusterStartException noHost(Config config, Throwable cause) {
    return new ClusterStartException(
        Reason.NO_HOST,
        "No host in the cluster: cannot "
            + describeJoin(config)
            + ". This node holds no data, so a host must be up first. Check that one runs, under"
            + " this cluster name and with the same keys, at one of these addresses.",
        cause);
  }

  private static ClusterStartException timedOut(Config config, Duration deadline) {
    List<String> unresponsive = UnresponsivePorts.among(config);
    String slowest = SlowNames.slowest(config);
    String advice;
    if (!unresponsive.isEmpty()) {
      advice =
          (": the program that listens at %s does not answer as a cluster member, and"
                  + " every join waits for it. Stop it (`ss -ltnp` names it), or name members"
                  + " with their ports, so that it is not contacted.")
              .formatted(unresponsive);
    } else if (!slowest.isEmpty()) {
      advice = ": " + slowest + ". Name members by address, or " + DEADLINE_ADVICE + ".";
    } else {
      advice =
          ". Check that these members run and are reachable from here, that no firewall drops"
              + " packets, that all have the same cluster name and the same keys, that this JVM"
              + " gets enough CPU time, or "
              + DEADLINE_ADVICE
              + ". "
              + versionAdvice(config);
    }
    return new ClusterStartException(
        Reason.NO_HOST,
        "Could not " + describeJoin(config) + " within " + deadline.toMillis() + " ms" + advice,
        null);
  }

  private static String versionAdvice(Config config) {
    String others = MemberVersions.otherVersions(config, ClusteredVertx.hazelcastVersion());
    return others.isEmpty() ? VERSION_ADVICE : others;
  }

  private static ClusterStartException portInUse(NetworkConfig network, Throwable cause) {
    int first = network.getPort();
    String ports =
        network.isPortAutoIncrement()
            ? "All ports from %s to %s are".formatted(first, first + network.getPortCount() - 1)
            : "Port " + first + " is";
    return new ClusterStartException(
        Reason.PORT_IN_USE,
        ports + " already in use: give another port, or stop the process that listens there.",
        cause);
  }

  private static String describeJoin(Config config) {
    JoinConfig join = config.getNetworkConfig().getJoin();
    String joinMethod = "discovery";
    if (join.getTcpIpConfig().isEnabled()) {
      List<String> members = join.getTcpIpConfig().getMembers();
      joinMethod =
          "members "
              + (members.size() <= MAX_LIST_LENGTH
                  ? members.toString()
                  : "[" + members.get(0) + " … " + members.get(members.size() - 1) + "]");
    } else if (join.getKubernetesConfig().isEnabled()) {
      joinMethod = "Kubernetes " + join.getKubernetesConfig().getProperties();
    }
    return "join cluster " + config.getClusterName() + " through " + joinMethod;
  }
}
