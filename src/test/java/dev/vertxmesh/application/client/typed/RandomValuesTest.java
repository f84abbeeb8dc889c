package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.application.client.typed.RandomTypes.Update;
import dev.vertxmesh.application.client.typed.Travel.Route;
import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * For generated types: the state of a value arrives, or its call fails before it is sent. What the
 * manual promises arrives, and a JSON caller neither sees nor sets a hidden field. At another
 * version of its class, a value arrives or fails, but never turns into another. Try another seed
 * with {@code -Dvalues.seed=N}; a failure keeps the generated source.
 */
class RandomValuesTest {

  private static final int TYPES = 120;
  private static final int UPDATES = 80;
  private static final int VALUES = 4;
  private static final int SEEDS = 24;
  private static final String FAILED = "failed: ";

  @AutoClose private final Travel travel = new Travel();
  @TempDir private Path folder;

  @Test
  @Tag("slow")
  void stateArrivesOrTheCallFailsBeforeItIsSent() throws Exception {
    check(Long.getLong("values.seed", 1));
  }

  @Test
  @Tag("full")
  void thatHoldsForFurtherSeeds() throws Exception {
    for (long seed = 2; seed <= SEEDS; seed++) {
      check(seed);
      checkUpdates(seed);
    }
  }

  @Test
  @Tag("slow")
  void valueArrivesAtAnotherVersionOfItsClassOrFails() throws Exception {
    checkUpdates(Long.getLong("values.seed", 1));
  }

  private void checkUpdates(long seed) throws Exception {
    RandomTypes generator = new RandomTypes(seed);
    List<Update> updates = Stream.generate(generator::nextUpdate).limit(UPDATES).toList();
    // The sender's and the receiver's version of each class alternate.
    List<RandomTypes.Type> types =
        updates.stream()
            .flatMap(
                one ->
                    Stream.of(
                        one.sent(),
                        new RandomTypes.Type(
                            one.receiver(), () -> String.valueOf(one.expected()), true)))
            .toList();
    Path classes =
        compile("updates" + seed, source(types, generator, 1), generator.namesParameters());
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
      TypedInterface calls = TypedInterface.of(loader.loadClass("Generated$Calls"));
      for (int index = 0; index < types.size(); index += 2) {
        Update update = updates.get(index / 2);
        Operation sender = calls.find("echo" + index);
        Operation receiver = calls.find("echo" + (index + 1));
        Object[] value = valuesOf(loader, index);
        String expected = describe(valuesOf(loader, index + 1)[0]);
        for (Route route : Route.values()) {
          List<String> outcomes =
              List.of(
                  outcome(
                      () ->
                          receiver
                              .decodeArguments(
                                  travel.carry(route, sender.encodeArguments(value)), Peer.PROXY)[
                              0]),
                  outcome(
                      () ->
                          receiver.decodeResult(
                              travel.carry(route, sender.encodeResult(value[0], Peer.PROXY)))));
          assertThat(outcomes)
              .as("seed %s, %s to %s in %s", seed, update.change(), update.receiver(), classes)
              .allMatch(
                  one -> one.equals(expected) || (one.startsWith(FAILED) && !update.mustArrive()),
                  expected);
        }
      }
    }
  }

  private static Object[] valuesOf(ClassLoader loader, int type) throws Exception {
    return (Object[]) loader.loadClass("Generated").getMethod("values" + type).invoke(null);
  }

  private void check(long seed) throws Exception {
    RandomTypes generator = new RandomTypes(seed);
    List<RandomTypes.Type> types = Stream.generate(generator::next).limit(TYPES).toList();
    Path classes =
        compile("seed" + seed, source(types, generator, VALUES), generator.namesParameters());
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
      TypedInterface calls = TypedInterface.of(loader.loadClass("Generated$Calls"));
      for (int index = 0; index < TYPES; index++) {
        RandomTypes.Type type = types.get(index);
        Operation echo = calls.find("echo" + index);
        for (Object value : valuesOf(loader, index)) {
          String where = "seed %s, %s of %s in %s".formatted(seed, echo, type.name(), classes);
          checkArrival(where, type, echo, value);
          checkJsonCaller(where, echo, value);
        }
      }
    }
  }

  private void checkArrival(String where, RandomTypes.Type type, Operation echo, Object value) {
    String sent = outcome(() -> echo.encodeArguments(new Object[] {value}));
    assertThat(type.travels() && sent.startsWith(FAILED)).as("%s: %s", where, sent).isFalse();
    for (Route route : Route.values()) {
      String result = outcome(() -> travel.result(echo, route, value));
      if (sent.startsWith(FAILED)) {
        assertThat(result).as(where).startsWith(FAILED);
      } else {
        assertThat(List.of(outcome(() -> travel.argument(echo, route, value)), result))
            .as(where)
            .containsOnly(describe(value));
      }
    }
  }

  private void checkJsonCaller(String where, Operation echo, Object value) {
    String shown = outcome(() -> Json.encode(echo.encodeResult(value, Peer.JSON)));
    String sent = outcome(() -> echo.encodeArguments(new Object[] {value}).toString());
    assertThat(shown).as(where).doesNotContain('"' + RandomTypes.HIDDEN, RandomTypes.EXCLUDED);
    assertThat(sent).as(where).doesNotContain(RandomTypes.EXCLUDED);
    if (!sent.startsWith(FAILED)) {
      String forged = echo.encodeArguments(new Object[] {value}).toString();
      String honest =
          forged
              .replaceAll('"' + RandomTypes.HIDDEN + "(?!Set)", "\"unknown")
              .replace("$\":", "unknown\":");
      assertThat(fromJsonCaller(echo, forged)).as(where).isEqualTo(fromJsonCaller(echo, honest));
    }
  }

  private static String fromJsonCaller(Operation echo, String arguments) {
    return outcome(() -> echo.decodeArguments(new JsonArray(arguments), Peer.JSON)[0])
        .replaceAll("unknown field '.*?'", "unknown field");
  }

  private static String outcome(Supplier<Object> call) {
    Object value;
    try {
      value = call.get();
    } catch (IllegalArgumentException refused) {
      return FAILED + refused.getMessage();
    }
    return describe(value);
  }

  /**
   * The class and the content of a value, without caches. It shares no code with the product. As
   * the manual says, an empty {@code Optional} is null, and an {@code Object} holds JSON.
   */
  private static String describe(Object value) {
    if (value instanceof Set<?> set && !(set instanceof SortedSet<?>)) {
      return "Set" + set.stream().map(RandomValuesTest::describe).distinct().sorted().toList();
    } else if (value instanceof Collection<?> list) {
      return "List" + list.stream().map(RandomValuesTest::describe).toList();
    } else if (value instanceof Map<?, ?> map) {
      return "Map" + describe(map.entrySet());
    } else if (value instanceof Map.Entry<?, ?> entry) {
      return describe(entry.getKey()) + "=" + describe(entry.getValue());
    } else if (value instanceof Optional<?> optional) {
      String content = describe(optional.orElse(null));
      return content.equals("null") ? content : "Optional(" + content + ")";
    } else if (value instanceof byte[] bytes) {
      return Arrays.toString(bytes);
    } else if (value == null) {
      return "null";
    }
    Class<?> type = value.getClass();
    return type.getSimpleName()
        + (type.getName().startsWith("Generated") ? describeFields(value) : "(" + value + ")");
  }

  private static String describeFields(Object value) {
    List<String> fields = new ArrayList<>();
    for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!field.getName().startsWith("cache") && field.trySetAccessible()) {
          try {
            Object part = field.get(value);
            fields.add(
                field.getName()
                    + "="
                    + (field.getName().equals(RandomTypes.UNTYPED)
                        ? Json.encode(part)
                        : describe(part)));
          } catch (IllegalAccessException opened) {
            throw new LinkageError(field + " is not accessible", opened);
          }
        }
      }
    }
    return fields.toString();
  }

  private static String source(List<RandomTypes.Type> types, RandomTypes generator, int count) {
    StringBuilder calls = new StringBuilder();
    StringBuilder values = new StringBuilder();
    for (int index = 0; index < types.size(); index++) {
      RandomTypes.Type type = types.get(index);
      calls.append("Future<%1$s> echo%2$s(%1$s value);\n".formatted(type.name(), index));
      values.append(
          "public static Object[] values%s() { return new Object[] {%s}; }\n"
              .formatted(
                  index, String.join(", ", Stream.generate(type::value).limit(count).toList())));
    }
    return """
        import com.fasterxml.jackson.annotation.JsonIgnore;
        import io.vertx.core.Future;
        import java.math.*;
        import java.time.*;
        import java.util.*;
        public class Generated {
        public interface Calls {
        %s}
        %s%s}
        """
        .formatted(calls, generator.declarations(), values);
  }

  private Path compile(String name, String source, boolean namesParameters) throws Exception {
    Path classes = Files.createDirectory(folder.resolve(name));
    Path file = Files.writeString(classes.resolve("Generated.java"), source);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-proc:none",
                    namesParameters ? "-parameters" : "-g:none",
                    "" + file))
        .as("the exit code of the compiler")
        .isZero();
    return classes;
  }
}
