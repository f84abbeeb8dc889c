package dev.vertxmesh.service;

import dev.vertxmesh.service.ClassFile.Use;
import dev.vertxmesh.service.artifact.ApplicationJar;
import dev.vertxmesh.service.artifact.Program;
import java.io.IOException;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the Vert.x modules of a jar that do not link against the host's Vert.x. A module uses
 * internals of its own minor version: vertx-pg-client 5.0 starts on 5.2, and fails every query.
 */
final class ModuleCheck {

  private static final String VERTX = "io/vertx/";
  private static final String CLASS = ".class";
  private static final ClassLoader HOST = ModuleCheck.class.getClassLoader();
  private static final Set<String> OBJECT_METHODS =
      Arrays.stream(Object.class.getDeclaredMethods())
          .map(method -> method.getName())
          .collect(Collectors.toUnmodifiableSet());

  private final ClassLoader application;
  private final Map<String, Optional<ClassFile>> classes = new HashMap<>();

  private ModuleCheck(ClassLoader application) {
    this.application = application;
  }

  /** Names the modules that cannot link, and one missing method or field. Blocks. */
  static Optional<String> problem(ApplicationJar jar) throws IOException {
    SortedMap<String, Use> broken = new TreeMap<>();
    try (URLClassLoader loader = Program.loader(jar.classPath())) {
      ModuleCheck check = new ModuleCheck(loader);
      for (String name : classesOfOtherModules(jar)) {
        for (Use use : check.find(name).map(ClassFile::uses).orElse(Set.of())) {
          if (use.owner().startsWith(VERTX)
              && isHostClass(use.owner())
              && !check.hasMember(use.owner(), use)) {
            broken.putIfAbsent(moduleOf(name), use);
          }
        }
      }
    }
    String modules = String.join(", ", broken.keySet());
    return broken.values().stream()
        .findFirst()
        .map(use -> use.owner().replace('/', '.') + "." + use.name())
        .map(
            need ->
                "%s cannot run on it (%s needs %s)".formatted(modules, broken.firstKey(), need));
  }

  /**
   * Whether every reference in a jar's classes resolves within that jar or the host's libraries.
   * Blocks.
   */
  static boolean needsOnlyTheHost(ApplicationJar jar) throws IOException {
    try (URLClassLoader loader = Program.loader(jar.classPath())) {
      ModuleCheck check = new ModuleCheck(loader);
      for (String name : classesOf(jar).toList()) {
        for (Use use : check.find(name).map(ClassFile::uses).orElse(Set.of())) {
          if (!check.links(use)) {
            return false;
          }
        }
      }
    }
    return true;
  }

  private boolean links(Use use) throws IOException {
    String owner = use.owner();
    if (isHostClass(owner)) {
      return !owner.startsWith(VERTX) || hasMember(owner, use);
    }
    return owner.startsWith("[") || find(owner).isPresent();
  }

  private static Stream<String> classesOf(ApplicationJar jar) {
    return jar.contents().stream()
        .filter(name -> name.endsWith(CLASS))
        .map(name -> name.substring(0, name.length() - CLASS.length()));
  }

  /**
   * The classes of the jar's Vert.x modules that the host lacks. The host's modules take
   * precedence, so the jar's copies of them never run.
   */
  private static List<String> classesOfOtherModules(ApplicationJar jar) {
    return classesOf(jar)
        .filter(name -> name.startsWith(VERTX) && !name.startsWith(VERTX + "core/"))
        .filter(name -> HOST.getResource(name.substring(0, name.lastIndexOf('/') + 1)) == null)
        .sorted()
        .toList();
  }

  /** The usual name of the artifact: vertx-pg-client for io/vertx/pgclient/impl/Pool. */
  private static String moduleOf(String type) {
    return "vertx-"
        + type.replaceFirst("^io/vertx/(ext/)?", "")
            .replaceFirst("/(impl/.*|spi/.*|internal/.*|[^/]*)$", "")
            .replaceFirst("(?<=\\w)client", "-client")
            .replace('/', '-');
  }

  private static boolean isHostClass(String type) {
    return HOST.getResource(type + CLASS) != null;
  }

  /**
   * Whether the type declares or inherits the member. A type that cannot be read is assumed to have
   * it.
   */
  private boolean hasMember(String type, Use use) throws IOException {
    if (type.equals("java/lang/Object")) {
      return OBJECT_METHODS.contains(use.name());
    }
    Optional<ClassFile> file = find(type);
    if (file.isEmpty() || file.get().members().contains(use.name() + use.descriptor())) {
      return true;
    }
    for (String supertype :
        use.name().equals("<init>") ? List.<String>of() : file.get().supertypes()) {
      if (hasMember(supertype, use)) {
        return true;
      }
    }
    return false;
  }

  private Optional<ClassFile> find(String type) throws IOException {
    if (!classes.containsKey(type)) {
      classes.put(type, ClassFile.read(isHostClass(type) ? HOST : application, type));
    }
    return classes.get(type);
  }
}
