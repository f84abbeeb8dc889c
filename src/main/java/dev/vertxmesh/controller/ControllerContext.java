package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics;
import dev.vertxmesh.agent.LocalHealth;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates.Renewal;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** What the parts of a controller share; {@code spec} is for what no update changes. */
record ControllerContext(
    ControllerNode node,
    Transport client,
    Settings settings,
    SpawnMesh spec,
    Optional<Handler<MeshEvent>> owner,
    Term term,
    boolean resident,
    MeshQuorum quorum,
    AgentMetrics.ControllerMetrics meters) {

  /**
   * What is to be controlled.
   *
   * @param resident whether the mesh outlives this node, because another host takes over
   */
  record Order(
      SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner, boolean resident) {

    private static final String SETTING_PREFIX = "mesh.";

    /** Reads a verticle's configuration: the mesh, and settings beside it. */
    static Order from(Optional<MeshKind> kind, JsonObject config) {
      Map<String, String> settings = new HashMap<>();
      JsonObject order = new JsonObject();
      kind.ifPresent(one -> order.put("kind", one.text()));
      config.forEach(
          entry -> {
            if (entry.getKey().startsWith(SETTING_PREFIX)) {
              settings.put(entry.getKey(), String.valueOf(entry.getValue()));
            } else {
              order.put(entry.getKey(), entry.getValue());
            }
          });
      Settings resolved = Settings.ofVerticle(settings);
      return new Order(Json.read(SpawnMesh.class, order), resolved, Optional.empty(), false);
    }
  }

  /** For a mesh whose name is not claimed yet. */
  static ControllerContext of(ControllerNode node, Order order, Term term) {
    return new ControllerContext(
        node,
        node.transport(term.takeovers()),
        order.settings(),
        order.spec(),
        order.owner(),
        term,
        order.resident(),
        new MeshQuorum(node.quorum()),
        AgentMetrics.ControllerMetrics.NONE);
  }

  /** The same, counted by the meters of the node from now on. */
  ControllerContext counted() {
    return new ControllerContext(
        node,
        client,
        settings,
        spec,
        owner,
        term,
        resident,
        quorum,
        node.metrics().mesh(mesh(), spec().owner().isEmpty() && owner.isEmpty()));
  }

  Scheduler scheduler() {
    return node.scheduler();
  }

  Duration now() {
    return scheduler().now();
  }

  MeshRegistry registry() {
    return node.registry();
  }

  long epoch() {
    return term.epoch();
  }

  String mesh() {
    return spec().mesh();
  }

  String address() {
    return Addresses.controller(mesh());
  }

  Duration lease() {
    return spec().lease().orElseGet(() -> settings.get(MeshSettings.ORPHAN_TIMEOUT));
  }

  /** The time between two polls: as requested, but at most a third of the lease. */
  Duration pollInterval() {
    return withinLease(
        spec().poll().orElseGet(() -> settings.get(MeshSettings.SUPERVISION_POLL_FREQUENCY)));
  }

  /** How long an agent may take to report the states of hosts or procs. */
  Duration stateTimeout() {
    return withinLease(settings.get(MeshSettings.PROC_STATE_MAX_IDLE));
  }

  /** Does {@code task} after {@code delay}, unless the timer that is returned is cancelled. */
  long after(Duration delay, Runnable task) {
    return scheduler().after(delay, task);
  }

  /** The limits of local health; failures are reported at most a quarter of the lease later. */
  LocalHealth.Limits healthLimits() {
    LocalHealth.Limits limits = LocalHealth.Limits.of(settings);
    return lease().isZero() ? limits : limits.holdAtMost(lease().dividedBy(4));
  }

  Renewal renewal() {
    return new Renewal(epoch(), lease());
  }

  /**
   * The given time, but at most a third of the lease, so that one lost answer does not end a lease.
   */
  Duration withinLease(Duration time) {
    // Called for each question; Duration.dividedBy is slow.
    Duration third = Duration.ofNanos(lease().toNanos() / 3);
    return lease().isZero() || third.compareTo(time) > 0 ? time : third;
  }
}
