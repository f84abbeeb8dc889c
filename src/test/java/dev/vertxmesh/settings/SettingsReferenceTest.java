package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SettingsReferenceTest {
  private static final Path REFERENCE = Path.of("docs", "settings.md");

  private static final Path DECLARATIONS =
      Path.of("src/main/java/dev/vertxmesh/settings/MeshSettings.java");
  private static final Pattern NAME = Pattern.compile("\"(mesh\\.[a-z.-]+)\"");
  private static final Pattern NUMERIC = Pattern.compile("(Short|Low|Small):");

  private static final String INTRODUCTION =
      """
      # Settings

      Later sources win: a `.properties` file in UTF-8 or UTF-16; the environment (`MESH_ORPHAN_TIMEOUT` is `mesh.orphan-timeout`); system properties; the configuration of a verticle; `--set`.
      `mesh config` shows the result, and `mesh explain` the detection times that follow from it. The declarations in `MeshSettings` also state what low and high values cost.

      An unknown name is an error that suggests the closest one. It is only a warning in the environment, or for a system property that resembles no setting.
      An empty variable sets nothing.

      Durations are written as `250ms`, `10s`, `1m 30s` or `1h`, sizes as `512B`, `64kB`, `10MB` or `1GB`. Paths may begin with `~` or `${HOME}`.
      Quotes around a value and a comment after it are removed, except in `mesh.cluster.name` and `mesh.admin.token`: these are taken literally, with a warning.
      """;

  @Test
  @DisplayName("docs/settings.md is what the declarations say (-Dgolden.update=true writes it)")
  void golden() throws IOException {
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(REFERENCE, markdown());
    }
    assertThat(REFERENCE).usingCharset(StandardCharsets.UTF_8).hasContent(markdown());
  }

  private static String markdown() throws IOException {
    StringBuilder page = new StringBuilder(INTRODUCTION);
    Map<String, String> groups = groups();
    for (Setting<?> each : MeshSettings.all()) {
      heading(page, groups.getOrDefault(each.name(), "The HTTP API"));
      String given = each.defaultText().isEmpty() ? "nothing" : "`" + each.defaultText() + "`";
      String notes = NUMERIC.matcher(each.extremes()).lookingAt() ? "" : " " + each.extremes();
      row(page, List.of("`" + each.name() + "`", given + values(each), each.meaning() + notes));
    }
    for (PrefixSetting each : MeshSettings.prefixes()) {
      heading(page, groups.get(each.prefix()));
      row(page, List.of("`" + each + "`", "no entry", each.meaning() + " " + each.extremes()));
    }
    return page.toString();
  }

  /** The values that a setting accepts, unless its default makes them evident. */
  private static String values(Setting<?> setting) {
    String values =
        setting
            .accepts()
            .replaceFirst(", as [^;]*", "")
            .replaceFirst("[,;] or nothing", "")
            .replaceFirst(
                "^(a duration|a size|true or false|a name|a directory|a web address)(; |$)", "")
            .replaceFirst("^a whole number from (\\d+) to ", "$1–");
    return values.isEmpty() ? "" : " (" + values + ")";
  }

  /** Name of a setting → the comment in the source above it and its neighbours. */
  private static Map<String, String> groups() throws IOException {
    Map<String, String> groups = new HashMap<>();
    String group = "";
    for (String line : Files.readAllLines(DECLARATIONS)) {
      Matcher name = NAME.matcher(line);
      if (line.startsWith("  // ")) {
        group = line.substring("  // ".length());
      } else if (name.find()) {
        groups.putIfAbsent(name.group(1), group);
      }
    }
    return groups;
  }

  private static void heading(StringBuilder page, String group) {
    if (page.indexOf("\n## " + group + "\n") < 0) {
      page.append("\n## ").append(group).append("\n\n");
      row(page, List.of("setting", "default (values)", "meaning"));
      row(page, List.of("---", "---", "---"));
    }
  }

  private static void row(StringBuilder page, List<String> cells) {
    page.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }
}
