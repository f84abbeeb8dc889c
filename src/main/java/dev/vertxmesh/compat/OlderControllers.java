package dev.vertxmesh.compat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Emulates requests that a controller of release 0.1 does not support, using the state of its mesh.
 */
final class OlderControllers {

  private static final Duration STATE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Vertx vertx;
  private final Transport client;
  private final String address;

  OlderControllers(Vertx vertx, Transport client, String address) {
    this.vertx = vertx;
    this.client = client;
    this.address = address;
  }

  private Future<MeshState> state(String mesh) {
    return client.ask(
        address, Action.GET_STATE, new MeshQuery(mesh), MeshState.class, STATE_TIMEOUT);
  }

  Future<EventPage> events(EventsQuery query) {
    return state(query.mesh())
        .map(MeshState::failures)
        .map(all -> all.subList(Math.max(0, all.size() - query.limit()), all.size()))
        .map(latest -> new EventPage(latest, Optional.empty()));
  }

  Future<FoundRanks> find(FindRanks query) {
    return find(query, System.nanoTime() + query.patience().toNanos());
  }

  private Future<FoundRanks> find(FindRanks query, long deadline) {
    return state(query.mesh())
        .compose(
            state -> {
              FoundRanks found = toFoundRanks(query, state);
              boolean known = !found.running().isEmpty() || !found.ended().isEmpty();
              return known || System.nanoTime() - deadline >= 0
                  ? Future.succeededFuture(found)
                  : vertx.timer(POLL_INTERVAL.toMillis()).compose(later -> find(query, deadline));
            });
  }

  /**
   * Emulates {@code find-ranks}. Release 0.1 reports no incarnations, so a running rank is assumed
   * to have the one after the incarnation in the query.
   */
  private static FoundRanks toFoundRanks(FindRanks query, MeshState state) {
    Ranks running = Ranks.none();
    Ranks terminated = Ranks.none();
    for (MeshState.StatusRun run : state.statuses()) {
      if (run.status() == Status.RUNNING) {
        running = running.union(run.ranks());
      } else if (run.status().isTerminated()) {
        terminated = terminated.union(run.ranks());
      }
    }
    List<FoundRanks.Running> located = new ArrayList<>();
    for (MeshState.Place place : state.agents()) {
      Ranks matching = place.ranks().intersect(running).intersect(query.ranks());
      if (!matching.isEmpty() && !place.agent().equals(query.gone())) {
        located.add(new FoundRanks.Running(place.agent(), matching, query.after() + 1));
      }
    }
    Ranks coming = query.ranks().intersect(state.restarting());
    return new FoundRanks(
        located, terminations(state, query.ranks().intersect(terminated).minus(coming)), coming);
  }

  private static List<MeshEvent> terminations(MeshState state, Ranks ranks) {
    List<MeshEvent> ends = new ArrayList<>();
    Ranks remaining = ranks;
    for (int index = state.failures().size() - 1; index >= 0 && !remaining.isEmpty(); index--) {
      MeshEvent event = state.failures().get(index);
      Ranks affected = event.isMeshWide() ? remaining : remaining.intersect(event.ranks());
      if (event.isEnd() && !affected.isEmpty()) {
        ends.add(event.withRanks(affected));
        remaining = remaining.minus(affected);
      }
    }
    if (!remaining.isEmpty()) {
      Subject subject = new Subject(Subject.Kind.CONTROLLER, "controller of " + state.mesh());
      Cause cause = Cause.of(Cause.DetectedBy.POLL, "they have terminated");
      MeshEvent stop = MeshEvent.ended(subject, Status.STOPPED, cause, Instant.now());
      ends.add(new MeshEvent(state.mesh(), remaining, stop));
    }
    return ends;
  }
}
