package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.EntityMessages.Token;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import dev.vertxmesh.protocol.LifecycleMessages.Incident;
import dev.vertxmesh.protocol.LifecycleMessages.PassPublished;
import dev.vertxmesh.protocol.LifecycleMessages.Predecessor;
import dev.vertxmesh.protocol.LifecycleMessages.Successors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * A proc agent's queries and reports about terminated instances, to their controllers and procs.
 *
 * @param procController the address of the controller of this proc; empty for an external proc
 */
public record ControllerCalls(
    Transport transport,
    Duration timeout,
    String proc,
    Optional<String> procController,
    LineLimiter lines) {

  private static final Logger LOG = StderrLogging.logger(ControllerCalls.class);

  /** Asks where the next instances of {@code ranks} are expected. */
  public Future<Successors> findSuccessors(SpawnActors spawn, Ranks ranks) {
    FindSuccessors query =
        new FindSuccessors(spawn.mesh(), spawn.epoch(), proc, ranks, spawn.incarnation());
    return transport.ask(
        spawn.controller(), Action.FIND_SUCCESSORS, query, Successors.class, timeout);
  }

  /** Requests a fencing token for the entities of a shard. */
  public Future<Long> reserveToken(SpawnActors spawn) {
    MeshQuery query = new MeshQuery(spawn.mesh());
    return transport
        .ask(spawn.controller(), Action.RESERVE_TOKEN, query, Token.class, timeout)
        .map(Token::token);
  }

  Future<CastPage> fetchCasts(SpawnActors spawn, Predecessor from, int page) {
    FetchCasts query =
        new FetchCasts(spawn.mesh(), spawn.epoch(), from.ranks(), spawn.incarnation(), page);
    return transport.ask(
        Addresses.proc(from.proc()), Action.FETCH_CASTS, query, CastPage.class, timeout);
  }

  /** Sends the successor of a rank at {@code agent} what was published meanwhile. Never fails. */
  public Future<?> passPublished(String agent, String mesh, int rank, List<byte[]> messages) {
    List<Future<Void>> pages = new ArrayList<>();
    for (Iterator<byte[]> rest = messages.iterator(); rest.hasNext(); ) {
      List<byte[]> page = new ArrayList<>();
      for (long bytes = 0; bytes < Transfer.PAGE_BYTES && rest.hasNext(); ) {
        page.add(rest.next());
        bytes += page.get(page.size() - 1).length;
      }
      PassPublished request = new PassPublished(mesh, rank, page);
      pages.add(transport.tell(Addresses.proc(agent), Action.PASS_PUBLISHED, request, timeout));
    }
    return Future.join(pages)
        .onFailure(
            failure ->
                lines.log(
                    "lost published",
                    LOG.atWarn(),
                    () ->
                        "%s[%s] may have missed %s messages that were published while it moved: %s"
                            .formatted(
                                mesh, rank, messages.size(), ReplyFailures.describe(failure))))
        .otherwiseEmpty();
  }

  /** A proc that has crashed cannot count the casts that it held. */
  void warnOfLostCasts(SpawnActors spawn, Predecessor from, Throwable failure) {
    lines.log(
        "lost casts",
        LOG.atWarn(),
        () ->
            "%s[%s] may have lost casts, because proc %s did not hand them over: %s"
                .formatted(
                    spawn.mesh(), from.ranks(), from.proc(), ReplyFailures.describe(failure)));
  }

  /**
   * Chooses the spawn in whose name one query can ask for the successors of all. For the ranks of
   * later ones, the controller does not wait for the report of their termination, and expects a
   * successor until it has that.
   */
  public static SpawnActors oldest(Collection<SpawnActors> spawns) {
    return Collections.min(spawns, Comparator.comparingLong(SpawnActors::incarnation));
  }

  /** Locates ranks of the mesh of {@code spawn}, and waits a while unless one runs or is down. */
  public Future<FoundRanks> findRanks(SpawnActors spawn, Ranks ranks, Duration patience) {
    FindRanks query = new FindRanks(spawn.mesh(), ranks, 0L, "", patience);
    return transport.ask(
        spawn.controller(), Action.FIND_RANKS, query, FoundRanks.class, patience.multipliedBy(2));
  }

  /** Reports how many casts the ranks of {@code end} have lost, if any. Never fails. */
  Future<?> reportDropped(SpawnActors spawn, MeshEvent end, int casts) {
    return reportDropped(spawn, end.ranks(), end.subject(), end.cause().message(), casts);
  }

  /**
   * Reports how many casts were dropped, if any. The controller of the proc gets the number too,
   * for the answer to a command that has replaced the proc. Never fails.
   */
  public Future<?> reportDropped(
      SpawnActors spawn, Ranks ranks, Subject subject, String reason, int casts) {
    if (casts == 0) {
      return Future.succeededFuture();
    }
    Cause cause = Cause.of(DetectedBy.POLL, reason).dropping(casts);
    MeshEvent event = new MeshEvent(Kind.OTHER, subject, Status.UNKNOWN, cause, Instant.now());
    return report(spawn, ranks, event, procController);
  }

  /** Reports that instances were not undeployed by their deadline. Never fails. */
  public Future<?> reportAbandoned(SpawnActors spawn, Ranks ranks, Subject subject) {
    Cause cause =
        Cause.of(DetectedBy.REQUEST, "it was abandoned at its stop deadline, and may still run");
    MeshEvent event = new MeshEvent(Kind.OTHER, subject, Status.TIMEOUT, cause, Instant.now());
    return report(spawn, ranks, event, Optional.empty());
  }

  private Future<?> report(SpawnActors spawn, Ranks ranks, MeshEvent event, Optional<String> copy) {
    lines.log("incident " + event.status(), LOG.atWarn(), event::toString);
    Incident incident =
        new Incident(
            spawn.epoch(),
            new MeshEvent(spawn.mesh(), ranks, event).ofIncarnation(spawn.incarnation()));
    return Future.join(
            Stream.concat(Stream.of(spawn.controller()), copy.stream())
                .map(address -> transport.tell(address, Action.REPORT_INCIDENT, incident, timeout))
                .toList())
        .onFailure(failure -> LOG.debug("A controller did not receive this: {}", event, failure))
        .otherwiseEmpty();
  }
}
