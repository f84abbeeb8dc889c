package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.protocol.LifecycleMessages.Predecessor;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the pages of a {@link Transfer} from the proc of a predecessor. If that stops answering,
 * the successors get the casts that have arrived until then.
 */
final class Fetch {

  /** How often one page is requested. */
  static final int ATTEMPTS = 3;

  private final ControllerCalls calls;
  private final SpawnActors spawn;
  private final Predecessor predecessor;
  private final List<MovedCast> casts = new ArrayList<>();
  private final Promise<List<MovedCast>> done = Promise.promise();

  Fetch(ControllerCalls calls, SpawnActors spawn, Predecessor predecessor) {
    this.calls = calls;
    this.spawn = spawn;
    this.predecessor = predecessor;
  }

  /** Completes with the casts, in the order of each inbox. Never fails. */
  Future<List<MovedCast>> start() {
    request(0, 1);
    return done.future();
  }

  /** Requests no further page. */
  void finish() {
    done.tryComplete(casts);
  }

  private void request(int page, int attempt) {
    calls
        .fetchCasts(spawn, predecessor, page)
        .onComplete(
            (reply, failure) -> {
              if (done.future().isComplete()) {
                return;
              }
              if (failure == null) {
                onPage(page, reply);
              } else if (ReplyFailures.isTimeout(failure) && attempt < ATTEMPTS) {
                request(page, attempt + 1);
              } else {
                calls.warnOfLostCasts(spawn, predecessor, failure);
                finish();
              }
            });
  }

  private void onPage(int page, CastPage reply) {
    if (reply.casts().isEmpty()) {
      finish();
    } else {
      casts.addAll(reply.casts());
      request(page + 1, 1);
    }
  }
}
