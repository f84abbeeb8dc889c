package dev.vertxmesh.javaagent;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDateTime;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Installs the Java agent of the standalone runtime from this JVM's own classes, wherever they were
 * loaded from. A replica therefore never opens the host's jars, and survives their replacement.
 *
 * <p>There are three jars, so that the application sees as little as possible: one with only a
 * manifest, which the JVM appends to the class path; one for the boot class path with the entry
 * point and the hooks, and without a manifest that could hide the application's; and one with all
 * the rest, for a class loader of its own.
 */
public final class JavaAgent {

  private static final String PACKAGE = "dev/vertxmesh/javaagent/";
  private static final String PREMAIN = PACKAGE + "boot/Premain";
  private static final List<String> BOOT = List.of(PREMAIN, PACKAGE + "boot/Hooks");

  /** The classes that the agent loads by name. */
  private static final List<String> ROOTS =
      List.of(PACKAGE + "Agent", PACKAGE + "netty/NettyHooks", PACKAGE + "vertx/VertxHooks");

  /** A name in a class file, of a class that the agent may need. */
  private static final Pattern CLASS_NAME =
      Pattern.compile("(dev/vertxmesh|org/objectweb/asm|org/HdrHistogram)/[\\w/$]+");

  private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  /** The content of the jars by the end of their names, once it is known. */
  private static Map<String, byte[]> jars = Map.of();

  private JavaAgent() {}

  /**
   * Installs the agent in {@code directory} unless it is there, and returns the JVM options that
   * start it. Blocks. Several JVMs and builds may use one directory at the same time.
   */
  public static synchronized List<String> jvmOptions(Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath();
    if (absolute.toString().contains("=") || absolute.toString().contains(":")) {
      throw new IOException(
          "A JVM cannot load an agent from " + absolute + ": use a directory without '=' and ':'");
    }
    if (jars.isEmpty()) {
      jars = build();
    }
    Files.createDirectories(absolute);
    install(absolute, "boot");
    // With -javaagent or -Xbootclasspath, the JVM could not use its archived graph of modules.
    return List.of(
        "-agentlib:instrument=%s=%s\t%s"
            .formatted(
                install(absolute, "manifest"),
                install(absolute, "classes"),
                System.getProperty("java.io.tmpdir")));
  }

  private static Map<String, byte[]> build() throws IOException {
    Map<String, byte[]> boot = closure(BOOT);
    Map<String, byte[]> classes = closure(ROOTS);
    classes.keySet().removeAll(boot.keySet());
    byte[] bootJar = zip(boot);
    String manifest =
        "Manifest-Version: 1.0\nPremain-Class: %s\nCan-Redefine-Classes: true\nBoot-Class-Path: %s\n"
            .formatted(PREMAIN.replace('/', '.'), fileName("boot", bootJar));
    return Map.of(
        "manifest", zip(Map.of(JarFile.MANIFEST_NAME, manifest.getBytes(StandardCharsets.UTF_8))),
        "boot", bootJar,
        "classes", zip(classes));
  }

  /** The class files of {@code roots} and of all that they mention, by their names in a jar. */
  private static Map<String, byte[]> closure(List<String> roots) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    Deque<String> open = new ArrayDeque<>(roots);
    while (!open.isEmpty()) {
      String name = open.remove();
      if (files.containsKey(name + ".class")) {
        continue;
      }
      try (InputStream file = JavaAgent.class.getResourceAsStream("/" + name + ".class")) {
        if (file != null) {
          byte[] bytes = file.readAllBytes();
          files.put(name + ".class", bytes);
          Matcher mention = CLASS_NAME.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
          mention.results().forEach(found -> open.add(found.group()));
        } else if (roots.contains(name)) {
          throw new IOException("Cannot install the Java agent: the class path lacks " + name);
        }
      }
    }
    return files;
  }

  private static byte[] zip(Map<String, byte[]> files) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      zip.setLevel(0);
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        ZipEntry entry = new ZipEntry(file.getKey());
        entry.setTimeLocal(ENTRY_TIME);
        zip.putNextEntry(entry);
        zip.write(file.getValue());
      }
    }
    return bytes.toByteArray();
  }

  /** A jar is named after its content, so that no running replica has its jar replaced. */
  private static String fileName(String part, byte[] content) {
    String digest = UUID.nameUUIDFromBytes(content).toString().replace("-", "").substring(0, 12);
    return "mesh-agent-" + part + "-" + digest + ".jar";
  }

  private static Path install(Path directory, String part) throws IOException {
    byte[] content = jars.get(part);
    Path jar = directory.resolve(fileName(part, content));
    if (!Files.isRegularFile(jar) || !Arrays.equals(Files.readAllBytes(jar), content)) {
      Path draft = Files.createTempFile(directory, "mesh-agent-", ".tmp");
      try {
        Files.move(Files.write(draft, content), jar, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(draft);
      }
    }
    return jar;
  }
}
