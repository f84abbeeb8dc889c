package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.protocol.ControlMessage.Verb;
import java.nio.charset.StandardCharsets;
import net.jqwik.api.ForAll;
import net.jqwik.api.Label;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ControlMessageTest {
  private static final int MAXIMUM = ControlMessage.MAXIMUM_LINE_BYTES;

  @Property
  @Label("Any text comes back as it was, from one line")
  void anyTextRoundTripsThroughOneLine(
      @ForAll Verb verb,
      @ForAll @CharRange(from = 0, to = 127) @CharRange(from = 'À', to = 'ÿ') String text) {
    ControlMessage message = new ControlMessage(verb, text);

    assertThat(message.encode()).doesNotContain("\n", "\r");
    assertThat(ControlMessage.decode(message.encode())).isEqualTo(message);
  }

  @Test
  @DisplayName("The line is the verb and the escaped text")
  void line() {
    assertThat(new ControlMessage(Verb.HANG, "a\\b\nc\rd").encode())
        .isEqualTo("HANG a\\\\b\\nc\\rd");
    assertThat(new ControlMessage(Verb.STOP, "").encode()).isEqualTo("STOP");
  }

  @Test
  @DisplayName("A malformed line is refused with the reason")
  void refused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ControlMessage.decode("HULLO x"))
        .withMessageContainingAll("HULLO", "HELLO");
    assertThatIllegalArgumentException().isThrownBy(() -> ControlMessage.decode(""));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ControlMessage.decode("NOTE a\\x"))
        .withMessageContaining("\\x");
    assertThatIllegalArgumentException().isThrownBy(() -> ControlMessage.decode("NOTE a\\"));
  }

  @Test
  @DisplayName("A line above 64 KiB is refused in both directions; one byte less is not")
  void tooLong() {
    String longest = "x".repeat(MAXIMUM - "NOTE ".length());

    assertThat(ControlMessage.decode("NOTE " + longest).text()).isEqualTo(longest);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ControlMessage.decode("NOTE x" + longest))
        .withMessageContaining(Integer.toString(MAXIMUM + 1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new ControlMessage(Verb.NOTE, "x" + longest));
  }

  @Test
  @DisplayName("A text that would not fit is cut and marked, and fills the line")
  void fitting() {
    ControlMessage cut = ControlMessage.truncated(Verb.HANG, "at x\n".repeat(20_000));

    assertThat(cut.text()).startsWith("at x\nat x\n").endsWith("... [TRUNCATED]");
    assertThat(cut.encode().getBytes(StandardCharsets.UTF_8).length)
        .isBetween(MAXIMUM - 1, MAXIMUM);
    assertThat(ControlMessage.truncated(Verb.HANG, "short").text()).isEqualTo("short");
  }
}
