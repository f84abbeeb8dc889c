package dev.vertxmesh.application;

import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.proc.entity.StoreMonitors;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.JvmMessages.Declared;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.NetworkProblems;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.Optional;

/** Describes this JVM for the application's page, from what it knows already. Thread-safe. */
final class JvmReporter implements Shareable {

  private final Vertx vertx;
  private volatile String application = "";
  private volatile String version = "";
  private volatile Optional<ObservedSession> arbiter = Optional.empty();
  private volatile Optional<String> host = Optional.empty();
  private volatile Optional<String> machine = Optional.empty();

  /**
   * The state of the node.
   *
   * @param reason why it has no quorum; "" if it has
   */
  record State(List<Declared> calls, Role role, String reason) {}

  private JvmReporter(Vertx vertx) {
    this.vertx = vertx;
  }

  static JvmReporter of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, JvmReporter>getLocalMap(JvmReporter.class.getName())
        .computeIfAbsent("", absent -> new JvmReporter(vertx));
  }

  static Declared declared(String name, SpawnMesh spec, boolean isJob) {
    String call =
        switch (spec.offerKind().orElseThrow()) {
          case SUPERVISED -> "supervise";
          case SINGLETON -> isJob ? "schedule" : "singleton";
          case SPREAD -> spec.isOnDemand() ? "onDemand" : "spread";
        };
    return new Declared(name, spec.isKeyed() ? "perKey" : call, spec.mesh());
  }

  void onApplication(String name, String ownVersion) {
    application = name;
    version = ownVersion;
  }

  void onHost(String name) {
    host = Optional.of(name);
  }

  void onArbiter(ObservedSession session) {
    arbiter = Optional.of(session);
  }

  /** The name by which the page shows this JVM. */
  Future<String> name() {
    return host.map(Future::succeededFuture).orElseGet(this::defaultName);
  }

  private Future<String> defaultName() {
    return machine
        .map(Future::succeededFuture)
        .orElseGet(() -> Blocking.run(vertx, HostAgentOptions::machineName))
        .map(
            name -> {
              machine = Optional.of(name);
              return name + "." + OfferKind.shortId(Registry.of(vertx).membership().localNode());
            });
  }

  Future<JvmReport> describe(DescribeJvm query, State state) {
    return defaultName().map(name -> report(name, query, state));
  }

  private JvmReport report(String name, DescribeJvm query, State state) {
    boolean votes = state.role() != Role.LOCAL && state.role() != Role.LEAVING;
    return new JvmReport(
        name,
        application,
        state.role(),
        state.reason(),
        votes ? unreachable(NodeQuorum.of(vertx)) : List.of(),
        votes ? arbiter.map(ObservedSession::status) : Optional.empty(),
        state.calls(),
        Journal.of(vertx).history(query.filter()),
        Optional.of(Journal.of(vertx).revisions()),
        Optional.of(NetworkProblems.of(vertx).all()),
        version.isEmpty() ? Optional.empty() : Optional.of(version),
        Optional.of(EntityHosts.of(vertx).counts()),
        Optional.of(EntityHosts.of(vertx).failingIds()),
        Optional.of(StoreMonitors.of(vertx).reports()));
  }

  private static List<String> unreachable(NodeQuorum quorum) {
    return Votes.arbitration(quorum)
        .map(ArbiterQuorum::unreachableHosts)
        .orElseGet(quorum::unreachableHosts);
  }
}
