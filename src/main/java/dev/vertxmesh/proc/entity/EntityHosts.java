package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.EntityCounts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The names for which one Vert.x instance runs entities. Thread-safe. */
public final class EntityHosts implements Shareable {

  private final Map<String, EntityHost> hosts = new ConcurrentHashMap<>();

  private EntityHosts() {}

  public static EntityHosts of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, EntityHosts>getLocalMap(EntityHosts.class.getName())
        .computeIfAbsent("", absent -> new EntityHosts());
  }

  void add(EntityHost host) {
    hosts.put(host.name(), host);
  }

  /** Drops the counts of a name that this JVM has withdrawn. */
  public void forget(String name) {
    hosts.remove(name);
  }

  /** Abandons all entities, and completes once they are undeployed. */
  public Future<?> abandonAll() {
    return Future.join(hosts.values().stream().map(EntityHost::abandon).toList());
  }

  public EntityCounts counts(String name) {
    EntityHost host = hosts.get(name);
    return host == null ? EntityCounts.NONE : host.states().counts();
  }

  /** The counts of each name of which a shard has run here. */
  public Map<String, EntityCounts> counts() {
    Map<String, EntityCounts> all = new TreeMap<>();
    hosts.forEach((name, host) -> all.put(name, host.states().counts()));
    return all;
  }

  /** For each name, how many ids have failed to start here since the latest successful start. */
  public Map<String, Long> failingIds() {
    Map<String, Long> all = new TreeMap<>();
    hosts.forEach((name, host) -> all.put(name, host.states().failingIds()));
    return all;
  }

  public boolean hasStartedAny(String name) {
    EntityHost host = hosts.get(name);
    return host != null && host.states().hasStartedAny();
  }
}
