package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.proc.lifecycle.FetchedCast;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LifecycleMessages.Incident;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks invariant 11 for each confirmed cast: it is processed once and in order, or counted as
 * dropped, unless a JVM crashes that holds or fetches it.
 */
final class CastLedger {

  private final World world;
  private final Map<String, Long> lastProcessed = new HashMap<>();
  private final Set<Long> processed = new HashSet<>();

  /**
   * How many casts each JVM holds. A report of dropped casts has only their number, so those that
   * were in transit make it negative.
   */
  private final Map<Jvm, Integer> open = new LinkedHashMap<>();

  /** The casts that have left an inbox for another JVM, and have not reached one there. */
  private final Map<Long, Cast> inTransit = new HashMap<>();

  private final Map<String, Set<Jvm>> fetchers = new HashMap<>();
  private final Set<Jvm> exited = new HashSet<>();

  /** An incident is sent to two controllers. */
  private final IdentityHashMap<Object, Boolean> incidents = new IdentityHashMap<>();

  private long confirmed;
  private int moved;
  private int dropped;

  /** A confirmed cast. Numbers rise in the order of sending. */
  final class Cast extends InboxMessage {
    private final long number;
    private final String mesh;
    private final Jvm holder;

    private Cast(long number, String mesh, Jvm holder) {
      this.number = number;
      this.mesh = mesh;
      this.holder = holder;
    }

    @Override
    protected boolean isCast() {
      return true;
    }

    @Override
    protected Optional<MovedCast> encode(int rank) {
      open.merge(holder, -1, Integer::sum);
      inTransit.put(number, this);
      moved++;
      return Optional.of(new MovedCast(rank, List.of(), (byte) 0, "", String.valueOf(number)));
    }

    @Override
    protected boolean expire() {
      return false;
    }

    @Override
    protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
      throw new AssertionError("cast " + number + " is refused after its confirmation");
    }
  }

  CastLedger(World world) {
    this.world = world;
  }

  long confirmed() {
    return confirmed;
  }

  int processed() {
    return processed.size();
  }

  int moved() {
    return moved;
  }

  int dropped() {
    return dropped;
  }

  Cast confirm(String mesh, Jvm holder) {
    open.merge(holder, 1, Integer::sum);
    return new Cast(++confirmed, mesh, holder);
  }

  /** The copy of a predecessor's cast for an inbox in {@code holder}. */
  Cast inherit(InboxMessage message, String mesh, Jvm holder) {
    if (message instanceof FetchedCast fetched) {
      long number = Long.parseLong(fetched.cast().body());
      if (inTransit.remove(number) == null) {
        world.fail(Invariant.INBOX, "a cast arrives twice", number + " on " + holder);
      }
      open.merge(holder, 1, Integer::sum);
      return new Cast(number, mesh, holder);
    }
    return new Cast(((Cast) message).number, mesh, holder);
  }

  /** {@code isOrdered} is false while another instance of the rank may get later casts. */
  void onBegun(Cast cast, int rank, boolean isOrdered) {
    String inbox = cast.mesh + "/" + rank;
    open.merge(cast.holder, -1, Integer::sum);
    Long before = isOrdered ? lastProcessed.put(inbox, cast.number) : null;
    if (!processed.add(cast.number) || (before != null && before > cast.number)) {
      world.fail(
          Invariant.INBOX,
          "a cast is processed again or out of order",
          inbox + " on " + cast.holder);
    }
  }

  void onSent(Object request, Future<?> answer) {
    if (request instanceof FetchCasts fetch) {
      fetchers.computeIfAbsent(fetch.mesh(), first -> new HashSet<>()).add(sender());
    } else if (request instanceof Incident incident && incidents.put(request, true) == null) {
      int casts = incident.event().cause().dropped().orElse(0);
      dropped += casts;
      open.merge(sender(), -casts, Integer::sum);
      if (open.get(sender()) < -moved) {
        world.fail(Invariant.INBOX, "more casts are counted than were lost", sender());
      }
    }
  }

  private Jvm sender() {
    return world.timeline.current().jvm;
  }

  /** A JVM that exits by itself has accounted for every cast. */
  void onGracefulExit(Jvm jvm) {
    exited.add(jvm);
    if (open.getOrDefault(jvm, 0) > 0) {
      world.fail(Invariant.INBOX, "casts are lost uncounted", open.get(jvm) + " on " + jvm);
    }
  }

  /** Whether the JVMs that have not crashed have processed or counted every cast. */
  boolean isSettled() {
    long counted = open.values().stream().mapToLong(casts -> Math.max(0, -casts)).sum();
    return open.entrySet().stream().allMatch(one -> one.getValue() <= 0 || !one.getKey().isAlive())
        && inTransit.values().stream().filter(cast -> !mayBeLost(cast)).count() <= counted;
  }

  private boolean mayBeLost(Cast cast) {
    return hasCrashed(cast.holder) || fetchers.get(cast.mesh).stream().anyMatch(this::hasCrashed);
  }

  private boolean hasCrashed(Jvm jvm) {
    return !jvm.isAlive() && !exited.contains(jvm);
  }
}
