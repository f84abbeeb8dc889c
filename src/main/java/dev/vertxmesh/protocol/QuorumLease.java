package dev.vertxmesh.protocol;

import dev.vertxmesh.protocol.ControlMessage.Verb;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The lease that a host with quorum grants its procs over the control socket. It is sent as a note.
 *
 * @param deadline when the host's quorum expires, as time since the machine's boot
 * @param failingOver the meshes whose leases the host renews in place of their controllers
 */
public record QuorumLease(Duration deadline, List<String> failingOver) {

  private static final Pattern NOTE = Pattern.compile("quorum (-?\\d{1,18})\n");

  /** The lease in {@code message}; empty for any other message. */
  public static Optional<QuorumLease> of(ControlMessage message) {
    Matcher note = NOTE.matcher(message.text());
    if (message.verb() != Verb.NOTE || !note.lookingAt()) {
      return Optional.empty();
    }
    return Optional.of(
        new QuorumLease(
            Duration.ofMillis(Long.parseLong(note.group(1))),
            message.text().substring(note.end()).lines().toList()));
  }

  public ControlMessage message() {
    return ControlMessage.truncated(
        Verb.NOTE, "quorum " + deadline.toMillis() + "\n" + String.join("\n", failingOver));
  }
}
