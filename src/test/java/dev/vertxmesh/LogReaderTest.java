package dev.vertxmesh;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.LogReader.LineSplitter;
import dev.vertxmesh.LogReader.LogFollowing;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LogReaderTest extends MeshFixture {

  private final List<ReadLog> asked = new CopyOnWriteArrayList<>();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final Queue<LogPart> parts = new ConcurrentLinkedQueue<>();
  private ActionConsumer host;

  @BeforeEach
  void openHost() {
    asked.clear();
    heard.clear();
    parts.clear();
    host =
        ActionConsumer.at(vertx, Addresses.host("alpha"))
            .on(Action.READ_LOG, ReadLog.class, this::answer);
    await(host.open());
  }

  @AfterEach
  void closeHost() {
    await(host.close());
  }

  /** The next part; the last one again and again. */
  private Future<LogPart> answer(ReadLog request) {
    asked.add(request);
    if (parts.isEmpty()) {
      throw ErrorCode.NOT_FOUND.because("host alpha has no log of it");
    }
    return Future.succeededFuture(parts.size() > 1 ? parts.remove() : parts.element());
  }

  @Test
  @DisplayName("the log of a rank is that of its proc; a mesh has one log for each proc")
  void ofRanks() {
    ActorMesh scores = actors("scores");
    assertThat(scores.logs(1).proc()).isEqualTo("p0");
    assertThat(scores.logs(2).proc()).isEqualTo("p1");
    assertThat(scores.at("hosts", 1).logs(0).proc()).isEqualTo("p1");
    assertThat(scores.logs()).extracting(LogReader::proc).containsExactly("p0", "p1");
    assertThat(await(mesh.findProcs("scores-workers")).at("hosts", 1).logs())
        .extracting(LogReader::proc)
        .containsExactly("p1");
    assertThatThrownBy(() -> scores.logs(4)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> mesh.logs("../p0")).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("The tail returns the last lines, including an incomplete final line")
  void tail() {
    parts.add(new LogPart("one\ntwo\nthr", 11, 11, true));
    LogReader log = mesh.logs("p0");
    assertThat(await(log.tail(LogStream.ERR, 2))).containsExactly("two", "thr");
    assertThat(await(log.previous(LogStream.OUT, 9))).containsExactly("one", "two", "thr");
    assertThat(asked)
        .containsExactly(
            new ReadLog("p0", HostMessages.LogStream.ERR, false, -1L, ReadLog.MOST_BYTES),
            new ReadLog("p0", HostMessages.LogStream.OUT, true, -1L, ReadLog.MOST_BYTES));
    assertThatThrownBy(() -> await(log.tail(LogStream.OUT, 0)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("Following a log delivers its tail, then new lines, and ends when the proc exits")
  void follow() {
    parts.add(new LogPart("one\ntwo\nth", 10, 20, true));
    parts.add(new LogPart("ree\nfo", 16, 16, true));
    parts.add(new LogPart("ur", 18, 18, false));
    await(mesh.logs("p0").follow(LogStream.OUT, 1, heard::add).ended());
    assertThat(heard).containsExactly("two", "three", "four");
    assertThat(asked).extracting(ReadLog::from).containsExactly(-1L, 10L, 16L);
  }

  @Test
  @DisplayName("A handler that throws still receives the next line")
  void throwing() {
    parts.add(new LogPart("one\ntwo\n", 8, 8, true));
    parts.add(new LogPart("three\n", 14, 14, false));
    Handler<String> broken =
        line -> {
          heard.add(line);
          throw new IllegalStateException("at line " + line);
        };
    await(mesh.logs("p0").follow(LogStream.OUT, 5, broken).ended());
    assertThat(heard).containsExactly("one", "two", "three");
  }

  @Test
  @DisplayName("Following continues after a request to the host times out")
  void silentHost() {
    MeshException late = new MeshException("late", new ReplyException(ReplyFailure.TIMEOUT));
    Queue<Future<LogPart>> answers = new ConcurrentLinkedQueue<>();
    answers.add(Future.failedFuture(late));
    answers.add(Future.succeededFuture(new LogPart("one\n", 4, 4, false)));
    LogFollowing following = new LogFollowing(vertx, from -> answers.remove(), heard::add);
    following.read(UnaryOperator.identity());
    await(following.ended());
    assertThat(heard).containsExactly("one");
  }

  @Test
  @DisplayName("Following stops sending requests when it is cancelled")
  void cancel() {
    parts.add(new LogPart("one\n", 4, 4, true));
    parts.add(new LogPart("", 4, 4, true));
    LogFollowing following = mesh.logs("p0").follow(LogStream.OUT, 5, heard::add);
    Awaitility.await().until(() -> asked.size() > 1);
    following.cancel();
    await(following.ended());
    int before = asked.size();
    parts.clear();
    parts.add(new LogPart("two\n", 8, 8, false));
    await(mesh.logs("p0").follow(LogStream.OUT, 0, heard::add).ended());
    assertThat(asked).hasSizeBetween(before + 1, before + 2);
    assertThat(heard).containsExactly("one");
  }

  @Test
  @DisplayName("a log that no host has fails with NOT_FOUND")
  void missingLog() {
    assertThatThrownBy(() -> await(mesh.logs("p9").tail(LogStream.OUT, 1)))
        .isInstanceOf(MeshException.class)
        .hasMessageContaining("no host has a log of proc 'p9'")
        .satisfies(
            failure -> assertThat(ErrorCode.of(failure.getCause())).contains(ErrorCode.NOT_FOUND));
    assertThatThrownBy(() -> await(mesh.logs("p9").follow(LogStream.OUT, 1, heard::add).ended()))
        .isInstanceOf(MeshException.class);
  }

  @Test
  @DisplayName("an external proc has no log, and no host is queried for it")
  void foreign() {
    ProcRecord foreign =
        new ProcRecord("shop", "", 0, 1, "", "node", "mesh.proc.shop", 1, Instant.now());
    await(Registry.of(vertx).procs().put(foreign));
    assertThatThrownBy(() -> await(mesh.logs("shop").tail(LogStream.OUT, 1)))
        .hasMessageContaining("no host started it");
    assertThat(asked).isEmpty();
    await(Registry.of(vertx).procs().remove(foreign));
  }

  @Test
  @DisplayName("Lines that span two parts are joined")
  void lines() {
    LineSplitter splitter = new LineSplitter();
    assertThat(splitter.add("on")).isEmpty();
    assertThat(splitter.add("e\ntwo\r\n\nthr")).containsExactly("one", "two", "");
    assertThat(splitter.add("ee")).isEmpty();
    assertThat(splitter.end()).containsExactly("three");
    assertThat(splitter.end()).isEmpty();
    assertThat(LineSplitter.last(2, List.of("a", "b", "c"))).containsExactly("b", "c");
    assertThat(LineSplitter.last(9, List.of("a"))).containsExactly("a");
    assertThat(LineSplitter.last(0, List.of("a"))).isEmpty();
  }
}
