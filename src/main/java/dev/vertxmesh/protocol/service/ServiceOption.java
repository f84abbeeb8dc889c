package dev.vertxmesh.protocol.service;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * One row of the {@link OptionTable}.
 *
 * @param <T> the type of its value
 */
public final class ServiceOption<T> {

  /** The value of a text option that removes the option. */
  public static final String NONE = "none";

  /**
   * Represents {@link #NONE} for a duration option in which zero is a valid value. In JSON it is
   * the string "none".
   */
  public static final Duration NO_DURATION = Duration.ofSeconds(Long.MIN_VALUE);

  /** A request or a definition, which has values for some options. */
  public interface Holder {
    Map<ServiceOption<?>, Object> options();
  }

  /** The syntax of a value on the command line and in mesh.yaml. */
  public enum Syntax {
    TEXT,
    NUMBER,
    DURATION,
    /** A list, or a single item. */
    TEXTS,
    /** Like {@link #TEXTS}, but a single string with spaces is ambiguous. */
    WORDS,
    /** Keys and values, or the path of a JSON file. */
    JSON,
    VARIABLES,
    /** The paths of files, each with an optional target name. Requests carry their contents. */
    FILES
  }

  /** Where a value is kept. */
  public enum Scope {
    /** In the {@link ServiceDefinition}, so that a change is a rolling update. */
    VERSION,
    /** In a field of its own in the stored service. */
    FIELD,
    /** Nowhere: it applies to one deployment. */
    DEPLOYMENT
  }

  /** What descriptions and dry runs show of a value. */
  public enum Shown {
    VALUE,
    /** The names of its items, without their values. */
    NAMES,
    NOTHING
  }

  /**
   * The type of a value.
   *
   * @param json the class as which it is read from JSON
   * @param reset the value with which a request restores the default
   */
  public record ValueType<T>(
      Syntax syntax, Class<?> json, Function<Object, T> cast, Optional<T> reset) {

    static final ValueType<String> TEXT = of(Syntax.TEXT, String.class).resetBy(NONE);
    static final ValueType<Integer> NUMBER = of(Syntax.NUMBER, Integer.class);
    static final ValueType<Duration> DURATION = of(Syntax.DURATION, Duration.class);
    static final ValueType<Duration> TIMEOUT = DURATION.resetBy(Duration.ZERO);
    public static final ValueType<List<String>> TEXTS = list(Syntax.TEXTS);
    static final ValueType<List<String>> WORDS = list(Syntax.WORDS);
    static final ValueType<JsonObject> JSON = of(Syntax.JSON, JsonObject.class);
    static final ValueType<Map<String, String>> VARIABLES =
        new ValueType<>(Syntax.VARIABLES, Map.class, ValueType::variables, Optional.empty());

    static final ValueType<Map<String, String>> FILES =
        new ValueType<>(Syntax.FILES, Map.class, ValueType::variables, Optional.of(Map.of()));

    static <T> ValueType<T> of(Syntax syntax, Class<T> type) {
      return new ValueType<>(syntax, type, type::cast, Optional.empty());
    }

    ValueType<T> resetBy(T value) {
      return new ValueType<>(syntax, json, cast, Optional.of(value));
    }

    private static ValueType<List<String>> list(Syntax syntax) {
      return new ValueType<>(
          syntax,
          List.class,
          value -> ((List<?>) value).stream().map(String.class::cast).toList(),
          Optional.of(List.of()));
    }

    private static Map<String, String> variables(Object value) {
      Map<String, String> variables = new HashMap<>();
      ((Map<?, ?>) value).forEach((name, text) -> variables.put((String) name, (String) text));
      return variables;
    }
  }

  private final String key;
  private final ValueType<T> type;
  private final String help;
  private String field;
  private List<String> flags;
  private Optional<String> label = Optional.empty();
  private Optional<T> defaultValue = Optional.empty();
  private BiFunction<String, T, T> check = (name, value) -> value;
  private Scope scope = Scope.VERSION;
  private Shown shown = Shown.VALUE;

  ServiceOption(String key, ValueType<T> type, String help) {
    this.key = key;
    this.type = type;
    this.help = help;
    this.field = type.syntax() == Syntax.DURATION ? key + "-ms" : key;
    this.flags = List.of("--" + key);
  }

  /** Its value in {@code holder}. In a request, that may be the one that restores the default. */
  public Optional<T> of(Holder holder) {
    return Optional.ofNullable(holder.options().get(this)).map(type.cast());
  }

  /** Its value in {@code holder}, or else the default, which it must have. */
  public T orDefault(Holder holder) {
    return of(holder).or(() -> defaultValue).orElseThrow();
  }

  /** Whether {@code value} restores the default. */
  public boolean isReset(Object value) {
    return type.reset().filter(value::equals).isPresent();
  }

  /** Returns {@code value} in the form in which it is stored, or throws if it is invalid. */
  public T checked(Object value) {
    T typed = type.cast().apply(value);
    return isReset(typed) ? typed : check.apply(field, typed);
  }

  /** Its key in mesh.yaml. */
  public String key() {
    return key;
  }

  /** Its field in requests and in stored definitions. */
  public String field() {
    return field;
  }

  ServiceOption<T> field(String name) {
    field = name;
    return this;
  }

  /** Its flags in the {@code mesh} command. */
  public List<String> flags() {
    return flags;
  }

  ServiceOption<T> flags(String... names) {
    flags = List.of(names);
    return this;
  }

  /**
   * The placeholder for its value in the help; absent if the command declares the option itself.
   */
  public Optional<String> label() {
    return label;
  }

  ServiceOption<T> label(String name) {
    label = Optional.of("<" + name + ">");
    return this;
  }

  public ValueType<T> type() {
    return type;
  }

  public String help() {
    return help;
  }

  public Optional<T> byDefault() {
    return defaultValue;
  }

  ServiceOption<T> byDefault(T value) {
    defaultValue = Optional.of(value);
    return this;
  }

  /** Sets the validator, which receives the field name and the value. */
  ServiceOption<T> check(BiFunction<String, T, T> rule) {
    check = rule;
    return this;
  }

  public Scope scope() {
    return scope;
  }

  ServiceOption<T> scope(Scope place) {
    scope = place;
    return this;
  }

  public Shown shown() {
    return shown;
  }

  ServiceOption<T> shown(Shown part) {
    shown = part;
    return this;
  }

  @Override
  public String toString() {
    return key;
  }
}
