package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.ValueMesh;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.BitSet;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The owner of the actors of {@link ScaleJob}. Its commands are the names of the steps. */
public final class ScaleRole implements PeerRole {

  /** Each answers its {@code nanos}, and how many procs have been {@code unreachable} so far. */
  enum Step {
    SPAWN("spawn"),
    ASK("an ask of all"),
    SOME_THROW("one in a hundred throws, until all run"),
    ALL_THROW("all throw, until all run"),
    KILL("SIGKILL of a proc, until all run"),
    STOP("stop");

    private final String text;

    Step(String text) {
      this.text = text;
    }

    String text() {
      return text;
    }
  }

  /** The name of the JVM options of the procs. */
  static final String HEAP = "heap";

  private static final int PROCS = 4;
  private static final String THROW = "throw";

  /** The ranks whose restart is awaited. */
  private final BitSet down = new BitSet();

  private final BitSet unreachable = new BitSet();
  private Promise<Void> restarted = Promise.promise();
  private Ranks killed = Ranks.none();
  private Mesh mesh;
  private ProcMesh procs;
  private ActorMesh actors;
  private int perProc;

  /** Made by {@link PeerMain}. */
  public ScaleRole() {}

  @Override
  public NodeKind node() {
    return NodeKind.LITE;
  }

  @Override
  public Future<Void> start(Vertx vertx, Map<String, String> args) {
    mesh = Mesh.create(vertx);
    perProc = Integer.parseInt(args.get("actors")) / PROCS;
    ProcSpec spec =
        ProcSpec.named("procs").replicas(PROCS).jvmOptions(HEAP).restart(Restart.onFailure());
    return mesh.spawn(1, spec).onSuccess(spawned -> procs = spawned).mapEmpty();
  }

  @Override
  public Future<JsonObject> order(String name, JsonObject args) {
    long begin = System.nanoTime();
    return run(Step.valueOf(name))
        .map(
            done ->
                JsonObject.of(
                    "nanos", System.nanoTime() - begin, "unreachable", unreachable.cardinality()));
  }

  private Future<?> run(Step step) {
    return switch (step) {
      case SPAWN -> spawn();
      case ASK -> actors.ask("ping", Application.LIMIT).map(ScaleRole::requireAll);
      case SOME_THROW -> makeThrow(100);
      case ALL_THROW -> makeThrow(1);
      case KILL -> {
        killed = Ranks.range(0, perProc);
        yield awaitRestart(killed, this::killFirstProc);
      }
      case STOP -> actors.stop("measured");
    };
  }

  private static ValueMesh<Answer> requireAll(ValueMesh<Answer> answers) {
    answers.forEach(Answer::orThrow);
    return answers;
  }

  private Future<?> spawn() {
    ActorSpec spec =
        ActorSpec.of("actors", Actor.class)
            .perProc(Extent.of("actors", perProc))
            .restart(Restart.onFailure());
    return procs
        .spawn(spec)
        .onSuccess(spawned -> actors = spawned)
        .compose(spawned -> spawned.subscribe(this::onEvent));
  }

  private Future<?> makeThrow(int every) {
    Ranks ranks =
        Ranks.of(IntStream.range(0, actors.ranks() / every).map(n -> n * every).toArray());
    return awaitRestart(ranks, () -> actors.cast(ranks, THROW));
  }

  private Future<?> killFirstProc() {
    return mesh.procList()
        .map(all -> all.stream().filter(proc -> proc.rank() == 0).findFirst().orElseThrow())
        .map(proc -> ProcessHandle.of(proc.pid()).orElseThrow().destroyForcibly());
  }

  private Future<?> awaitRestart(Ranks ranks, Supplier<Future<?>> fault) {
    restarted = Promise.promise();
    ranks.stream().forEach(down::set);
    return Future.all(fault.get(), restarted.future());
  }

  private void onEvent(MeshEvent event) {
    if (event.kind() == MeshEvent.Kind.OUT_OF_REACH) {
      event.ranks().minus(killed).stream().forEach(rank -> unreachable.set(rank / perProc));
    } else if (event.isBack()) {
      event.ranks().stream().forEach(down::clear);
      if (down.isEmpty()) {
        restarted.tryComplete();
      }
    }
  }

  /** Answers an ask, and throws with a text of its own at a cast. */
  public static final class Actor extends VerticleBase {

    /** Made by the procs. */
    public Actor() {}

    @Override
    public Future<?> start() {
      MeshContext place = MeshContext.of(context);
      return vertx
          .eventBus()
          .localConsumer(
              place.inbox(),
              message -> {
                if (THROW.equals(message.body())) {
                  throw new IllegalStateException("rank " + place.rank() + " was asked to throw");
                }
                message.reply(true);
              })
          .completion();
    }
  }
}
