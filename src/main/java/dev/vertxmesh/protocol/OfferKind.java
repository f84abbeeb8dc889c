package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.NameRules;
import java.util.Arrays;
import java.util.Optional;

/**
 * How a mesh runs verticles that applications offer in their own JVMs. The suppliers stay in those
 * JVMs, so the type of such a mesh names its kind instead of a class.
 */
public enum OfferKind {
  /** One verticle in the JVM that offers it. */
  SUPERVISED("mesh:supervised"),
  /** One verticle in the cluster. */
  SINGLETON("mesh:singleton"),
  /** A fixed number of verticles, spread evenly over the JVMs that offer them. */
  SPREAD("mesh:spread");

  /** The maximum size of an offered mesh. Each rank is placed, listed and stored individually. */
  public static final int MAX_RANKS = 4_096;

  /**
   * The dimension of a spread or supervised mesh with a verticle for each key. Such a mesh has no
   * type of its own.
   */
  public static final String KEYS = "keys";

  /** The dimension of a spread mesh whose ranks start a verticle for each id. */
  public static final String SHARDS = "shards";

  /** The only dimension of any other offered mesh. */
  public static final String DIMENSION = "ranks";

  /** How the id of the proc that runs a JVM's supervised verticles begins. */
  public static final String SUPERVISOR_PREFIX = "supervisor.";

  /** How the id of the proc that runs a JVM's deployed verticles begins. */
  public static final String DEPLOYMENTS_PREFIX = SUPERVISOR_PREFIX + "deployments.";

  private static final int NODE_PREFIX_LENGTH = 8;

  private final String type;

  OfferKind(String type) {
    this.type = type;
  }

  /** The kind of a mesh with this actor type; empty for a class or a service. */
  public static Optional<OfferKind> of(String type) {
    return Arrays.stream(values()).filter(kind -> kind.type.equals(type)).findAny();
  }

  /** Whether a mesh of this type and extent has a verticle for each key. */
  public static boolean isKeyed(String type, Extent extent) {
    return (type.equals(SPREAD.type) || type.equals(SUPERVISED.type))
        && extent.labels().contains(KEYS);
  }

  /** Whether a mesh of this type and extent has entities. */
  public static boolean isOnDemand(String type, Extent extent) {
    return type.equals(SPREAD.type) && extent.labels().contains(SHARDS);
  }

  public String type() {
    return type;
  }

  /**
   * Whether its ranks move between the JVMs that offer them, and therefore need quorum. Those JVMs
   * spawn the mesh again, in a new epoch, if the cluster loses it.
   */
  public boolean failsOver() {
    return this != SUPERVISED;
  }

  /**
   * The name of the mesh that supervises {@code name} on {@code node}. Every JVM may supervise the
   * same name, so each gets a mesh of its own.
   */
  public static String supervisedName(String name, String node) {
    int maxLength = NameRules.MAX_LENGTH - NODE_PREFIX_LENGTH - 1;
    if (InternalNames.requireMesh(name).length() > maxLength) {
      throw new IllegalArgumentException(
          "the name of a supervised verticle has %s characters; at most %s are allowed"
              .formatted(name.length(), maxLength));
    }
    return name + "." + shortId(node);
  }

  /**
   * Whether the address belongs to a supervised mesh or a proc agent of the application on {@code
   * node}. That node reaches it without asking the cluster, which may be partitioned.
   */
  static boolean isLocalAddress(String address, String node) {
    int suffix = address.length() - NODE_PREFIX_LENGTH;
    return address.regionMatches(suffix, node, 0, NODE_PREFIX_LENGTH)
        && node.indexOf('/') < 0
        && (address.startsWith(Addresses.proc("")) || address.startsWith(Addresses.controller("")));
  }

  /** The part of a node id that makes names unique. */
  public static String shortId(String node) {
    return node.substring(0, Math.min(node.length(), NODE_PREFIX_LENGTH)).replace('.', '-');
  }

  /** The name that its creator has given to a mesh with this actor type. */
  public static String givenName(String type, String mesh) {
    return of(type).map(kind -> kind.offeredName(mesh)).orElse(mesh);
  }

  /** The name that the application has given to a mesh of this kind. */
  public String offeredName(String mesh) {
    int suffix = mesh.lastIndexOf('.');
    return failsOver() || suffix < 0 ? mesh : mesh.substring(0, suffix);
  }
}
