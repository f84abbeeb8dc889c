package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.node.LauncherHook;
import dev.vertxmesh.node.MeshVerticles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class PlatformTest {

  @Test
  void acceptsTheLibrariesOfThisBuild() {
    assertThatNoException().isThrownBy(Platform::requireVertxAndHazelcast);
  }

  @Test
  void platformCheckCoversEveryClassThatUsesPrivateApis() throws IOException {
    Pattern use = Pattern.compile("\\.(impl|internal)\\.\\w|PrivateMembers\\.");
    List<String> users = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("src/main/java/dev/vertxmesh/platform"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (use.matcher(Files.readString(file)).find()) {
          users.add(file.getFileName().toString().replace(".java", ""));
        }
      }
    }
    List<String> checked = new ArrayList<>(List.of("Capability", "PrivateMembers"));
    checked.addAll(Platform.VERTX_USERS);
    checked.addAll(Platform.HAZELCAST_USERS);
    Stream.of(Capability.values()).map(Capability::classes).forEach(checked::addAll);
    assertThat(checked).as("the lists of Platform and Capability").hasSameElementsAs(users);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a called method, io.vertx.core.internal.ContextInternal, isDuplicate",
    "a private field, io.vertx.core.eventbus.impl.EventBusImpl, handlerMap",
    "a field of Hazelcast, com.hazelcast.instance.impl.Node, hazelcastInstance",
    "an overridden method, com.hazelcast.internal.networking.InboundHandler, onRead"
  })
  void namesTheVersionAndTheMissingMember(String kind, String owner, String member) {
    assertThatThrownBy(() -> check(new OtherVersion("5.9.0", owner, member)))
        .as(kind)
        .cause()
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("Vert.x 5.9.0", "lacks " + owner + "." + member);
  }

  @Test
  void onlyTheVersionThatThisTestChecksIsExempt() {
    assertThat(Platform.class.getResourceAsStream("/META-INF/vertx/vertx-version.txt"))
        .hasContent(Platform.CHECKED_VERTX);
  }

  /** Under another number, the Vert.x of this build gets the check that its own number skips. */
  @Test
  void exemptVersionHasAllCapabilities() throws ReflectiveOperationException {
    OtherVersion renumbered = new OtherVersion("5.9.0", "none", "");

    for (Object copy : (Object[]) renumbered.call(Capability.class, "values")) {
      assertThat(copy.getClass().getMethod("isAvailable").invoke(copy))
          .as("%s", copy)
          .isEqualTo(true);
    }
  }

  /**
   * Other libraries have versions of their own. Netty's queue needs no check: ScheduledTasks does
   * not load without it, and only passes on the calls that it gets.
   */
  @ParameterizedTest
  @EnumSource
  void onlyUsersOfVertxCoreAreExempt(Capability capability) throws IOException {
    Pattern otherLibrary =
        Pattern.compile(
            "import (?!io.vertx.core|io.netty.util.internal.PriorityQueue;).*\\.(impl|internal)\\.");
    for (String user : capability.classes()) {
      String source =
          Files.readString(Path.of("src/main/java/dev/vertxmesh/platform", user + ".java"));
      assertThat(Platform.isCheckedByBuild(user))
          .as(user)
          .isEqualTo(!otherLibrary.matcher(source).find());
    }
  }

  @Test
  void acceptsANewerVersionWithAllRequiredMembers() {
    assertThatNoException().isThrownBy(() -> check(new OtherVersion("5.9.0", "none", "")));
  }

  @Test
  void vertx4GetsTheMessageAboutVersions() throws ReflectiveOperationException {
    OtherVersion old = new OtherVersion("4.5.21", "io.vertx.core.Deployable", "");

    // Quarkus inspects each service provider in its build.
    assertThat(old.loadClass(MeshVerticles.class.getName()).getDeclaredMethods()).isNotEmpty();
    assertThatThrownBy(old.loadClass(LauncherHook.class.getName()).getConstructor()::newInstance)
        .cause()
        .hasMessageContaining("vertx-mesh cannot run on Vert.x 4.5.21, which is too old");
  }

  private static void check(OtherVersion version) throws ReflectiveOperationException {
    version.call(Platform.class, "requireVertxAndHazelcast");
  }
}
