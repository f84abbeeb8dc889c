package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemoryArbiterTest extends ArbiterContract {

  private final Arbiter arbiter = Arbiter.alone();

  @Override
  Arbiter arbiter() {
    return arbiter;
  }

  @Test
  void twoArbitersShareNothing() {
    create(open(), "{}");
    assertThat(open(Arbiter.alone()).read().await()).isEmpty();
  }
}
