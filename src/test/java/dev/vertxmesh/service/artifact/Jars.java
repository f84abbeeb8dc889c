package dev.vertxmesh.service.artifact;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Writes jars and zip files for tests. */
public final class Jars {

  private Jars() {}

  /** Each entry is a name, or {@code name=content} with one character for each byte. */
  public static Path write(Path file, String... entries) throws IOException {
    Files.createDirectories(file.getParent());
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
      for (String entry : entries) {
        String[] parts = entry.split("=", 2);
        out.putNextEntry(new ZipEntry(parts[0]));
        out.write(parts[parts.length - 1].getBytes(ISO_8859_1));
      }
    }
    return file;
  }

  /** The entry of a manifest with the given attributes. */
  public static String manifest(String... attributes) {
    return "META-INF/MANIFEST.MF=Manifest-Version: 1.0\n" + String.join("\n", attributes) + "\n";
  }

  /** The entry of a compiled class. */
  public static String entry(Class<?> type) throws IOException {
    String name = type.getName().replace('.', '/') + ".class";
    try (InputStream in = type.getResourceAsStream("/" + name)) {
      return name + "=" + new String(in.readAllBytes(), ISO_8859_1);
    }
  }
}
