package dev.vertxmesh.service.artifact;

import io.vertx.core.Vertx;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * A user's jar, whether thin, shaded or in Spring Boot's layout, and its place on a proc's class
 * path. Methods that declare an IOException block.
 */
public final class ApplicationJar {

  /** The libraries that the proc's agent shares with the verticle. The host's copies are used. */
  private static final Pattern PLATFORM =
      Pattern.compile(
          "(dev/vertxmesh|io/(vertx|netty|micrometer|prometheus|opentelemetry)"
              + "|com/(hazelcast|fasterxml/jackson)|org/slf4j|ch/qos/logback)/");

  private static final String LOGBACK = "logback.xml";
  private static final String VERTX_VERSION = "META-INF/vertx/vertx-version.txt";
  private static final Pattern MAJOR_MINOR = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})[\\w.-]*");
  private static final int MAX_VERSION_BYTES = 40;

  private final Path file;
  private final List<Path> inner;
  private final List<Path> elements;
  private final Set<String> contents = new HashSet<>();

  private ApplicationJar(Path file, List<Path> inner, List<Path> libraries) throws IOException {
    this.file = file;
    this.inner = inner;
    this.elements = Stream.concat(inner.stream(), libraries.stream()).toList();
    for (Path element : elements) {
      contents.addAll(list(element));
    }
    contents.removeIf(name -> name.startsWith("META-INF/") || name.equals("module-info.class"));
  }

  /**
   * Reads a jar, and unpacks it beside itself if it has nested classes and libraries.
   *
   * @throws IllegalArgumentException if the jar is damaged or cannot be unpacked safely
   */
  public static ApplicationJar open(Path file) throws IOException {
    return open(file, file.getParent());
  }

  /** As {@link #open(Path)}, but unpacks into {@code directory}. */
  public static ApplicationJar open(Path file, Path directory) throws IOException {
    try {
      return new ApplicationJar(
          file,
          BootLayout.classPath(file, directory.resolve(file.getFileName() + ".d")),
          ManifestClassPath.unpack(file, directory));
    } catch (ZipException damaged) {
      throw new IllegalArgumentException(
          "%s is not a usable jar (%s): build it again"
              .formatted(file.getFileName(), damaged.getMessage()),
          damaged);
    }
  }

  /** Returns the manifest's {@code Main-Verticle}. */
  public Optional<String> mainVerticle() throws IOException {
    return attribute(file, "Main-Verticle");
  }

  /** Returns a main attribute of a jar's manifest. */
  public static Optional<String> attribute(Path file, String name) throws IOException {
    try (JarFile jar = new JarFile(file.toFile(), false)) {
      return Optional.ofNullable(jar.getManifest())
          .map(manifest -> manifest.getMainAttributes().getValue(name))
          .map(String::strip)
          .filter(value -> !value.isEmpty());
    }
  }

  /** Returns the jar itself, and what was unpacked from it. */
  public List<Path> classPath() {
    return elements;
  }

  /** Returns this jar without the libraries that its manifest names as {@code Class-Path}. */
  public ApplicationJar withoutLibraries() throws IOException {
    return inner.equals(elements) ? this : new ApplicationJar(file, inner, List.of());
  }

  /** Returns the names of its classes and resources. */
  public Set<String> contents() {
    return Collections.unmodifiableSet(contents);
  }

  /** Returns the JVM options that {@code java -jar} would apply for this jar. */
  public List<String> jvmOptions() throws IOException {
    List<String> options = new ArrayList<>();
    for (String name : List.of("Add-Opens", "Add-Exports")) {
      for (String part : attribute(file, name).orElse("").split("\\s+", -1)) {
        if (part.matches("[\\w.]+/[\\w.]+")) {
          options.add("--" + name.toLowerCase(Locale.ROOT) + "=" + part + "=ALL-UNNAMED");
        }
      }
    }
    if (contents.contains(LOGBACK)) {
      options.add("-Dlogback.configurationFile=" + loggingConfiguration());
    }
    return options;
  }

  /**
   * Returns the URL of the jar's Logback configuration. A resource name alone would find the file
   * of an application that embeds the host.
   */
  private String loggingConfiguration() throws IOException {
    for (Path element : elements) {
      if (list(element).contains(LOGBACK)) {
        return Files.isDirectory(element)
            ? element.resolve(LOGBACK).toUri().toString()
            : "jar:" + element.toUri() + "!/" + LOGBACK;
      }
    }
    throw new NoSuchFileException(file + "!/" + LOGBACK);
  }

  /** Whether a verticle's class is missing. Names with a factory's prefix cannot be checked. */
  public boolean lacks(String verticle) {
    return !verticle.contains(":") && !contents.contains(verticle.replace('.', '/') + ".class");
  }

  /** Throws an IllegalArgumentException if the verticle's class is missing. */
  public void require(String verticle) {
    if (lacks(verticle)) {
      throw new IllegalArgumentException(
          "%s does not contain the verticle %s: correct Main-Verticle in its manifest, or pass --verticle"
              .formatted(file.getFileName(), verticle));
    }
  }

  /**
   * Compares the bundled Vert.x, if any, with the one that procs run.
   *
   * @return a warning if the jar's minor version is older
   * @throws IllegalArgumentException if its major version differs or its minor version is newer
   */
  public Optional<String> checkVertx() throws IOException {
    return checkVertx(file.getFileName().toString(), elements);
  }

  /** As {@link #checkVertx()}, for any class path, which messages call {@code name}. */
  public static Optional<String> checkVertx(String name, List<Path> classPath) throws IOException {
    Matcher bundled = MAJOR_MINOR.matcher(bundledVertx(classPath));
    Matcher own =
        MAJOR_MINOR.matcher(readVersion(Vertx.class.getResourceAsStream("/" + VERTX_VERSION)));
    if (!bundled.matches() || !own.matches()) {
      return Optional.empty();
    }
    int minorDifference = Integer.parseInt(bundled.group(2)) - Integer.parseInt(own.group(2));
    String difference =
        "%s contains Vert.x %s, but procs run Vert.x %s"
            .formatted(name, bundled.group(), own.group());
    if (!bundled.group(1).equals(own.group(1)) || minorDifference > 0) {
      throw new IllegalArgumentException(
          difference + ": that version is not supported; build it with " + own.group());
    }
    return minorDifference < 0
        ? Optional.of(difference + ": test it with that version")
        : Optional.empty();
  }

  private static String bundledVertx(List<Path> classPath) throws IOException {
    for (Path element : classPath) {
      try (ZipFile zip = openIfJar(element)) {
        if (zip != null && zip.getEntry(VERTX_VERSION) != null) {
          return readVersion(zip.getInputStream(zip.getEntry(VERTX_VERSION)));
        }
      }
    }
    return "";
  }

  private static String readVersion(InputStream in) throws IOException {
    try (in) {
      return in == null
          ? ""
          : new String(in.readNBytes(MAX_VERSION_BYTES), StandardCharsets.UTF_8).strip();
    }
  }

  /**
   * Adds this jar to a class path. It follows the host's Vert.x, Netty and Hazelcast, and precedes
   * every other element that has files of the same name. Elements that it does not override stay in
   * front, where a class archive can cover them.
   *
   * @param host the elements that belong to the host's own class path
   */
  public List<String> addTo(List<String> classPath, List<String> host) throws IOException {
    List<String> own = contents.stream().filter(name -> !isPlatform(name)).toList();
    List<String> all = List.copyOf(contents);
    List<String> before = new ArrayList<>();
    List<String> after = new ArrayList<>();
    for (String element : classPath) {
      boolean follows =
          host.contains(element)
              ? overrides(own, Path.of(element))
              : !after.isEmpty() || overrides(all, Path.of(element));
      (follows ? after : before).add(element);
    }
    elements.forEach(element -> before.add(element.toString()));
    before.addAll(after);
    return before;
  }

  /**
   * Whether this jar must precede {@code element} because both have files of the same name. The
   * resources of a platform library do not count, because every shaded jar copies them.
   */
  private static boolean overrides(List<String> names, Path element) throws IOException {
    try (ZipFile zip = openIfJar(element)) {
      if (zip == null) {
        return names.stream().anyMatch(name -> new File(element.toFile(), name).exists());
      }
      List<String> shared = names.stream().filter(name -> zip.getEntry(name) != null).toList();
      return shared.stream().anyMatch(name -> name.endsWith(".class"))
          || (!shared.isEmpty() && zip.stream().noneMatch(entry -> isPlatform(entry.getName())));
    }
  }

  private static boolean isPlatform(String name) {
    return PLATFORM.matcher(name).lookingAt();
  }

  /** Returns null for a directory, and for a file that the JVM would ignore on a class path. */
  private static ZipFile openIfJar(Path element) throws IOException {
    try {
      return Files.isRegularFile(element) ? new ZipFile(element.toFile()) : null;
    } catch (ZipException ignoredByTheJvm) {
      return null;
    }
  }

  private static List<String> list(Path element) throws IOException {
    if (Files.isDirectory(element)) {
      try (Stream<Path> files = Files.walk(element)) {
        return files
            .filter(Files::isRegularFile)
            .map(path -> element.relativize(path).toString())
            .toList();
      }
    }
    try (ZipFile zip = new ZipFile(element.toFile())) {
      return zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
    }
  }
}
