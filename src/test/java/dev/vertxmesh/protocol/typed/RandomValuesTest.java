package dev.vertxmesh.protocol.typed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.deser.std.FromStringDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.protocol.typed.Travel.Route;
import dev.vertxmesh.protocol.typed.TypedInterface.Operation;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * For generated types: what the manual promises arrives equal, a JSON caller neither sees nor sets
 * a hidden field, and what an earlier release delivers still arrives. Replay a seed with {@code
 * -Dvalues.seed=N}; a failure keeps the generated source.
 */
class RandomValuesTest {

  private static final int TYPES = 120;
  private static final int VALUES = 4;
  private static final int FULL_SEEDS = 40;
  private static final long[] FAILED_SEEDS = {
    1626417077, -566026620, 947818341, 1072396321, -1059528197, -99352288, 1256462648, 2047188502
  };
  private static final List<String> RELEASES = List.of("943a3752", "7d65f943");
  private static final String FAILED = "failed: ";

  /** Jackson as release 0.8 has set it up for the generated types. */
  private static final ObjectMapper RELEASED =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
          .defaultBase64Variant(Base64Variants.MODIFIED_FOR_URL)
          .addModule(new Jdk8Module())
          .addModule(
              new SimpleModule()
                  .addSerializer(BigDecimal.class, ToStringSerializer.instance)
                  .addSerializer(Instant.class, ToStringSerializer.instance)
                  .addDeserializer(
                      Instant.class,
                      new FromStringDeserializer<Instant>(Instant.class) {
                        @Override
                        protected Instant _deserialize(String text, DeserializationContext all) {
                          return Instant.parse(text);
                        }
                      }))
          .build();

  @AutoClose private final Travel travel = new Travel();
  private final List<ReleasedValues> releases = new ArrayList<>();
  @TempDir private Path folder;

  @AfterEach
  void close() throws IOException {
    for (ReleasedValues release : releases) {
      release.close();
    }
  }

  @Test
  @Tag("slow")
  void classDecidesHowAValueTravels() throws Exception {
    check(Long.getLong("values.seed", 1));
  }

  @Test
  @Tag("full")
  void whatAnEarlierReleaseDeliversStillArrives() throws Exception {
    for (String commit : RELEASES) {
      releases.add(ReleasedValues.of(commit, folder));
    }
    for (long seed : FAILED_SEEDS) {
      check(seed);
    }
    long first = Long.getLong("values.seed", new Random().nextInt());
    for (long seed = first; seed < first + FULL_SEEDS; seed++) {
      check(seed);
    }
  }

  private void check(long seed) throws Exception {
    RandomTypes generator = new RandomTypes(seed);
    List<RandomTypes.Type> types = Stream.generate(generator::next).limit(TYPES).toList();
    Path classes = compile(seed, source(types, generator));
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
      TypedInterface calls = TypedInterface.of(loader.loadClass("Generated$Calls"));
      for (int index = 0; index < TYPES; index++) {
        RandomTypes.Type type = types.get(index);
        Operation echo = calls.find("echo" + index);
        Object values = loader.loadClass("Generated").getMethod("values" + index).invoke(null);
        for (Object value : (Object[]) values) {
          String where = "seed %s, %s of %s in %s".formatted(seed, echo, type.name(), classes);
          checkArrival(where, type, value, route -> travel.argument(echo, route, value));
          checkArrival(where, type, value, route -> travel.result(echo, route, value));
          Operation take = calls.find("take" + index);
          checkJsonCaller(where, echo, value);
          checkReleasedJson(where, take, value);
          releases.forEach(old -> checkRelease(where + ", " + old.getName(), old, take, value));
        }
      }
    }
  }

  private static void checkArrival(
      String where, RandomTypes.Type type, Object value, Function<Route, Object> send) {
    String local = outcome(() -> send.apply(Route.LOCAL));
    String remote = outcome(() -> send.apply(Route.REMOTE));
    if (type.travels()) {
      assertThat(List.of(local, remote)).as(where).containsOnly(describe(value));
    }
    assertThat(remote.startsWith(FAILED)).as(where).isEqualTo(local.startsWith(FAILED));
  }

  private void checkJsonCaller(String where, Operation echo, Object value) {
    String shown = outcome(() -> Json.encode(echo.encodeResult(value, Peer.JSON)));
    String sent = outcome(() -> Json.encode(echo.encodeResult(value, Peer.PROXY)));
    assertThat(shown).as(where).doesNotContain('"' + RandomTypes.HIDDEN, RandomTypes.EXCLUDED);
    assertThat(sent).as(where).doesNotContain(RandomTypes.EXCLUDED);
    if (!sent.startsWith(FAILED)) {
      String forged = "[" + Json.encode(echo.encodeResult(value, Peer.PROXY)) + "]";
      String honest = forged.replaceAll('"' + RandomTypes.HIDDEN + "(?!Set)", "\"unknown");
      assertThat(outcome(() -> echo.decodeArguments(new JsonArray(forged), Peer.JSON)[0]))
          .as(where)
          .isEqualTo(outcome(() -> echo.decodeArguments(new JsonArray(honest), Peer.JSON)[0]));
    }
  }

  /**
   * A value that the release delivers equal also arrives so between both versions. Any other call
   * that it completes succeeds here, unless release 0.8 has made a wrong key of a record's text, or
   * has lost all state of an object.
   */
  private void checkRelease(String where, ReleasedValues old, Operation take, Object value) {
    Method method = take.method();
    Supplier<Object> oldBody = () -> travel.carry(Route.REMOTE, old.encode(method, value));
    Supplier<Object> body =
        () -> travel.carry(Route.REMOTE, take.encodeArguments(new Object[] {value}));
    String then = outcome(() -> old.decode(method, oldBody.get()));
    List<String> now =
        List.of(
            outcome(() -> take.decodeArguments(body.get(), Peer.PROXY)[0]),
            outcome(() -> take.decodeArguments(oldBody.get(), Peer.PROXY)[0]),
            outcome(() -> old.decode(method, body.get())));
    if (then.equals(describe(value))) {
      assertThat(now).as(where).containsOnly(then);
    } else if (!then.startsWith(FAILED) && !now.get(0).contains("would arrive empty")) {
      assertThat(now.subList(0, 2))
          .as(where)
          .noneMatch(one -> one.startsWith(FAILED) && !one.contains("toString()"));
    }
  }

  /** A JSON caller can still send what release 0.8 has read as an equal value. */
  private static void checkReleasedJson(String where, Operation take, Object value) {
    JavaType type = RELEASED.constructType(take.method().getGenericParameterTypes()[0]);
    String json;
    try {
      json = RELEASED.writerFor(type).writeValueAsString(value);
      // That release sends a JsonObject, in which keys with the same text replace each other.
      String sent = RELEASED.readTree(json).toString();
      if (!describe(RELEASED.readValue(sent, type)).equals(describe(value))) {
        return;
      }
    } catch (IOException refusedThenToo) {
      return;
    }
    JsonArray released = new JsonArray("[" + json + "]");
    assertThat(outcome(() -> take.decodeArguments(released, Peer.JSON)[0]))
        .as(where)
        .isEqualTo(describe(value));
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

  /** The class and the content of a value, without caches. It shares no code with the product. */
  private static String describe(Object value) {
    if (value instanceof Set<?> set) {
      return "Set" + set.stream().map(RandomValuesTest::describe).sorted().toList();
    } else if (value instanceof Collection<?> list) {
      return "List" + list.stream().map(RandomValuesTest::describe).toList();
    } else if (value instanceof Map<?, ?> map) {
      return "Map" + describe(map.entrySet());
    } else if (value instanceof Map.Entry<?, ?> entry) {
      return describe(entry.getKey()) + "=" + describe(entry.getValue());
    } else if (value instanceof Optional<?> optional) {
      return "Optional(" + describe(optional.orElse(null)) + ")";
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
            fields.add(field.getName() + "=" + describe(field.get(value)));
          } catch (IllegalAccessException opened) {
            throw new LinkageError(field + " is not accessible", opened);
          }
        }
      }
    }
    return fields.toString();
  }

  private static String source(List<RandomTypes.Type> types, RandomTypes generator) {
    StringBuilder calls = new StringBuilder();
    StringBuilder values = new StringBuilder();
    for (int index = 0; index < types.size(); index++) {
      RandomTypes.Type type = types.get(index);
      calls.append(
          "Future<%1$s> echo%2$s(%1$s value); Future<Void> take%2$s(%1$s value);\n"
              .formatted(type.name(), index));
      values.append(
          "public static Object[] values%s() { return new Object[] {%s}; }\n"
              .formatted(
                  index, String.join(", ", Stream.generate(type::value).limit(VALUES).toList())));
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

  private Path compile(long seed, String source) throws Exception {
    Path classes = Files.createDirectory(folder.resolve("seed" + seed));
    Path file = Files.writeString(classes.resolve("Generated.java"), source);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-parameters", "" + file))
        .as("the exit code of the compiler")
        .isZero();
    return classes;
  }
}
