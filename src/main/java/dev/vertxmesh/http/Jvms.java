package dev.vertxmesh.http;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.protocol.JvmMessages.Thrown;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The JVMs of an application at one moment, each with its own report.
 *
 * @param nodeOfProc the node of each proc agent
 * @param agents the agent that answers for each node, except this one
 */
record Jvms(
    Jvm own, List<Jvm> all, Map<String, String> nodeOfProc, Map<String, ProcRecord> agents) {

  /**
   * One JVM.
   *
   * @param problem why it has no report
   * @param exceptions those of its report, by mesh
   * @param runs those of its report, by job
   */
  record Jvm(
      String node,
      String name,
      long pid,
      Optional<JvmReport> report,
      String problem,
      Map<String, List<Thrown>> exceptions,
      Map<String, List<RunReport>> runs) {

    Jvm(String node, String name, long pid, JvmReport report) {
      this(
          node,
          name,
          pid,
          Optional.of(report),
          "",
          report.history().exceptions().stream().collect(Collectors.groupingBy(Thrown::mesh)),
          report.history().runs().stream().collect(Collectors.groupingBy(RunReport::job)));
    }

    Jvm(String node, String name, long pid, String problem) {
      this(node, name, pid, Optional.empty(), problem, Map.of(), Map.of());
    }

    /** Present only while the singleton or job runs in this JVM. */
    Optional<Long> revision(String mesh) {
      return report.flatMap(JvmReport::revisions).map(byMesh -> byMesh.get(mesh));
    }

    boolean hasFoundNoRouter(String mesh) {
      return report
          .flatMap(known -> known.history().withoutRouter())
          .filter(meshes -> meshes.contains(mesh))
          .isPresent();
    }

    boolean hasRole(Role role) {
      return report.filter(known -> known.role() == role).isPresent();
    }

    String application() {
      return report.map(JvmReport::application).orElse("");
    }
  }

  /** Asks each JVM that has a proc agent of an application. One that does not answer is listed. */
  static Future<Jvms> ask(
      Cluster cluster, List<HostRecord> hosts, List<ProcRecord> procs, String filter) {
    Map<String, String> voters = new HashMap<>();
    hosts.stream()
        .filter(HostRecord::isApplication)
        .forEach(host -> voters.put(host.node(), host.name()));
    Map<String, ProcRecord> agents = new HashMap<>();
    procs.stream()
        .filter(
            proc ->
                voters.containsKey(proc.node())
                    || proc.id().startsWith(OfferKind.SUPERVISOR_PREFIX))
        .forEach(proc -> agents.put(proc.node(), proc));
    String here = cluster.node();
    agents.remove(here);
    Future<Jvm> own =
        jvm(here, voters, ProcessHandle.current().pid(), cluster.describeOwnJvm(filter));
    List<Future<Jvm>> asked = new ArrayList<>(List.of(own));
    agents.forEach(
        (node, proc) ->
            asked.add(jvm(node, voters, proc.pid(), cluster.describeJvm(proc, filter))));
    Map<String, String> nodeOfProc =
        procs.stream().collect(Collectors.toMap(ProcRecord::id, ProcRecord::node, (a, b) -> a));
    return Cluster.answers(asked.stream())
        .map(all -> new Jvms(own.result(), ofApplication(own.result(), all), nodeOfProc, agents));
  }

  private static Future<Jvm> jvm(
      String node, Map<String, String> voters, long pid, Future<JvmReport> asked) {
    return asked
        .map(report -> new Jvm(node, voters.getOrDefault(node, report.name()), pid, report))
        .otherwise(
            failure ->
                new Jvm(
                    node,
                    voters.getOrDefault(node, OfferKind.shortId(node)),
                    pid,
                    Cluster.unanswered("it", failure)));
  }

  private static List<Jvm> ofApplication(Jvm own, List<Jvm> all) {
    return all.stream()
        .filter(jvm -> isOf(own.application(), jvm.application()))
        .sorted(Comparator.comparing(Jvm::name))
        .toList();
  }

  /** A JVM that runs nothing that fails over has no application name, and may belong to any. */
  static boolean isOf(String own, String other) {
    return own.isEmpty() || other.isEmpty() || own.equals(other);
  }

  Optional<Jvm> ofNode(String node) {
    return all.stream().filter(jvm -> jvm.node().equals(node)).findFirst();
  }

  Optional<Jvm> ofProc(String proc) {
    return Optional.ofNullable(nodeOfProc.get(proc)).flatMap(this::ofNode);
  }

  /** Lists the JVMs, and those of which only the name is known. */
  JsonArray toJson() {
    Map<String, JsonObject> rows = new TreeMap<>();
    for (Jvm jvm : all) {
      for (String name : jvm.report().map(JvmReport::unreachable).orElse(List.of())) {
        rows.put(name, absent(name, jvm));
      }
    }
    all.forEach(jvm -> rows.put(jvm.name(), row(jvm)));
    return new JsonArray(List.copyOf(rows.values()));
  }

  private static JsonObject absent(String name, Jvm witness) {
    return witness.hasRole(Role.STANDBY)
        ? JsonObject.of("jvm", name, "role", "chosen", "reason", "")
        : JsonObject.of(
            "jvm", name, "role", "unknown", "reason", witness.name() + " does not reach it");
  }

  private static JsonObject row(Jvm jvm) {
    JsonObject row =
        new JsonObject()
            .put("jvm", jvm.name())
            .put("pid", jvm.pid())
            .put("role", jvm.report().map(known -> UserText.of(known.role())).orElse("unknown"))
            .put("reason", jvm.report().map(JvmReport::reason).orElse(jvm.problem()));
    jvm.report()
        .flatMap(JvmReport::arbiter)
        .ifPresent(arbiter -> row.put("arbiter", Json.toJson(arbiter)));
    jvm.report()
        .flatMap(JvmReport::network)
        .filter(problems -> !problems.isEmpty())
        .ifPresent(problems -> row.put("network", new JsonArray(problems)));
    jvm.report().flatMap(JvmReport::version).ifPresent(version -> row.put("version", version));
    return row;
  }
}
