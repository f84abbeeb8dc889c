package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the operating system knows about this JVM's container. The times come from the node's clock,
 * as do those in the pod's status.
 *
 * @param started when this process started
 * @param ancestorStarted when its oldest visible ancestor started, such as an entry point script
 * @param aliveAt a time at which this JVM was running
 * @param mounts the content of {@code /proc/self/mountinfo}
 */
record OwnProcess(Instant started, Instant ancestorStarted, Instant aliveAt, String mounts) {

  /** Blocks. */
  static OwnProcess inspect() {
    Instant now = Instant.now();
    ProcessHandle self = ProcessHandle.current();
    Instant ancestorStarted =
        Stream.iterate(self, Objects::nonNull, child -> child.parent().orElse(null))
            .flatMap(process -> process.info().startInstant().stream())
            .min(Comparator.naturalOrder())
            .orElse(now);
    return new OwnProcess(
        self.info().startInstant().orElse(now), ancestorStarted, now, readMounts());
  }

  private static String readMounts() {
    try {
      return Files.readString(Path.of("/proc/self/mountinfo"), ISO_8859_1);
    } catch (IOException notLinux) {
      return "";
    }
  }

  /** The kubelet mounts the termination log from a directory that has the container's name. */
  Optional<String> containerName(String podUid) {
    List<String> names =
        Pattern.compile("/" + Pattern.quote(podUid) + "/containers/([a-z0-9-]+)/")
            .matcher(mounts)
            .results()
            .map(mount -> mount.group(1))
            .distinct()
            .toList();
    return names.size() == 1 ? Optional.of(names.get(0)) : Optional.empty();
  }
}
