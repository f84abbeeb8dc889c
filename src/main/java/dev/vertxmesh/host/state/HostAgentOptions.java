package dev.vertxmesh.host.state;

import com.sun.management.OperatingSystemMXBean;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.service.JavaRequirement;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.runtime.process.JavaInstallations;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The configuration of a host agent.
 *
 * @param machine the display name of the machine
 * @param directory holds the sockets, logs and jars of its procs
 * @param jvmOptions the JVM options of each entry of {@code mesh.host.jvm-options}
 * @param java the versions of Java that were installed at its start
 * @param memory the bytes of the machine, or the limit of its control group, at its start
 */
public record HostAgentOptions(
    String name,
    String machine,
    Path directory,
    Map<String, List<String>> jvmOptions,
    Settings settings,
    List<Integer> java,
    Optional<Long> memory) {

  /** Leaves room for {@link InternalNames#hostItself} to be a valid name too. */
  private static final int MAX_NAME_LENGTH = 95;

  private static final int MAX_DIRECTORY_LENGTH = 60;
  private static final String LOCALHOST = "localhost";

  public HostAgentOptions {
    jvmOptions = Map.copyOf(jvmOptions);
  }

  /**
   * Reads a verticle's {@code config()}, nested or flat {@code mesh.*} keys. Blocks: it may make a
   * directory.
   *
   * @param cluster the name of the cluster, part of the default directory
   * @throws IllegalArgumentException naming each unknown key and each bad value
   */
  public static HostAgentOptions from(Settings process, JsonObject config, String cluster) {
    Settings settings = process.with(SettingsLayer.verticle(Json.flatten(config)));
    String machine = machineName();
    String name = name(settings, machine);
    return new HostAgentOptions(
        name,
        machine,
        directory(settings, cluster, name),
        jvmOptions(settings),
        settings,
        new JavaInstallations(settings).versions(),
        totalMemory());
  }

  private static Optional<Long> totalMemory() {
    // A runtime that was built with jlink may lack this module.
    return ModuleLayer.boot()
        .findModule("jdk.management")
        .map(
            present ->
                ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                    .getTotalMemorySize());
  }

  /**
   * Returns options that use a private copy of the key file, so that procs keep using this host's
   * keys if the original is replaced. Blocks.
   */
  public HostAgentOptions withOwnKeys() throws IOException {
    Optional<KeyFile> keys = KeyFile.of(settings);
    if (keys.isEmpty()) {
      return this;
    }
    Path copy = keys.get().copyTo(directory.resolve(name + ".p12"));
    Map<String, String> own = Map.of(MeshSettings.CLUSTER_KEYS.name(), copy.toString());
    return new HostAgentOptions(
        name,
        machine,
        directory,
        jvmOptions,
        settings.with(SettingsLayer.commandLine(own)),
        java,
        memory);
  }

  /**
   * Returns options with the class paths and JVM options reread from the configuration file.
   * Blocks.
   */
  public HostAgentOptions withRenewedEntries() {
    Settings renewed = settings.withRenewedEntries();
    return new HostAgentOptions(
        name, machine, directory, jvmOptions(renewed), renewed, java, memory);
  }

  /** Whether the host has no explicit name. */
  public boolean isUnnamed() {
    return settings.get(MeshSettings.HOST_NAME).isEmpty();
  }

  /** Whether the other host is a different, running process on this machine. */
  public boolean isNeighbour(HostRecord other) {
    return other.machine().equals(machine)
        && other.pid() != ProcessHandle.current().pid()
        && ProcessHandle.of(other.pid()).filter(ProcessHandle::isAlive).isPresent();
  }

  /** Returns a configuration that names the host after this machine and a number. */
  public JsonObject numbered(int number) {
    String end = "-" + number;
    return new JsonObject()
        .put(
            MeshSettings.HOST_NAME.name(),
            legalName(machine, MAX_NAME_LENGTH - end.length()) + end);
  }

  /** The directory for the logs of its procs; other hosts have their own. */
  public Path logs() {
    return directory.resolve("logs").resolve(name);
  }

  /** The directory for jars that users have sent to this host. */
  public Path jars() {
    return directory.resolve("jars").resolve(name);
  }

  /** Where releases up to 0.10 kept the working directories of services. */
  public Path services() {
    return directory.resolve("services").resolve(name);
  }

  /**
   * The path of the {@code java} executable for a service whose jar needs at least that version.
   * Blocks.
   */
  public String javaFor(ServiceDefinition service, int compiledFor) {
    JavaRequirement needed =
        service
            .java()
            .filter(JavaRequirement::exact)
            .orElse(new JavaRequirement(compiledFor, false));
    JavaInstallations installed = new JavaInstallations(settings);
    Optional<String> found =
        needed.exact() ? installed.of(needed.version()) : installed.atLeast(needed.version());
    return found.orElseThrow(
        () ->
            ErrorCode.BAD_REQUEST.because(
                "it needs %s, and %s: install it, or name it in %s"
                    .formatted(
                        needed,
                        JavaRequirement.describe(name, installed.versions()),
                        MeshSettings.HOST_JDKS)));
  }

  /**
   * The directory for class archives. Hosts of one user share it, unless their directory is
   * configured.
   */
  public Path archives() {
    boolean isChosen = !settings.get(MeshSettings.HOST_DIRECTORY).isEmpty();
    return (isChosen ? directory : directory.resolve("../..").normalize()).resolve(".archives");
  }

  public static String name(Settings settings, String machine) {
    String given = settings.get(MeshSettings.HOST_NAME);
    if (given.isEmpty()) {
      return legalName(machine, MAX_NAME_LENGTH);
    }
    NameRules.require(MeshSettings.HOST_NAME.name(), given);
    if (given.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "%s has %s characters; at most %s are allowed"
              .formatted(MeshSettings.HOST_NAME, given.length(), MAX_NAME_LENGTH));
    }
    return given;
  }

  /** The kernel's host name, or else the network host name. */
  public static String machineName() {
    try {
      String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
      return name.isEmpty() ? InetAddress.getLocalHost().getHostName() : name;
    } catch (IOException unreadable) {
      return LOCALHOST;
    }
  }

  /** A valid name for a host or a directory that is as close as possible to {@code text}. */
  public static String legalName(String text, int maxLength) {
    String legal = text.replaceAll("[^A-Za-z0-9._-]", "-").replaceAll("^[^A-Za-z0-9]+", "");
    return legal.isEmpty() ? LOCALHOST : legal.substring(0, Math.min(legal.length(), maxLength));
  }

  private static Path directory(Settings settings, String cluster, String name) {
    String given = settings.get(MeshSettings.HOST_DIRECTORY);
    try {
      Path directory =
          given.isEmpty()
              ? defaultDirectory(Path.of(System.getProperty("java.io.tmpdir")), cluster, name)
              : Path.of(given).toAbsolutePath();
      UserDirectory.make(directory.resolve("logs"));
      return directory;
    } catch (IOException e) {
      String message = "Procs need a directory that this user may write to (%s): set one with %s";
      throw new UncheckedIOException(message.formatted(e, MeshSettings.HOST_DIRECTORY), e);
    }
  }

  /**
   * Creates {@code <cluster>/<host>} in the directory of this user. The path is the same at each
   * start, so that a host finds the files of its earlier run.
   */
  static Path defaultDirectory(Path parent, String cluster, String host) throws IOException {
    return Files.createDirectories(
        UserDirectory.claim(parent)
            .resolve(legalName(cluster, MAX_DIRECTORY_LENGTH))
            .resolve(host));
  }

  private static Map<String, List<String>> jvmOptions(Settings settings) {
    Map<String, List<String>> options = new TreeMap<>();
    settings
        .entries(MeshSettings.HOST_JVM_OPTIONS)
        .forEach(
            (entry, text) -> {
              try {
                options.put(entry, LaunchPlan.options(text.replaceAll("\\s+", "\n")));
              } catch (IllegalArgumentException refused) {
                throw new IllegalArgumentException(
                    MeshSettings.HOST_JVM_OPTIONS.key(entry) + ": " + refused.getMessage(),
                    refused);
              }
            });
    return options;
  }
}
