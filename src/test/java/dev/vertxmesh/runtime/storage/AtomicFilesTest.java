package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFilesTest {

  @Test
  void writeSyncsEachNewDirectoryAndTheContentBeforeItsName(@TempDir Path root) throws IOException {
    Path events = root.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      AtomicFiles.write(root.resolve("host/meshes/pool.json"), new byte[] {1});
      recording.dump(events);
    }

    assertThat(
            RecordingFile.readAllEvents(events).stream()
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(sync -> Path.of(sync.getString("path")))
                .filter(path -> path.startsWith(root))
                .map(path -> root.relativize(path).toString()))
        .containsExactly("", "host", "host/meshes/.pool.json.tmp", "host/meshes");
  }
}
