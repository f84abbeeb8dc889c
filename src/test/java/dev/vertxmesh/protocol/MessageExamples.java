package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.AgentMessages.ThreadDump;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostState.Proc.Usage;
import dev.vertxmesh.protocol.HostMessages.HostStopped;
import dev.vertxmesh.protocol.HostMessages.JarPart;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReadJar;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.protocol.HostMessages.ReloadHost;
import dev.vertxmesh.protocol.HostMessages.Reloading;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Refused;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Reply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** One example of each message on the event bus: what the golden files and the docs show. */
public final class MessageExamples {

  private static final String MESH = "scores";
  private static final String CONTROLLER = "mesh.controller.scores";
  private static final Duration LEASE = Duration.ofSeconds(60);
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final Extent EXTENT = Extent.of("hosts", 2).and("procs", 2);
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

  /**
   * One example.
   *
   * @param name of the message: its action on the wire, or the name of the answer
   * @param message the record
   */
  public record Example(String name, Object message) {
    @Override
    public String toString() {
      return name;
    }
  }

  private MessageExamples() {}

  /** All of them: requests to agents, to controllers, and what those answer and tell. */
  public static List<Example> all() {
    return Stream.of(toAgents(), toControllers(), answers()).flatMap(List::stream).toList();
  }

  /** The message of that name. */
  static Object of(String name) {
    return all().stream()
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow()
        .message();
  }

  private static List<Example> toAgents() {
    return List.of(
        new Example("spawn-procs", spawnProcs()),
        new Example("spawn-actors", spawnActors()),
        new Example(
            "stop-ranks", new StopRanks(MESH, 3, Ranks.parse("2-3"), "scaled down", DEADLINE)),
        new Example(
            "stop-moving",
            new StopRanks(
                "workers",
                2,
                Ranks.of(2),
                "it was replaced",
                DEADLINE,
                Optional.of(1L),
                Optional.of(true))),
        new Example("stop-all-moving", new StopAll("it was replaced", DEADLINE, Optional.of(true))),
        new Example("stop-host-shut-down", StopAll.shuttingDown("the job is done", DEADLINE)),
        new Example("stop-all", new StopAll("maintenance", DEADLINE)),
        new Example(
            "get-states",
            new GetStates(
                MESH,
                Optional.of(new GetStates.Renewal(Optional.of(CONTROLLER), 3, LEASE)),
                Optional.of(Ranks.of(2)))),
        new Example("stream-states", new StreamStates(MESH, CONTROLLER)),
        new Example("wait-status", new WaitStatus(MESH, Status.RUNNING, DEADLINE)),
        new Example("drill", new Drill("workers.1.e2", Drill.Fault.FREEZE, Duration.ofSeconds(20))),
        new Example("dump-threads", new DumpThreads("workers.2.e2")),
        new Example("describe-proc", new DescribeProc(true)),
        new Example("read-log", new ReadLog("workers.2.e2", LogStream.ERR, false, 4096L, 65_536)),
        new Example("read-jar", new ReadJar("scores.jar@9f86d081884c7d65", 1_048_576)),
        new Example("proc-bootstrap", procBootstrap()),
        new Example("hang-report", hangReport()));
  }

  private static HangReport hangReport() {
    String held = "vert.x-eventloop-thread-1 is blocked for more than 10000 ms by scores[2]";
    Cause timedOut =
        Cause.of(
            Cause.DetectedBy.PING,
            "it has blocked vert.x-eventloop-thread-1 for more than 10000" + " ms");
    Subject subject = new Subject(Subject.Kind.ACTOR, "scores[2] {hosts: 1/2, procs: 0/2}");
    MeshEvent timeout =
        MeshEvent.ended(subject, Status.TIMEOUT, timedOut, Instant.parse("2026-01-02T03:04:05Z"));
    ResourceState state =
        new ResourceState(Status.TIMEOUT, 1, ResourceState.LAST_GENERATION, Optional.of(timeout));
    StateReport report =
        new StateReport(MESH, "workers-1", true, List.of(new RankReport(Ranks.of(2), state)));
    return new HangReport(held, false, report);
  }

  private static List<Example> toControllers() {
    return List.of(
        new Example("spawn-mesh", spawnMesh()),
        new Example("spawn-mesh-hosts", spawnHostMesh()),
        new Example("spawn-mesh-owned-hosts", spawnOwnedHostMesh()),
        new Example("spawn-mesh-procs", spawnProcMesh()),
        new Example("stop", new StopMesh(MESH, Ranks.of(1), "done", DEADLINE, true)),
        new Example(
            "subscribe", new Subscribe(MESH, "page", "node-a", Form.PLAIN, Ranks.parse("0-1"), 1)),
        new Example("unsubscribe", new Unsubscribe(MESH, "page")),
        new Example("get-state", new MeshQuery(MESH)),
        new Example("get-events", new EventsQuery(MESH, Optional.of(57L), 100)),
        new Example("restart", new RestartRanks(MESH, Ranks.of(2), "new model", DEADLINE)),
        new Example("forget-host", new ForgetHost("gamma", "its power supply burnt")),
        new Example("reload-host", new ReloadHost("new version")),
        new Example("reloading", new Reloading(List.of("shop-procs-0-1"))),
        new Example("take-over", new MeshQuery("workers")),
        new Example("leave-host", new LeaveHost("workers", "beta", "new kernel", DEADLINE)),
        new Example(
            "roll",
            new RollMesh(
                MESH,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of("com.example.Scorer2"),
                Optional.of(new JsonObject().put("model", "large")),
                2,
                false,
                "new model",
                DEADLINE,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty())),
        new Example(
            "scale", new ScaleMesh(MESH, Optional.of("procs"), 12, "more customers", DEADLINE)),
        new Example(
            "find-ranks", new FindRanks(MESH, Ranks.parse("2-3"), 1L, "workers.1.e3", DEADLINE)),
        new Example("list-procs", new ProcListing.Query("workers", 0, 6, DEADLINE)),
        new Example("follow-procs", procListing()),
        new Example("replay", new ReplayQuery(MESH, 41)));
  }

  private static List<Example> answers() {
    ResourceState failed = new ResourceState(Status.FAILED, 1, 3, Optional.of(crash().event()));
    ResourceState running = ResourceState.of(Status.RUNNING, 1, 2);
    return List.of(
        new Example("accepted", Ack.YES),
        new Example(
            "report",
            new StateReport(
                MESH,
                "workers-1",
                true,
                List.of(
                    new RankReport(Ranks.of(2), failed), new RankReport(Ranks.of(3), running)))),
        new Example(
            "report-with-others",
            new StateReport(
                "workers",
                "beta",
                Optional.of(2L),
                true,
                List.of(new RankReport(Ranks.of(2), running)),
                Optional.of(
                    List.of(
                        new RankReport(
                            Ranks.of(2), ResourceState.of(Status.INITIALIZING, 2, 1)))))),
        new Example(
            "follow-progress",
            new ProcListing.Progress(
                Ranks.of(0),
                List.of(new Fault(Ranks.of(0), 2, "scores[0] failed: no model")),
                true,
                Optional.of(DEADLINE))),
        new Example("notice", new Notice(MESH, 3, 42, false, List.of(crash()))),
        new Example("heartbeat", new Notice(MESH, 3, 42, false, List.of())),
        new Example(
            "notices", new Notices(List.of(new Notice(MESH, 3, 43, true, List.of(killed()))))),
        new Example("mesh-state", meshState()),
        new Example("subscriber-count", new SubscriberCount(3)),
        new Example(
            "event-page",
            new EventPage(List.of(killed().followedBy(Next.FINAL)), Optional.of(41L))),
        new Example(
            "found-ranks",
            new FoundRanks(
                List.of(new FoundRanks.Running("workers.1.e3.2", Ranks.of(2), 2)),
                List.of(
                    killed().withRanks(Ranks.of(3)).ofIncarnation(1).followedBy(Next.RESTARTING)),
                Ranks.of(3))),
        new Example("host-state", hostState()),
        new Example(
            "thread-dump",
            new ThreadDump(
                "workers.2.e2",
                List.of(
                    "\"main\" id=1 RUNNABLE", "    at com.acme.Score.start(Score.java:7)", ""))),
        new Example(
            "proc-state",
            new ProcState(
                "workers.2.e2",
                List.of(new ProcState.Backlog(MESH, 2, 70, Duration.ofSeconds(12))),
                Optional.of("jvm_threads_live_threads 30.0"),
                List.of())),
        new Example("log-part", new LogPart("loading model\nready\n", 4116, 4116, true)),
        new Example("jar-part", new JarPart(Optional.empty(), 0, Instant.EPOCH)),
        new Example("drill-started", new Drill.Started("workers.1.e2", 4711, NOON)),
        new Example("host-stopped", new HostStopped(2, 1, 1)),
        new Example(
            "cast-reply",
            new CastReply(
                Ranks.of(0),
                Ranks.of(1),
                List.of(Refused.stopping(MESH, Ranks.of(3))),
                List.of(crash()))),
        new Example("ask-reply", askReply()));
  }

  private static ProcListing procListing() {
    Member proc = new Member("workers.0.e2.2", "beta", "node-b", 0, 2);
    Target target =
        new Target(proc, Target.State.TRIAL, 0, "alpha: maintenance", DEADLINE.toMillis());
    return new ProcListing(
        "workers",
        2,
        0,
        7,
        false,
        List.of(new ProcListing.Proc(target, List.of("node-a", "node-b"))));
  }

  private static SpawnProcs spawnProcs() {
    return new SpawnProcs(
        "workers",
        2,
        "mesh.controller.workers",
        LEASE,
        EXTENT,
        Ranks.parse("2-3"),
        1,
        List.of("application"),
        "small",
        Map.of("mesh.orphan-timeout", "60s"),
        Optional.empty(),
        Optional.empty());
  }

  private static SpawnActors spawnActors() {
    return new SpawnActors(
        MESH,
        3,
        CONTROLLER,
        LEASE,
        EXTENT,
        Ranks.parse("2-3"),
        1,
        "com.example.Scorer",
        new JsonObject().put("model", "small").putNull("seed"),
        SpawnActors.Threading.WORKER,
        Optional.of(EscapeAction.REPORT),
        Optional.of(1000),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static SpawnMesh spawnMesh() {
    return new SpawnMesh(
        MESH,
        MeshKind.ACTORS,
        Optional.of("workers"),
        List.of(),
        0,
        Optional.of(Region.parse("hosts=1/2,procs=2/1")),
        Extent.of("actors", 2),
        "com.example.Scorer",
        new JsonObject().put("model", "small"),
        SpawnActors.Threading.EVENT_LOOP,
        List.of(),
        "",
        Optional.of(LEASE),
        Optional.of(DEADLINE),
        Optional.of(new SpawnMesh.Owner("my-application", LEASE)),
        Map.of(),
        Optional.of(Restart.onFailure()),
        Optional.empty(),
        Optional.of(EscapeAction.REPORT),
        Optional.empty(),
        Optional.of(1000),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static SpawnMesh spawnHostMesh() {
    return new SpawnMesh(
        "machines",
        MeshKind.HOSTS,
        Optional.empty(),
        List.of(),
        2,
        Optional.empty(),
        Extent.unity(),
        "",
        new JsonObject(),
        SpawnActors.Threading.EVENT_LOOP,
        List.of(),
        "",
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static SpawnMesh spawnOwnedHostMesh() {
    SpawnMesh.Builder spec = new SpawnMesh.Builder("machines", MeshKind.HOSTS);
    spec.members = List.of("alpha", "beta");
    spec.owned = Optional.of(true);
    return spec.build();
  }

  private static SpawnMesh spawnProcMesh() {
    return new SpawnMesh(
        "workers",
        MeshKind.PROCS,
        Optional.of("machines"),
        List.of(),
        0,
        Optional.empty(),
        Extent.of("procs", 2),
        "",
        new JsonObject(),
        SpawnActors.Threading.EVENT_LOOP,
        List.of("application"),
        "small",
        Optional.of(LEASE),
        Optional.empty(),
        Optional.empty(),
        Map.of("mesh.hang-timeout", "2s"),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static HostState hostState() {
    return new HostState(
        "beta",
        "6f1c2f0a-4a51-4f0e-9d0e-0d2f6f1c2f0a",
        4711,
        "rack7-beta",
        NOON,
        false,
        64,
        List.of("application"),
        List.of("small"),
        List.of(
            new HostState.Proc(
                "workers.2.e2",
                "workers",
                2,
                1,
                Optional.of(4712L),
                Status.RUNNING,
                Optional.of(NOON),
                Optional.of(new Usage(List.of(93, 4), List.of(81_788_928L, 86_933_504L), 31)),
                Optional.empty(),
                Optional.empty(),
                Optional.empty())),
        1,
        true,
        List.of("gamma"),
        Optional.of(false),
        Optional.of(Duration.ofMinutes(5)),
        List.of("0b9d7c52-83e1-4c7a-b6f4-5a0e2d91c3f8"),
        Optional.empty(),
        Optional.of(new HostState.Memory(8L << 30, Map.of("shop", 1L << 30))));
  }

  private static ProcBootstrap procBootstrap() {
    return new ProcBootstrap(
        "workers-2",
        "beta",
        "workers",
        2,
        1,
        EXTENT,
        2,
        "mesh.controller.workers",
        LEASE,
        Map.of("mesh.orphan-timeout", "60s"));
  }

  private static MeshEvent crash() {
    ExceptionInfo root =
        new ExceptionInfo("java.io.IOException", "disk full", List.of(), List.of());
    ExceptionInfo thrown =
        new ExceptionInfo(
            "java.lang.IllegalStateException",
            "no model",
            List.of("com.example.Scorer.handle(Scorer.java:17)"),
            List.of(root));
    Cause cause =
        new Cause(
            DetectedBy.ESCAPE,
            thrown.toString(),
            Optional.of(thrown),
            Optional.empty(),
            List.of(),
            Optional.empty());
    Subject subject = new Subject(Subject.Kind.ACTOR, "scores[2] {hosts: 1/2, procs: 0/2}");
    return new MeshEvent(MESH, Ranks.of(2), MeshEvent.ended(subject, Status.FAILED, cause, NOON));
  }

  private static MeshEvent killed() {
    ExitEvidence found =
        new ExitEvidence(
            4711,
            "host-2",
            ExitEvidence.Memory.PROBABLY_KILLED,
            Optional.of("/var/lib/mesh/logs/host-2/workers-1.hs_err.log"),
            Optional.of("all actors have stopped"),
            NOON.minusSeconds(3600),
            Optional.of(NOON.minusSeconds(2)),
            Optional.of(NOON));
    String message =
        found.who() + " was killed by signal 9 (KILL), probably by the kernel for lack of memory";
    Cause cause = Cause.exit(message, new Exit(137), List.of("loading model")).found(found);
    Subject subject = new Subject(Subject.Kind.PROC, "proc workers-1");
    return new MeshEvent(
        MESH, Ranks.parse("2-3"), MeshEvent.ended(subject, Status.FAILED, cause, NOON));
  }

  private static MeshState meshState() {
    return new MeshState(
        MESH,
        MeshKind.ACTORS,
        3,
        EXTENT,
        List.of(
            new MeshState.Place("workers.0.e3", "mesh.proc.workers.0.e3", Ranks.parse("0-1")),
            new MeshState.Place("workers.1.e3", "mesh.proc.workers.1.e3", Ranks.parse("2-3"))),
        Status.FAILED,
        crash().toString(),
        List.of(
            new MeshState.StatusRun(Ranks.parse("0-1"), Status.RUNNING),
            new MeshState.StatusRun(Ranks.of(2), Status.FAILED),
            new MeshState.StatusRun(Ranks.of(3), Status.RUNNING)),
        Ranks.of(3),
        Ranks.of(1),
        Ranks.none(),
        2,
        0,
        List.of(crash()),
        4L,
        Optional.of(
            new LeaseStatus(
                Duration.ofSeconds(60),
                List.of(
                    new LeaseStatus.Left("workers.0.e3", Duration.ofSeconds(52)),
                    new LeaseStatus.Left("workers.1.e3", Duration.ofSeconds(31))),
                Optional.empty())),
        Optional.of(new MeshState.Restarts(Restart.onFailure(), 1, Ranks.of(2))),
        Optional.of(
            new MeshState.Roll(
                Ranks.parse("0-1"),
                Ranks.parse("2-3"),
                false,
                "half rolled: ranks 0-1 have class path v2, ranks 2-3 have class path v1")),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static AskReply askReply() {
    return new AskReply(
        List.of(new Reply(Ranks.of(0), Map.of("score", 0.5), Optional.empty())),
        List.of(
            new Refused(Ranks.of(1), -1, "no reply within 10000 ms", FailureKind.TIMEOUT, true)),
        List.of(crash()),
        Ranks.none());
  }
}
