package dev.vertxmesh.cli;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * A value in a YAML document, with its line. Scalars stay text as it was typed, and no tag creates
 * an object. Errors begin with the line and never quote it: it may hold a secret.
 */
sealed interface YamlNode {

  int line();

  /** A scalar; it is {@code plain} if it has no quotes. */
  record Text(int line, String text, boolean plain) implements YamlNode {}

  record Items(int line, List<YamlNode> items) implements YamlNode {}

  /** A mapping, in the order of the document. */
  record Entries(int line, Map<String, Entry> entries) implements YamlNode {}

  record Entry(Text key, YamlNode value) {
    IllegalArgumentException problem(String text) {
      return key.problem(text);
    }
  }

  /** Whether nothing follows its key. */
  default boolean isEmpty() {
    return this instanceof Text scalar && scalar.plain() && scalar.text().isEmpty();
  }

  /** Whether it is empty, or a YAML null literal. */
  default boolean isNull() {
    return this instanceof Text scalar
        && scalar.plain()
        && scalar.text().matches("null|Null|NULL|~|");
  }

  default IllegalArgumentException problem(String text) {
    return new IllegalArgumentException("line " + line() + ": " + text);
  }

  /** Reads the only document of a text. */
  static YamlNode parse(String text) {
    return new Reader(text).read();
  }

  /** Builds the tree from the parser's events, within limits on its depth and its expanded size. */
  final class Reader {

    private static final int MAX_DEPTH = 32;
    private static final int MAX_SIZE = 4_000_000;

    /** The size that each value adds to the document's expanded size, in addition to its text. */
    private static final int VALUE_SIZE = 20;

    private static final String MERGE = "<<";
    private static final String UNICODE_SPACE = "[\\p{Zs}&&[^ ]]";
    private static final Pattern INVISIBLE = Pattern.compile(UNICODE_SPACE + "|\\p{Cf}");

    /**
     * Matches whitespace that is syntax, not content: indentation, and the spaces around a key or
     * before a comment.
     */
    private static final Pattern STRUCTURE =
        Pattern.compile("(?m)^\\p{Zs}*+(?:-\\h++)?(?:[\\w.-]++\\h*+:\\h++)?|(?<!\\h)\\h++(?=#|$)");

    private static final Pattern BLOCK = Pattern.compile("(?:^|\\h)[|>][-+\\d]{0,2}\\h*(?:#.*)?$");

    private record Anchored(YamlNode node, int size) {}

    private final String text;
    private final Iterator<Event> events;
    private final Map<String, Anchored> anchors = new HashMap<>();
    private int size;
    private int line = 1;

    private Reader(String given) {
      text = normalizeSpaces(given);
      LoadSettings settings = LoadSettings.builder().setBufferSize(text.length() + 1).build();
      events = new Parse(settings).parseString(text).iterator();
    }

    /**
     * Replaces the no-break spaces that browsers and word processors leave, except in quoted
     * strings and block scalars.
     */
    private static String normalizeSpaces(String given) {
      StringBuilder plain = new StringBuilder();
      int blockIndent = Integer.MAX_VALUE;
      for (String line : given.lines().toList()) {
        int indent = line.length() - line.replaceFirst("^\\p{Zs}+", "").length();
        if (indent <= blockIndent && !line.isBlank()) {
          blockIndent = BLOCK.matcher(line).find() ? indent : Integer.MAX_VALUE;
          plain.append(
              STRUCTURE
                  .matcher(line)
                  .replaceAll(found -> spaces(line, found.start(), found.group())));
        } else {
          plain.append(line.isBlank() && blockIndent == Integer.MAX_VALUE ? "" : line);
        }
        plain.append('\n');
      }
      return plain.toString();
    }

    private static String spaces(String line, int at, String found) {
      boolean quoted = line.chars().limit(at).filter(c -> c == '"' || c == '\'').count() % 2 == 1;
      return Matcher.quoteReplacement(quoted ? found : found.replaceAll("\\h", " "));
    }

    private YamlNode read() {
      try {
        YamlNode document = new Text(1, "", true);
        while (events.hasNext()) {
          if (next() instanceof NodeEvent first) {
            YamlNode another = node(first, 0);
            if (!document.isEmpty() && !another.isEmpty()) {
              throw another.problem("a second document begins: remove the --- before it");
            }
            document = another.isEmpty() ? document : another;
          }
        }
        return document;
      } catch (YamlEngineException malformed) {
        // The library's message quotes the text, so it must not appear as the cause.
        throw explain(malformed);
      }
    }

    private Event next() {
      Event event = events.next();
      line = event.getStartMark().map(mark -> mark.getLine() + 1).orElse(line);
      return event;
    }

    private YamlNode node(Event event, int depth) {
      int before = size;
      if (event instanceof AliasEvent alias) {
        Anchored known = anchors.get(alias.getAlias().getValue());
        if (known == null) {
          throw errorAtLine("a value begins with *, but no anchor has that name: put it in quotes");
        }
        grow(known.size());
        return known.node();
      }
      grow(VALUE_SIZE);
      if (depth > MAX_DEPTH) {
        throw errorAtLine("the values nest more than " + MAX_DEPTH + " deep");
      }
      YamlNode node =
          event instanceof ScalarEvent scalar
              ? text(scalar)
              : collection((CollectionStartEvent) event, depth);
      ((NodeEvent) event)
          .getAnchor()
          .ifPresent(name -> anchors.put(name.getValue(), new Anchored(node, size - before)));
      return node;
    }

    private void grow(int more) {
      size += more;
      if (size > MAX_SIZE) {
        throw errorAtLine("the file is too large, counting each use of an alias");
      }
    }

    private Text text(ScalarEvent scalar) {
      refuseTag(scalar.getTag());
      String value = scalar.getValue();
      grow(value.length());
      if (scalar.isPlain() && INVISIBLE.matcher(value).find()) {
        throw errorAtLine(
            "it has a no-break space or an invisible character: retype it, or put the value in quotes");
      }
      if (scalar.isPlain() && value.matches("(?s)[“”„‘’].*")) {
        throw errorAtLine("it has typographic quotes: use straight ones, \" or '");
      }
      return new Text(line, value, scalar.isPlain());
    }

    private void refuseTag(Optional<String> tag) {
      if (tag.isPresent()) {
        throw errorAtLine("a value begins with !, but tags are not supported: put it in quotes");
      }
    }

    private YamlNode collection(CollectionStartEvent start, int depth) {
      refuseTag(start.getTag());
      int first = line;
      List<YamlNode> items = new ArrayList<>();
      for (Event event = next(); !(event instanceof CollectionEndEvent); event = next()) {
        items.add(node(event, depth + 1));
      }
      return start instanceof MappingStartEvent
          ? new Entries(first, entries(items))
          : new Items(first, items);
    }

    private static Map<String, Entry> entries(List<YamlNode> keysAndValues) {
      Map<String, Entry> entries = new LinkedHashMap<>();
      for (int at = 0; at < keysAndValues.size(); at += 2) {
        if (!(keysAndValues.get(at) instanceof Text key)) {
          throw keysAndValues
              .get(at)
              .problem("a key must be a name: put a value with { or [ in quotes");
        }
        Entry earlier = entries.put(key.text(), new Entry(key, keysAndValues.get(at + 1)));
        if (earlier != null) {
          throw key.problem("line " + earlier.key().line() + " has the same key: remove one");
        }
      }
      Optional.ofNullable(entries.remove(MERGE)).ifPresent(merge -> merge(merge, entries));
      return entries;
    }

    private static void merge(Entry merge, Map<String, Entry> entries) {
      for (YamlNode source :
          merge.value() instanceof Items all ? all.items() : List.of(merge.value())) {
        if (!(source instanceof Entries mapping)) {
          throw merge.problem(MERGE + " takes an alias of keys and values");
        }
        mapping.entries().forEach(entries::putIfAbsent);
      }
    }

    private IllegalArgumentException explain(YamlEngineException malformed) {
      if (malformed instanceof ReaderException unreadable) {
        IntStream before = text.codePoints().limit(unreadable.getPosition());
        line = 1 + (int) before.filter(c -> c == '\n').count();
        return errorAtLine("it has a control character: remove it");
      }
      if (!(malformed instanceof MarkedYamlEngineException marked)) {
        return errorAtLine("it is not valid YAML");
      }
      int at = marked.getProblemMark().map(Mark::getLine).orElse(line - 1);
      int contextLine = marked.getContextMark().map(Mark::getLine).orElse(at);
      String context = String.valueOf(marked.getContext());
      String sourceLine = text.lines().skip(at).findFirst().orElse("");
      line = at + 1;
      if (text.stripLeading().startsWith("```") || sourceLine.startsWith("```")) {
        return errorAtLine("the ``` lines of Markdown are not YAML: remove them");
      }
      if (sourceLine.matches(" *\t.*")) {
        return errorAtLine("it is indented with a tab: YAML needs spaces");
      }
      if (context.contains("quoted")
          || context.contains("flow")
          || context.contains("simple key")) {
        line = contextLine + 1;
      }
      if (context.contains("quoted")) {
        return errorAtLine("a quote is not closed, or \"…\" has a backslash: write that in '…'");
      }
      return errorAtLine(
          context.contains("flow")
              ? "a [ or { is not closed, or a value in it needs quotes"
              : "it is not valid YAML: check its indentation and the ': ' after the key, and put a value with special characters in quotes");
    }

    private IllegalArgumentException errorAtLine(String problem) {
      return new IllegalArgumentException("line " + line + ": " + problem);
    }
  }
}
