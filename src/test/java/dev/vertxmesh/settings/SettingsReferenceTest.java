package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SettingsReferenceTest {
  private static final Path REFERENCE = Path.of("docs/reference/settings.md");

  private static final Path DECLARATIONS =
      Path.of("src/main/java/dev/vertxmesh/settings/MeshSettings.java");
  private static final Pattern NAME = Pattern.compile("\"(mesh\\.[a-z.-]+)\"");
  private static final Pattern NUMERIC = Pattern.compile("(Short|Low|Small):");

  private static final String INTRODUCTION =
      """
      # Settings

      Settings configure a host or another node of the cluster. The options of a service, such as its replicas and its heap, are [given at its deployment](../services/deploying-services.md#options) instead.

      A host on one machine needs no setting. Write those that you change into a `.properties` file, and start the host with `mesh up --config FILE`. `mesh config` shows the value of each setting and where it came from.

      ## The ten settings that are changed most

      These turn a host on a laptop into a [production setup](../hosts/production-setup.md).

      | setting | default (values) | meaning |
      | --- | --- | --- |
      """;

  /** The settings that come first, each with the reason to change it. */
  private static final String COMMON =
      """
      mesh.cluster.name: Without it, the name comes from the cluster configuration, and by default is `vertx-mesh-` followed by the user's name.
      mesh.cluster.config: For several machines, name a copy of `cluster-config/lan.xml`. Without it or members on other machines, the cluster listens on loopback.
      mesh.cluster.members: List the addresses of all hosts. Without it, those in the cluster configuration apply. If you list only one, no node can join while that one is down.
      mesh.cluster.interface: Give this machine's address in the cluster's network, or a pattern such as `10.0.0.*`. Without it, the cluster configuration decides. Any address other than loopback requires keys.
      mesh.cluster.keys: For several machines, name the [key file](../hosts/security.md) that all nodes share. Without it, `~/.config/mesh/keys.p12` is used.
      mesh.quorum.initial-hosts: Set it if the hosts are not listed; see [hosts with empty state directories](../hosts/high-availability.md#hosts-with-empty-state-directories).
      mesh.host.jar-limit: Without it, the limit is 500MB on a loopback cluster, and other clusters accept no jars.
      mesh.spawn.allow: Name your own packages, such as `com.example.`. Without it, a loopback cluster allows every verticle, and other clusters allow none. A short prefix allows nearly everything. Once it is set, it also applies to the main class of a standalone service.
      mesh.host.webhook: Set it to be [notified](../hosts/observability.md#notifications) of deployments, rollbacks, crash loops and lost hosts.
      mesh.admin.interface: Set it so that [other machines](../hosts/security.md#http-api) can reach the metrics and the health checks.
      """;

  private static final String SYNTAX =
      """

      ## Sources and syntax

      Of these sources, a later one wins:

      1. a `.properties` file, in UTF-8 or UTF-16;
      2. an environment variable: the name in upper case with underscores, such as `MESH_ORPHAN_TIMEOUT` for `mesh.orphan-timeout`. An empty variable sets nothing;
      3. a system property;
      4. the configuration of the verticle, if you deploy a host as `mesh:host`;
      5. `--set NAME=VALUE` on the command line.

      An unknown name is an error, and the message suggests the closest known name. It is only a warning for an environment variable, and for a system property that resembles no setting, because those may belong to other software. A misspelt variable of the cluster, such as `MESH_CLUSTER_MEMBER`, is an error.

      Durations are written as `250ms`, `10s`, `1m 30s` or `1h`, and sizes as `512B`, `64kB`, `10MB` or `1GB`. Paths may begin with `~` or `${HOME}`.
      Quotes around a value and a comment after it are removed. The exceptions are `mesh.application`, `mesh.application.version`, `mesh.cluster.name` and `mesh.admin.token`, which are taken literally.

      The remaining sections list all other settings. A note such as "true: …" states the effect of that value. The declarations in the class `MeshSettings` also state what low and high values cost, and `mesh explain` shows the detection times that follow from your values.
      """;

  @Test
  @DisplayName(
      "docs/reference/settings.md is what the declarations say (-Dgolden.update=true writes it)")
  void golden() throws IOException {
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(REFERENCE, markdown());
    }
    assertThat(REFERENCE).usingCharset(StandardCharsets.UTF_8).hasContent(markdown());
  }

  private static String markdown() throws IOException {
    StringBuilder page = new StringBuilder(INTRODUCTION);
    List<Setting<?>> others = new ArrayList<>(MeshSettings.all());
    for (String line : COMMON.lines().toList()) {
      String[] nameAndAdvice = line.split(": ", 2);
      Setting<?> each = MeshSettings.find(nameAndAdvice[0]).orElseThrow();
      others.remove(each);
      row(page, cells(each, nameAndAdvice[1]));
    }
    page.append(SYNTAX);
    Map<String, String> groups = groups();
    for (Setting<?> each : others) {
      heading(page, groups.getOrDefault(each.name(), "The HTTP API"));
      row(page, cells(each, NUMERIC.matcher(each.extremes()).lookingAt() ? "" : each.extremes()));
    }
    for (PrefixSetting each : MeshSettings.prefixes()) {
      heading(page, groups.get(each.prefix()));
      row(page, List.of("`" + each + "`", "no entry", each.meaning() + " " + each.extremes()));
    }
    return page.toString();
  }

  private static List<String> cells(Setting<?> setting, String notes) {
    String given = setting.defaultText().isEmpty() ? "not set" : "`" + setting.defaultText() + "`";
    String meaning = (setting.meaning() + " " + notes).strip();
    return List.of("`" + setting.name() + "`", given + values(setting), meaning);
  }

  /** The values that a setting accepts, unless its default makes them evident. */
  private static String values(Setting<?> setting) {
    String values =
        setting
            .accepts()
            .replaceFirst(", such as [^;]*", "")
            .replaceFirst("[,;] or nothing", "")
            .replaceFirst("^(a duration|a size|true or false|a name|a directory|a URL)(; |$)", "")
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
