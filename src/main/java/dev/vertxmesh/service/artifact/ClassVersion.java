package dev.vertxmesh.service.artifact;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Finds the Java version for which an application was compiled, or 0. Only its entry points count,
 * because libraries often have optional classes for a newer Java. Every call blocks.
 */
public final class ClassVersion {

  private static final int MAGIC = 0xCAFEBABE;
  private static final int HEADER_BYTES = 8;

  /** Class files of Java 17 have the major version 61. */
  private static final int MAJOR_OFFSET = 44;

  private ClassVersion() {}

  /**
   * Also inspects the application classes that the Vert.x, Spring Boot and Quarkus launchers start.
   */
  public static int of(Program program) throws IOException {
    List<Path> classPath = program.path();
    List<String> types =
        new ArrayList<>(List.of(program.mainClass(), BootLayout.CLASSES + program.mainClass()));
    if (program.words().get(0).equals("-jar")) {
      ApplicationJar.attribute(classPath.get(0), "Main-Verticle").ifPresent(types::add);
    }
    int version = of(types, classPath);
    if (program.mainClass().startsWith(ManifestClassPath.QUARKUS)) {
      for (Path jar : UserDirectory.list(classPath.get(0).resolveSibling("app"))) {
        if (jar.toString().endsWith(".jar")) {
          version = Math.max(version, of(firstClass(jar), List.of(jar)));
        }
      }
    }
    return version;
  }

  /** Returns the highest Java version of the given classes, ignoring missing ones. */
  public static int of(List<String> types, List<Path> classPath) throws IOException {
    int version = 0;
    try (URLClassLoader loader = Program.loader(classPath)) {
      for (String type : types) {
        try (InputStream in = loader.getResourceAsStream(type.replace('.', '/') + ".class")) {
          ByteBuffer header =
              ByteBuffer.wrap(in == null ? new byte[0] : in.readNBytes(HEADER_BYTES));
          if (header.limit() == HEADER_BYTES && header.getInt() == MAGIC) {
            version = Math.max(version, header.getShort(HEADER_BYTES - Short.BYTES) - MAJOR_OFFSET);
          }
        }
      }
    }
    return version;
  }

  private static List<String> firstClass(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream()
          .map(ZipEntry::getName)
          .filter(name -> name.endsWith(".class") && !name.startsWith("META-INF/"))
          .map(name -> name.substring(0, name.lastIndexOf('.')))
          .limit(1)
          .toList();
    }
  }
}
