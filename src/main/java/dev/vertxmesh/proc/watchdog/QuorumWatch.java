package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.runtime.Fence;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;

/** Watches the quorum lease that the host passes on, without needing the host or an event loop. */
public final class QuorumWatch {

  private final Ticker clock = Ticker.sinceBoot();
  private final WatchThreads threads = new WatchThreads();
  private final boolean fastFailover;
  private final Fence fence;

  /** Creates a watch. {@code onExpired} is called only with {@code fastFailover}. */
  public QuorumWatch(boolean fastFailover, Runnable onExpired) {
    this.fastFailover = fastFailover;
    this.fence = new Fence(clock, onExpired);
  }

  public void start() {
    if (fastFailover) {
      threads.start("mesh-fence", fence::poll);
    }
  }

  /** Extends the lease, and returns whether {@code lease} is still valid. */
  public boolean extend(QuorumLease lease) {
    if (fastFailover) {
      fence.extend(lease.deadline());
    }
    return clock.now().compareTo(lease.deadline()) < 0;
  }

  public void close() {
    threads.close();
  }
}
