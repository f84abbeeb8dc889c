package dev.vertxmesh.service.artifact;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * How {@code java} starts an uploaded application by its own {@code main}.
 *
 * @param words the arguments after the JVM options: {@code -jar} and a jar, or a path and a class
 * @param mainClass the application's main class; for Spring Boot the one behind its loader
 * @param home where the application was unpacked, if it is an archive
 * @param hasVertxLauncher whether the main class is, extends or calls a launcher of Vert.x
 */
public record Program(
    List<String> words, String mainClass, Optional<Path> home, boolean hasVertxLauncher) {

  /** The file that marks a directory into which an archive has been unpacked completely. */
  public static final String UNPACKED = ".mesh-unpacked";

  private static final String JAR = ".jar";
  private static final String MAIN_CLASS = "Main-Class";
  private static final String QUALIFIED_NAME =
      "\\p{javaJavaIdentifierStart}[\\p{javaJavaIdentifierPart}.]*";
  private static final int MAX_CLASS_BYTES = 1 << 20;
  private static final int MAX_SUGGESTIONS = 5;
  private static final List<String> VERTX_LAUNCHERS =
      List.of("io/vertx/core/Launcher", "io/vertx/launcher/application/VertxApplication");

  /**
   * Adds the module that the Java agent needs. The JVM resolves it by default only for a program on
   * the class path.
   */
  private static final String AGENT_MODULE = "--add-modules=java.instrument";

  /**
   * Finds the program in an upload. Blocks.
   *
   * @param main a jar within the archive, a class, or {@code module/class}; otherwise a manifest
   *     must name the class
   * @param home where the upload is unpacked, if it is an archive
   * @throws IllegalArgumentException if there is no such program, saying what to do
   */
  public static Program of(Path upload, Optional<String> main, Path home) throws IOException {
    String name = String.valueOf(upload.getFileName());
    try {
      if (isArchive(upload)) {
        return inArchive(upload, home, unpack(upload, home), main);
      }
      ManifestClassPath.unpack(upload, upload.getParent());
      if (main.filter(jar -> jar.endsWith(JAR) && !jar.equals(name)).isPresent()) {
        throw new IllegalArgumentException(
            "%s is a jar, so --main must name a class, not %s; --main none removes the option"
                .formatted(name, main.get()));
      }
      return main.filter(type -> !type.endsWith(JAR)).isPresent()
          ? ofClass(name, main.get(), List.of(upload), Optional.empty())
          : ofJar(name, upload, Optional.empty());
    } catch (ZipException damaged) {
      throw new IllegalArgumentException(
          "%s is not a usable archive (%s): build it again".formatted(name, damaged.getMessage()),
          damaged);
    }
  }

  /** The jar, or the elements of the class path or module path. */
  List<Path> path() {
    return Stream.of(words.get(1).split(File.pathSeparator)).map(Path::of).toList();
  }

  /** Whether an upload is an archive of application files rather than a jar. Blocks. */
  public static boolean isArchive(Path upload) throws IOException {
    return upload.toString().endsWith(ApplicationArchive.SUFFIX)
        && ApplicationJar.attribute(upload, MAIN_CLASS).isEmpty();
  }

  /**
   * Whether {@code java -jar} finds the main class of a jar, and the Vert.x that it uses. A thin
   * jar may rely on the libraries of the host. Blocks.
   */
  public static boolean isComplete(Path jar) throws IOException {
    List<Path> classPath = new ArrayList<>(List.of(jar));
    classPath.addAll(ApplicationJar.open(jar).classPath());
    Optional<String> main = ApplicationJar.attribute(jar, MAIN_CLASS);
    Optional<String> code = main.isPresent() ? read(main.get(), classPath) : Optional.empty();
    return code.isPresent()
        && (main.get().startsWith("io.vertx.")
            || !code.get().contains("io/vertx/")
            || read("io.vertx.core.Vertx", classPath).isPresent());
  }

  /** Whether a class is, extends or calls a launcher of Vert.x. Blocks. */
  public static boolean isVertxLauncher(String type, List<Path> classPath) throws IOException {
    return read(type, classPath)
        .filter(code -> VERTX_LAUNCHERS.stream().anyMatch(code::contains))
        .isPresent();
  }

  /**
   * Unpacks an archive without its top directory, and returns its jars. Jars that the application
   * has written to its directory are not among them. Blocks.
   */
  public static List<Path> unpack(Path archive, Path home) throws IOException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      Map<Path, ZipEntry> entries = entries(zip);
      Unpacker.unpackOnce(zip, entries, home, home.resolve(UNPACKED));
      return entries.keySet().stream().map(home::resolve).filter(Program::isJar).sorted().toList();
    }
  }

  /** The CRC-32 of each file that {@link #unpack} writes, in hexadecimal. Blocks. */
  public static Map<String, String> checksums(Path archive) throws IOException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      return entries(zip).entrySet().stream()
          .filter(entry -> !entry.getValue().isDirectory())
          .collect(
              Collectors.toMap(
                  entry -> entry.getKey().toString(),
                  entry -> Long.toHexString(entry.getValue().getCrc())));
    }
  }

  /** The entries by their place below the top directory. The host's own names are left out. */
  private static Map<Path, ZipEntry> entries(ZipFile zip) throws IOException {
    Unpacker.requireSafe(zip, zip.stream().toList());
    String top = topDirectory(zip);
    Map<Path, ZipEntry> entries = new LinkedHashMap<>();
    zip.stream()
        .filter(entry -> entry.getName().startsWith(top))
        .forEach(entry -> entries.putIfAbsent(below(top, entry.getName()), entry));
    entries.keySet().removeIf(name -> name.toString().startsWith(".mesh-"));
    return entries;
  }

  private static Path below(String top, String name) {
    return Path.of(top).normalize().relativize(Path.of(name).normalize());
  }

  /**
   * Returns the single top-level directory in which Gradle and Maven distributions wrap their
   * files, with its slash; empty if there is none. Blocks.
   */
  public static String topDirectory(Path archive) throws IOException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      return topDirectory(zip);
    }
  }

  private static String topDirectory(ZipFile zip) {
    List<String> names =
        zip.stream().map(ZipEntry::getName).filter(name -> !name.startsWith("__MACOSX/")).toList();
    return names.stream()
        .filter(name -> name.endsWith(JAR) && name.contains("/"))
        .map(name -> name.substring(0, name.indexOf('/') + 1))
        .findFirst()
        .filter(top -> !top.equals("lib/") && names.stream().allMatch(n -> n.startsWith(top)))
        .orElse("");
  }

  private static Program inArchive(Path upload, Path home, List<Path> jars, Optional<String> main)
      throws IOException {
    String name = String.valueOf(upload.getFileName());
    if (main.isPresent() && !main.get().endsWith(JAR)) {
      if (main.get().contains("/")) {
        return ofClass(name, main.get(), jars, Optional.of(home));
      }
      List<Path> classPath = new ArrayList<>(List.of(home));
      for (Path jar : jars) {
        classPath.add(read(main.get(), List.of(jar)).isPresent() ? 1 : classPath.size(), jar);
      }
      return ofClass(name, main.get(), classPath, Optional.of(home));
    }
    List<Path> executable = new ArrayList<>();
    for (Path jar : jars) {
      if (isExecutable(jar)) {
        executable.add(jar);
      }
    }
    String top = topDirectory(upload);
    List<Path> chosen =
        main.isPresent()
            ? jars.stream().filter(jar -> isNamed(home.relativize(jar), main.get(), top)).toList()
            : executable.stream().filter(jar -> jar.getParent().equals(home)).toList();
    if (chosen.size() != 1) {
      throw new IllegalArgumentException(
          "%s %s: name the jar or the class with --main%s"
              .formatted(
                  name,
                  main.map(jar -> "does not contain " + jar)
                      .orElse("does not have exactly one executable jar at its top level"),
                  suggest(executable, home)));
    }
    return ofJar(home.relativize(chosen.get(0)).toString(), chosen.get(0), Optional.of(home));
  }

  private static boolean isJar(Path file) {
    String name = String.valueOf(file.getFileName());
    return name.endsWith(JAR) && !name.startsWith(".") && Files.isRegularFile(file);
  }

  private static boolean isExecutable(Path jar) throws IOException {
    try {
      return ApplicationJar.attribute(jar, MAIN_CLASS).isPresent();
    } catch (ZipException ignoredByTheJvm) {
      return false;
    }
  }

  private static boolean isNamed(Path jar, String name, String top) {
    return List.of(jar, Path.of(top).resolve(jar).normalize()).contains(Path.of(name).normalize());
  }

  private static String suggest(List<Path> executable, Path home) {
    return executable.isEmpty()
        ? ""
        : executable.stream()
            .limit(MAX_SUGGESTIONS)
            .map(jar -> home.relativize(jar).toString())
            .collect(Collectors.joining(", ", ". These jars are executable: ", ""));
  }

  private static Program ofJar(String name, Path jar, Optional<Path> home) throws IOException {
    String declared =
        ApplicationJar.attribute(jar, MAIN_CLASS)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        name + " has no Main-Class in its manifest: name the class with --main"))
            .replace('/', '.');
    if (read(declared, List.of(jar)).isEmpty()) {
      String remedy =
          home.isEmpty()
              ? "deploy the directory or archive that holds its libraries"
              : "name the class with --main, so that all jars are on the class path";
      throw new IllegalArgumentException(
          "%s does not contain its Main-Class %s: %s".formatted(name, declared, remedy));
    }
    Optional<String> startClass =
        declared.startsWith("org.springframework.boot.loader.")
            ? ApplicationJar.attribute(jar, "Start-Class")
            : Optional.empty();
    String type = startClass.orElse(declared);
    String resource = startClass.isPresent() ? BootLayout.CLASSES + type : type;
    return new Program(
        List.of("-jar", jar.toString()),
        type,
        home,
        VERTX_LAUNCHERS.contains(type.replace('.', '/'))
            || isVertxLauncher(resource, List.of(jar)));
  }

  /**
   * Creates the program for a main class. {@code path} is the module path if {@code main} names a
   * module, and otherwise the class path.
   */
  private static Program ofClass(String name, String main, List<Path> path, Optional<Path> home)
      throws IOException {
    String type = main.substring(main.indexOf('/') + 1);
    if (!main.matches("(%s/)?%<s".formatted(QUALIFIED_NAME)) || read(type, path).isEmpty()) {
      throw new IllegalArgumentException(
          "%s does not contain the class %s: correct --main".formatted(name, main));
    }
    String joined =
        path.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    List<String> words =
        main.equals(type)
            ? List.of("-cp", joined, type)
            : List.of("-p", joined, AGENT_MODULE, "-m", main);
    return new Program(words, type, home, isVertxLauncher(type, path));
  }

  /** Reads a class file as a Latin-1 string. Like the JVM, it follows a manifest's Class-Path. */
  private static Optional<String> read(String type, List<Path> classPath) throws IOException {
    try (URLClassLoader loader = loader(classPath);
        InputStream in = loader.getResourceAsStream(type.replace('.', '/') + ".class")) {
      return in == null
          ? Optional.empty()
          : Optional.of(new String(in.readNBytes(MAX_CLASS_BYTES), StandardCharsets.ISO_8859_1));
    }
  }

  /**
   * Creates a class loader that sees only the JDK and this class path, which must have no
   * wildcards.
   */
  public static URLClassLoader loader(List<Path> classPath) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path element : classPath) {
      urls.add(element.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), null) {
      /** Bypasses the JVM's cache of jars, which closing this loader would close for all. */
      @Override
      public InputStream getResourceAsStream(String name) {
        URL found = getResource(name);
        if (found == null) {
          return null;
        }
        try {
          URLConnection connection = found.openConnection();
          connection.setUseCaches(false);
          return connection.getInputStream();
        } catch (IOException unreadable) {
          return null;
        }
      }
    };
  }
}
