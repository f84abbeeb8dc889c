package dev.vertxmesh.service;

import dev.vertxmesh.service.artifact.ApplicationJar;
import dev.vertxmesh.service.artifact.Program;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How well a jar suits the clustered runtime.
 *
 * @param unsupported why its Vert.x cannot be replaced by the host's
 * @param brokenModule why some of its Vert.x modules will fail
 * @param localCodec why its messages will fail between two replicas
 * @param warnings what the clustered runtime ignores or replaces
 */
record ClusteredFit(
    Optional<String> unsupported,
    Optional<String> brokenModule,
    Optional<String> localCodec,
    List<String> warnings) {

  private static final String CODEC = "io/vertx/core/eventbus/MessageCodec";
  private static final Pattern OTHER_LOGGING =
      Pattern.compile("log4j2?\\.(xml|properties)|logback-spring\\.xml|simplelogger\\.properties");

  /**
   * Reads the classes of a jar. A thin jar that needs only the host's libraries runs on those,
   * whichever Vert.x its {@code Class-Path} names. Blocks.
   */
  static ClusteredFit of(Path file, ApplicationJar jar, String verticle) throws IOException {
    ClusteredFit fit = inspect(file, jar, verticle);
    if (fit.unsupported.isEmpty() && fit.brokenModule.isEmpty()) {
      return fit;
    }
    ApplicationJar thin = jar.withoutLibraries();
    if (thin.classPath().equals(jar.classPath()) || !ModuleCheck.needsOnlyTheHost(thin)) {
      return fit;
    }
    return inspect(file, thin, verticle)
        .withWarning(
            "%s runs on the Vert.x of the host, not on the other version in its Class-Path; --standalone uses that"
                .formatted(file.getFileName()));
  }

  private ClusteredFit withWarning(String warning) {
    List<String> all = Stream.concat(warnings.stream(), Stream.of(warning)).toList();
    return new ClusteredFit(unsupported, brokenModule, localCodec, all);
  }

  private static ClusteredFit inspect(Path file, ApplicationJar jar, String verticle)
      throws IOException {
    Optional<String> older;
    try {
      older = jar.checkVertx();
    } catch (IllegalArgumentException unsupported) {
      return new ClusteredFit(
          Optional.of(unsupported.getMessage()), Optional.empty(), Optional.empty(), List.of());
    }
    Optional<String> broken =
        older.isEmpty()
            ? Optional.empty()
            : ModuleCheck.problem(jar).map(why -> older.get().replaceFirst(": [^:]*$", ": ") + why);
    List<String> warnings = new ArrayList<>();
    if (broken.isEmpty()) {
      older.ifPresent(warnings::add);
    }
    try (URLClassLoader loader = Program.loader(jar.classPath())) {
      List<ClassFile> own = ownClasses(jar, verticle, loader);
      ownMain(file).ifPresent(warnings::add);
      jar.contents().stream()
          .filter(OTHER_LOGGING.asMatchPredicate())
          .sorted()
          .map(name -> name + " does not configure SLF4J, which is bound to the host's Logback")
          .forEach(warnings::add);
      return new ClusteredFit(Optional.empty(), broken, localCodec(own), warnings);
    }
  }

  /** The classes that share the first two parts of the verticle's package. */
  private static List<ClassFile> ownClasses(ApplicationJar jar, String verticle, ClassLoader loader)
      throws IOException {
    String type = verticle.substring(verticle.indexOf(':') + 1).replace('.', '/');
    int parts = type.startsWith("io/vertx/") ? 3 : 2;
    String prefix = type.replaceFirst("^((?:[^/]+/){0," + parts + "}).*", "$1");
    List<ClassFile> classes = new ArrayList<>();
    for (String name : jar.contents().stream().sorted().toList()) {
      if (name.endsWith(".class")
          && (prefix.isEmpty() ? !name.contains("/") : name.startsWith(prefix))) {
        ClassFile.read(loader, name.replaceFirst("\\.class$", "")).ifPresent(classes::add);
      }
    }
    return classes;
  }

  private static Optional<String> ownMain(Path file) throws IOException {
    Optional<String> start = ApplicationJar.attribute(file, "Start-Class");
    Optional<String> main =
        start.isPresent() ? start : ApplicationJar.attribute(file, "Main-Class");
    return main.filter(type -> !type.matches("io\\.vertx\\.(core|launcher)\\..*"))
        .map(
            type ->
                "the main class %s is not run, so its VertxOptions have no effect; --standalone runs it"
                    .formatted(type));
  }

  /**
   * Finds a message codec that writes nothing to the wire. Such a codec is taken to be harmless if
   * the application uses local consumers or local delivery.
   */
  private static Optional<String> localCodec(List<ClassFile> classes) {
    boolean consumesLocally =
        classes.stream()
            .flatMap(file -> file.uses().stream())
            .anyMatch(use -> use.name().matches("localConsumer|setLocalOnly"));
    return classes.stream()
        .filter(file -> !consumesLocally && file.supertypes().contains(CODEC) && !encodes(file))
        .map(file -> file.name().replace('/', '.'))
        .map(codec -> "the codec " + codec + " cannot send a message to another JVM")
        .findFirst();
  }

  /** Whether {@code encodeToWire} is inherited, or writes to a buffer or passes it on. */
  private static boolean encodes(ClassFile codec) {
    String buffer = "io/vertx/core/buffer/Buffer";
    return codec.members().stream().noneMatch(member -> member.startsWith("encodeToWire("))
        || codec.uses().stream()
            .filter(use -> use.caller().equals("encodeToWire"))
            .filter(use -> !(use.owner().equals(codec.name()) && use.name().equals(use.caller())))
            .anyMatch(use -> use.owner().equals(buffer) || use.descriptor().contains(buffer));
  }
}
