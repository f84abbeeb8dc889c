package dev.vertxmesh.host.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import org.junit.jupiter.api.Test;

final class MaskedLogsTest {

  private final Secrets secrets = new Secrets.Builder("shop").value("PASSWORD", "tiger").build();

  @Test
  void incompleteLineIsHeldBackUntilTheNextRead() {
    String text = "tiger\né tig";
    LogPart held = new LogPart("(masked:PASSWORD)\n", 6, 20, false);

    assertThat(MaskedLogs.mask(new LogPart(text, 12, 20, false), secrets, false)).isEqualTo(held);
    assertThat(MaskedLogs.mask(new LogPart(text, 12, 12, false), secrets, true).next())
        .isEqualTo(6);
  }

  @Test
  void theLastLineOfAFinishedLogNeedsNoLineBreak() {
    assertThat(MaskedLogs.mask(new LogPart("a tiger", 7, 7, false), secrets, false))
        .isEqualTo(new LogPart("a (masked:PASSWORD)", 7, 7, false));
  }

  @Test
  void aVeryLongLineIsNotHeldBack() {
    LogPart part = new LogPart("x".repeat(10_000), 10_000, 20_000, true);

    assertThat(MaskedLogs.mask(part, secrets, true)).isEqualTo(part);
  }
}
