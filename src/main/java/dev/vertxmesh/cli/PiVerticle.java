package dev.vertxmesh.cli;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.util.SplittableRandom;

/** The actor of the demo: throws darts at a square, and answers how many hit the circle in it. */
public final class PiVerticle extends VerticleBase {
  private static final long PERIOD_MILLISECONDS = 50;
  private static final int DEFAULT_DARTS = 20_000;

  private long thrown;
  private long hits;
  private SplittableRandom random = new SplittableRandom();

  @Override
  public Future<?> start() {
    MeshContext meshContext = MeshContext.of(context);
    random = new SplittableRandom(meshContext.rank());
    int darts = config().getInteger("darts", DEFAULT_DARTS);
    vertx.setPeriodic(PERIOD_MILLISECONDS, timer -> throwDarts(darts));
    return vertx
        .eventBus()
        .localConsumer(meshContext.inbox(), request -> request.reply(tally()))
        .completion();
  }

  private void throwDarts(int darts) {
    for (int dart = 0; dart < darts; dart++) {
      double x = random.nextDouble();
      double y = random.nextDouble();
      if (x * x + y * y <= 1) {
        hits++;
      }
    }
    thrown += darts;
  }

  private JsonObject tally() {
    return new JsonObject().put("thrown", thrown).put("hits", hits);
  }
}
