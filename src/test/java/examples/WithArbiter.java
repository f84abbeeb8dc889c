package examples;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.JdbcArbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.SqlConnectOptions;
import javax.sql.DataSource;

/** Lets the application's database decide which JVM runs its singletons. */
public final class WithArbiter {

  private WithArbiter() {}

  /** Follows a password that the platform rotates in a file. */
  public static Arbiter withRotatingPassword(Vertx vertx, String databaseUrl) {
    // tag::rotating[]
    Arbiter arbiter =
        new SqlArbiter(
            () ->
                vertx
                    .fileSystem()
                    .readFile("/run/secrets/database-password")
                    .map(file -> file.toString().strip())
                    .map(password -> SqlConnectOptions.fromUri(databaseUrl).setPassword(password)));
    // end::rotating[]
    return arbiter;
  }

  /** Uses the pool of an application on JDBC. */
  public static Mesh create(Vertx vertx, DataSource dataSource) {
    // tag::jdbc[]
    // Your HikariDataSource; with another pool, a second one for the arbiter alone
    Arbiter arbiter = new JdbcArbiter(dataSource);
    Mesh mesh = Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
    // end::jdbc[]
    return mesh;
  }
}
