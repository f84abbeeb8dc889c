package dev.vertxmesh.platform;

import com.hazelcast.instance.BuildInfoProvider;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Refuses a Vert.x or Hazelcast that lacks a private member which this package uses. Each check
 * runs once per JVM, and reads from the class path while it does.
 */
public final class Platform {

  /** The classes that use private parts of Vert.x; by name, because they may fail to load. */
  static final List<String> VERTX_USERS =
      List.of(
          "Binding",
          "CloseHooks",
          "ClusterManagers",
          "Codecs",
          "ConsumerCache",
          "Consumers",
          "Contexts",
          "Continuations",
          "Deployments",
          "DirectMessage",
          "Diversion",
          "Duplicates",
          "EventBusTls",
          "EventLoopShares",
          "FutureTimer",
          "Http1Connections",
          "HttpHandlers",
          "Interceptors",
          "MessageSpans",
          "PendingReply",
          "Registrations",
          "RoutedRequest",
          "Routes",
          "ScheduledTasks",
          "Servers",
          "ThreadHandlers",
          "Timers",
          "VertxStartHook",
          "VertxThreads");

  /** The classes that use private parts of Hazelcast, which procs and plain clients do not load. */
  static final List<String> HAZELCAST_USERS =
      List.of(
          "BusConnections",
          "ClusterLocks",
          "EventBusMaps",
          "EventBypass",
          "HazelcastMembers",
          "MapFormat",
          "MemberChannel",
          "MemberExtension",
          "MemberSearch",
          "MemberSuspicion",
          "SerializedMap");

  /** The Vert.x that the build has checked, so that an application's start need not. */
  static final String CHECKED_VERTX = "5.2.3";

  private static final String VERSION_FILE = "/META-INF/vertx/vertx-version.txt";
  private static final String VERTX_VERSION = readVersion();
  private static final Optional<String> VERTX_PROBLEM = vertxProblem();

  /** Holds the result of the Hazelcast check, so that it runs on first use. */
  private static final class HazelcastCheck {
    static final Optional<String> PROBLEM = problem(HAZELCAST_USERS);
  }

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

  /** As {@link #requireVertx}, for a node that starts a Hazelcast member or is a host. */
  public static void requireVertxAndHazelcast() {
    requireVertx();
    if (HazelcastCheck.PROBLEM.isPresent()) {
      throw new IllegalStateException(
          ("vertx-mesh cannot run on Vert.x %s with Hazelcast %s, which %s. Use the Hazelcast"
                  + " that Vert.x 5.0, 5.1 or 5.2 brings.")
              .formatted(
                  VERTX_VERSION,
                  BuildInfoProvider.getBuildInfo().getVersion(),
                  HazelcastCheck.PROBLEM.get()));
    }
  }

  private static Optional<String> vertxProblem() {
    if (VERTX_VERSION.equals(CHECKED_VERTX)) {
      return Optional.empty();
    }
    return VERTX_VERSION.matches("[1-4]\\..*") ? Optional.of("is too old") : problem(VERTX_USERS);
  }

  private static Optional<String> problem(List<String> users) {
    try {
      for (String user : users) {
        Linkage.check(Platform.class.getPackageName() + "." + user);
      }
      return Optional.empty();
    } catch (LinkageError | ClassNotFoundException missing) {
      return Optional.of(
          "lacks "
              + Objects.requireNonNullElse(missing.getMessage(), String.valueOf(missing.getCause()))
                  .replace('/', '.'));
    }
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
