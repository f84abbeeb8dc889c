package dev.vertxmesh.real;

import com.hazelcast.internal.util.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The wall clock by which Hazelcast expires entries, in a JVM that has {@link #OPTION}. */
public final class SteppedClock extends Clock.ClockImpl {

  static final String OPTION = "-Dcom.hazelcast.clock.impl=" + SteppedClock.class.getName();

  private static final AtomicLong OFFSET = new AtomicLong();

  static void step(Duration step) {
    OFFSET.addAndGet(step.toMillis());
  }

  @Override
  protected long currentTimeMillis() {
    return System.currentTimeMillis() + OFFSET.get();
  }
}
