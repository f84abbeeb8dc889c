package examples;

import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlResult;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/** A verticle for each row of a table. */
final class Devices {

  private final Pool pool;

  Devices(Pool pool) {
    this.pool = pool;
  }

  // tag::per-key[]
  Future<KeyedMesh> start(Mesh mesh) {
    return mesh.perKey("devices", this::loadDevices, Device::new);
  }

  Future<Map<String, JsonObject>> loadDevices() {
    return pool.query("SELECT id, address, password FROM devices")
        .collecting(Collectors.toMap(row -> row.getString("id"), row -> row.toJson()))
        .execute()
        .map(SqlResult::value);
  }

  static final class Device extends VerticleBase {
    private final String id;

    Device(String id) {
      this.id = id;
    }

    @Override
    public Future<?> start() {
      String status = id + " is at " + config().getString("address");
      String inbox = MeshContext.of(context).inbox();
      return vertx.eventBus().localConsumer(inbox, ask -> ask.reply(status)).completion();
    }
  }

  // end::per-key[]

  Future<?> startWithOptions(Mesh mesh) {
    // tag::per-key-options[]
    DeploymentOptions worker = new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
    KeyOptions options = new KeyOptions().deployment(worker).interval(Duration.ofMinutes(1));
    return mesh.perKey("devices", this::loadDevices, options, Device::new);
    // end::per-key-options[]
  }

  // tag::per-key-settings[]
  record Settings(String id, String address, String password) {
    static Settings of(JsonObject config) {
      JsonObject value = config.copy();
      value.remove("mesh");
      return value.mapTo(Settings.class);
    }
  }
  // end::per-key-settings[]
}
