package dev.vertxmesh.cli;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.node.UnresponsivePorts;
import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.service.MemoryAdvice;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh doctor}. */
@Command(
    name = "doctor",
    description = {
      "Checks whether a host would work on this machine.",
      "The exit code is 1 if a host would not work here."
    },
    footer = "  ${COMMAND-FULL-NAME} --config mesh.properties")
final class DoctorCommand extends MeshCommand.NodeCommand {
  private static final long MIN_MEBIBYTES = 500;

  /** The file descriptors that a host needs for files and sockets, with a margin for clients. */
  private static final int FILES_PER_HOST = 300;

  /**
   * The file descriptors per proc: its control socket, its event bus, and those needed to launch
   * it.
   */
  private static final int FILES_PER_PROC = 5;

  private static final Path MIGRATE_REQUESTS = Path.of("/proc/sys/net/ipv4/tcp_migrate_req");

  @Option(names = "--json", description = "Prints JSON.")
  private boolean json;

  @Override
  ExitCode run() {
    Settings settings = settings();
    List<JsonObject> findings =
        List.of(
            check("start", () -> start(settings)),
            check("members", () -> members(settings)),
            check("files", () -> files(maxOpenFiles(), settings.get(MeshSettings.HOST_MAX_PROCS))),
            check("directory", () -> directory(settings)),
            state(settings),
            replicas(settings),
            memory(settings),
            quorum(settings),
            sysctl(MIGRATE_REQUESTS));
    if (json) {
      console.json(findings);
    } else {
      findings.forEach(this::print);
    }
    return findings.stream().allMatch(finding -> finding.getBoolean("ok"))
        ? ExitCode.OK
        : ExitCode.FAILED;
  }

  /** A check returns its finding, or throws an exception with the problem and a remedy. */
  private static JsonObject check(String name, Supplier<String> check) {
    JsonObject finding = new JsonObject().put("check", name);
    try {
      return finding.put("found", check.get()).put("ok", true);
    } catch (RuntimeException failure) {
      return finding.put("found", failure.getMessage()).put("ok", false);
    }
  }

  private void print(JsonObject finding) {
    String verdict =
        finding.getBoolean("ok")
            ? console.paint(Colour.GREEN, "ok")
            : console.paint(Colour.RED, "FAIL");
    if (finding.containsKey("warning")) {
      verdict = console.paint(Colour.YELLOW, "warning");
    }
    String found = finding.getString("found");
    console.line("%-11s%s: %s".formatted(finding.getString("check"), verdict, found));
  }

  private String start(Settings settings) {
    return "a host can listen at " + await.get("starting a member", HostNode.tryStart(settings));
  }

  private static String members(Settings settings) {
    List<String> unresponsive = UnresponsivePorts.of(settings);
    if (unresponsive.isEmpty()) {
      return "no other program listens on the ports used for member discovery";
    }
    throw new IllegalStateException(
        ("not a cluster member, and delays every start: %s. Stop that program, or set"
                + " %s to addresses with ports.")
            .formatted(String.join(", ", unresponsive), MeshSettings.CLUSTER_MEMBERS));
  }

  /** How many files a process of this user may have open: procs have the same limit. */
  private static long maxOpenFiles() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        ? system.getMaxFileDescriptorCount()
        : Long.MAX_VALUE;
  }

  static String files(long limit, int procs) {
    long needed = FILES_PER_HOST + (long) FILES_PER_PROC * procs;
    if (limit >= needed) {
      return "a process may open " + limit + " files";
    }
    throw new IllegalStateException(
        ("a process may open %s files, and a host with %s procs needs %s: starts would fail"
                + " with too many open files. Raise the limit (`ulimit -n`, LimitNOFILE of systemd),"
                + " or lower %s.")
            .formatted(limit, procs, needed, MeshSettings.HOST_MAX_PROCS));
  }

  /**
   * Checks for stored meshes that this host would not use. They only cause a warning, because they
   * may belong to another host on this machine.
   */
  private static JsonObject state(Settings settings) {
    String okMessage = "no stored meshes would be left behind";
    JsonObject finding = check("state", () -> HostNode.strayState(settings).orElse(okMessage));
    return finding.getBoolean("ok") && !finding.getString("found").equals(okMessage)
        ? finding.put("warning", true)
        : finding;
  }

  /**
   * Checks for replicas that run without a host. They only cause a warning, because they keep
   * serving and the next host adopts them.
   */
  private static JsonObject replicas(Settings settings) {
    String okMessage = "no replica runs without a host";
    JsonObject finding =
        check(
            "replicas",
            () -> {
              List<String> detached = HostNode.detachedReplicas(settings);
              return detached.isEmpty()
                  ? okMessage
                  : "running without a host: %s. Start that host, which adopts them."
                      .formatted(String.join(", ", detached));
            });
    return finding.getBoolean("ok") && !finding.getString("found").equals(okMessage)
        ? finding.put("warning", true)
        : finding;
  }

  /** Asks a running host whether the heaps of the replicas exceed the memory of any host. */
  private JsonObject memory(Settings settings) {
    Map<String, Optional<Memory>> hosts;
    try {
      Optional<String> cluster =
          Optional.of(settings.get(MeshSettings.CLUSTER_NAME)).filter(name -> !name.isEmpty());
      hosts = ClusterSession.local(await, cluster).memory();
    } catch (CliException noHost) {
      return check("memory", () -> "not checked: start a host, or name its cluster with --cluster");
    }
    List<String> warnings = new ArrayList<>();
    hosts.forEach(
        (host, memory) ->
            memory.flatMap(known -> MemoryAdvice.ofHost(host, known)).ifPresent(warnings::add));
    return warnings.isEmpty()
        ? check("memory", () -> "the heaps of the replicas fit into the memory of their hosts")
        : check("memory", () -> String.join("; ", warnings) + ".").put("warning", true);
  }

  static JsonObject quorum(Settings settings) {
    return check(
        "quorum",
        () -> MeshSettings.QUORUM_INITIAL_HOSTS + " is " + HostNode.initialHosts(settings));
  }

  /**
   * Checks {@code net.ipv4.tcp_migrate_req}. A host works without this kernel setting, so its
   * absence is only a warning.
   */
  static JsonObject sysctl(Path file) {
    String name = "net.ipv4.tcp_migrate_req";
    JsonObject finding = JsonObject.of("check", "sysctl", "found", name + " is 1", "ok", true);
    String remedy;
    try (BufferedReader value = Files.newBufferedReader(file)) {
      if ("1".equals(value.readLine())) {
        return finding;
      }
      remedy =
          ("%s is 0. As root, run `sysctl -w %1$s=1`; to keep it, copy sysctl.d/60-vertx-mesh.conf"
                  + " of the binary archive to /etc/sysctl.d.")
              .formatted(name);
    } catch (IOException missing) {
      remedy = name + " cannot be read. It needs Linux 5.14 or newer.";
    }
    return finding
        .put("found", "an update may reset a few new connections, because " + remedy)
        .put("warning", true);
  }

  /**
   * Checks the directory in which the host would keep its files, or its nearest existing ancestor.
   */
  private static String directory(Settings settings) {
    String given = settings.get(MeshSettings.HOST_DIRECTORY);
    String name = given.isEmpty() ? System.getProperty("java.io.tmpdir") : given;
    File existing = new File(name).getAbsoluteFile();
    while (!existing.exists()) {
      existing = existing.getParentFile();
    }
    long freeMebibytes = existing.getUsableSpace() >> 20;
    if (existing.isDirectory() && existing.canWrite() && freeMebibytes >= MIN_MEBIBYTES) {
      return freeMebibytes + " MiB left at " + existing;
    }
    throw new IllegalStateException(
        "%s cannot be written to, or has less than %s MiB left. Set %s to another directory."
            .formatted(existing, MIN_MEBIBYTES, MeshSettings.HOST_DIRECTORY));
  }
}
