package dev.vertxmesh.suites;

import io.vertx.core.Vertx;
import io.vertx.tests.timer.TimerTest;
import org.junit.Before;

/** Vert.x's tests of timers, on the Vertx of an actor. */
public class ActorTimerSuite extends TimerTest {

  @Override
  @Before
  public void setUp(Vertx plain) throws Exception {
    super.setUp(ActorVertx.on(plain));
  }
}
