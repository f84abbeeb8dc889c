package dev.vertxmesh.protocol;

import dev.vertxmesh.model.NameRules;
import java.util.regex.Pattern;

/** Names that are made from the names of meshes, hosts and ranks. */
public final class InternalNames {

  private static final String HOST_PREFIX = "host.";
  private static final Pattern UPLOADED_JAR =
      Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*@[0-9a-f]{16}");

  private InternalNames() {}

  /** The name under which a host agent reports the host itself, as a mesh of one rank. */
  public static String hostItself(String host) {
    return HOST_PREFIX + host;
  }

  /**
   * The id of a proc. Controller, host and proc compute the same one. A mesh name that is too long
   * is shortened to a prefix and a hash.
   */
  public static String proc(String mesh, int rank, long epoch, long incarnation) {
    return proc(mesh, rank, epoch, incarnation, 0);
  }

  /** The id of a proc that its host has restarted {@code restarts} times without a controller. */
  static String proc(String mesh, int rank, long epoch, long incarnation, int restarts) {
    String suffix =
        (incarnation == 1 ? "" : "." + incarnation) + (restarts == 0 ? "" : ".r" + restarts);
    String identity = "." + rank + epochPart(epoch) + suffix;
    int maxMeshLength = NameRules.MAX_LENGTH - identity.length();
    if (mesh.length() <= maxMeshLength) {
      return mesh + identity;
    }
    String hash = "-" + Integer.toHexString(mesh.hashCode());
    return mesh.substring(0, maxMeshLength - hash.length()) + hash + identity;
  }

  /** Whether a mesh of this epoch has launched the proc, instead of just watching it. */
  public static boolean isProcOf(String proc, long epoch) {
    return proc.contains(epochPart(epoch));
  }

  private static String epochPart(long epoch) {
    return ".e" + Long.toString(epoch, Character.MAX_RADIX);
  }

  /** The class path entry of an uploaded jar: its file name and its content hash. */
  public static String uploadedJar(String file, String hash) {
    return file + "@" + hash;
  }

  /** Whether a class path entry names an uploaded jar rather than a configured entry. */
  public static boolean isUploadedJar(String entry) {
    return UPLOADED_JAR.matcher(entry).matches();
  }

  /**
   * Returns {@code name} if it is a valid mesh name.
   *
   * @throws IllegalArgumentException if it is not
   */
  public static String requireMesh(String name) {
    NameRules.require("mesh name", name);
    if (name.startsWith(HOST_PREFIX)) {
      throw new IllegalArgumentException(
          "mesh name '" + name + "' is reserved: names must not begin with '" + HOST_PREFIX + "'");
    }
    return name;
  }
}
