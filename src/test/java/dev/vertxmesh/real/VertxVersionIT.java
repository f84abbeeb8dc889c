package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.platform.Platform;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The full build runs this package on several versions of Vert.x, which must really be loaded. */
class VertxVersionIT {

  @Test
  void runsOnTheVersionThatTheBuildNames() {
    String version =
        System.getProperty(
            "test.vertx.version", Vertx.class.getPackage().getImplementationVersion());

    assertThat(List.of(Vertx.class, Router.class, HazelcastClusterManager.class))
        .allSatisfy(type -> assertThat(jarOf(type)).endsWith("-" + version + ".jar"));
    assertThat(jarOf(HazelcastInstance.class))
        .contains(version.startsWith("5.0.") ? "hazelcast-5.3." : "hazelcast-5.6.");
    assertThatNoException().isThrownBy(Platform::requireVertxAndHazelcast);
  }

  private static String jarOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation().getPath();
  }
}
