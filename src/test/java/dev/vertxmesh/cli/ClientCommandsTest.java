package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.http.ApiSocket;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PipedWriter;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("Commands that ask a host")
@Tag("slow")
final class ClientCommandsTest {
  private static final String END = "\n\nevent: end\ndata: \n\n";

  private FakeApi api;

  @BeforeEach
  void start() throws IOException {
    api = new FakeApi();
  }

  @AfterEach
  void stop() {
    api.close();
  }

  @Test
  @DisplayName("list commands print a table, JSON, or only names")
  void lists() {
    assertThat(api.run("hosts")).isZero();
    assertThat(api.stdout())
        .isEqualTo(
            """
            HOST   MACHINE  PID  PROCS  MAX-PROCS  STARTED               VERSION         JAVA
            alpha  box      17   2      64         2026-01-02T12:00:00Z  0.1.0+3fa9c2d1  unknown
            """);
    assertThat(api.run("procs", "--names")).isZero();
    assertThat(api.stdout()).endsWith("\nworkers.0.1\nworkers.1.1\n");
  }

  @Test
  @DisplayName("the hosts command explains how to release the meshes of another cluster")
  void otherCluster() {
    JsonObject cluster =
        new JsonObject(api.answered("cluster")).put("other-clusters", List.of("0b9d7c52"));
    assertThat(api.answer("cluster", cluster.encode()).run("hosts")).isZero();
    assertThat(api.stderr()).contains("belong to another cluster", "mesh hosts forget 0b9d7c52`");
  }

  @Test
  @DisplayName(
      "the hosts command explains how to regain quorum, and forget warns of a second quorum")
  void lostQuorum() {
    JsonObject cluster =
        new JsonObject(api.answered("cluster"))
            .put("silent", List.of("beta"))
            .put("majority", false);
    assertThat(api.answer("cluster", cluster.encode()).run("hosts")).isZero();
    assertThat(api.stderr()).contains("Unreachable: beta", "mesh hosts forget NAME`");
    assertThat(api.answer("hosts/beta/forget", "{}").run("hosts", "forget", "beta")).isZero();
    assertThat(api.stderr()).contains("can form a second quorum", "state directories");
  }

  @Test
  @DisplayName("--json prints JSON alone")
  void json() {
    assertThat(api.run("meshes", "--json")).isZero();
    assertThat(new JsonArray(api.stdout()).getJsonObject(0).getString("mesh")).isEqualTo("scores");
    assertThat(api.stderr()).isEmpty();
  }

  @Test
  @DisplayName("describe shows ranks, places, events and their evidence")
  void describe() {
    assertThat(api.run("describe", "scores")).isZero();
    assertThat(api.stdout())
        .startsWith("1 of 2 actors running, 1 restarting\n")
        .doesNotContainPattern("(?m)^(status|health|restarts) ")
        .contains("message       killed by signal 9 (KILL)")
        .containsPattern("workers\\.0\\.1 +0 +alpha +18 +52s")
        .containsPattern("keepalive +expires in 47s unless renewed")
        .containsPattern("1 +1 +failed")
        .contains("last output\n    loading model");
  }

  @Test
  @DisplayName("events are listed, or followed until the stream ends")
  void events() throws IOException {
    assertThat(api.run("events", "scores")).isZero();
    assertThat(api.stdout()).containsPattern("1 +failed +proc workers\\[1\\] +process-exit");
    String event = "{\"time\": \"t\", \"event\": \"failed\", \"sentence\": \"it failed\"}";
    api.answer(
        "meshes/scores/events", "event: failure\ndata: " + event + "\n\nevent: end\ndata: \n\n");
    assertThat(api.run("events", "scores", "--follow")).isZero();
    assertThat(api.stdout()).endsWith("\nt it failed\n");
    api.answer("meshes/scores/events", "event: failure\ndata: " + event + "\n\n");
    assertThat(api.run("events", "scores", "--follow")).isEqualTo(3);
    assertThat(api.stderr()).contains("the connection was closed");
  }

  @Test
  @DisplayName("logs prints plain lines for one rank, and prefixes the proc for several")
  void logs() {
    assertThat(api.run("logs", "scores/1", "--stream", "err")).isZero();
    assertThat(api.stdout()).isEqualTo("loading model\nserving\n");
    assertThat(api.run("logs", "scores", "--stream", "err")).isZero();
    assertThat(api.stdout()).endsWith("workers.1.1: loading model\nworkers.1.1: serving\n");
  }

  private static String lines(String... lines) {
    return "event: line\ndata: " + String.join("\n\nevent: line\ndata: ", lines) + END;
  }

  @Test
  @DisplayName("following a log continues with the proc that replaces an exited one")
  void restarted() {
    api.answer("logs/workers.1.1", lines("first")).answer("logs/workers.1.2", lines("second"));
    CompletableFuture<Integer> code =
        CompletableFuture.supplyAsync(() -> api.run("logs", "scores/1", "-f", "--stream", "out"));
    Awaitility.await().until(() -> api.stdout().equals("first\n"));
    api.answer("meshes/scores/logs", "{\"procs\": [\"workers.1.2\"]}");
    Awaitility.await().until(() -> api.stdout().equals("first\nsecond\n"));
    assertThat(code).isNotDone();
    api.answer("meshes", "{\"meshes\": [{\"mesh\": \"scores\", \"status\": \"ended\"}]}");
    assertThat(code.join()).isZero();
  }

  @Test
  @DisplayName("a job is paused, resumed and triggered, and a failed run fails the command")
  void job() {
    api.answer("jobs/purge/pause", "{}").answer("jobs/purge/resume", "{}");
    api.answer("jobs/purge/trigger", "{\"outcome\": \"failed\", \"message\": \"locked\"}");

    assertThat(api.run("job", "pause", "purge")).isZero();
    assertThat(api.stdout()).contains("Paused purge.");
    assertThat(api.run("job", "resume", "purge")).isZero();
    assertThat(api.run("job", "trigger", "purge")).isEqualTo(ExitCode.FAILED.number());
    assertThat(api.stderr()).contains("(failed): locked");
    assertThat(api.run("job", "stop", "purge")).isEqualTo(ExitCode.USAGE.number());
  }

  @Test
  @DisplayName("a restart sends only a deadline that was given, which would prolong the stop")
  void restartDeadline() {
    api.answer("meshes/scores/restart", "{\"away\": \"\"}");

    assertThat(api.run("restart", "scores")).isZero();
    assertThat(api.run("restart", "scores", "--deadline", "1m")).isZero();

    assertThat(api.requests.get(0)).doesNotContain("deadline");
    assertThat(api.requests.get(1)).contains("\"deadline\":\"60000ms\"");
  }

  @Test
  @DisplayName("a key is restarted by its name, and never together with ranks")
  void restartKey() {
    api.answer("meshes/devices/restart-key", "{}");

    assertThat(api.run("restart", "devices", "--key", "a/b")).isZero();
    assertThat(api.stdout()).contains("Restarted key 'a/b' of devices.");
    assertThat(api.run("restart", "devices/1", "--key", "a")).isEqualTo(ExitCode.USAGE.number());
  }

  @Test
  @DisplayName("following a log stops on a broken pipe")
  void brokenPipe() {
    api.answer("logs/workers.1.1", lines("ready"));
    api.reader = new PipedWriter();
    assertThat(api.run("logs", "scores", "--follow")).isZero();
  }

  @Test
  @Timeout(60)
  @DisplayName("top exits when its terminal is gone, even without a signal")
  void lostTerminal() {
    api.reader = new PipedWriter();
    System.setProperty("launcher.terminal", "true");
    try {
      assertThat(api.run("top")).isZero();
    } finally {
      System.clearProperty("launcher.terminal");
    }
  }

  @Test
  @DisplayName("untrusted text cannot control the terminal or inject shell commands")
  void foreignTexts() throws IOException {
    String title = "\\u001b]0;owned\\u0007\\u009b2J\\r";
    api.answer(
        "meshes/scores/events",
        "event: failure\ndata: {\"time\": \"t\", \"event\": \"failed\", \"sentence\": \""
            + title
            + "\"}\n\nevent: end\ndata: \n\n");
    assertThat(api.run("events", "scores", "--follow")).isZero();
    assertThat(api.stdout()).endsWith("t \\u001b]0;owned\\u0007\\u009b2J\\r\n");
    api.answer("meshes", "{\"meshes\": [{\"mesh\": \"$(reboot)\"}, {\"mesh\": \"good\"}]}");
    assertThat(api.run("meshes", "--names")).isZero();
    assertThat(api.stdout()).endsWith("\ngood\n").doesNotContain("reboot");
  }

  @Test
  @DisplayName("untrusted text cannot add lines to tables or events")
  void foreignLines() throws IOException {
    String cause = "boom\\n2026-01-02T12:00:00Z  1  failed  proc  faked";
    String event =
        """
        {"time": "t", "ranks": "0", "event": "failed", "subject": "s", "learned": "l",
         "cause": "%1$s", "sentence": "it failed: %1$s",
         "thrown": {"type": "T", "message": "%1$s", "stack": []}}
        """
            .formatted(cause)
            .replace("\n", " ");
    JsonObject mesh = new JsonObject(api.answered("meshes/scores"));
    mesh.put("message", "one\n1  2  faked").put("events", new JsonArray("[" + event + "]"));
    api.answer("meshes/scores", mesh.encode());
    api.answer("meshes/scores/events", "{\"events\": [" + event + "]}");
    for (String[] command :
        List.of(
            new String[] {"events", "scores"},
            new String[] {"describe", "scores"},
            new String[] {"top", "--once"})) {
      assertThat(api.run(command)).isZero();
    }
    api.answer("meshes/scores/events", lines(event));
    assertThat(api.run("events", "scores", "--follow")).isZero();
    assertThat(api.stdout()).contains("faked").doesNotContainPattern("(?m)^ ?[12].*faked");
  }

  @Test
  @DisplayName("top --once shows the whole cluster")
  void top() {
    assertThat(api.run("top", "--once")).isZero();
    assertThat(api.stdout())
        .contains("cluster production")
        .containsPattern("workers\\.0\\.1 .* 18 +3% +83 MiB +31 +▄\\n")
        .containsPattern("workers\\.1\\.1 .* 19 +– +– +–\\n")
        .containsPattern("scores +actors +workers +1 of 2 actors running, 1 restarting")
        .contains("scores, rank 1: proc workers[1] failed: killed by signal 9 (KILL)");
  }

  @Test
  @DisplayName("top falls back to the listed state of a mesh whose controller does not answer")
  void topWithoutController() {
    api.answer("meshes/scores", "{\"error\": {\"code\": \"gateway_timeout\"}}");
    assertThat(api.run("top", "--once")).isZero();
    assertThat(api.stdout()).containsPattern("scores +actors +workers +no answer");
  }

  @Test
  @DisplayName("roll --jar sends the jar with its date, then rolls to it")
  void rollJar(@TempDir Path folder) throws IOException {
    Path jar = Files.writeString(folder.resolve("scores 1.jar"), "PK");
    Files.setLastModifiedTime(jar, FileTime.from(Instant.parse("2026-01-02T03:04:05Z")));
    api.answer("meshes/pool", "{\"mesh\": \"pool\", \"kind\": \"procs\"}")
        .answer("jars/scores 1.jar", "{\"jar\": \"scores-1.jar@0123456789abcdef\"}")
        .answer("meshes/pool/roll", "{\"message\": \"all ranks have the new version\"}");
    assertThat(api.run("roll", "pool", "--jar", jar.toString())).as(api.stderr()).isZero();
    assertThat(api.requests)
        .containsExactly(
            "jars/scores 1.jar modified=2026-01-02T03:04:05Z",
            "meshes/pool/roll {\"reason\":\"by the mesh command\",\"at-most\":1,"
                + "\"deadline-ms\":86400000,\"jar\":\"scores-1.jar@0123456789abcdef\"}");
  }

  @ParameterizedTest
  @CsvSource({
    "pool,   target/missing.jar, '',     target/missing.jar is not a file. Build the jar first.",
    "pool,   pom.xml,            --back, --back returns to the previous jar",
    "scores, pom.xml,            '',     'scores consists of actors, and a jar is for procs: roll workers'",
    "pool,   pom.xml,            '',     accepts no jars"
  })
  @DisplayName("roll with an unusable jar changes nothing, and says what to do")
  void noJar(String mesh, String jar, String more, String words) {
    api.answer("meshes/pool", "{\"mesh\": \"pool\", \"kind\": \"procs\"}")
        .answer(
            "jars/pom.xml",
            "{\"error\": {\"code\": \"forbidden\", \"message\": \"it accepts no jars\"}}");
    List<String> command = new ArrayList<>(List.of("roll", mesh, "--jar", jar));
    if (!more.isEmpty()) {
      command.add(more);
    }
    assertThat(api.run(command.toArray(String[]::new))).isEqualTo(2);
    assertThat(api.stderr()).contains(words);
    assertThat(api.requests).noneMatch(request -> request.contains("/roll"));
  }

  @Test
  @DisplayName("spawn sends the spawn-mesh message")
  void spawn() {
    api.answer("meshes", "{\"mesh\": \"m\", \"extent\": \"hosts=1,procs=2\", \"ranks\": 2}");
    assertThat(api.run("spawn", "procs", "m", "--procs", "2", "--lease", "1m", "-cp", "a,b"))
        .isZero();
    assertThat(api.stdout())
        .contains("Mesh m is up: 2 procs, hosts=1,procs=2.", "./launcher/mesh describe m");
    String actor = "com.acme.Score";
    assertThat(
            api.run("spawn", "actors", "s", actor, "--on", "m", "--conf", "{\"a\": 1}", "--worker"))
        .isZero();
    assertThat(api.run("spawn", "actors", "s", actor, "--on", "m", "--on-escape", "report"))
        .isZero();
    assertThat(api.requests)
        .containsExactly(
            "meshes {\"hosts\":0,\"settings\":{},\"class-path\":[\"a\",\"b\"],\"jvm-options\":\"\","
                + "\"mesh\":\"m\",\"kind\":\"procs\",\"extent\":\"procs=2\",\"restart\":\"never\",\"lease-ms\":60000}",
            "meshes {\"on\":\"m\",\"type\":\"com.acme.Score\",\"config\":{\"a\":1},"
                + "\"threading\":\"worker\",\"mesh\":\"s\",\"kind\":\"actors\","
                + "\"extent\":\"actors=1\",\"restart\":\"never\"}",
            "meshes {\"on\":\"m\",\"type\":\"com.acme.Score\",\"config\":{},"
                + "\"on-escape\":\"report\",\"threading\":\"event-loop\",\"mesh\":\"s\","
                + "\"kind\":\"actors\",\"extent\":\"actors=1\",\"restart\":\"never\"}");
    assertThat(api.run("spawn", "actors", "s", actor, "--on", "m", "--virtual-threads")).isZero();
    assertThat(api.requests).last().asString().contains("virtual-thread");
    assertThat(api.run("spawn", "actors", "s", actor, "--on", "m", "--virtual-threads", "--worker"))
        .isEqualTo(2);
  }

  @Test
  @DisplayName("ask prints equal answers together, and fails if a rank did not answer")
  void ask() {
    api.answer(
        "meshes/scores/ask",
        """
        {"answers": [{"rank": 0, "body": {"a": 1}}, {"rank": 1, "body": {"a": 1}},
                     {"rank": 2, "body": "text"}, {"rank": 3, "problem": "it ended",
                      "kind": "rank-down", "code": 409, "may-have-been-processed": false}]}
        """);
    assertThat(api.run("ask", "scores/0-3", "{\"q\": 1}", "--timeout", "2s")).isEqualTo(1);
    assertThat(api.stdout()).isEqualTo("0-1  {\"a\":1}\n2  text\n");
    assertThat(api.stderr())
        .isEqualTo("mesh: rank 3 did not answer: it ended (rank-down, code 409; not processed)\n");
    assertThat(api.run("ask", "scores", "{\"q\": 1}", "--text")).isEqualTo(1);
    assertThat(api.requests)
        .containsExactly(
            "meshes/scores/ask {\"ranks\":\"0-3\",\"body\":{\"q\":1},\"timeout\":\"2000ms\"}",
            "meshes/scores/ask {\"body\":\"{\\\"q\\\": 1}\",\"timeout\":\"10000ms\"}");
  }

  @Test
  @Timeout(60)
  @DisplayName("Ctrl-C ends a command that waits for a message from stdin")
  void interruptedStdin() throws IOException {
    InputStream own = System.in;
    StringWriter stderr = new StringWriter();
    Console console = new Console(new PrintWriter(stderr), new PrintWriter(stderr), false, "mesh");
    Await await = new Await(console);
    try (PipedOutputStream silent = new PipedOutputStream()) {
      System.setIn(new PipedInputStream(silent));
      await.stopping.complete(null);
      assertThat(Main.run(console, await, "ask", "scores", "-")).isEqualTo(130);
    } finally {
      System.setIn(own);
    }
    assertThat(stderr.toString()).contains("interrupted while reading stdin");
  }

  @Test
  @DisplayName("Ctrl-C stops waiting for a command, which the host continues")
  void interruptedCommand() throws IOException {
    StringWriter stderr = new StringWriter();
    Console console = new Console(new PrintWriter(stderr), new PrintWriter(stderr), false, "mesh");
    Await await = new Await(console);
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      await.stopping.complete(null);
      String api = "--api=http://127.0.0.1:" + silent.getLocalPort();
      assertThat(Main.run(console, await, "spawn", "procs", "pool", api)).isEqualTo(130);
    }
    assertThat(stderr.toString())
        .contains("interrupted while spawning mesh pool. The host continues the operation.");
  }

  @Test
  @DisplayName("cast reports which ranks accepted the message and which did not")
  void cast() {
    String missed =
        "[{\"ranks\": \"2-3\", \"problem\": \"they ended\", \"kind\": \"rank-down\", \"may-have-been-processed\": false}]";
    api.answer("meshes/scores/cast", "{\"delivered\": \"0\", \"missed\": " + missed + "}");
    assertThat(api.run("cast", "scores", "hello")).isEqualTo(1);
    assertThat(api.stdout()).isEqualTo("Delivered to rank 0.\n");
    assertThat(api.stderr())
        .isEqualTo("mesh: ranks 2-3 did not receive it: they ended (rank-down; not processed)\n");
  }

  @Test
  @DisplayName("--key and --key-mapping are passed on, and --key excludes ranks")
  void keys() {
    api.answer("meshes/scores/cast", "{\"delivered\": \"1\"}");
    api.answer("meshes", "{\"mesh\": \"m\", \"extent\": \"\", \"ranks\": 2}");
    assertThat(api.run("cast", "scores", "hello", "--key", "ada")).isZero();
    assertThat(api.run("ask", "scores/1", "hello", "--key", "ada")).isEqualTo(2);
    assertThat(api.run("spawn", "actors", "m", "T", "--on", "p", "--key-mapping", "consistent"))
        .isZero();
    assertThat(api.requests).hasSize(2);
    assertThat(api.requests.get(0)).contains("\"key\":\"ada\"");
    assertThat(api.requests.get(1)).contains("\"key-mapping\":\"consistent\"");
  }

  @Test
  @DisplayName("stop fails if ranks are left")
  void stopCommand() {
    api.answer("meshes/scores/stop", "{\"left\": \"\", \"forced\": \"1\"}");
    assertThat(api.run("stop", "scores/0-1", "--reason", "r")).isZero();
    assertThat(api.stdout())
        .isEqualTo("Stopped ranks 0-1 of mesh scores.\nTerminated by force: rank 1.\n");
    api.answer("meshes/scores/stop", "{\"left\": \"1\", \"forced\": \"\"}");
    assertThat(api.run("stop", "scores")).isEqualTo(1);
    assertThat(api.stderr()).contains("rank 1 of mesh scores had not stopped after 10000 ms");
    assertThat(api.requests.get(0))
        .isEqualTo(
            "meshes/scores/stop {\"ranks\":\"0-1\",\"reason\":\"r\",\"deadline\":\"10000ms\"}");
  }

  @Test
  void stopFailsAndListsHostsThatHaveNotConfirmed() {
    JsonArray hosts = JsonArray.of(JsonObject.of("host", "beta", "ranks", "1"));
    api.answer(
        "meshes/scores/stop",
        JsonObject.of("left", "1", "forced", "", "unconfirmed", hosts).encode());

    assertThat(api.run("stop", "scores")).isOne();

    assertThat(api.stderr())
        .contains("host beta has not confirmed the stop, and may still run rank 1.")
        .contains("The stop stays in force.");
  }

  @Test
  @DisplayName("stop reports the actors that stopped together with the procs")
  void stopOfProcs() {
    api.answer("meshes/workers/stop", "{\"left\": \"\", \"forced\": \"\"}");
    assertThat(api.run("stop", "workers")).isZero();
    assertThat(api.stdout())
        .isEqualTo("Stopped mesh workers.\nAlso stopped: their actors in mesh scores.\n");
  }

  @Test
  @DisplayName("kill selects live ranks by mesh or proc, and needs --yes for more than one")
  void kill() throws IOException {
    String killed = "{\"ranks\": \"0\", \"left\": \"\", \"procs\": [], \"along\": []}";
    api.answer("meshes/scores/kill", killed).answer("meshes/workers/kill", killed);
    assertThat(api.run("kill", "scores")).isZero();
    assertThat(api.run("kill", "scores/1")).isZero();
    assertThat(api.run("kill", "workers.1.1")).isZero();
    assertThat(api.stdout())
        .isEqualTo(
            """
            Killed rank 0 of mesh scores.
            Nothing to kill: the ranks are not running.
            Killed rank 1 of mesh workers.
            """);
    JsonObject both =
        new JsonObject("{\"ranks\": [{\"ranks\": \"0-1\", \"status\": \"running\"}]}");
    api.answer("meshes/scores", both.encode());
    assertThat(api.run("kill", "scores")).isEqualTo(2);
    assertThat(api.run("kill", "scores/7")).isEqualTo(2);
    assertThat(api.stderr()).contains("that kills 2", "--yes", "has the ranks 0-1");
    assertThat(api.requests).hasSize(2);
    assertThat(api.run("kill", "scores", "--yes")).isZero();
  }

  @Test
  @DisplayName("drain drains no host if one of the names is wrong")
  void drain() {
    api.answer("hosts/alpha/drain", "{\"host\": \"alpha\", \"procs\": [], \"left\": 0}");
    assertThat(api.run("drain", "alpha", "beta")).isEqualTo(4);
    assertThat(api.requests).isEmpty();
    assertThat(api.run("drain", "--all")).isZero();
    assertThat(api.stdout()).contains("Host alpha: procs stopped: 0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          describe scrores             | 4 | no mesh is called 'scrores'. There are: scores
          stop scores --deadline 10    | 2 | the number has no unit
          logs scores/two              | 2 | names no ranks
          logs scores --lines 0        | 2 | --lines is 0
          logs scores -f --previous    | 2 | cannot be followed
          ask scores {broken           | 2 | to start field name (line 1, column 2)
          ask scores {"a":1,"a":2}     | 2 | Duplicate field 'a'
          ask scores -2e700            | 2 | -2e700 cannot be delivered as it is
          cast scores [4500000000000000.27] | 2 | 4500000000000000.27 cannot be delivered
          spawn actors m T --on p --conf {"a":2e700} | 2 | 2e700 cannot be delivered
          ask scores @missing          | 2 | cannot read file missing
          spawn procs m --procs 0      | 2 | --procs is 0
          spawn actors m T --on p --conf x | 2 | cannot read file x
          spawn                        | 2 | Missing required subcommand
          drain                        | 2 | name some hosts, or pass --all
          drill kill scores            | 2 | name one rank, as in scores/0
          """)
  @DisplayName("bad input is refused with a reason, and changes nothing")
  void badInput(String line, int code, String problem) {
    String[] arguments = line.split(" +");
    assertThat(line.equals("spawn") ? api.runAlone(arguments) : api.run(arguments)).isEqualTo(code);
    assertThat(api.stderr()).contains(problem).doesNotContain("\tat ");
    assertThat(api.requests).isEmpty();
  }

  @Test
  @DisplayName("a configuration is a JSON object")
  void configurationList(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("list.json"), "[1]");
    assertThat(api.run("spawn", "actors", "m", "T", "--on", "p", "--conf", file.toString()))
        .isEqualTo(2);
    assertThat(api.stderr()).contains("--conf is not a JSON object");
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-8,''",
    "UTF-8,\ufeff",
    "UTF-16LE,\ufeff",
  })
  @DisplayName("a JSON file is sent as JSON, whatever its encoding")
  void savedJson(String charset, String mark, @TempDir Path directory) throws IOException {
    String text = mark + "\r\n{\"language\": \"Z\u00fcrich\"}\r\n";
    Path file = Files.write(directory.resolve("m.json"), text.getBytes(Charset.forName(charset)));
    api.answer("meshes/scores/cast", "{\"delivered\": \"0\"}");
    api.answer("meshes", "{\"mesh\": \"m\", \"extent\": \"\", \"ranks\": 2}");
    assertThat(api.run("cast", "scores", "@" + file)).isZero();
    assertThat(api.run("spawn", "actors", "m", "T", "--on", "p", "--conf", file.toString()))
        .isZero();
    assertThat(api.requests)
        .hasSize(2)
        .allMatch(request -> request.contains("{\"language\":\"Z\u00fcrich\"}"));
  }

  @Test
  @DisplayName("--text keeps the whitespace around a message, which is otherwise stripped")
  void texts(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("poem.txt"), "  one\n  two\n");
    api.answer("meshes/scores/cast", "{\"delivered\": \"0\"}");
    assertThat(api.run("cast", "scores", "--text", "@" + file)).isZero();
    assertThat(api.run("cast", "scores", "@" + file)).isZero();
    assertThat(api.requests)
        .containsExactly(
            "meshes/scores/cast {\"body\":\"  one\\n  two\\n\"}",
            "meshes/scores/cast {\"body\":\"one\\n  two\"}");
  }

  @Test
  @DisplayName("a file that is not UTF-8 is refused with the reason")
  void otherCharset(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("m.json");
    Files.write(file, "{\"city\": \"Z\u00fcrich\"}".getBytes(StandardCharsets.ISO_8859_1));
    assertThat(api.run("cast", "scores", "@" + file)).isEqualTo(2);
    assertThat(api.run("spawn", "actors", "m", "T", "--on", "p", "--conf", file.toString()))
        .isEqualTo(2);
    assertThat(api.stderr()).containsPattern("(?s)(m.json: it is not UTF-8 text.*){2}");
    assertThat(api.requests).isEmpty();
  }

  @Test
  @DisplayName("a missing host gives exit code 3, with a hint that can be pasted")
  void noHost() {
    assertThat(api.runAlone("hosts", "--cluster", "no-such-cluster")).isEqualTo(3);
    assertThat(api.stderr()).contains("cluster 'no-such-cluster'", "`./launcher/mesh up` starts");
    assertThat(api.runAlone("hosts", "--api", "http://127.0.0.1:1")).isEqualTo(3);
    assertThat(api.runAlone("hosts", "--api", "127.0.0.1:1")).isEqualTo(2);
  }

  @Test
  @DisplayName("a frozen host is skipped if this machine has other hosts")
  void frozenHost() throws IOException, TimeoutException {
    String cluster = "test-" + UUID.randomUUID();
    Path frozen = ApiSocket.of(cluster, "alpha");
    Path well = ApiSocket.of(cluster, "beta");
    UserDirectory.claim(ApiSocket.directory().getParent().getParent());
    Files.createDirectories(frozen.getParent());
    Vertx vertx = Vertx.vertx();
    try (ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.bind(UnixDomainSocketAddress.of(frozen));
      vertx
          .createHttpServer()
          .requestHandler(
              request ->
                  request.response().end("{\"hosts\": [{\"host\": \"beta\"}], \"silent\": []}"))
          .listen(SocketAddress.domainSocketAddress(well.toString()))
          .await(1, TimeUnit.MINUTES);
      assertThat(api.runAlone("hosts", "--names", "--cluster", cluster)).isZero();
      assertThat(api.stdout()).isEqualTo("beta\n");
    } finally {
      vertx.close().await(1, TimeUnit.MINUTES);
      Files.deleteIfExists(frozen);
      Files.deleteIfExists(well);
      Files.delete(frozen.getParent());
    }
  }

  @Test
  @DisplayName(
      "a host with a self-signed certificate is contacted only if that certificate is given")
  void certificate(@TempDir Path directory) throws IOException, GeneralSecurityException {
    Path keys = directory.resolve("keys.p12");
    assertThat(api.runAlone("keys", keys.toString())).isZero();
    assertThat(api.runAlone("keys", keys.toString())).isEqualTo(ExitCode.CONFLICT.number());
    KeyStore store = KeyStore.getInstance(keys.toFile(), "changeit".toCharArray());
    String certificate =
        Base64.getMimeEncoder().encodeToString(store.getCertificate("mesh").getEncoded());
    Path file =
        Files.writeString(
            directory.resolve("api.pem"),
            "-----BEGIN CERTIFICATE-----\n" + certificate + "\n-----END CERTIFICATE-----\n");

    try (FakeApi secure = FakeApi.secure(KeyFile.read(keys).context())) {
      assertThat(secure.run("hosts", "--certificate", file.toString())).isZero();
      assertThat(secure.run("hosts")).isEqualTo(ExitCode.UNAVAILABLE.number());
      assertThat(secure.stderr()).contains("its certificate is not trusted", "--certificate");
      assertThat(secure.run("hosts", "--certificate", "nowhere.pem")).isEqualTo(2);
    }
  }
}
