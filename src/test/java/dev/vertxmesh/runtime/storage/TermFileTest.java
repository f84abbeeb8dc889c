package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.storage.Terms.Entry;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TermFileTest {

  private static final String FORMAT_ONE =
      """
      {"format":1,"terms":[{"cluster":"c","mesh":"pool","term":{"epoch":7,"takeovers":2}}]}""";

  @TempDir Path directory;
  @AutoClose private final Vertx vertx = Vertx.vertx();

  private TermFile open() {
    return new TermFile(Scheduler.of(vertx), new LocalDisk(vertx, directory), directory);
  }

  private Path file() {
    return directory.resolve(TermFile.NAME);
  }

  private static Entry term(String mesh, long epoch, long takeovers) {
    return new Entry("c", mesh, new Term(epoch, takeovers));
  }

  @Test
  void writesTheHighestTermInFormatOne() {
    TermFile terms = open();
    List.of(term("pool", 7, 1), term("pool", 7, 2), term("pool", 6, 9)).forEach(terms::learn);

    terms.save().await();

    await().untilAsserted(() -> assertThat(file()).hasContent(FORMAT_ONE));
  }

  @Test
  void readsFormatOne() throws IOException {
    Files.writeString(file(), FORMAT_ONE);

    assertThat(open().read()).containsExactly(term("pool", 7, 2));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "{\"format\":1",
        "{\"format\":1}",
        "{\"format\":1,\"terms\":[{}]}",
        "{\"format\":1,\"terms\":[null]}",
        "{\"format\":2,\"terms\":[]}"
      })
  void unusableFileIsKept(String content) throws IOException {
    Files.writeString(file(), content);

    assertThat(open().read()).isEmpty();

    assertThat(file()).doesNotExist();
    assertThat(directory.toFile().listFiles())
        .singleElement()
        .satisfies(kept -> assertThat(kept).hasContent(content));
  }

  @Test
  void failedWriteIsReportedAndRepeated() throws IOException {
    Files.createDirectory(file());
    TermFile terms = open();
    terms.learn(term("pool", 7, 2));
    assertThatThrownBy(terms.save()::await).hasMessageContaining("cannot write " + file());

    Files.delete(file());
    terms.save().await();

    await().untilAsserted(() -> assertThat(file()).hasContent(FORMAT_ONE));
  }

  @Test
  void nameInUseOutlastsThoseThatComeAndGo() {
    TermFile terms = open();
    terms.learn(term("pool", 7, 2));
    for (int name = 0; name < 2 * TermFile.MAX_ENTRIES; name++) {
      terms.learn(term("batch-" + name, 8, 0));
      terms.learn(term("pool", 7, 0));
    }

    assertThat(terms.all()).hasSize(TermFile.MAX_ENTRIES).contains(term("pool", 7, 2));
  }
}
