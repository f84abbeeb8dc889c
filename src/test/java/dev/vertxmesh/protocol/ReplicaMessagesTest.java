package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.Stop;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReplicaMessagesTest {

  @Test
  @DisplayName("A note survives the control socket, whatever its texts contain")
  void roundTrip() {
    Throwable failure = new IllegalStateException("3:a\n\\n é😀", new Error(""));
    StartFailed note = new StartFailed(Cause.thrown(DetectedBy.START, failure));

    assertThat(ReplicaMessages.read(ControlMessage.decode(note.message().encode()))).contains(note);
  }

  @Test
  @DisplayName("A note is written as the manual shows it")
  void wire() {
    assertThat(new Stop(Duration.ofSeconds(10), "scaled down").message().encode())
        .isEqualTo("NOTE Stop 5:PT10S11:scaled down");
  }

  @Test
  @DisplayName("Other messages are no notes, and a malformed note is refused")
  void others() {
    assertThat(ReplicaMessages.read(ThreadDumpPart.ask(1))).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ReplicaMessages.read(new ControlMessage(Verb.NOTE, "Stop 9:x")))
        .withMessageContaining("Stop");
  }
}
