package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class MeshSettingsTest {
  static Stream<Setting<?>> all() {
    return MeshSettings.all().stream();
  }

  @Test
  @DisplayName("no two settings share a name or an environment variable")
  void declaredOnce() {
    assertThat(MeshSettings.all()).extracting(Setting::name).doesNotHaveDuplicates();
    assertThat(MeshSettings.all()).extracting(Setting::environmentName).doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("no setting's name or variable collides with a prefix setting")
  void familiesAreApart() {
    for (PrefixSetting family : MeshSettings.prefixes()) {
      String variables = Setting.environmentName(family.prefix());
      assertThat(all()).noneMatch(each -> each.name().startsWith(family.prefix()));
      assertThat(all()).noneMatch(each -> each.environmentName().startsWith(variables));
    }
  }

  @ParameterizedTest
  @MethodSource("all")
  void everySettingDocumentsItsMeaningAndTheCostOfExtremeValues(Setting<?> setting) {
    assertThat(setting.name()).matches("mesh(\\.[a-z]+(-[a-z]+)*)+");
    assertThat(List.of(setting.meaning(), setting.extremes()))
        .allMatch(sentence -> sentence.endsWith(".") && sentence.length() < 100)
        .doesNotHaveDuplicates();
    assertThat(MeshSettings.find(setting.name())).contains(setting);
  }

  @Test
  @DisplayName("all() is in declared order")
  void order() {
    assertThat(MeshSettings.all())
        .startsWith(
            MeshSettings.SUPERVISION_POLL_FREQUENCY, MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT)
        .endsWith(AdminSettings.CONCURRENCY, AdminSettings.TIMEOUT);
  }

  @Test
  @DisplayName("settings have their documented defaults")
  void defaults() {
    Settings defaults = Settings.defaults();
    assertThat(defaults.get(MeshSettings.SUPERVISION_POLL_FREQUENCY)).hasSeconds(10);
    assertThat(defaults.get(MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT)).hasMinutes(2);
    assertThat(defaults.get(MeshSettings.ORPHAN_TIMEOUT)).hasSeconds(60);
    assertThat(defaults.get(MeshSettings.ACTOR_STATE_MAX_IDLE)).hasSeconds(30);
    assertThat(defaults.get(MeshSettings.PROC_STATE_MAX_IDLE)).hasSeconds(60);
    assertThat(defaults.get(MeshSettings.ACTOR_SPAWN_MAX_IDLE)).hasSeconds(30);
    assertThat(defaults.get(MeshSettings.PROC_SPAWN_MAX_IDLE)).hasSeconds(30);
    assertThat(defaults.get(MeshSettings.PROC_STOP_MAX_IDLE)).hasSeconds(30);
    assertThat(defaults.get(MeshSettings.HOST_SPAWN_READY_TIMEOUT)).hasSeconds(30);
    assertThat(defaults.get(MeshSettings.PROCESS_EXIT_TIMEOUT)).hasSeconds(10);
    assertThat(defaults.get(MeshSettings.PROCESS_TERMINATE_TIMEOUT)).hasSeconds(10);
    assertThat(defaults.get(MeshSettings.TERMINATE_CONCURRENCY)).isEqualTo(16);
    assertThat(defaults.get(MeshSettings.ACTOR_STOP_TIMEOUT)).isEqualTo(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({
    "mesh.supervision.poll-frequncy,mesh.supervision.poll-frequency",
    "mesh.poll-frequency,mesh.supervision.poll-frequency",
    "poll-frequency,mesh.supervision.poll-frequency",
    "mesh.orphan.timeout,mesh.orphan-timeout",
    "MESH.HANG-TIMEOUT,mesh.hang-timeout",
    "mesh.cluster.member,mesh.cluster.members",
    "mesh.host.clspath.default,mesh.host.classpath.default",
    "mesh.host.jvm-option.small,mesh.host.jvm-options.small",
    "mesh.host.classpath,mesh.host.classpath.<entry>",
    "mesh.host.classpath.,mesh.host.classpath.<entry>",
  })
  @DisplayName("the suggestion for a mistyped name is the intended setting")
  void nearest(String typed, String meant) {
    assertThat(SettingsLayer.nearest(typed)).isEqualTo(meant);
  }
}
