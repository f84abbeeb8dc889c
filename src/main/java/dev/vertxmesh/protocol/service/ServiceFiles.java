package dev.vertxmesh.protocol.service;

import dev.vertxmesh.model.Checks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The value of {@link OptionTable#FILES}: the content of each file in Base64, by its name. */
public final class ServiceFiles {

  /**
   * The size limit. It is small, because the files of all kept versions are written with each
   * change of the stored service.
   */
  public static final int MAX_BYTES = 256 * 1024;

  private static final int MAX_FILES = 100;
  private static final int MAX_NAME_LENGTH = 200;

  private ServiceFiles() {}

  /** Decodes the files, and sorts them by name. */
  static Map<String, byte[]> decode(Map<String, String> encoded) {
    Map<String, byte[]> files = new TreeMap<>();
    encoded.forEach((name, content) -> files.put(name, decode(name, content)));
    return files;
  }

  /**
   * Returns the name under which a file is shipped. A relative path such as conf/config.json is
   * kept. An absolute path, or one that leads upwards, is reduced to its file name.
   */
  public static String defaultName(Path source) {
    Path path = source.normalize();
    return String.valueOf(path.isAbsolute() || path.startsWith("..") ? path.getFileName() : path);
  }

  /** Adds the content of {@code source} to {@code files}, or throws if it is invalid. Blocks. */
  public static void add(Map<String, String> files, String name, Path source) {
    if (files.containsKey(name)) {
      throw new IllegalArgumentException(
          "two files are called " + name + ": give each its own name");
    }
    try (InputStream in = Files.newInputStream(source)) {
      files.put(name, Base64.getEncoder().encodeToString(in.readNBytes(MAX_BYTES + 1)));
    } catch (IOException unreadable) {
      String problem =
          Files.isDirectory(source)
              ? " is a directory: name each of its files"
              : " is not a readable file";
      throw new IllegalArgumentException(source + problem, unreadable);
    }
  }

  static Map<String, String> check(String field, Map<String, String> files) {
    long bytes =
        files.entrySet().stream()
            .mapToLong(file -> decode(file.getKey(), file.getValue()).length)
            .sum();
    if (bytes > MAX_BYTES || files.size() > MAX_FILES) {
      throw new IllegalArgumentException(
          "field '%s' takes at most %s files and %s KiB in all: deploy larger files in a directory with the jar"
              .formatted(field, MAX_FILES, MAX_BYTES / 1024));
    }
    for (String name : files.keySet()) {
      if (Checks.line(field, name).length() > MAX_NAME_LENGTH
          || Stream.of(name.split("/", -1)).anyMatch(part -> part.matches("\\.{0,2}|\\.mesh-.*"))) {
        throw new IllegalArgumentException(
            "field '%s' has the name '%s': give a path within the working directory, such as conf/config.json"
                .formatted(field, name));
      }
      if (files.keySet().stream().anyMatch(other -> other.startsWith(name + "/"))) {
        throw new IllegalArgumentException(
            "field '%s' has %s both as a file and as a directory".formatted(field, name));
      }
    }
    return Map.copyOf(files);
  }

  private static byte[] decode(String name, String content) {
    try {
      return Base64.getDecoder().decode(Checks.require(name, content));
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "field 'files' needs the content of " + name + " in Base64", invalid);
    }
  }
}
