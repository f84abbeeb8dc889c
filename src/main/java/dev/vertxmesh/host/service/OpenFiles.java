package dev.vertxmesh.host.service;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Reads the open files of a process on Linux. Other systems show none. Blocks. */
final class OpenFiles {

  /** The octal flags of a descriptor that has {@code O_APPEND}, 02000. */
  private static final String APPENDS = "flags:\\s+\\d*[2367]\\d{3}";

  private OpenFiles() {}

  /** The real paths of the files that a process has open for appending. */
  static List<Path> forAppending(long pid) {
    File[] descriptors = new File("/proc/" + pid + "/fd").listFiles();
    return Stream.of(Objects.requireNonNullElse(descriptors, new File[0]))
        .flatMap(descriptor -> ifAppending(descriptor.toPath()))
        .toList();
  }

  private static Stream<Path> ifAppending(Path descriptor) {
    Path info = descriptor.getParent().resolveSibling("fdinfo").resolve(descriptor.getFileName());
    try {
      return Files.readAllLines(info).stream().anyMatch(line -> line.matches(APPENDS))
          ? Stream.of(Files.readSymbolicLink(descriptor))
          : Stream.empty();
    } catch (IOException closed) {
      return Stream.empty();
    }
  }
}
