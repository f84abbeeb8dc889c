package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.guest.SixCalls;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** An application keeps running on a Vert.x or Netty that has renamed what a capability needs. */
@Tag("slow")
@Timeout(180)
class CapabilityTest {

  private static final String NEXT = "5.9.0";

  @Tag("full")
  @ParameterizedTest
  @EnumSource
  void applicationRunsWithoutEachCapability(Capability lost)
      throws ReflectiveOperationException, IOException {
    assertRunsWithout(lost, versionWithout(lost));
  }

  @ParameterizedTest
  @CsvSource({
    "RESOURCES, io.vertx.core.internal.ServiceResource",
    "WAITS, io.netty.util.concurrent.PromiseTask"
  })
  void applicationRunsWithoutAClass(Capability lost, String renamed)
      throws ReflectiveOperationException {
    assertRunsWithout(lost, new OtherVersion(NEXT, renamed, ""));
  }

  @Test
  void applicationRunsWhereAnImplementedInterfaceHasANewMethod()
      throws ReflectiveOperationException {
    String owner = "io.vertx.core.internal.deployment.Deployment";

    assertRunsWithout(Capability.INJECTED_CHILDREN, new OtherVersion(NEXT, owner, "identifier"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"concurrent.PromiseTask", "internal.PriorityQueue"})
  void anotherNettyIsNoticedUnderTheVertxOfThisBuild(String renamed)
      throws ReflectiveOperationException {
    Object waits =
        new OtherVersion(Platform.CHECKED_VERTX, "io.netty.util." + renamed, "")
            .call(Capability.class, "valueOf", "WAITS");

    assertThat(waits.getClass().getMethod("isAvailable").invoke(waits)).isEqualTo(false);
  }

  @ParameterizedTest
  @EnumSource
  void isAvailableInThisBuildAndInTheManual(Capability capability) throws IOException {
    assertThat(capability.isAvailable()).isTrue();
    assertThat(Files.readString(Path.of("docs/application/dependencies.md")))
        .contains("\n| " + capability.title() + " | ");
  }

  private static void assertRunsWithout(Capability lost, OtherVersion version)
      throws ReflectiveOperationException {
    Logger logger = (Logger) LoggerFactory.getLogger(Capability.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      version.call(SixCalls.class, "main", (Object) new String[] {"" + FreePorts.one()});

      Object copy = version.call(Capability.class, "valueOf", lost.name());
      assertThat(copy.getClass().getMethod("isAvailable").invoke(copy)).isEqualTo(false);
      assertThat(log.list)
          .map(ILoggingEvent::getFormattedMessage)
          .filteredOn(line -> line.contains("(" + lost.title() + ")"))
          .singleElement()
          .asString()
          .contains("Vert.x " + NEXT, "It cannot use ");
    } finally {
      logger.detachAppender(log);
    }
  }

  /** Renames the first field that a capability looks up, or else its first private class. */
  private static OtherVersion versionWithout(Capability capability)
      throws ReflectiveOperationException, IOException {
    String name = capability.classes().get(0);
    Class<?> type = Class.forName(Capability.class.getPackageName() + "." + name);
    for (Field constant : type.getDeclaredFields()) {
      if (constant.getType() == VarHandle.class
          && constant.trySetAccessible()
          && constant.get(null) instanceof VarHandle field) {
        String member = field.describeConstable().orElseThrow().constantName();
        return new OtherVersion(NEXT, PrivateMembers.ownerOf(field).getName(), member);
      }
    }
    Path source = Path.of("src/main/java", type.getName().replace('.', '/') + ".java");
    String text = Files.readString(source, StandardCharsets.UTF_8);
    String hidden = text.contains(".impl.") ? "impl" : "internal";
    Matcher used =
        Pattern.compile("(io|com)\\.[a-z.]+\\." + hidden + "\\.[a-z0-9.]*[A-Z]\\w+").matcher(text);
    assertThat(used.find()).as("a private class in " + name).isTrue();
    return new OtherVersion(NEXT, used.group(), "");
  }
}
