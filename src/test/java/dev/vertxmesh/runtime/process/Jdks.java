package dev.vertxmesh.runtime.process;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the JDKs of this machine. */
public final class Jdks {

  private Jdks() {}

  /** The program {@code java} of a feature release; aborts the test if there is none. */
  public static Path java(int version) throws IOException {
    String variable = "JAVA_" + version + "_HOME";
    List<Path> homes = new ArrayList<>();
    Stream.of(System.getenv(variable), System.getProperty("java.home"))
        .filter(Objects::nonNull)
        .forEach(home -> homes.add(Path.of(home)));
    for (File home :
        Objects.requireNonNullElse(new File("/usr/lib/jvm").listFiles(), new File[0])) {
      homes.add(home.toPath());
    }
    for (Path home : homes) {
      Path release = home.resolve("release");
      if (Files.exists(release)
          && Files.readString(release).contains("JAVA_VERSION=\"" + version)) {
        return home.resolve("bin/java").toRealPath();
      }
    }
    return abort("there is no JDK " + version + " in /usr/lib/jvm: set " + variable);
  }
}
