package dev.vertxmesh.runtime.orphan;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Agents;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds, probes and stops the {@link Remnant}s of the owned meshes that have had one name. */
public final class RemnantProbe {

  public static final Duration TIMEOUT = OrphanPolicy.PROBE_TIMEOUT;

  private static final Logger LOG = LoggerFactory.getLogger(RemnantProbe.class);
  private static final Ranks ALL_RANKS = Ranks.range(0, Integer.MAX_VALUE);

  /** Every host learns the same, so a few of those that have watched for longest suffice. */
  private static final int ASKED_HOSTS = 3;

  private final Transport transport;
  private final MeshRegistry registry;
  private final String mesh;

  /** The stops that are on their way or acknowledged. */
  private final Set<Map.Entry<String, Action>> stops = new HashSet<>();

  /** Any node → host: which remnants has this name, and which of these hosts have exited? */
  public record Query(String mesh, List<String> nodes) {}

  /** The answer to a {@link Query}. */
  public record Answer(List<Remnant> remnants, List<String> exited) {}

  public RemnantProbe(Transport transport, MeshRegistry registry, String mesh) {
    this.transport = transport;
    this.registry = registry;
    this.mesh = mesh;
  }

  /**
   * The remnants that the hosts remember. The registry may have lost their mesh together with the
   * owner and their host.
   */
  public Future<List<Remnant>> askHosts() {
    return askHosts(List.of())
        .map(answers -> answers.stream().flatMap(one -> one.remnants().stream()).toList());
  }

  private Future<List<Answer>> askHosts(List<String> nodes) {
    return registry
        .hosts()
        .listOrCached()
        .otherwise(List.of())
        .compose(
            hosts -> {
              List<Future<Answer>> asked =
                  HostRecord.withoutApplications(hosts).stream()
                      .filter(host -> isPresent(host.node()))
                      .sorted(Comparator.comparing(HostRecord::startedAt))
                      .limit(ASKED_HOSTS)
                      .map(host -> ask(host, new Query(mesh, nodes)))
                      .toList();
              return Future.join(asked)
                  .otherwiseEmpty()
                  .map(
                      all -> asked.stream().filter(Future::succeeded).map(Future::result).toList());
            });
  }

  private Future<Answer> ask(HostRecord host, Query query) {
    return transport.ask(
        Addresses.spawn(host.node()), Action.GET_REMNANTS, query, Answer.class, TIMEOUT);
  }

  /** Returns the state of each remnant. Only a host has proof that another host has exited. */
  public Future<Map<Remnant, Agents>> probe(Collection<Remnant> remnants) {
    List<String> lost =
        remnants.stream()
            .filter(one -> !one.host().isEmpty() && isLost(one))
            .map(Remnant::node)
            .distinct()
            .toList();
    Future<List<Answer>> witnesses =
        lost.isEmpty() ? Future.succeededFuture(List.of()) : askHosts(lost);
    Map<String, Future<HostState>> hosts = new HashMap<>();
    Map<Remnant, Future<Agents>> asked = new LinkedHashMap<>();
    for (Remnant one : remnants) {
      asked.put(one, isLost(one) ? witnesses.map(all -> stateOfLost(one, all)) : probe(one, hosts));
    }
    return Future.all(List.copyOf(asked.values()))
        .map(
            all -> {
              Map<Remnant, Agents> states = new LinkedHashMap<>();
              asked.forEach((remnant, state) -> states.put(remnant, state.result()));
              return states;
            });
  }

  private static Agents stateOfLost(Remnant remnant, List<Answer> witnesses) {
    return witnesses.stream().anyMatch(host -> host.exited().contains(remnant.node()))
        ? Agents.STOPPED
        : Agents.UNREACHABLE;
  }

  private Future<Agents> probe(Remnant remnant, Map<String, Future<HostState>> hosts) {
    Future<Agents> procs =
        remnant.host().isEmpty()
            ? Future.succeededFuture(Agents.UNREACHABLE)
            : hosts
                .computeIfAbsent(remnant.host(), this::describe)
                .map(host -> haveExited(remnant, host, false) ? Agents.STOPPED : Agents.RUNNING)
                .otherwise(Agents.UNREACHABLE);
    return procs.compose(
        state ->
            state == Agents.STOPPED || !remnant.actors()
                ? Future.succeededFuture(state)
                : states(remnant.procs().get(0))
                    .map(report -> report.isVacant() ? Agents.STOPPED : Agents.RUNNING)
                    .otherwise(Agents.UNREACHABLE));
  }

  public Future<HostState> describe(String host) {
    return transport.ask(
        Addresses.host(host), Action.DESCRIBE_HOST, new JsonObject(), HostState.class, TIMEOUT);
  }

  /**
   * Whether {@code host} shows that the procs of a remnant have exited.
   *
   * @param restarted whether a later run of the host must have answered
   */
  public boolean haveExited(Remnant remnant, HostState host, boolean restarted) {
    return host.node().equals(remnant.node()) != restarted
        && host.procs().stream()
            .filter(proc -> remnant.procs().contains(proc.id()) || proc.mesh().equals(mesh))
            .allMatch(proc -> proc.status().isTerminated());
  }

  /** Asks a proc for its ranks of the mesh, and renews no lease. */
  Future<StateReport> states(String proc) {
    GetStates query = new GetStates(mesh, Optional.empty());
    return transport.ask(
        Addresses.proc(proc), Action.GET_STATES, query, StateReport.class, TIMEOUT);
  }

  /**
   * Asks the agent of a remnant to stop the ranks up to {@code epoch}, and to refuse earlier
   * epochs. A later call repeats that only if it has failed, and only a probe shows the result.
   *
   * @param deadline zero to kill the ranks
   */
  public void stop(Remnant remnant, long epoch, String reason, Duration deadline) {
    if (isLost(remnant) || (!remnant.actors() && remnant.host().isEmpty())) {
      return;
    }
    Action stop = remnant.actors() ? Action.STOP_ACTORS : Action.STOP_PROCS;
    Action kill = remnant.actors() ? Action.KILL_ACTORS : Action.KILL_PROCS;
    String agent =
        remnant.actors() ? Addresses.proc(remnant.procs().get(0)) : Addresses.host(remnant.host());
    Map.Entry<String, Action> request = Map.entry(agent, deadline.isZero() ? kill : stop);
    if (stops.add(request)) {
      StopRanks all = new StopRanks(mesh, epoch, ALL_RANKS, reason, deadline);
      transport
          .tell(agent, request.getValue(), all, TIMEOUT)
          .onFailure(
              failure -> {
                stops.remove(request);
                LOG.debug("{}: {} has not acknowledged a stop", mesh, agent, failure);
              });
    }
  }

  private boolean isLost(Remnant remnant) {
    return !remnant.node().isEmpty() && !isPresent(remnant.node());
  }

  private boolean isPresent(String node) {
    return registry.membership().isPresent(node);
  }
}
