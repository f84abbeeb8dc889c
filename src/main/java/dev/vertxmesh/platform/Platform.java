package dev.vertxmesh.platform;

import com.hazelcast.instance.BuildInfoProvider;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Refuses a Vert.x or Hazelcast that lacks what the library cannot do without. All else is a {@link
 * Capability}. Each check runs once per JVM, and reads from the class path while it does.
 */
public final class Platform {

  /** The classes that use internal packages which the module of Vert.x exports. */
  static final List<String> VERTX_USERS =
      List.of(
          "Blocking",
          "ClientTimers",
          "CloseHooks",
          "ClusterManagers",
          "Contexts",
          "Deployments",
          "Duplicates",
          "EventLoopShares",
          "LenientFutures",
          "ManagerThreads",
          "MessageSpans",
          "Servers",
          "VertxStartHook",
          "WorkerThreads");

  /** The classes that use private parts of Hazelcast, which procs and plain clients do not load. */
  static final List<String> HAZELCAST_USERS =
      List.of(
          "ClusterLocks",
          "EventBusMaps",
          "HazelcastMembers",
          "Introductions",
          "MapFormat",
          "MemberChannel",
          "MemberDiscovery",
          "MemberExtension",
          "MemberSearch",
          "MemberSuspicion",
          "SerializedMap");

  /** The classes of capabilities that use private parts of Vert.x Web or Hazelcast. */
  private static final List<String> BEYOND_VERTX_CORE = List.of("EventBypass", "RoutedRequest");

  /** The Vert.x that the build has checked, so that an application's start need not. */
  static final String CHECKED_VERTX = "5.2.3";

  private static final String VERSION_FILE = "/META-INF/vertx/vertx-version.txt";
  private static final String VERTX_VERSION = readVersion();
  private static final Optional<String> VERTX_PROBLEM = vertxProblem();

  private Platform() {}

  /** Throws an IllegalStateException if the library cannot run on the Vert.x of this JVM. */
  public static void requireVertx() {
    if (VERTX_PROBLEM.isPresent()) {
      throw new IllegalStateException(
          ("vertx-mesh cannot run on Vert.x %s, which %s. Use the latest Vert.x 5.0, 5.1 or 5.2;"
                  + " or leave the library out, and run the application with"
                  + " `mesh deploy --standalone`.")
              .formatted(VERTX_VERSION, VERTX_PROBLEM.get()));
    }
  }

  /** As {@link #requireVertx}, for a node that starts a Hazelcast member, votes or is a host. */
  public static void requireVertxAndHazelcast() {
    requireVertx();
    Optional<String> problem = lacks(HAZELCAST_USERS).or(() -> lacks(Capability.CODECS.classes()));
    if (problem.isPresent()) {
      throw new IllegalStateException(
          "vertx-mesh cannot run on Vert.x %s with Hazelcast %s, which %s. %s"
              .formatted(
                  VERTX_VERSION,
                  BuildInfoProvider.getBuildInfo().getVersion(),
                  problem.get(),
                  Capability.missingOptions()
                      .map(options -> "Start the JVM with " + options)
                      .orElse("Use the Hazelcast that Vert.x 5.0, 5.1 or 5.2 brings.")));
    }
  }

  static String vertxVersion() {
    return VERTX_VERSION;
  }

  /**
   * Whether the build has resolved the references of a class of this package against the Vert.x of
   * this JVM. A module may still hide them.
   */
  static boolean isCheckedByBuild(String user) {
    return VERTX_VERSION.equals(CHECKED_VERTX)
        && !Vertx.class.getModule().isNamed()
        && !HAZELCAST_USERS.contains(user)
        && !BEYOND_VERTX_CORE.contains(user);
  }

  /** Whether this is at least Vert.x 5 with that minor version, or one of an unknown version. */
  static boolean isVertxAtLeast(int minor) {
    return IntStream.range(0, minor)
        .noneMatch(older -> VERTX_VERSION.startsWith("5." + older + "."));
  }

  /** From version 26 on, the JDK warns of a write to a final field, or denies it. */
  static boolean mayWriteFinalFields() {
    return Runtime.version().feature() < 26
        || ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .anyMatch(option -> option.startsWith("--enable-final-field-mutation"));
  }

  private static Optional<String> vertxProblem() {
    if (VERTX_VERSION.equals(CHECKED_VERTX)) {
      return Optional.empty();
    }
    return VERTX_VERSION.matches("[1-4]\\..*") ? Optional.of("is too old") : lacks(VERTX_USERS);
  }

  private static Optional<String> lacks(List<String> users) {
    return Linkage.problem(users).map(member -> "lacks " + member);
  }

  /** Reads the Vert.x version from its resource file, which a fat jar may have dropped. */
  private static String readVersion() {
    try (InputStream version = Vertx.class.getResourceAsStream(VERSION_FILE)) {
      return version == null
          ? "of an unknown version"
          : new String(version.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
