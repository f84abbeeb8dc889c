package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;

/**
 * The casts that a {@link Fetch} of another proc is reading. The request for a page acknowledges
 * the one before it, so a lost or repeated request neither loses nor repeats a cast.
 */
final class Transfer {

  /** Keeps a page from delaying lease renewals and reports. */
  static final int PAGE_BYTES = 256 * 1024;

  private record Queued(int rank, InboxMessage cast) {}

  private final Scheduler scheduler;
  private final Duration patience;
  private final Queue<Queued> queue = new ArrayDeque<>();
  private final Promise<Integer> done = Promise.promise();
  private List<MovedCast> page = List.of();
  private int number = -1;
  private int unencodable;
  private long timer = Scheduler.NO_TIMER;

  /** The transfer is given up if no request arrives for the time of {@code patience}. */
  Transfer(Scheduler scheduler, Duration patience, Map<Integer, List<InboxMessage>> inboxes) {
    this.scheduler = scheduler;
    this.patience = patience;
    inboxes.forEach((rank, casts) -> casts.forEach(cast -> queue.add(new Queued(rank, cast))));
  }

  /** Completes with the number of casts that the other proc has not acknowledged. */
  Future<Integer> done() {
    return done.future();
  }

  /** Nobody waits for the answer to a request for an earlier page. */
  CastPage page(int wanted) {
    if (wanted == number + 1) {
      number = wanted;
      page = nextPage();
    }
    scheduler.cancel(timer);
    timer = scheduler.after(patience, this::finish);
    if (page.isEmpty()) {
      finish();
    }
    return new CastPage(wanted == number ? page : List.of());
  }

  private List<MovedCast> nextPage() {
    List<MovedCast> casts = new ArrayList<>();
    for (long bytes = 0; bytes < PAGE_BYTES && !queue.isEmpty(); ) {
      Queued next = queue.remove();
      next.cast().setQueued(false);
      Optional<MovedCast> encoded = next.cast().encode(next.rank());
      encoded.ifPresentOrElse(casts::add, () -> unencodable++);
      bytes += encoded.map(MovedCast::bytes).orElse(0L);
    }
    return casts;
  }

  /** Serves no further page. */
  void finish() {
    scheduler.cancel(timer);
    int lost = unencodable + page.size() + queue.size();
    queue.forEach(left -> left.cast().setQueued(false));
    queue.clear();
    done.tryComplete(lost);
  }
}
