package dev.vertxmesh.application.client;

import dev.vertxmesh.application.client.MeshListing.Listed;
import dev.vertxmesh.application.client.messaging.ActorMessenger;
import dev.vertxmesh.application.client.messaging.CallQueue;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Follows whichever mesh has a name, for the queue of the calls to that name. Thread-safe. */
public final class NamedMesh implements CallQueue.Name {

  private final MeshClient client;
  private final String name;

  /** The name of the mesh if this JVM supervises it. */
  private final String localName;

  private final CallQueue calls;
  private volatile Optional<Outcome> problem = Optional.empty();
  private volatile Optional<Refusal> lastRefusal = Optional.empty();

  /** Confined to the context of the outbox. */
  private long nextLookUp = System.nanoTime();

  private record Refusal(long epoch, String reason) {}

  private NamedMesh(MeshClient client, String name) {
    this.client = client;
    this.name = name;
    this.localName = localName(client, name);
    this.calls = new CallQueue(client.outbox(), this);
  }

  private static String localName(MeshClient client, String name) {
    return name + "." + OfferKind.shortId(client.registry().membership().localNode());
  }

  /** The queue of the calls to {@code name}. It is kept for as long as anything refers to it. */
  public static CallQueue queueOf(MeshClient client, String name) {
    return client.shared(Names.class, Names::new).get(name).calls;
  }

  /** The queue that the handles of {@code mesh} share with the proxies of its name. */
  static CallQueue queueOf(MeshClientState mesh) {
    boolean isOwn = mesh.name().equals(localName(mesh.client(), mesh.givenName()));
    return queueOf(mesh.client(), isOwn ? mesh.givenName() : mesh.name());
  }

  @Override
  public String text() {
    return name;
  }

  @Override
  public ActorMessenger current() {
    MeshClientState mesh = opened();
    return mesh == null ? null : mesh.messenger();
  }

  private MeshClientState opened() {
    MeshClientState local = client.opened(localName);
    MeshClientState mesh = local != null ? local : client.opened(name);
    return mesh != null && mesh.kind() == MeshKind.ACTORS ? mesh : null;
  }

  @Override
  public boolean isUsable() {
    return client.hub().usable().isComplete();
  }

  @Override
  public void onRefused(long epoch, Outcome refusal) {
    problem = Optional.of(refusal);
    lastRefusal = Optional.of(new Refusal(epoch, refusal.describe()));
  }

  @Override
  public Optional<Outcome> problem() {
    return problem;
  }

  @Override
  public Future<Outcome> explain(Outcome expired) {
    return Contexts.<Listed>on(client.outbox().context(), client.lookUp().listing()::get)
        .map(
            listed ->
                listed.callable().contains(name)
                    ? expired
                    : Outcome.failed(FailureKind.UNREACHABLE, missing(listed)).notDelivered())
        .otherwise(expired);
  }

  @Override
  public Future<ActorMessenger> lookUp() {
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
        .map(this::open)
        .onFailure(
            failure ->
                problem =
                    Optional.of(Outcome.failed(FailureKind.UNREACHABLE, failure.getMessage())));
  }

  private ActorMessenger open(MeshRecord record) {
    MeshClientState found = client.open(record);
    // A verticle that this JVM supervised earlier no longer hides the one in the cluster.
    Optional.ofNullable(opened()).filter(other -> other != found).ifPresent(client::forget);
    return found.messenger();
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

  /** The names that have a proxy, a handle or a pending call. Thread-safe. */
  private static final class Names {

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
