package dev.vertxmesh.proc;

import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** An actor whose start() runs code of the test. */
public final class ScriptedActor extends VerticleBase {

  public static final int RANK = 1;

  private static final Map<String, Consumer<ScriptedActor>> SCRIPTS = new ConcurrentHashMap<>();

  private Runnable onStop = () -> {};

  /** The request for one actor that runs {@code script}. */
  public static SpawnActors spawn(Threading threading, Consumer<ScriptedActor> script) {
    SpawnActors spawn = ProcBench.spawn(ScriptedActor.class.getName(), 1, threading, Duration.ZERO);
    String id = UUID.randomUUID().toString();
    SCRIPTS.put(id, script);
    spawn.config().put("script", id);
    return spawn;
  }

  /** Starts one on an event loop, and waits until it runs. */
  public static ScriptedActor running(ProcBench bench, Consumer<ScriptedActor> script) {
    Promise<ScriptedActor> started = Promise.promise();
    bench.running(spawn(Threading.EVENT_LOOP, script.andThen(started::complete)));
    return ProcBench.get(started.future());
  }

  public Vertx vertx() {
    return vertx;
  }

  public Context context() {
    return context;
  }

  void onStop(Runnable task) {
    onStop = task;
  }

  @Override
  public Future<?> start() {
    SCRIPTS.remove(config().getString("script")).accept(this);
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    onStop.run();
    return Future.succeededFuture();
  }
}
