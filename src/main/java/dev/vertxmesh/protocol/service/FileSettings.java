package dev.vertxmesh.protocol.service;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the settings in a configuration file, so that their values can be masked. It is unknown how
 * the application parses the file, so a value is reported in each form that it would have in a
 * properties, YAML, JSON, TOML, INI, XML or env file.
 */
final class FileSettings {

  private static final Pattern LINE =
      Pattern.compile("(\\s*+(?:- |export )?)[\"']?([\\w.%\\[\\]-]++)[\"']?\\h*+[=:]\\h*+(.*)");
  private static final Pattern QUOTED =
      Pattern.compile(
          "(?<![\\w.-])([\\w.-]++)[\"']?\\h*+[=:]\\h*+(?:\"((?:[^\"\\\\\n]++|\\\\.)*+)\"|'((?:[^'\n]++|'')*+)')");
  private static final Pattern ELEMENT =
      Pattern.compile("<([\\w.-]++)>\\s*+(?:<!\\[CDATA\\[(.{0,500}?)]]>|([^<]++)</)");
  private static final Pattern NAMED_ELEMENT =
      Pattern.compile("\\b(?:name|key)=\"([\\w.-]++)\"\\s*+(?:value=\"([^\"]*+)\"|>([^<]++)</)");
  private static final Pattern BLOCK_START = Pattern.compile("[|>][+-]?");

  private FileSettings() {}

  /**
   * Prefixes each YAML key named just {@code key} with its parent's name, which shows whether it is
   * a credential.
   */
  static String withQualifiedKeys(String text) {
    StringBuilder qualified = new StringBuilder();
    Deque<Map.Entry<Integer, String>> parents = new ArrayDeque<>();
    for (String line : text.lines().toList()) {
      Matcher setting = LINE.matcher(line);
      int start = qualified.length();
      qualified.append(line).append('\n');
      if (setting.matches()) {
        while (!parents.isEmpty() && parents.peek().getKey() >= setting.end(1)) {
          parents.pop();
        }
        if (setting.group(2).equals("key") && !parents.isEmpty()) {
          qualified.insert(start + setting.start(2), parents.peek().getValue() + ".");
        }
        parents.push(Map.entry(setting.end(1), setting.group(2)));
      }
    }
    return qualified.toString();
  }

  /** Passes the key and the value of each setting in the file to {@code consumer}. */
  static void forEach(String name, String text, BiConsumer<String, String> consumer) {
    if (name.endsWith(".properties")) {
      properties(text)
          .forEach((key, value) -> consumer.accept((String) key, ((String) value).strip()));
    }
    forEachUnquoted(text, consumer);
    for (Pattern syntax : List.of(QUOTED, ELEMENT, NAMED_ELEMENT)) {
      for (Matcher setting = syntax.matcher(text); setting.find(); ) {
        String value = setting.group(setting.group(2) == null ? 3 : 2).strip();
        List.of(value, value.replace("''", "'"), withoutEscapes(value), withoutEntities(value))
            .forEach(form -> consumer.accept(setting.group(1), form));
      }
    }
  }

  /** Reports the values that extend to the end of their line, and the lines of YAML blocks. */
  private static void forEachUnquoted(String text, BiConsumer<String, String> consumer) {
    String blockKey = "";
    int blockIndent = Integer.MAX_VALUE;
    for (String line : text.lines().filter(one -> !one.isBlank()).toList()) {
      if (line.length() - line.stripLeading().length() > blockIndent) {
        consumer.accept(blockKey, line.strip());
      } else {
        blockIndent = Integer.MAX_VALUE;
      }
      Matcher setting = LINE.matcher(line);
      if (setting.matches()) {
        String value = setting.group(3).strip();
        if (BLOCK_START.matcher(value).matches()) {
          blockKey = setting.group(2);
          blockIndent = setting.end(1);
        } else if (!value.startsWith("\"") && !value.startsWith("'")) {
          consumer.accept(setting.group(2), value.replaceFirst("[,;]$", ""));
          consumer.accept(setting.group(2), value.replaceFirst("\\h[#;].*|[,;]$", "").strip());
        }
      }
    }
  }

  private static String withoutEscapes(String value) {
    return value.contains("\\") ? properties("value=" + value).getProperty("value", value) : value;
  }

  private static String withoutEntities(String value) {
    return value
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&apos;", "'")
        .replace("&amp;", "&");
  }

  private static Properties properties(String text) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException malformed) {
      // The settings before the malformed one are loaded, and the patterns find the others.
    }
    return properties;
  }
}
