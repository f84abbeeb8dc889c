package dev.vertxmesh.http;

import dev.vertxmesh.Answer;
import dev.vertxmesh.CastResult;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.http.Cluster.Followed;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.Warnings;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.ListExits;
import dev.vertxmesh.protocol.HostMessages.Reloading;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.streams.ReadStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A cluster of one host, two procs and two actors on them, without a cluster. */
final class FakeCluster extends Cluster {
  static final int MAX_JAR = 20_000_000;
  static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");
  static final MeshRecord SCORES = mesh("scores", MeshKind.ACTORS, "workers", "com.acme.S");
  static final MeshRecord SHOP =
      mesh("shop", MeshKind.ACTORS, "shop-procs", ServiceDefinition.ACTOR_TYPE);
  static final MeshRecord SHOP_PROCS =
      mesh("shop-procs", MeshKind.PROCS, "", ServiceMessages.CLUSTERED_TYPE);
  static final MeshRecord STANDALONE_SHOP =
      mesh("shop-procs", MeshKind.PROCS, "", ServiceMessages.STANDALONE_TYPE);
  static final String JAR = "shop.jar@0123456789abcdef";
  static final MeshRecord WORKERS = mesh("workers", MeshKind.PROCS, "", "");

  static final Evidence EVIDENCE =
      new Evidence(
          60_000,
          List.of(
              new Evidence.Route(
                  "address orders", 3, 0, 0, 0, 0, Latencies.of(Map.of(800L, 3L)), 0),
              new Evidence.Route(
                  "POST /checkout",
                  6,
                  2,
                  1,
                  0,
                  0,
                  Latencies.of(Map.of(14_000L, 5L, 610_000L, 1L)),
                  0)),
          List.of(
              new Evidence.Thrown(
                  "java.lang.IllegalStateException",
                  "Cart.total(Cart.java:88)",
                  "no coupon",
                  "POST /checkout",
                  2)),
          List.of(new Evidence.Hold("Cart.tax(Cart.java:12)", 1, 600, 600)));

  final String name;
  final List<String> sampled = new CopyOnWriteArrayList<>();

  /** What the controller of a service reports; empty if it does not answer. */
  volatile Optional<TrafficReport> recorded = Optional.empty();

  volatile Optional<Warnings> warnings = Optional.empty();

  final AtomicInteger polls = new AtomicInteger();
  final List<Follower> followers = new ArrayList<>();
  final List<String> orders = new CopyOnWriteArrayList<>();
  volatile List<HostRecord> hosts = List.of(host("alpha", 17));
  volatile List<MeshRecord> meshes = List.of(SCORES);
  volatile Optional<String> unhealthy = Optional.empty();
  volatile List<MeshEvent> past = List.of(killed(1));

  /** The state after a stop, kill, restart or resize, if it is not the usual one. */
  volatile Optional<MeshState> changed = Optional.empty();

  /** What hosts are answered with, when that is not at once. */
  volatile Optional<Future<List<HostRecord>>> slowly = Optional.empty();

  /** If present, no controller answers, and the keepalives expire after this time. */
  volatile Optional<Duration> orphanExpiry = Optional.empty();

  FakeCluster(String name) {
    super(null, null);
    this.name = name;
  }

  /** Who follows something. */
  static final class Follower {
    final Handler<MeshEvent> handler;
    final Promise<Void> end = Promise.promise();
    volatile boolean cancelled;

    Follower(Handler<MeshEvent> handler) {
      this.handler = handler;
    }

    Followed followed() {
      return new Followed(end.future(), () -> cancelled = true);
    }
  }

  static HostRecord host(String name, long pid) {
    return new HostRecord(
        name, "node-1", "mesh.host." + name, pid, NOON, "box", 64, "0.1.0+3fa9c2d1", List.of());
  }

  private static MeshRecord mesh(String name, MeshKind kind, String on, String type) {
    return new MeshRecord(
        name,
        kind,
        7,
        "node-1",
        "me",
        Extent.of("procs", 2),
        on,
        List.of("a", "b"),
        1,
        type,
        "running",
        NOON,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  static MeshEvent killed(int rank) {
    Cause cause =
        Cause.exit("killed by signal 9 (KILL)", new Exit(137), List.of("loading model"))
            .found(
                new ExitEvidence(
                    4711,
                    "alpha",
                    ExitEvidence.Memory.NO_SIGN,
                    Optional.empty(),
                    Optional.empty(),
                    NOON.minusSeconds(60),
                    Optional.of(NOON.minusSeconds(1)),
                    Optional.of(NOON)));
    Subject subject = new Subject(Subject.Kind.PROC, "proc workers[" + rank + "]");
    return new MeshEvent(
        "scores", Ranks.of(rank), MeshEvent.ended(subject, Status.FAILED, cause, NOON));
  }

  /** A rank that was killed and runs again, so many times. */
  static List<MeshEvent> restarts(int rank, int times) {
    List<MeshEvent> events = new ArrayList<>();
    for (int life = 1; life <= times; life++) {
      MeshEvent end = killed(rank);
      events.add(end.ofIncarnation(life).followedBy(MeshEvent.Next.RESTARTING));
      for (MeshEvent.Kind kind : List.of(MeshEvent.Kind.RESTARTING, MeshEvent.Kind.RESTARTED)) {
        Subject controller = new Subject(Subject.Kind.CONTROLLER, "scores");
        Cause cause = Cause.of(Cause.DetectedBy.POLL, "life " + (life + 1));
        MeshEvent event = new MeshEvent(kind, controller, Status.RUNNING, cause, NOON);
        events.add(new MeshEvent("scores", Ranks.of(rank), event));
      }
    }
    return events;
  }

  @Override
  String node() {
    return "node";
  }

  @Override
  String name() {
    return name;
  }

  @Override
  Future<String> ownHost() {
    return Future.succeededFuture("alpha");
  }

  @Override
  Future<List<HostRecord>> hosts() {
    polls.incrementAndGet();
    return slowly.orElseGet(() -> Future.succeededFuture(hosts));
  }

  @Override
  Future<List<ProcState>> procStates(MeshRecord of, MeshState state) {
    List<Backlog> backlogs = List.of(new Backlog(of.name(), 1, 70, Duration.ofSeconds(12)));
    return Future.succeededFuture(
        List.of(
            new ProcState("workers.0.1", List.of(), Optional.empty(), traffic(8080)),
            new ProcState("workers.1.1", backlogs, Optional.empty(), traffic(8081))));
  }

  private List<ProcState.Traffic> traffic(int port) {
    return List.of(
        new ProcState.Traffic(
            "shop",
            List.of(port),
            List.of("orders"),
            9,
            0,
            unhealthy,
            Optional.empty(),
            Optional.of(EVIDENCE),
            Optional.empty(),
            Optional.empty()));
  }

  @Override
  Future<List<ProcState>> replicaStates(String service) {
    sampled.add(service);
    return procStates(SHOP, null);
  }

  @Override
  long epochOf(String service) {
    return 1;
  }

  @Override
  Future<TrafficReport> askTraffic(String procs, TrafficReport.Query query) {
    return recorded.map(Future::succeededFuture).orElseGet(() -> Future.failedFuture("nobody"));
  }

  @Override
  Future<Optional<Warnings>> warnings(String mesh) {
    return Future.succeededFuture(warnings);
  }

  @Override
  Optional<String> address(ProcRecord proc) {
    return Optional.of("127.0.0.1");
  }

  @Override
  Future<Optional<SpawnMesh>> service(String procs) {
    JsonObject secret = JsonObject.of("PASSWORD", "hunter2");
    JsonObject service =
        JsonObject.of(
            "verticle",
            "com.acme.Shop",
            "env",
            secret,
            "config",
            secret,
            "jvm-options",
            List.of("-Dtoken=hunter2", "-Xss1m"));
    return Future.succeededFuture(
        Optional.of(
            Json.read(
                SpawnMesh.class,
                JsonObject.of(
                    "mesh",
                    procs,
                    "update-order",
                    "start-first",
                    "kind",
                    "procs",
                    "class-path",
                    List.of(JAR),
                    "service",
                    service))));
  }

  @Override
  Future<Deployed> deploy(DeployService request) {
    orders.add(
        "deploy " + request.service() + ", replicas " + OptionTable.REPLICAS.of(request).orElse(1));
    return Future.succeededFuture(new Deployed(request.service(), "created", JAR, 2, List.of()));
  }

  @Override
  Future<Void> rebalance(HostRecord host) {
    orders.add("rebalance " + host.name());
    return Future.succeededFuture();
  }

  @Override
  Future<List<ProcRecord>> procs() {
    return Future.succeededFuture(
        List.of(
            new ProcRecord("workers.0.1", "workers", 0, 1, "alpha", "node-2", "p0", 18, NOON),
            new ProcRecord("workers.1.1", "workers", 1, 1, "alpha", "node-3", "p1", 19, NOON)));
  }

  @Override
  List<MeshRecord> cachedMeshes() {
    return List.of();
  }

  @Override
  Future<Map<String, Memory>> memory() {
    return Future.succeededFuture(Map.of("alpha", new Memory(8L << 30, Map.of("shop", 1L << 30))));
  }

  @Override
  Future<Stream<HostState.Proc>> hostedProcs() {
    Usage usage = new Usage(List.of(0, 50, 3), List.of(80L << 20, 83L << 20), 31);
    return Future.succeededFuture(
        Stream.of(
            new HostState.Proc(
                "workers.0.1",
                "workers",
                0,
                1,
                Optional.empty(),
                Status.RUNNING,
                Optional.empty(),
                Optional.of(usage),
                Optional.empty(),
                Optional.empty(),
                Optional.empty())));
  }

  @Override
  Future<List<MeshRecord>> meshes() {
    return Future.succeededFuture(meshes);
  }

  @Override
  Future<MeshState> state(String mesh) {
    return orphanExpiry.isPresent()
        ? Future.failedFuture(ErrorCode.UNAVAILABLE.because("no answer"))
        : Future.succeededFuture(state(mesh, Status.FAILED, Ranks.none()));
  }

  @Override
  Future<Optional<Duration>> keepalive(MeshRecord of) {
    return Future.succeededFuture(orphanExpiry);
  }

  /** The state of a mesh with two failed ranks, of which rank 1 may still run. */
  static MeshState unconfirmed(MeshKind kind) {
    List<MeshState.Unconfirmed> hosts = List.of(new MeshState.Unconfirmed("beta", Ranks.of(1)));
    MeshState.DesiredState desired =
        new MeshState.DesiredState(
            2,
            0,
            0,
            0,
            1,
            List.of(),
            List.of(),
            Optional.empty(),
            Optional.of(hosts),
            Optional.empty());
    return new MeshState(
        "farm",
        kind,
        7,
        Extent.of("hosts", 2),
        List.of(),
        Status.FAILED,
        "no answer",
        List.of(new MeshState.StatusRun(Ranks.range(0, 2), Status.FAILED)),
        Ranks.none(),
        Ranks.none(),
        Ranks.none(),
        0,
        0,
        List.of(),
        0L,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(desired),
        Optional.empty(),
        Optional.empty());
  }

  private static MeshState state(String mesh, Status ofRank1, Ranks forced) {
    return state(mesh, Status.RUNNING, ofRank1, forced);
  }

  private static MeshState state(String mesh, Status ofRank0, Status ofRank1, Ranks forced) {
    return new MeshState(
        mesh,
        mesh.equals("scores") ? MeshKind.ACTORS : MeshKind.PROCS,
        7,
        Extent.of("procs", 2),
        List.of(
            new MeshState.Place("workers.0.1", "mesh.proc.workers.0.1", Ranks.of(0)),
            new MeshState.Place("workers.1.1", "mesh.proc.workers.1.1", Ranks.of(1))),
        Status.FAILED,
        "killed by signal 9 (KILL)",
        List.of(
            new MeshState.StatusRun(Ranks.of(0), ofRank0),
            new MeshState.StatusRun(Ranks.of(1), ofRank1)),
        Ranks.none(),
        Ranks.none(),
        forced,
        2,
        0,
        List.of(killed(1)),
        3L,
        Optional.of(
            new LeaseStatus(
                Duration.ofMinutes(1),
                List.of(new LeaseStatus.Left("workers.0.1", Duration.ofSeconds(52))),
                Optional.of(Duration.ofSeconds(47)).filter(left -> mesh.equals("scores")))),
        Optional.of(new MeshState.Restarts(Restart.onFailure(), 1, Ranks.of(1))),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Events have the numbers 1, 2, 3. */
  @Override
  Future<EventPage> events(String mesh, Optional<Long> before, int limit) {
    int end = Math.min(past.size(), before.orElse(1_000_000L).intValue() - 1);
    int start = Math.max(0, end - limit);
    Optional<Long> earlier = start > 0 ? Optional.of(start + 1L) : Optional.empty();
    return Future.succeededFuture(new EventPage(past.subList(start, end), earlier));
  }

  @Override
  Future<Followed> follow(String mesh, Handler<MeshEvent> handler) {
    Follower follower = new Follower(handler);
    followers.add(follower);
    handler.handle(killed(1));
    return Future.succeededFuture(follower.followed());
  }

  @Override
  Future<List<String>> logs(String name, OptionalInt rank) {
    List<String> all = List.of("workers.0.1", "workers.1.1");
    return Future.succeededFuture(rank.isPresent() ? List.of(all.get(rank.getAsInt())) : all);
  }

  @Override
  Future<List<String>> readLog(
      String proc,
      LogStream stream,
      boolean previous,
      int lines,
      Optional<Duration> since,
      boolean masked) {
    since.ifPresent(age -> orders.add("log since " + age));
    return proc.startsWith("workers.")
        ? Future.succeededFuture(List.of("loading model", "serving"))
        : Future.failedFuture(HttpProblem.unknown("proc", proc, List.of("workers.0.1")));
  }

  @Override
  Followed followLog(
      String proc,
      LogStream stream,
      int lines,
      Optional<Duration> since,
      boolean masked,
      Handler<String> handler) {
    Follower follower = new Follower(ignored -> {});
    if (proc.equals("workers.1.1")) {
      followers.add(follower);
    } else {
      handler.handle("loading model");
      follower.end.complete();
    }
    return follower.followed();
  }

  @Override
  Future<List<ReplicaExit>> exits(HostRecord host, ListExits request) {
    String jar = "shop-1.4.jar@0123456789abcdef";
    return request.service().equals("shop")
        ? Future.succeededFuture(
            List.of(
                new ReplicaExit(
                    "shop-procs.1.e7",
                    "shop",
                    1,
                    host.name(),
                    jar,
                    NOON,
                    NOON,
                    true,
                    "out of memory")))
        : Future.failedFuture("no answer");
  }

  @Override
  Future<List<String>> threads(String proc) {
    return Future.succeededFuture(List.of("\"main\" id=1 RUNNABLE"));
  }

  /** The host takes what is not too large. */
  Future<String> addJar(
      String file, long size, Instant modified, Supplier<ReadStream<Buffer>> content) {
    if (size > MAX_JAR) {
      throw ErrorCode.BAD_REQUEST.because(file + " is too large");
    }
    ReadStream<Buffer> jar = content.get();
    Future<Integer> read = jar.collect(Collectors.summingInt(Buffer::length));
    jar.resume();
    return read.onSuccess(bytes -> orders.add("jar %s, %s, %s".formatted(file, bytes, modified)))
        .map(file + "@0123456789abcdef");
  }

  @Override
  Future<MeshState> spawn(SpawnMesh order, Duration timeout) {
    orders.add("spawn " + order.mesh() + " on " + order.on().orElse("nothing"));
    return Future.succeededFuture(state(order.mesh(), Status.RUNNING, Ranks.none()));
  }

  @Override
  Future<MeshState> stop(String name, Ranks ranks, String reason, Optional<Duration> deadline) {
    orders.add(
        "stop %s/%s, %s, %s"
            .formatted(
                name, ranks, reason, deadline.map(Duration::toString).orElse("no deadline")));
    return Future.succeededFuture(
        changed.orElse(state(name, Status.STOPPED, Status.STOPPED, Ranks.of(1))));
  }

  @Override
  Future<MeshState> restart(String name, Ranks ranks, String reason, Optional<Duration> deadline) {
    orders.add(
        "restart %s/%s, %s, %s"
            .formatted(
                name, ranks, reason, deadline.map(Duration::toString).orElse("no deadline")));
    return Future.succeededFuture(changed.orElse(state(name, Status.RUNNING, Ranks.none())));
  }

  @Override
  Future<MeshState> roll(RollMesh order) {
    orders.add("roll " + order.mesh() + ", at most " + order.atMost());
    return Future.succeededFuture(state(order.mesh(), Status.RUNNING, Ranks.none()));
  }

  @Override
  Future<MeshState> resize(String name, Optional<String> label, int size, String reason) {
    orders.add("resize %s, %d, %s".formatted(name, size, reason));
    return Future.succeededFuture(changed.orElse(state(name, Status.RUNNING, Ranks.none())));
  }

  @Override
  Future<MeshState> kill(String name, Ranks ranks, String reason, Duration deadline) {
    orders.add("kill %s/%s, %s, %s".formatted(name, ranks, reason, deadline));
    return Future.succeededFuture(
        changed.orElse(state(name, Status.FAILED, Status.FAILED, Ranks.none())));
  }

  @Override
  Future<List<Answer>> ask(String name, Ranks ranks, Object body, DeliveryOptions options) {
    Duration timeout = Duration.ofMillis(options.getSendTimeout());
    orders.add("ask %s/%s, %s, %s".formatted(name, ranks, body, timeout));
    Answer bytes =
        new Answer(Buffer.buffer("ok"), "", -1, Optional.empty(), Optional.empty(), true);
    Answer missing =
        new Answer(
            null, "it has ended", -1, Optional.empty(), Optional.of(FailureKind.RANK_DOWN), false);
    return Future.succeededFuture(List.of(bytes, missing).subList(0, ranks.size()));
  }

  @Override
  Future<CastResult> cast(String name, Ranks ranks, Object body, DeliveryOptions options) {
    orders.add("cast %s/%s, %s".formatted(name, ranks, body));
    CastResult.Missed missed =
        new CastResult.Missed(
            Ranks.of(1), "it has ended", Optional.empty(), FailureKind.RANK_DOWN, false);
    return Future.succeededFuture(new CastResult(Ranks.of(0), List.of(missed)));
  }

  @Override
  Future<JsonObject> quorumStatus() {
    return Future.succeededFuture(quorumStatus(true, List.of("gamma")));
  }

  @Override
  Future<Reloading> reload(HostRecord host, String reason) {
    orders.add("reload %s, %s".formatted(host.name(), reason));
    return Future.succeededFuture(new Reloading(List.of("shop-procs-0-1")));
  }

  @Override
  Future<Void> forget(String host, String reason) {
    orders.add("forget %s, %s".formatted(host, reason));
    return Future.succeededFuture();
  }

  @Override
  Future<HostStopped> drain(String host, String reason, Optional<Duration> deadline) {
    orders.add("drain %s, %s, %s".formatted(host, reason, deadline.orElse(null)));
    return Future.succeededFuture(new HostStopped(2, 2, 0));
  }

  @Override
  Future<Drill.Started> drill(String name, int rank, Drill.Fault fault, Duration duration) {
    orders.add("drill %s/%d, %s, %s".formatted(name, rank, fault, duration));
    return Future.succeededFuture(new Drill.Started("workers.0.1", 18, NOON));
  }
}
