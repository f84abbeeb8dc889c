package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ShortTraceTest {

  @Test
  void endsAtTheOutermostFrameOfTheApplicationIfThereIsOne() {
    Throwable cause = thrownIn(new IOException("reset"), "io.netty.Channel");
    Throwable thrown =
        thrownIn(
            new IllegalStateException("no price", cause),
            "java.util.Map",
            "shop.Billing",
            "dev.vertxmesh.platform.Consumers",
            "io.netty.Loop");

    assertThat(ThrowableProxyUtil.asString(new ThrowableProxy(new ShortTrace(thrown))).lines())
        .containsExactly(
            "java.lang.IllegalStateException: no price",
            "\tat java.util.Map.run(File.java:7)",
            "\tat shop.Billing.run(File.java:7)",
            "Caused by: java.io.IOException: reset",
            "\tat io.netty.Channel.run(File.java:7)");
  }

  private static Throwable thrownIn(Throwable thrown, String... classes) {
    thrown.setStackTrace(
        Arrays.stream(classes)
            .map(type -> new StackTraceElement(type, "run", "File.java", 7))
            .toArray(StackTraceElement[]::new));
    return thrown;
  }
}
