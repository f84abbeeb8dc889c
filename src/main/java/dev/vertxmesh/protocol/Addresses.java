package dev.vertxmesh.protocol;

import java.util.List;
import java.util.Optional;

/** The event-bus addresses that meshes use. There is never one per rank or per subscriber. */
public final class Addresses {

  private static final String ROOT = "mesh.";

  private static final List<String> PREFIXES =
      List.of(
          host(""),
          proc(""),
          controller(""),
          spawn(""),
          quorum(""),
          offers(""),
          hub(""),
          registry(""),
          store(""),
          events(""),
          durable(""),
          job(""),
          runs(""));

  private Addresses() {}

  /**
   * Whether {@code address} is defined by this class. An actor's inbox belongs to the application.
   */
  public static boolean isInternal(String address) {
    return address.startsWith(ROOT)
        && (address.equals(results())
            || address.equals(spawn())
            || PREFIXES.stream().anyMatch(address::startsWith));
  }

  /** What an address of this class has before its name or node; empty for any other. */
  public static Optional<String> prefixOf(String address) {
    return PREFIXES.stream().filter(address::startsWith).findFirst();
  }

  public static String host(String name) {
    return ROOT + "host." + name;
  }

  public static String proc(String id) {
    return ROOT + "proc." + id;
  }

  public static String controller(String mesh) {
    return ROOT + "controller." + mesh;
  }

  /** The name of the mesh whose controller has this address; empty for any other address. */
  public static Optional<String> meshOf(String address) {
    return address.startsWith(controller(""))
        ? Optional.of(address.substring(controller("").length()))
        : Optional.empty();
  }

  /** The address for spawn requests, which every host consumes. */
  public static String spawn() {
    return ROOT + "spawn";
  }

  /** The address at which a stopping host asks that node to take over its controllers. */
  public static String spawn(String node) {
    return spawn() + "." + node;
  }

  /**
   * The address for the results of casts and asks. Every sending node consumes it, and a proc
   * directs each result to one node.
   */
  public static String results() {
    return ROOT + "results";
  }

  /** Where the host on that node receives the heartbeats of other hosts. */
  public static String quorum(String node) {
    return ROOT + "quorum." + node;
  }

  /** Where the application on that node answers which meshes it offers. */
  public static String offers(String node) {
    return ROOT + "offers." + node;
  }

  /** Where the JVM of a supervisor's proc answers for the keys that it runs by itself. */
  public static String localKeys(String supervisor) {
    return proc("keys." + supervisor);
  }

  public static String hub(String node) {
    return ROOT + "hub." + node;
  }

  /** Where that node reads and writes the registry for the procs that are attached to it. */
  public static String registry(String node) {
    return ROOT + "registry." + node;
  }

  /** As {@link #quorum}, for the separate quorum of application hosts. */
  public static String applicationQuorum(String node) {
    return quorum("application." + node);
  }

  /** As {@link #applicationQuorum(String)}, for one application; "" for the unnamed ones. */
  public static String applicationQuorum(String node, String application) {
    return applicationQuorum(application.isEmpty() ? node : node + "@" + application);
  }

  /** As {@link #store}, for the separate store of application hosts. */
  public static String applicationStore(String node) {
    return store("application." + node);
  }

  /** Where the host on that node serves its replica of the resident meshes. */
  public static String store(String node) {
    return ROOT + "store." + node;
  }

  /** Whether the address belongs to a host, or to a proc other than the given one. */
  public static boolean isForOthers(String proc, String address) {
    return address.startsWith(spawn())
        || address.startsWith(store(""))
        || address.startsWith(host(""))
        || address.startsWith(registry(""))
        || address.startsWith(quorum(""))
        || address.startsWith(offers(""))
        || (address.startsWith(proc("")) && !address.equals(proc(proc)));
  }

  /** Where each JVM with the durable entities of a name learns of stored calls, and of stores. */
  public static String durable(String name) {
    return ROOT + "durable." + name;
  }

  /** Where each JVM that has declared a job takes its commands. */
  public static String job(String name) {
    return ROOT + "job." + name;
  }

  /** Where the reports of a job's runs are published. */
  public static String runs(String job) {
    return ROOT + "runs." + job;
  }

  /** Where the notices of a mesh are published, for consumers that do not acknowledge them. */
  public static String events(String mesh) {
    return ROOT + "events." + mesh;
  }
}
