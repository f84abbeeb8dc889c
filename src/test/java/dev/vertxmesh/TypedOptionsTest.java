package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.application.FailoverOptions;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TypedOptionsTest {

  @Test
  void eachSetterReachesItsSettingAlsoThroughJson() {
    MeshOptions options =
        new MeshOptions()
            .nodeName("shop-1")
            .version("2.0 #3, \"nightly\"")
            .initialNodes(2)
            .quorumTimeout(Duration.ofMillis(7_500))
            .stopTimeout(Duration.ofSeconds(3))
            .askTimeout(Duration.ofMinutes(2));

    Settings settings = new MeshOptions(options.toJson()).resolve(FailoverOptions.NONE);

    assertThat(settings.get(MeshSettings.HOST_NAME)).isEqualTo("shop-1");
    assertThat(settings.get(MeshSettings.APPLICATION_VERSION)).isEqualTo("2.0 #3, \"nightly\"");
    assertThat(settings.get(MeshSettings.QUORUM_INITIAL_HOSTS)).isEqualTo(2);
    assertThat(settings.get(MeshSettings.QUORUM_TIMEOUT)).hasMillis(7_500);
    assertThat(settings.get(MeshSettings.ACTOR_STOP_TIMEOUT)).hasSeconds(3);
    assertThat(settings.get(MeshSettings.ASK_TIMEOUT)).hasMinutes(2);
  }

  @Test
  void anInvalidValueIsRefusedWithTheNameOfItsSetting() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () ->
                new MeshOptions().askTimeout(Duration.ofSeconds(-1)).resolve(FailoverOptions.NONE))
        .withMessageContaining("mesh.ask.timeout");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new MeshOptions().initialNodes(0).resolve(FailoverOptions.NONE))
        .withMessageContaining("mesh.quorum.initial-hosts");
  }
}
