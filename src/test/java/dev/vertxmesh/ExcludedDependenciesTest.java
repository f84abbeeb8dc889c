package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.http.MeshRouter;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The verifier may load a class that only an unused method needs. */
class ExcludedDependenciesTest {

  private static final Pattern EXCLUDED =
      Pattern.compile("hazelcast|micrometer|prometheus|lit-html");

  @Test
  void classesThatApplicationsUseNeedNothingThatTheManualLetsThemExclude() throws IOException {
    List<URL> remaining = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!EXCLUDED.matcher(new File(entry).getName()).find()) {
        remaining.add(Path.of(entry).toUri().toURL());
      }
    }
    try (URLClassLoader loader =
        new URLClassLoader(remaining.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      assertThat(loader.getResource("io/micrometer/core/instrument/Metrics.class")).isNull();
      assertThat(
              List.of(
                  Mesh.class,
                  MeshContext.class,
                  MeshOptions.class,
                  ActorSpec.class,
                  ActorMesh.class,
                  KeyedMesh.class,
                  ScheduledJob.class,
                  ScheduleOptions.class,
                  MeshRouter.class))
          .allSatisfy(type -> Class.forName(type.getName(), true, loader));
    }
  }
}
