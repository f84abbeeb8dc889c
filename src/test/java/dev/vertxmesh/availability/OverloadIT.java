package dev.vertxmesh.availability;

import static dev.vertxmesh.availability.OverloadedJvm.ANSWER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.real.ProcessList;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * One JVM runs a flooded singleton and an idle one, and another floods it. That caller and a third
 * JVM keep calling the idle one. On two cores, a caller encodes only about 20 bodies of 5 MB a
 * second, so those reach ten times the load only with the slower verticle.
 */
@Tag("full")
@DisplayName("ten times the load for 20 s, in 256 MB, while either side freezes")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OverloadIT {

  private static final int HEAP_MB = 256;
  private static final Duration BEFORE_FREEZE = Duration.ofSeconds(6);
  private static final Duration FREEZE = Duration.ofSeconds(5);

  private final String cluster = "overload-" + UUID.randomUUID();
  private final int firstPort = FreePorts.firstOf(3);
  private final List<Jvm> jvms = new ArrayList<>();
  private Jvm server;
  private Jvm caller;
  private Jvm bystander;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    server = new Jvm(directory.resolve("server.log"));
    server.execute("serve");
    caller = new Jvm(directory.resolve("caller.log"));
    bystander = new Jvm(directory.resolve("bystander.log"));
    caller.execute("call");
    bystander.execute("call");
    server.execute("count");
  }

  @AfterAll
  void stop() {
    jvms.forEach(jvm -> jvm.process.destroyForcibly().onExit().join());
  }

  @ParameterizedTest(name = "bodies of {0} B and replies of {1} B, which take {2} ms")
  @CsvSource({
    "100, 100, 10",
    "100000, 100000, 10",
    "5000000, 5000000, 200",
    "5000000, 5000000, 600",
    "100, 5000000, 20"
  })
  void callerFreezes(int body, int reply, int millis) throws Exception {
    flood(body, reply, millis, caller);
  }

  @ParameterizedTest(name = "bodies of {0} B and replies of {1} B, which take {2} ms")
  @CsvSource({
    "100, 100, 10",
    "100000, 100000, 10",
    "5000000, 5000000, 200",
    "5000000, 5000000, 600"
  })
  void serverFreezes(int body, int reply, int millis) throws Exception {
    flood(body, reply, millis, server);
  }

  private void flood(int body, int reply, int millis, Jvm frozen) throws Exception {
    caller.send("flood " + body + " " + reply + " " + millis);
    Thread.sleep(BEFORE_FREEZE.toMillis());
    ProcessList.signal("STOP", frozen.process.pid());
    Thread.sleep(FREEZE.toMillis());
    ProcessList.signal("CONT", frozen.process.pid());

    JsonObject called = caller.answer();
    JsonObject beside = bystander.execute("count");
    JsonObject served = server.execute("count");
    System.out.printf(
        "%s B, %s B: caller %s, server %s, bystander %s%n", body, reply, called, served, beside);
    // The freeze may come between the check of one call and its method.
    assertThat(served.getInteger("begun for nobody", 0)).isLessThanOrEqualTo(1);
    assertThat(served.fieldNames()).doesNotContain("starts");
    assertThat(called.fieldNames()).contains("afterwards succeeded");
    assertThat(called.getInteger("flood succeeded", 0))
        .isGreaterThan(served.getInteger("begun of " + millis + " ms") / 2);
    for (JsonObject counts : List.of(called, beside)) {
      assertThat(counts.fieldNames())
          .filteredOn(name -> name.startsWith("idle"))
          .containsExactly("idle succeeded");
    }
    assertThat(List.of(called, served))
        .allMatch(counts -> counts.getInteger("heap MB") < HEAP_MB * 3 / 4);
  }

  private final class Jvm {

    private final Path log;
    private final Process process;
    private int commands;

    Jvm(Path log) throws IOException {
      this.log = log;
      this.process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx" + HEAP_MB + "m",
                  "-XX:+ExitOnOutOfMemoryError",
                  "-cp",
                  System.getProperty("java.class.path"),
                  OverloadedJvm.class.getName(),
                  cluster,
                  String.valueOf(firstPort + jvms.size()),
                  String.valueOf(firstPort))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      jvms.add(this);
    }

    JsonObject execute(String command) throws IOException {
      send(command);
      return answer();
    }

    void send(String command) throws IOException {
      commands++;
      process.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
      process.getOutputStream().flush();
    }

    JsonObject answer() throws IOException {
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> answers().size() == commands || !process.isAlive());
      String output = Files.readString(log);
      assertThat(process.isAlive())
          .as("%s: %s", log, output.substring(Math.max(0, output.length() - 2000)))
          .isTrue();
      return new JsonObject(answers().get(commands - 1).substring(ANSWER.length()));
    }

    private List<String> answers() throws IOException {
      return Files.readAllLines(log).stream().filter(line -> line.startsWith(ANSWER)).toList();
    }
  }
}
