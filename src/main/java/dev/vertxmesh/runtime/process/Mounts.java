package dev.vertxmesh.runtime.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the mount table of Linux. Other systems have no known mounts. Every call blocks. */
public final class Mounts {

  private static final Path TABLE = Path.of("/proc/self/mountinfo");
  private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");
  private static final int MOUNT_POINT = 4;

  private Mounts() {}

  /** The mounted directories and files at or below a path. A link has none. */
  public static List<Path> below(Path path) throws IOException {
    if (!Files.exists(TABLE) || !Files.exists(path) || Files.isSymbolicLink(path)) {
      return List.of();
    }
    Path real = path.toRealPath();
    return new String(Files.readAllBytes(TABLE), UTF_8)
        .lines()
        .map(line -> OCTAL.matcher(line.split(" ", -1)[MOUNT_POINT]).replaceAll(Mounts::unescape))
        .filter(point -> (point + "/").startsWith(real + "/"))
        .map(point -> path.resolve(real.relativize(Path.of(point))))
        .filter(point -> Files.exists(point, NOFOLLOW_LINKS))
        .toList();
  }

  private static String unescape(MatchResult octal) {
    return Matcher.quoteReplacement(Character.toString(Integer.parseInt(octal.group(1), 8)));
  }
}
