package ledger;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import java.util.HashMap;
import java.util.Map;
import ledger.Entry.Kind;

/** Counts by key. It caches the counts, so two owners of one key would lose some. */
public class Counter extends VerticleBase {

  private final Ledger ledger;
  private final Map<String, Long> counts = new HashMap<>();
  private MeshContext mesh;

  /** Only a supplier can create this verticle, because it needs an object of the application. */
  public Counter(Ledger ledger) {
    this.ledger = ledger;
  }

  /** The location of the jar of vertx-mesh in this JVM. Each start records it. */
  public static String library() {
    return Mesh.class.getProtectionDomain().getCodeSource().getLocation().toString();
  }

  @Override
  public Future<?> start() {
    mesh = MeshContext.of(context);
    write(Kind.STARTED, library());
    vertx.setPeriodic(
        mesh.meshName().equals("feeds") ? 1_000 : 50, timer -> write(Kind.WORKED, "timer"));
    vertx.eventBus().localConsumer(mesh.inbox(), this::count);
    return mesh.meshName().equals("billing")
        ? vertx.eventBus().consumer("billing", this::identify).completion()
        : Future.succeededFuture();
  }

  private void count(Message<String> message) {
    String key = message.body();
    write(Kind.WORKED, key);
    if (key.equals("throw")) {
      throw new IllegalStateException("thrown on request");
    }
    long count = counts.computeIfAbsent(key, ledger::loadCount) + 1;
    counts.put(key, count);
    ledger.storeCount(key, count);
    message.reply(count);
  }

  private void identify(Message<String> message) {
    write(Kind.WORKED, "plain request");
    message.reply(ledger.node());
  }

  @Override
  public Future<?> stop() {
    write(Kind.STOPPED, "");
    return Future.succeededFuture();
  }

  private void write(Kind kind, String text) {
    // The mesh of a supervised verticle has the id of its JVM after a dot.
    ledger.write(kind, mesh.meshName().split("\\.", 2)[0], mesh.rank(), mesh.fencingToken(), text);
  }
}
