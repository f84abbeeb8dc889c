package ledger;

import dev.vertxmesh.ActorMesh;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import ledger.Entry.Kind;

/** Asks each mesh at a fixed rate, without retries, and records every outcome. */
final class Load extends VerticleBase {

  private static final int KEYS = 500;

  private final Ledger ledger;
  private final Map<String, ActorMesh> meshes;
  private final Set<Future<?>> open = new HashSet<>();
  private long timer;

  Load(Ledger ledger, Map<String, ActorMesh> meshes) {
    this.ledger = ledger;
    this.meshes = meshes;
  }

  @Override
  public Future<?> start() {
    timer = vertx.setPeriodic(100, tick -> meshes.forEach(this::ask));
    return Future.succeededFuture();
  }

  private void ask(String name, ActorMesh mesh) {
    String key =
        switch (name) {
          case "orders" -> "orders-" + ledger.node();
          case "feeds" -> "feeds-" + ThreadLocalRandom.current().nextInt(KEYS);
          default -> name;
        };
    Future<Long> answer = mesh.askKey(key, key, Long.class);
    open.add(answer);
    answer
        .onSuccess(count -> ledger.write(Kind.ANSWERED, name, key))
        .onFailure(cause -> ledger.write(Kind.FAILED, name, cause.toString()))
        .onComplete(outcome -> open.remove(answer));
  }

  /** Waits for the outcome of every ask. */
  @Override
  public Future<?> stop() {
    vertx.cancelTimer(timer);
    return Future.join(List.copyOf(open)).otherwiseEmpty();
  }
}
