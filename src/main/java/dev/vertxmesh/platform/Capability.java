package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * A promise that depends on private parts of Vert.x, Netty or Hazelcast. Ask {@link #isAvailable}
 * before each use of its classes, which are named as text because they may fail to load.
 */
public enum Capability {
  CODECS(
      "asks use your codecs, reach other JVMs, and take a fast path in this one",
      "Codecs",
      "DirectMessage",
      "Registrations"),
  INTERCEPTORS(
      "interceptors do not see the library's own messages",
      "Interceptors",
      "PendingReply",
      "Registrations"),
  INJECTED_CONSUMERS(
      "consumers on an injected Vertx are supervised", "Consumers", "Routes", "Registrations"),
  HELD_MESSAGES(
      "a restart loses and repeats no plain message", "Diversion", "Routes", "Registrations"),
  MOVED_MESSAGES(
      "a planned move loses no plain message, and replies to JSON clients count until they are written",
      "Forwarding",
      "Codecs",
      "Diversion",
      "Routes",
      "Registrations"),
  INJECTED_SERVERS("a bad request to a server on an injected Vertx gets 500", "HttpHandlers"),
  HELD_PORTS("a restart keeps ports and connections open", "Binding", "Http1Connections"),
  RESOURCES(2, "the servers and shared pools of a verticle are recognized", "Resources"),
  CHANNELS("requests are counted, and clients are asked to leave before a stop", "Channels"),
  ROUTES("requests are counted by their routes", "RoutedRequest"),
  WAITS(
      "the timers and replies that a terminated instance waits for fail at once",
      "ScheduledTasks",
      "Timers",
      "FutureTimer",
      "Leases",
      "PendingReply",
      "Registrations"),
  INJECTED_CHILDREN(
      "children on an injected Vertx are supervised and replaced with their parent",
      "InjectedChildren",
      "DirectDeployment",
      "HookMaps"),
  CLOSE_ORDER("vertx.close() stops the verticles before it closes pools", "HookMaps"),
  THREADS("a blocked thread is traced to its verticle", "VertxThreads"),
  FUTURES(1, "exceptions in callbacks of futures without a context are detected", "BareFutures"),
  MERGES(
      "the event bus recovers at once from a network partition", "ConsumerCache", "BusConnections"),
  BUS_TLS("a host refuses procs that could not reach its event bus", "EventBusTls"),
  HEARTBEATS("heartbeats do not wait behind Hazelcast's listeners", "EventBypass");

  /** The packages that the capabilities need, in any version, as "module/package". */
  private static final List<String> PACKAGES =
      List.of(
          "io.vertx.core/io.vertx.core.impl",
          "io.vertx.core/io.vertx.core.impl.deployment",
          "io.vertx.core/io.vertx.core.impl.future",
          "io.vertx.core/io.vertx.core.impl.utils",
          "io.vertx.core/io.vertx.core.impl.verticle",
          "io.vertx.core/io.vertx.core.internal",
          "io.vertx.core/io.vertx.core.eventbus.impl",
          "io.vertx.core/io.vertx.core.eventbus.impl.clustered",
          "io.vertx.core/io.vertx.core.http.impl",
          "io.vertx.core/io.vertx.core.http.impl.http1",
          "io.vertx.core/io.vertx.core.http.impl.tcp",
          "io.vertx.core/io.vertx.core.net.impl",
          "io.vertx.core/io.vertx.core.net.impl.tcp",
          "io.vertx.web/io.vertx.ext.web.impl",
          "io.vertx.clustermanager.hazelcast/io.vertx.spi.cluster.hazelcast.impl",
          "io.netty.common/io.netty.util.concurrent",
          "io.netty.common/io.netty.util.internal",
          "io.netty.codec/io.netty.handler.codec",
          "io.netty.codec.http/io.netty.handler.codec.http");

  private final int firstMinorVersion;
  private final String promise;
  private final String classNames;

  Capability(String promise, String... classes) {
    this(0, promise, classes);
  }

  /** A capability that Vert.x 5 needs only from {@code firstMinorVersion} on. */
  Capability(int firstMinorVersion, String promise, String... classes) {
    this.firstMinorVersion = firstMinorVersion;
    this.promise = promise;
    this.classNames = String.join(" ", classes);
  }

  /** The outcomes so far, which never change. */
  private static final Map<Capability, Boolean> AVAILABLE = new ConcurrentHashMap<>();

  /** Checks it at the first call, and logs what is lost without it. */
  public boolean isAvailable() {
    Boolean known = AVAILABLE.get(this);
    return known == null ? check(this) : known;
  }

  /** The name in the log and in the manual. */
  public String title() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  public List<String> classes() {
    return List.of(classNames.split(" "));
  }

  /** The options that open to this library what the module system keeps closed. */
  static Optional<String> missingOptions() {
    Module own = Capability.class.getModule();
    ModuleLayer layer = Vertx.class.getModule().getLayer();
    String target = own.isNamed() ? own.getName() : "ALL-UNNAMED";
    List<String> options = new ArrayList<>();
    for (String path : layer == null ? List.<String>of() : PACKAGES) {
      String name = path.substring(path.indexOf('/') + 1);
      layer
          .findModule(path.substring(0, path.indexOf('/')))
          .filter(module -> module.getPackages().contains(name) && !module.isOpen(name, own))
          .ifPresent(closed -> options.add("--add-opens " + path + "=" + target));
    }
    return options.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", options));
  }

  /** Closed modules take most capabilities away, so all those of Vert.x then share one line. */
  private static synchronized boolean check(Capability wanted) {
    Optional<String> options = missingOptions();
    Set<Capability> checked =
        options.isPresent() && wanted != HEARTBEATS
            ? EnumSet.complementOf(EnumSet.of(HEARTBEATS))
            : EnumSet.of(wanted);
    checked.removeAll(AVAILABLE.keySet());
    List<Capability> lost = new ArrayList<>();
    for (Capability one : checked) {
      boolean needed = Platform.isVertxAtLeast(one.firstMinorVersion);
      AVAILABLE.put(one, needed && one.problem().isEmpty());
      if (needed && !AVAILABLE.get(one)) {
        lost.add(one);
      }
    }
    if (!lost.isEmpty()) {
      LoggerFactory.getLogger(Capability.class)
          .warn(
              "vertx-mesh runs on Vert.x {} without the capabilities for these promises: {}. {}",
              Platform.vertxVersion(),
              lost.stream()
                  .map(one -> one.promise + " (" + one.title() + ")")
                  .collect(Collectors.joining("; ")),
              options.isPresent() && wanted != HEARTBEATS
                  ? "To restore them, start the JVM with " + options.get()
                  : "It cannot use " + wanted.problem().orElseThrow());
    }
    return AVAILABLE.get(wanted);
  }

  private Optional<String> problem() {
    return Linkage.problem(classes());
  }
}
