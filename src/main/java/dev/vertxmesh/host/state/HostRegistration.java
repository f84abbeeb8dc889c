package dev.vertxmesh.host.state;

import dev.vertxmesh.host.attach.AttachedNodes;
import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.storage.StateDirectory;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the name, record and address of the host in the cluster, and keeps them registered. */
public final class HostRegistration {

  private static final Logger LOG = LoggerFactory.getLogger(HostRegistration.class);

  private final Directory directory;
  private final HostRecord record;
  private final ActionConsumer consumer;
  private final RegistrationKeeper keeper;
  private Registration olderHosts = () -> {};

  public HostRegistration(
      Vertx vertx,
      Directory directory,
      HostRecord record,
      ActionConsumer consumer,
      Settings settings) {
    this.directory = directory;
    this.record = record;
    this.consumer = consumer;
    this.keeper =
        new RegistrationKeeper(
            vertx, settings, "host " + record.name(), consumer, this::reconcile, directory::watch);
  }

  /**
   * Claims the name and listens; fails, and leaves nothing behind, if the name is taken, or the
   * cluster has {@link OlderHosts}.
   */
  public Future<Void> begin() {
    return directory
        .requireNoOlderHost()
        .compose(none -> claim())
        .compose(
            claimed ->
                consumer
                    .open()
                    .recover(
                        failure ->
                            directory
                                .remove(record)
                                .transform(removed -> Future.failedFuture(failure))))
        .onSuccess(
            open -> {
              keeper.start();
              olderHosts = directory.refuseOlderHosts(record);
            });
  }

  /** Removes the record, so that the cluster knows that the host has left, and stops listening. */
  public Future<Void> deregister() {
    keeper.stop();
    olderHosts.close();
    directory
        .close()
        .onFailure(
            failure ->
                LOG.warn("host {} did not leave the registry cleanly", record.name(), failure));
    return directory
        .remove(record)
        .onFailure(
            failure -> LOG.warn("the record of host {} was not removed", record.name(), failure))
        .transform(removed -> consumer.close());
  }

  private Future<Void> claim() {
    return directory
        .claim(record)
        .compose(
            claimed ->
                claimed
                    ? Future.succeededFuture()
                    : directory
                        .find(record.name())
                        .compose(other -> Future.failedFuture(taken(other))));
  }

  private IllegalStateException taken(Optional<HostRecord> other) {
    String holder =
        other
            .map(
                host -> "process " + host.pid() + " on " + host.machine() + ", node " + host.node())
            .orElse("another host");
    String message =
        "The host name '%s' is taken by %s: give this host another name with %s"
            .formatted(record.name(), holder, MeshSettings.HOST_NAME);
    return new IllegalStateException(message, ErrorCode.CONFLICT.because(message));
  }

  private Future<Integer> reconcile() {
    return directory
        .find(record.name())
        .compose(known -> known.isEmpty() ? claim().map(1) : requireOwn(known.get()).map(0))
        .compose(own -> directory.reconcileProcs().map(procs -> own + procs));
  }

  private Future<Void> requireOwn(HostRecord known) {
    return known.node().equals(record.node())
        ? Future.succeededFuture()
        : Future.failedFuture(taken(Optional.of(known)));
  }

  /** The registry of the cluster, as a host uses it. Tests replace it. */
  public static class Directory {

    private final Vertx vertx;
    private final Optional<AttachedNodes> attached;

    public Directory(Vertx vertx, AttachedNodes attached) {
      this.vertx = vertx;
      this.attached = Optional.ofNullable(attached);
    }

    /** The directory of a host that starts no procs. */
    public Directory(Vertx vertx) {
      this.vertx = vertx;
      this.attached = Optional.empty();
    }

    /** Throws if the Vertx is not clustered by Hazelcast. */
    public static Directory of(Vertx vertx) {
      return new Directory(vertx, new AttachedNodes(vertx));
    }

    private Registry registry() {
      return Registry.of(vertx);
    }

    public String localNode() {
      return registry().membership().localNode();
    }

    public JoinInfo joinInfo() {
      Membership membership = registry().membership();
      return new JoinInfo(membership.clusterName(), membership.localHost());
    }

    /** Whether no other machine can reach this node. */
    public boolean isLoopback() {
      return registry().membership().isLoopback();
    }

    public Future<Void> requireNoOlderHost() {
      return new OlderHosts(vertx).requireNone();
    }

    public Registration refuseOlderHosts(HostRecord own) {
      return new OlderHosts(vertx).refuseLater(own);
    }

    /** Writes the record if its name is free; false if it is taken. */
    public Future<Boolean> claim(HostRecord host) {
      return registry().hosts().claim(host);
    }

    public Future<Optional<HostRecord>> find(String name) {
      return registry().hosts().getUncached(Set.of(name)).map(found -> found.stream().findFirst());
    }

    public Future<List<HostRecord>> hosts() {
      return registry().hosts().list().map(HostRecord::withoutApplications);
    }

    public Future<List<ProcRecord>> procs() {
      return registry().procs().list();
    }

    /** Removes the host's record if this node wrote it. */
    public Future<Boolean> remove(HostRecord host) {
      return registry().hosts().remove(host);
    }

    /** Makes the host a voter; {@code leases} is called each time its quorum is extended. */
    public Future<Void> joinQuorum(HostAgentOptions options, Consumer<QuorumLease> leases) {
      // The hosts of one machine reboot together, so their voter list need not survive that.
      Path state =
          isLoopback()
              ? options.directory().resolve("voters").resolve(options.name())
              : StateDirectory.of(options.settings(), joinInfo().clusterName(), options.name());
      return NodeQuorum.join(vertx, options.name(), state, options.settings(), leases);
    }

    public Future<?> leaveQuorum() {
      return NodeQuorum.of(vertx).leave();
    }

    public boolean hasQuorum() {
      return NodeQuorum.of(vertx).holds();
    }

    /** Whether a majority of the hosts knows {@code mesh}; fails without quorum. */
    public Future<Boolean> isStored(String mesh) {
      return registry().controllers().find(mesh).map(Optional::isPresent);
    }

    public List<String> unreachableHosts() {
      return NodeQuorum.of(vertx).unreachableHosts();
    }

    public List<String> clusterIds() {
      return NodeQuorum.of(vertx).clusterIds();
    }

    /**
     * Declares an unreachable host permanently dead. Returns false if the host is not listed as
     * unreachable.
     */
    public Future<Boolean> forget(String unreachable) {
      return NodeQuorum.of(vertx).forget(unreachable);
    }

    /** Sends a request to the controller of a mesh, waiting for a failover if necessary. */
    public Future<Void> sendToController(
        String mesh, Action action, Duration timeout, Supplier<Future<Void>> send) {
      return controllers().ask(mesh, action, timeout, send);
    }

    protected ControllerClient controllers() {
      return ControllerClient.of(vertx);
    }

    /** Calls the handler at each change of the membership, on the present context. */
    public Registration watch(Handler<MembershipChange> handler) {
      return registry().membership().watch(handler);
    }

    /**
     * Attaches a proc as a node of the cluster. {@code send} sends cluster messages to the proc.
     */
    public Attachment attach(String id, Consumer<String> send) {
      return attached.orElseThrow().attach(id, send);
    }

    /** Registers missing procs again, and returns their number. */
    public Future<Integer> reconcileProcs() {
      return attached.map(AttachedNodes::reconcile).orElseGet(() -> Future.succeededFuture(0));
    }

    /** Stops attaching procs. */
    public Future<Void> close() {
      return attached.map(AttachedNodes::close).orElseGet(Future::succeededFuture);
    }
  }
}
