package dev.vertxmesh.service.artifact;

import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.zip.CRC32;

/**
 * Identifies this build of vertx-mesh. Builds between two releases share a version number, so the
 * id is a checksum of the product's classes and resources. The first call blocks.
 */
public final class Build {

  private static final String UNKNOWN = "unknown";
  private static final String ID = id(Build.class.getResource("Build.class"));

  private Build() {}

  /** Returns eight hex digits, or "unknown" if the classes are not in a jar. */
  public static String id() {
    return ID;
  }

  /** Returns the id of the build in the jar that contains {@code resource}. */
  static String id(URL resource) {
    try {
      if (!(resource.openConnection() instanceof JarURLConnection connection)) {
        return UNKNOWN;
      }
      connection.setUseCaches(false);
      try (JarFile jar = connection.getJarFile()) {
        return checksum(jar);
      }
    } catch (IOException unreadable) {
      return UNKNOWN;
    }
  }

  /** Returns the version number and the build id, as in {@code 0.6.0+3fa9c2d1}. */
  public static String version() {
    return Objects.requireNonNullElse(Build.class.getPackage().getImplementationVersion(), UNKNOWN)
        + "+"
        + ID;
  }

  private static String checksum(JarFile jar) {
    CRC32 sum = new CRC32();
    jar.stream()
        .filter(entry -> !entry.isDirectory() && entry.getName().startsWith("dev/vertxmesh/"))
        .map(entry -> entry.getName() + entry.getCrc())
        .sorted()
        .forEach(entry -> sum.update(entry.getBytes(StandardCharsets.UTF_8)));
    return HexFormat.of().toHexDigits((int) sum.getValue());
  }
}
