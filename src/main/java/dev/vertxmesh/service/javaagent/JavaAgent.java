package dev.vertxmesh.service.javaagent;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDateTime;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.jar.JarFile;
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

  /**
   * The environment variable that is set for a replica that starts from a class archive of its
   * application.
   */
  public static final String ARCHIVE_VARIABLE = "VERTX_MESH_CLASS_ARCHIVE";

  private static final Pattern OPTION =
      Pattern.compile("-agentlib:instrument=([^=]*)/mesh-agent-manifest-.*");

  private static final String PACKAGE = "dev/vertxmesh/service/javaagent/";
  private static final String PREMAIN = PACKAGE + "boot/Premain";
  private static final List<String> BOOT = List.of(PREMAIN, PACKAGE + "boot/Hooks");

  /** The classes that the agent loads by name. */
  private static final List<String> ROOTS =
      List.of(PACKAGE + "Agent", PACKAGE + "netty/NettyHooks", PACKAGE + "vertx/VertxHooks");

  /** The name prefixes of the classes that the agent may need. */
  private static final List<String> PREFIXES =
      List.of("dev/vertxmesh/", "org/objectweb/asm/", "org/HdrHistogram/");

  private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  /** The jars by role ("manifest", "boot" or "classes"); empty until they are built. */
  private static Map<String, Jar> jars = Map.of();

  /**
   * One jar of the agent. Its name derives from its content, so a running replica's jar is never
   * replaced.
   */
  private record Jar(String name, ByteBuffer content) {
    static Jar of(String part, Map<String, byte[]> files) throws IOException {
      byte[] content = zip(files);
      String digest = UUID.nameUUIDFromBytes(content).toString().replace("-", "").substring(0, 12);
      return new Jar("mesh-agent-" + part + "-" + digest + ".jar", ByteBuffer.wrap(content));
    }
  }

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
    prepare();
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

  /** Builds the jars in memory, once. Blocks. */
  public static synchronized void prepare() throws IOException {
    if (jars.isEmpty()) {
      jars = build();
    }
  }

  /** Whether a JVM option is the one that starts this agent. */
  public static boolean isOption(String option) {
    return OPTION.matcher(option).matches();
  }

  /** Returns the jar that the agent's JVM option adds to the boot class path. */
  public static synchronized Path bootJar(String option) {
    return Path.of(OPTION.matcher(option).replaceFirst("$1"), jars.get("boot").name());
  }

  private static Map<String, Jar> build() throws IOException {
    Map<String, byte[]> boot = closure(BOOT);
    Map<String, byte[]> classes = closure(ROOTS);
    classes.keySet().removeAll(boot.keySet());
    Jar bootJar = Jar.of("boot", boot);
    String manifest =
        "Manifest-Version: 1.0\nPremain-Class: %s\nCan-Redefine-Classes: true\nBoot-Class-Path: %s\n"
            .formatted(PREMAIN.replace('/', '.'), bootJar.name());
    return Map.of(
        "manifest",
            Jar.of(
                "manifest",
                Map.of(JarFile.MANIFEST_NAME, manifest.getBytes(StandardCharsets.UTF_8))),
        "boot", bootJar,
        "classes", Jar.of("classes", classes));
  }

  /**
   * Returns the class files of {@code roots} and their transitive references, by jar entry name.
   */
  private static Map<String, byte[]> closure(List<String> roots) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    Deque<String> pending = new ArrayDeque<>(roots);
    while (!pending.isEmpty()) {
      String name = pending.remove();
      if (files.containsKey(name + ".class")) {
        continue;
      }
      try (InputStream file = JavaAgent.class.getResourceAsStream("/" + name + ".class")) {
        if (file != null) {
          byte[] bytes = file.readAllBytes();
          files.put(name + ".class", bytes);
          pending.addAll(referencedClasses(new String(bytes, StandardCharsets.ISO_8859_1)));
        } else if (roots.contains(name)) {
          throw new IOException("Cannot install the Java agent: the class path lacks " + name);
        }
      }
    }
    return files;
  }

  /**
   * Finds the class names in a class file by plain text search. A regular expression takes several
   * times as long in a JVM that has just started.
   */
  private static Set<String> referencedClasses(String code) {
    Set<String> names = new HashSet<>();
    for (String prefix : PREFIXES) {
      for (int at = code.indexOf(prefix); at >= 0; at = code.indexOf(prefix, at + 1)) {
        int end = at + prefix.length();
        while (end < code.length() && isInName(code.charAt(end))) {
          end++;
        }
        names.add(code.substring(at, end));
      }
    }
    return names;
  }

  private static boolean isInName(char next) {
    return next == '/'
        || next == '$'
        || next == '_'
        || (next <= 'z' && Character.isLetterOrDigit(next));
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

  private static Path install(Path directory, String part) throws IOException {
    byte[] content = jars.get(part).content().array();
    Path jar = directory.resolve(jars.get(part).name());
    if (!Files.isRegularFile(jar) || !Arrays.equals(Files.readAllBytes(jar), content)) {
      Path temporaryFile = Files.createTempFile(directory, "mesh-agent-", ".tmp");
      try {
        Files.move(Files.write(temporaryFile, content), jar, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(temporaryFile);
      }
    }
    return jar;
  }
}
