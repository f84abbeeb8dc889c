package dev.vertxmesh.protocol.typed;

import dev.vertxmesh.platform.ExceptionAccess;
import dev.vertxmesh.protocol.RemoteFailure;
import io.vertx.core.json.JsonObject;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Converts the exceptions of one class to and from JSON: the message, and each field as a value.
 * Its methods throw an IllegalArgumentException if they cannot. Thread-safe.
 *
 * <p>A class file need not name the parameters of a constructor, and a constructor often computes
 * the message. The converter therefore tries the arguments that fit, and accepts only an exception
 * whose fields are equal to those that were sent.
 */
final class ExceptionConverter {

  private static final String MESSAGE = "message";
  private static final String FIELDS = "fields";

  /** How many lists of arguments a constructor gets. That is every order of six equal types. */
  private static final int MAX_ATTEMPTS = 720;

  private record Property(
      String name, boolean isFinal, VarHandle access, TypedValues.Converter converter) {

    /** A field that the sender's version lacks is null, zero or empty. */
    Object decode(JsonObject fields) {
      Class<?> type = access.varType();
      return type.isPrimitive() && !fields.containsKey(name)
          ? Array.get(Array.newInstance(type, 1), 0)
          : converter.decode(fields.getValue(name));
    }
  }

  private final List<Property> properties = new ArrayList<>();
  private final List<Constructor<?>> constructors;
  private final Optional<Constructor<?>> bare;

  ExceptionConverter(Class<?> type, Function<Type, TypedValues.Converter> converters) {
    addFields(type, converters);
    this.constructors =
        ExceptionAccess.constructors(type).stream()
            .sorted(Comparator.comparingInt(constructor -> -constructor.getParameterCount()))
            .toList();
    this.bare =
        properties.stream().anyMatch(Property::isFinal)
            ? Optional.empty()
            : ExceptionAccess.bareConstructor(type);
  }

  private void addFields(Class<?> type, Function<Type, TypedValues.Converter> converters) {
    if (type == Throwable.class) {
      return;
    }
    addFields(type.getSuperclass(), converters);
    for (Field field : type.getDeclaredFields()) {
      // Kotlin keeps a cause that it overrides in a field.
      boolean isCause =
          field.getName().equals("cause") && Throwable.class.isAssignableFrom(field.getType());
      if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic() && !isCause) {
        add(field, converters);
      }
    }
  }

  private void add(Field field, Function<Type, TypedValues.Converter> converters) {
    String name = field.getName();
    boolean hidesAnother = properties.stream().anyMatch(other -> other.name().equals(name));
    try {
      properties.add(
          new Property(
              hidesAnother ? field.getDeclaringClass().getName() + "." + name : name,
              Modifier.isFinal(field.getModifiers()),
              ExceptionAccess.open(field),
              converters.apply(field.getGenericType())));
    } catch (IllegalArgumentException refused) {
      throw new IllegalArgumentException(
          "its field '%s' cannot be sent: %s".formatted(name, refused.getMessage()), refused);
    }
  }

  String encode(Throwable exception) {
    JsonObject fields = new JsonObject();
    for (Property property : properties) {
      fields.put(property.name(), property.converter().encode(property.access().get(exception)));
    }
    return new JsonObject().put(MESSAGE, exception.getMessage()).put(FIELDS, fields).encode();
  }

  /** Rebuilds an exception, with the stack and the cause of its substitute. */
  Throwable decode(String text, RemoteFailure substitute) {
    JsonObject json = new JsonObject(text);
    JsonObject fields = json.getJsonObject(FIELDS);
    String message = json.getString(MESSAGE);
    List<Object> values = properties.stream().map(property -> property.decode(fields)).toList();
    Throwable cause = substitute.getCause();
    List<Object> messageFirst = new ArrayList<>(values);
    messageFirst.add(0, message);
    Throwable rebuilt =
        Stream.of(append(values, message), messageFirst)
            .flatMap(offered -> construct(offered, values, cause))
            .filter(built -> Objects.equals(built.getMessage(), message))
            .findFirst()
            .or(() -> bare.flatMap(own -> build(own, append(List.of(), message), values)))
            // The message may show the time, or have another wording in this version.
            .or(() -> construct(values, values, cause).findFirst())
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "no constructor gives its final fields the values that were sent"));
    rebuilt.setStackTrace(substitute.getStackTrace());
    if (cause != null && rebuilt.getCause() == null) {
      try {
        rebuilt.initCause(cause);
      } catch (IllegalStateException fixedAsNull) {
        rebuilt.addSuppressed(cause);
      }
    }
    return rebuilt;
  }

  /** The exceptions with these {@code values} that the constructors make of the {@code offered}. */
  private Stream<Throwable> construct(List<Object> offered, List<Object> values, Throwable cause) {
    return constructors.stream()
        .flatMap(
            maker -> {
              List<List<Object>> attempts = new ArrayList<>();
              collect(maker.getParameterTypes(), List.of(), offered, cause, attempts);
              return attempts.stream()
                  .filter(arguments -> arguments.size() == maker.getParameterCount())
                  .flatMap(arguments -> build(maker, arguments, values).stream());
            });
  }

  /**
   * Adds each way to continue the {@code chosen} arguments with the {@code unused} ones. It also
   * adds those that stay incomplete, so that the search has a bound.
   */
  private static void collect(
      Class<?>[] parameters,
      List<Object> chosen,
      List<Object> unused,
      Throwable cause,
      List<List<Object>> attempts) {
    if (chosen.size() == parameters.length) {
      attempts.add(chosen);
      return;
    }
    Class<?> next = parameters[chosen.size()];
    if (Throwable.class.isAssignableFrom(next)) {
      Throwable fitting = next.isInstance(cause) ? cause : null;
      collect(parameters, append(chosen, fitting), unused, cause, attempts);
      return;
    }
    Class<?> boxed = MethodType.methodType(next).wrap().returnType();
    int before = attempts.size();
    for (int index = 0; index < unused.size() && attempts.size() < MAX_ATTEMPTS; index++) {
      Object value = unused.get(index);
      if (value == null ? !next.isPrimitive() : boxed.isInstance(value)) {
        List<Object> rest = new ArrayList<>(unused);
        rest.remove(index);
        collect(parameters, append(chosen, value), rest, cause, attempts);
      }
    }
    if (attempts.size() == before) {
      attempts.add(chosen);
    }
  }

  private Optional<Throwable> build(
      Constructor<?> maker, List<Object> arguments, List<Object> values) {
    try {
      Throwable built = (Throwable) maker.newInstance(arguments.toArray());
      return IntStream.range(0, values.size())
              .allMatch(index -> assign(built, properties.get(index), values.get(index)))
          ? Optional.of(built)
          : Optional.empty();
    } catch (ReflectiveOperationException wrongArguments) {
      return Optional.empty();
    }
  }

  /** Returns whether the field now has that value. */
  private static boolean assign(Throwable built, Property property, Object value) {
    if (!property.isFinal()) {
      property.access().set(built, value);
    }
    return Objects.deepEquals(property.access().get(built), value);
  }

  private static List<Object> append(List<Object> list, Object last) {
    List<Object> longer = new ArrayList<>(list);
    longer.add(last);
    return longer;
  }
}
