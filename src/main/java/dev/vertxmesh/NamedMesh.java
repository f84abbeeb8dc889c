package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.application.client.MeshListing;
import dev.vertxmesh.application.client.MeshListing.Listed;
import dev.vertxmesh.application.client.messaging.ActorMessenger;
import dev.vertxmesh.application.client.messaging.Lanes;
import dev.vertxmesh.application.client.messaging.Lanes.Lane;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.keys.WaitingMessages;
import dev.vertxmesh.runtime.keys.WaitingMessages.Letter;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends messages to whichever mesh has a name. They wait while there is none, and so does a message
 * that comes back undelivered because its mesh or its key has gone. Thread-safe.
 */
final class NamedMesh implements WaitingMessages.LookUp {

  /** How long after its timeout an outcome is awaited. An undeployed sender may never get it. */
  private static final long GRACE = TimeUnit.SECONDS.toNanos(2);

  private final MeshClient client;
  private final String name;

  /** The name of the mesh if this JVM supervises it. */
  private final String localName;

  private final WaitingMessages waiting;
  private final Lanes<Route> lanes = new Lanes<>();

  /** Why the latest message has come back, or the latest look-up has failed. */
  private volatile Outcome problem;

  private volatile Optional<Refusal> lastRefusal = Optional.empty();

  // Confined to the context of the outbox

  /** The result of the latest look-up; null if it has failed. */
  private MeshClientState found;

  private long nextLookUp = System.nanoTime();

  private record Refusal(long epoch, String reason) {}

  private record Route(MeshClientState mesh, long epoch) {

    /** Each epoch of a mesh with keys has a table of its own. */
    boolean isOutdated() {
      return mesh.isSuperseded() || (mesh.isKeyed() && mesh.epoch() != epoch);
    }
  }

  private NamedMesh(MeshClient client, String name) {
    this.client = client;
    this.name = name;
    this.localName = name + "." + OfferKind.shortId(client.registry().membership().localNode());
    this.waiting = new WaitingMessages(client.outbox(), this);
    this.problem =
        Outcome.failed(FailureKind.TIMEOUT, "the name '" + name + "' was not found in time");
  }

  static NamedMesh of(MeshClient client, String name) {
    return client.shared(Names.class, Names::new).get(name);
  }

  /**
   * Sends a cast or an ask, and completes on the caller's context.
   *
   * @param key null for a mesh with one rank
   * @param body must not change afterwards, nor must {@code options}
   */
  Future<Outcome> send(Action action, String key, Object body, DeliveryOptions options) {
    if (client.outbox().isClosed()) {
      return Future.succeededFuture(WaitingMessages.CLOSED);
    }
    Letter letter = waiting.letter(action, key, body, options);
    MeshClientState mesh = opened();
    return mesh != null && waiting.isEmpty()
        ? deliver(mesh, letter, options)
        : waiting.hold(letter, this::release);
  }

  /** Returns null unless this node knows a mesh of the name, and can use its cluster. */
  private MeshClientState opened() {
    MeshClientState local = client.opened(localName);
    MeshClientState mesh = local != null ? local : client.opened(name);
    return mesh != null && mesh.kind() == MeshKind.ACTORS && client.hub().usable().isComplete()
        ? mesh
        : null;
  }

  private Future<Outcome> release(Letter letter) {
    MeshClientState mesh = opened();
    return mesh == null
        ? Future.succeededFuture(ActorMessenger.RECALLED)
        : deliver(mesh, letter, letter.remainingOptions());
  }

  private Future<Outcome> deliver(MeshClientState mesh, Letter letter, DeliveryOptions options) {
    if (letter.key() == null && mesh.size() != 1) {
      return Future.succeededFuture(keyMissing(mesh));
    }
    if (isSelfCall(mesh, letter)) {
      return send(mesh, letter, options, ActorMessenger.NEVER_RECALLED);
    }
    Route route = new Route(mesh, mesh.epoch());
    Lane<Route> lane =
        lanes.enter(laneOf(letter), route, letter.sequence(), letter.deadline() + GRACE);
    BooleanSupplier recalled =
        () -> {
          // No message may overtake those that still wait for the predecessor of its mesh.
          if (lane.route().mesh() != mesh || lane.route().isOutdated()) {
            lanes.block(lane, 0);
          }
          return lane.isBlocked();
        };
    Future<Outcome> sent =
        recalled.getAsBoolean()
            ? Future.succeededFuture(ActorMessenger.RECALLED)
            : send(mesh, letter, options, recalled);
    return sent.transform(
        (outcome, failure) -> {
          boolean unserved = failure == null && foundNoVerticle(outcome);
          if (unserved && letter.millisLeft() > 0 && lanes.block(lane, letter.sequence())) {
            return holdAgain(mesh, letter, lane, outcome);
          }
          lanes.leave(lane, letter.sequence(), failure != null || outcome.mayHaveBeenProcessed());
          return unserved && outcome.end().isEmpty() ? explain(letter, outcome) : sent;
        });
  }

  private static String laneOf(Letter letter) {
    return Objects.requireNonNullElse(letter.key(), "");
  }

  private static Future<Outcome> send(
      MeshClientState mesh, Letter letter, DeliveryOptions options, BooleanSupplier recalled) {
    if (mesh.isKeyed()) {
      return mesh.keys().route(letter.action(), letter.key(), letter.body(), options, recalled);
    }
    Supplier<Ranks> target =
        () -> {
          int rank = rankOf(mesh, letter);
          return Ranks.range(rank, rank + 1);
        };
    Action action = mesh.isOnDemand() ? Action.ASK : letter.action();
    DeliveryOptions addressed =
        mesh.isOnDemand()
            ? EntityMessages.address(letter.action(), letter.key(), letter.sender(), options)
            : options;
    return mesh.messenger()
        .send(action, target, letter.body(), addressed, recalled)
        .map(outcomes -> outcomes.get(0));
  }

  private static int rankOf(MeshClientState mesh, Letter letter) {
    return letter.key() == null ? 0 : mesh.record().rankOf(letter.key(), mesh.size());
  }

  private Outcome keyMissing(MeshClientState mesh) {
    return Outcome.refused(
            Ranks.none(),
            FailureKind.REFUSED,
            ErrorCode.BAD_REQUEST.code(),
            "'%s' has %s: choose one with proxy(name, type, key)"
                .formatted(
                    name,
                    mesh.isKeyed() || mesh.isOnDemand()
                        ? "a verticle for each key"
                        : mesh.size() + " ranks"))
        .notDelivered();
  }

  /** Whether no verticle was there for a message. The failure of one is reported at once. */
  private boolean foundNoVerticle(Outcome outcome) {
    return !outcome.mayHaveBeenProcessed()
        && (outcome.failure() == FailureKind.RANK_DOWN
            || outcome.failure() == FailureKind.UNREACHABLE)
        && outcome
            .end()
            .filter(end -> end.isFailure() && end.subject().kind() == Subject.Kind.ACTOR)
            .isEmpty()
        && !client.outbox().isClosed();
  }

  /** Such a call must not wait, because the drain of its verticle may be waiting for it. */
  private static boolean isSelfCall(MeshClientState mesh, Letter letter) {
    return LocalActor.of(letter.sender(), mesh.name())
        .filter(
            actor ->
                mesh.isKeyed()
                    ? actor.servesKey(KeyTable.idOf(laneOf(letter)))
                    : actor.rank() == rankOf(mesh, letter))
        .isPresent();
  }

  private Future<Outcome> holdAgain(
      MeshClientState mesh, Letter letter, Lane<Route> lane, Outcome refusal) {
    if (!refusal.problem().equals(ActorMessenger.RECALLED.problem())) {
      Outcome shared = mesh.isKeyed() ? refusal.withoutKeys() : refusal;
      problem = shared;
      lastRefusal = Optional.of(new Refusal(mesh.epoch(), shared.describe()));
    }
    Future<Outcome> held =
        waiting.hold(
            letter,
            again ->
                lane.isOvertaken(letter.sequence())
                    ? Future.succeededFuture(refusal)
                    : release(letter));
    // The lane must not be cleared before the message has taken its place among those that wait.
    client.outbox().context().runOnContext(turn -> lanes.leave(lane, letter.sequence(), false));
    return held;
  }

  /** A message that has timed out at a known mesh may have waited for one that is gone. */
  private Future<Outcome> explain(Letter letter, Outcome expired) {
    Future<Outcome> explained =
        Contexts.<Listed>on(client.outbox().context(), client.lookUp().listing()::get)
            .map(
                listed ->
                    listed.callable().contains(name)
                        ? expired
                        : Outcome.failed(FailureKind.UNREACHABLE, missing(listed)).notDelivered())
            .otherwise(expired);
    return Contexts.future(letter.sender(), explained::onComplete);
  }

  // Looking the name up

  @Override
  public boolean isReady(Letter letter) {
    MeshClientState mesh = opened();
    return mesh != null
        && ((mesh == found && !lanes.isBlocked(laneOf(letter))) || isSelfCall(mesh, letter));
  }

  @Override
  public Outcome expired() {
    return problem;
  }

  @Override
  public Future<?> run() {
    long pause = TimeUnit.NANOSECONDS.toMillis(nextLookUp - System.nanoTime());
    Future<MeshRecord> record =
        (pause > 0 ? client.vertx().timer(pause) : Future.<Void>succeededFuture())
            .compose(
                due -> {
                  nextLookUp = System.nanoTime() + MeshListing.INTERVAL.toNanos();
                  return client.call(
                      () -> client.lookUp().find(name, this::mayServe, this::missing));
                });
    return Contexts.<MeshRecord>future(client.outbox().context(), record::onComplete)
        .transform(this::onLookedUp);
  }

  private Future<Void> onLookedUp(MeshRecord record, Throwable failure) {
    if (failure == null) {
      found = client.open(record);
      // A verticle that this JVM supervised earlier no longer hides the one in the cluster.
      Optional.ofNullable(opened()).filter(other -> other != found).ifPresent(client::forget);
    } else {
      // A registry that does not answer says nothing against the mesh that is known.
      found = failure instanceof MeshException ? null : opened();
      problem = Outcome.failed(FailureKind.UNREACHABLE, failure.getMessage());
    }
    lanes.clear(System.nanoTime());
    return found == null ? Future.failedFuture(failure) : Future.succeededFuture();
  }

  /** A mesh that has terminated is tried once, so that it can state the cause. */
  private boolean mayServe(MeshRecord mesh) {
    return mesh.kind() == MeshKind.ACTORS && refusalOf(mesh).isEmpty();
  }

  private Optional<Refusal> refusalOf(MeshRecord mesh) {
    return lastRefusal.filter(refusal -> mesh.hasEnded() && refusal.epoch() == mesh.epoch());
  }

  private String missing(Listed listed) {
    return listed.meshes().stream()
            .filter(mesh -> mesh.name().equals(name) || mesh.name().equals(localName))
            .flatMap(mesh -> refusalOf(mesh).stream())
            .map(refusal -> "'" + name + "' does not run: " + refusal.reason())
            .findAny()
            .orElse("no JVM runs a verticle called '" + name + "'")
        + "; "
        + listed.describe();
  }

  /** The names that have a proxy or a pending message. Thread-safe. */
  static final class Names {

    private final MeshClient client;
    private final Map<String, Entry> entries = new ConcurrentHashMap<>();
    private final ReferenceQueue<NamedMesh> unused = new ReferenceQueue<>();

    private static final class Entry extends WeakReference<NamedMesh> {
      private final String name;

      Entry(NamedMesh mesh, ReferenceQueue<NamedMesh> queue) {
        super(mesh, queue);
        this.name = mesh.name;
      }
    }

    Names(MeshClient client) {
      this.client = client;
    }

    NamedMesh get(String name) {
      Entry entry = entries.get(name);
      NamedMesh known = entry == null ? null : entry.get();
      return known != null ? known : create(name);
    }

    private synchronized NamedMesh create(String name) {
      for (Reference<?> gone = unused.poll(); gone != null; gone = unused.poll()) {
        entries.remove(((Entry) gone).name, gone);
      }
      NamedMesh mesh = Optional.ofNullable(entries.get(name)).map(Entry::get).orElse(null);
      if (mesh == null) {
        mesh = new NamedMesh(client, name);
        entries.put(name, new Entry(mesh, unused));
      }
      return mesh;
    }
  }
}
