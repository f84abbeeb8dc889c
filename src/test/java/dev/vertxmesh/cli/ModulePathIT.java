package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The agent observes a Vert.x and a Netty that are named modules. */
@Tag("full")
final class ModulePathIT {

  private static final String LIBRARIES =
      ".*/(vertx-(core|web|[a-z-]*common)|netty|jackson-core)-[^/]*\\.jar";
  private static final String MODULE =
      "open module demo { requires io.vertx.core; requires io.vertx.web; }";
  private static final String SOURCE =
      """
      package demo;

      import io.vertx.core.Vertx;
      import io.vertx.ext.web.Router;
      import java.lang.module.ModuleFinder;
      import java.nio.file.Path;
      import java.util.Set;

      public class App {
        public static void main(String[] arguments) {
          Vertx vertx = Vertx.vertx();
          Router router = Router.router(vertx);
          router.get("/items/:name").handler(request -> {
            if (System.getenv("BAD") != null) {
              throw new IllegalStateException("no item");
            }
            request.end(Vertx.class.getModule().getName());
          });
          vertx.deployVerticle(context -> vertx.createHttpServer().requestHandler(router)
              .listen(Integer.parseInt(System.getenv("PORT")), "127.0.0.1"));
        }

        public static class InLayer {
          public static void main(String[] arguments) throws Exception {
            var modules = ModuleLayer.boot().configuration()
                .resolve(ModuleFinder.of(Path.of("lib")), ModuleFinder.of(), Set.of("demo"));
            var loader = ModuleLayer.boot()
                .defineModulesWithOneLoader(modules, ClassLoader.getPlatformClassLoader())
                .findLoader("demo");
            Thread.currentThread().setContextClassLoader(loader);
            loader.loadClass("demo.App").getMethod("main", String[].class).invoke(null, (Object) arguments);
          }
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();

  @Test
  void measuresRoutesOnTheModulePathAndInACustomModuleLayer() throws IOException {
    cluster.useSharedHost();
    String demo = build().toString();
    int port = FreePorts.one();

    assertThat(cluster.transcript(0, "deploy", demo, "--main=demo/demo.App", "--env=PORT=" + port))
        .doesNotContain("The agent");
    assertThat(HttpLoad.once(port, "/items/tea")).isEqualTo("200 io.vertx.core");

    // The verdict needs the route's template from both versions, and ends the trial early.
    HttpLoad load = new HttpLoad(port, "/items/tea");
    try (load) {
      assertThat(
              cluster.transcript(
                  1,
                  "deploy",
                  demo,
                  "--main=demo.App$InLayer",
                  "--env=BAD=yes",
                  "--min-healthy=60s"))
          .contains("rolled back", "GET /items/:name", "IllegalStateException at App.");
    }
    assertThat(cluster.mesh(0, "describe", "demo")).doesNotContain("The agent", "/items/tea");
  }

  private Path build() throws IOException {
    Path lib = Files.createDirectories(folder.resolve("demo/lib"));
    for (String library : System.getProperty("java.class.path").split(":", -1)) {
      if (library.matches(LIBRARIES)) {
        Files.copy(Path.of(library), lib.resolve(Path.of(library).getFileName()));
      }
    }
    Path classes = folder.resolve("classes");
    String[] arguments = {
      "-proc:none",
      "--module-path=" + lib,
      "-d",
      classes.toString(),
      Files.writeString(folder.resolve("module-info.java"), MODULE).toString(),
      Files.writeString(folder.resolve("App.java"), SOURCE).toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    UserJar.pack(classes, lib.resolve("demo.jar"));
    return lib.getParent();
  }
}
