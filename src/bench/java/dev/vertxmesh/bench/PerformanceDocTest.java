package dev.vertxmesh.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the published figures are those of the stored reports")
class PerformanceDocTest {

  private static final Path RUNS = Path.of("src/bench/runs");
  private static final Path PAGE = Path.of("docs/reference/performance.md");
  private static final Pattern BLOCK =
      Pattern.compile("(?s)(<!-- figures of ([\\w-]+) -->\n).*?(<!-- end of figures -->)");
  private static final Pattern COMMAND = Pattern.compile("`mesh bench (\\w[\\w-]*)`");

  @Test
  @DisplayName("the tables are up to date (-Dgolden.update=true writes them)")
  void tables() throws IOException {
    PublishedTables tables = new PublishedTables(MeasuredRuns.read(RUNS));
    String filled =
        BLOCK
            .matcher(Files.readString(PAGE))
            .replaceAll(
                block ->
                    Matcher.quoteReplacement(
                        block.group(1) + tables.named(block.group(2)) + block.group(3)));
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(PAGE, filled);
    }
    assertThat(PAGE).usingCharset(StandardCharsets.UTF_8).hasContent(filled);
  }

  @Test
  @DisplayName("the page calls benchmarks by their names")
  void names() throws IOException {
    assertThat(COMMAND.matcher(Files.readString(PAGE)).results().map(one -> one.group(1)))
        .isNotEmpty()
        .isSubsetOf(Bench.all().map(Job::label).toList());
  }
}
