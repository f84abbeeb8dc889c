package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ThreadDumpPartTest {

  @Test
  @DisplayName("the request is a note, which other readers ignore")
  void question() {
    ControlMessage asked = ControlMessage.decode(ThreadDumpPart.ask(7).encode());
    assertThat(asked.verb()).isEqualTo(Verb.NOTE);
    assertThat(ThreadDumpPart.of(asked))
        .hasValueSatisfying(
            note -> {
              assertThat(note.isRequest()).isTrue();
              assertThat(note.question()).isEqualTo(7);
            });
  }

  @Test
  @DisplayName("a long thread dump is split into single-line messages and reassembled intact")
  void answer() {
    String text = "\"main\" id=1\n    at a\\b\n".repeat(5000) + "end";
    List<ControlMessage> parts = ThreadDumpPart.answer(7, text);
    StringBuilder whole = new StringBuilder();
    int left = parts.size();
    for (ControlMessage part : parts) {
      ThreadDumpPart note = ThreadDumpPart.of(ControlMessage.decode(part.encode())).orElseThrow();
      assertThat(note.isRequest()).isFalse();
      assertThat(note.left()).isEqualTo(--left);
      whole.append(note.text());
    }
    assertThat(left).isZero();
    assertThat(whole).hasToString(text);
    assertThat(ThreadDumpPart.answer(7, "")).hasSize(1);
  }

  @Test
  @DisplayName("other notes are not read as thread dump parts")
  void others() {
    assertThat(ThreadDumpPart.of(new ControlMessage(Verb.NOTE, "threads are fine"))).isEmpty();
    assertThat(ThreadDumpPart.of(new ControlMessage(Verb.STOP, "threads 7 0\n"))).isEmpty();
  }
}
