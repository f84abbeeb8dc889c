package dev.vertxmesh.arbiter;

import org.junit.jupiter.api.Tag;

@Tag("full")
class PostgresAgroalArbiterTest extends PostgresJdbcContract {

  PostgresAgroalArbiterTest() {
    super(Pools.Kind.AGROAL);
  }
}
