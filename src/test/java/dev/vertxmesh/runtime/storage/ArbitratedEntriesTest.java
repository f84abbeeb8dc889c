package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArbitratedEntriesTest {

  private static final long TOKEN = 1_900_000_000_000_001L;
  private static final Instant THREE = Instant.parse("2030-01-01T03:00:00Z");

  private final Map<String, String> texts = new TreeMap<>();
  private final ArbitratedEntries record = new ArbitratedEntries(texts);

  private static JobState state(String name, String schedule, String message) {
    RunReport run =
        new RunReport(
            name,
            THREE,
            2,
            false,
            TOKEN - 5_000_000_000L,
            RunReport.Outcome.FAILED,
            Optional.of(THREE.plusSeconds(60)),
            Optional.of(THREE.plusSeconds(3_600)),
            message);
    return new JobState(
        JobState.FORMAT,
        schedule,
        THREE,
        THREE.plusSeconds(86_400),
        true,
        Optional.of(run),
        Optional.of(run),
        Optional.of(THREE.plusSeconds(3_601)));
  }

  private static FencedEntry entry(String name, String message) {
    String text = Json.toText(state(name, "0 3 * * * (UTC)", message));
    return new FencedEntry(name, TOKEN + 1, TOKEN, 700, text, List.of());
  }

  @Test
  void entriesKeepTheFormatOfRelease07WhileItHasRoom() {
    IntStream.range(0, 120).forEach(index -> record.merge(entry("job" + index, "")));

    assertThat(texts).hasSize(120);
    JsonObject stored = new JsonObject(texts.get("job7"));
    assertThat(stored.getInteger("format")).isOne();
    assertThat(new JsonObject(stored.getString("text")).getMap())
        .containsEntry("format", 1)
        .containsEntry("paused", true)
        .containsEntry("settled", THREE.toString());
  }

  @Test
  @Tag("computing")
  void recordWithMoreJobsThanRelease07CanRunIsShort() {
    IntStream.range(0, 250).forEach(index -> record.merge(entry("job" + index, "")));
    assertThat(DurableEntries.length(texts)).isBetween(140_000, 150_000);

    IntStream.range(250, 400).forEach(index -> record.merge(entry("job" + index, "")));

    assertThat(DurableEntries.length(texts)).isLessThan(50_000);
    assertThat(record.names()).hasSize(400);
  }

  @Test
  @Tag("computing")
  void thousandLongestNamesKeepTheirClaimsAndPauses() {
    List<String> names =
        IntStream.range(1_000, 2_000).mapToObj(index -> "x".repeat(96) + index).toList();

    names.forEach(name -> record.merge(entry(name, "m".repeat(200))));

    assertThat(DurableEntries.length(texts)).isLessThan(DurableEntries.MAX_LENGTH);
    assertThat(record.names()).hasSize(1_000);
    for (String name : names) {
      String text = Json.toText(state(name, "", ""));
      assertThat(record.get(name))
          .contains(new FencedEntry(name, TOKEN + 1, TOKEN, 700, text, List.of()));
    }
    assertThat(record.merge(FencedEntry.fence(names.get(0), TOKEN)).fence()).isEqualTo(TOKEN + 1);

    names.forEach(record::remove);
    assertThat(texts).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 301})
  void fencedWriteChangesNeitherAPlainNorAPackedEntry(int others) {
    IntStream.range(0, others).forEach(index -> texts.put("~other" + index, ""));
    FencedEntry claim =
        new FencedEntry("job", TOKEN + 2, TOKEN, 7, Json.toText(state("job", "", "")), List.of());
    record.merge(FencedEntry.fence("job", TOKEN + 2));
    record.merge(claim);
    assertThat(texts.containsKey("job")).isEqualTo(others == 0);

    assertThat(record.merge(new FencedEntry("job", TOKEN, TOKEN, 8, "late", List.of())))
        .isEqualTo(claim);
    assertThat(record.get("job")).contains(claim);
    assertThat(record.names()).containsExactly("job");

    record.remove("job");
    assertThat(texts).hasSize(others);
  }

  @Test
  void entryOfALaterReleaseIsNotOverwritten() {
    texts.put("job", "{\"format\":2}");

    assertThatThrownBy(() -> record.merge(entry("job", ""))).hasMessageContaining("upgrade");
  }

  @Test
  void entryWithoutAPackedFormIsKeptAmongManyJobs() {
    IntStream.range(0, 301).forEach(index -> texts.put("~other" + index, ""));
    FencedEntry later = new FencedEntry("job", TOKEN, TOKEN, 1, "{\"format\":2}", List.of());
    record.merge(later);

    assertThat(record.get("job")).contains(later);
  }
}
