package dev.vertxmesh.service.artifact;

import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.runtime.process.Tar;
import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Turns a directory or a tar archive into the zip file that hosts accept, and names it. */
public final class ApplicationArchive {

  public static final String SUFFIX = ".zip";

  private static final int HASH_DIGITS = 16;
  private static final int MAX_NAME_LENGTH = 100;
  private static final Pattern TAR = Pattern.compile("(?i)(.+)\\.(tar(\\.(gz|bz2|xz))?|tgz)");

  /**
   * A fixed timestamp makes archives reproducible, so redeploying the same files changes nothing.
   */
  private static final LocalDateTime TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  private ApplicationArchive() {}

  /**
   * Returns the file to upload: {@code source} itself if it is a self-contained jar or a zip file,
   * otherwise a new file in {@code scratch}. Blocks.
   *
   * @throws IllegalArgumentException if {@code source} holds no application
   */
  public static Path pack(Path source, Path scratch) throws IOException {
    Path path = source.toAbsolutePath().normalize();
    String name = String.valueOf(path.getFileName());
    if (Files.isDirectory(path)) {
      requireNoLinksToData(path.toRealPath(), source);
      return zip(path, scratch.resolve(name + SUFFIX), source);
    }
    Matcher tar = TAR.matcher(name);
    if (!tar.matches()) {
      return ManifestClassPath.bundle(source, scratch);
    }
    Path files = Files.createTempDirectory(scratch, "tar");
    try {
      extract(path, files);
      return zip(files, scratch.resolve(tar.group(1) + SUFFIX), source);
    } finally {
      UserDirectory.delete(files);
    }
  }

  /** The name that hosts give a file when it is uploaded. Blocks. */
  public static String uploadName(Path file) throws IOException {
    return InternalNames.uploadedJar(
        fileName(String.valueOf(file.getFileName())), hash(List.of(file)));
  }

  /** The file name under which hosts keep an upload. */
  public static String fileName(String given) {
    String legal = given.replaceAll("[^A-Za-z0-9._-]", "-").replaceAll("^[^A-Za-z0-9]+", "");
    return legal.isEmpty()
        ? "upload"
        : legal.substring(0, Math.min(legal.length(), MAX_NAME_LENGTH));
  }

  /** The first digits of the SHA-256 of the concatenated files. Blocks. */
  public static String hash(List<Path> files) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      for (Path file : files) {
        try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
          in.transferTo(OutputStream.nullOutputStream());
        }
      }
      return HexFormat.of().formatHex(digest.digest()).substring(0, HASH_DIGITS);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Refuses a link that leads outside a directory, because a host would get a copy, and what the
   * application writes there would never reach the target. A linked jar is only read.
   */
  private static void requireNoLinksToData(Path directory, Path source) throws IOException {
    for (Path link : linksOutside(directory)) {
      if (!(link.toString().endsWith(".jar") && Files.isRegularFile(link))) {
        throw new IllegalArgumentException(
            "%s is a link to %s, outside the deployed directory, and hosts would get a copy of it. For data, remove the link: what the service writes to its working directory is kept. For files that it only reads, copy them into the directory"
                .formatted(
                    source.resolve(directory.relativize(link)), Files.readSymbolicLink(link)));
      }
    }
  }

  /** The links in a directory that lead outside it, or nowhere. */
  private static List<Path> linksOutside(Path directory) throws IOException {
    List<Path> outside = new ArrayList<>();
    for (Path link : list(directory).stream().filter(Files::isSymbolicLink).toList()) {
      if (!Files.exists(link) || !link.toRealPath().startsWith(directory.toRealPath())) {
        outside.add(link);
      }
    }
    return outside;
  }

  private static void extract(Path archive, Path directory) throws IOException {
    Tar.extract(archive, directory);
    // A link of the archive must not bring other files of this machine into the upload.
    List<Path> outside = linksOutside(directory);
    if (!outside.isEmpty()) {
      throw new IllegalArgumentException(
          "%s has a link that leads outside it: %s"
              .formatted(archive.getFileName(), directory.relativize(outside.get(0))));
    }
  }

  private static Path zip(Path directory, Path archive, Path source) throws IOException {
    List<Path> files = list(directory, FileVisitOption.FOLLOW_LINKS);
    if (files.stream().map(Path::toString).noneMatch(name -> name.matches(".*\\.(jar|class)"))) {
      throw new IllegalArgumentException(
          source + " contains no jar and no class: build the application first");
    }
    try (ZipOutputStream out =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(archive)))) {
      for (Path file : files) {
        boolean isDirectory = Files.isDirectory(file);
        if (isDirectory || Files.isRegularFile(file)) {
          out.putNextEntry(entry(directory.relativize(file) + (isDirectory ? "/" : "")));
          if (!isDirectory) {
            Files.copy(file, out);
          }
        }
      }
    }
    return archive;
  }

  static List<Path> list(Path directory, FileVisitOption... options) throws IOException {
    try (Stream<Path> all = Files.walk(directory, options)) {
      List<Path> files = all.skip(1).limit(Unpacker.MAX_FILES + 1).sorted().toList();
      if (files.size() > Unpacker.MAX_FILES) {
        throw new IllegalArgumentException(
            "%s has more than %s files: deploy the directory of the built application alone"
                .formatted(directory, Unpacker.MAX_FILES));
      }
      return files;
    } catch (UncheckedIOException unreadable) {
      throw unreadable.getCause();
    }
  }

  static ZipEntry entry(String name) {
    ZipEntry entry = new ZipEntry(name);
    entry.setTimeLocal(TIME);
    return entry;
  }
}
