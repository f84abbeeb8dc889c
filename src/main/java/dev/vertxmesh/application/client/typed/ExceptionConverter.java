package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.util.ClassUtil;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.ExceptionAccess;
import dev.vertxmesh.protocol.RemoteFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Converts the exceptions of one class to and from JSON: the message, and each field as a value.
 * Its methods throw an IllegalArgumentException if they cannot. Thread-safe.
 *
 * <p>The longest constructor that restores the final fields and the message rebuilds an exception.
 * Each parameter gets the field of its name, or else the next one of its type, or the message.
 */
final class ExceptionConverter {

  private static final String MESSAGE = "message";
  private static final String FIELDS = "fields";

  /** A field, which has a converter unless it stays behind; or the message, which has no handle. */
  private record Part(
      String name, Class<?> type, boolean isFinal, VarHandle access, TypedValues.Converter json) {

    Object of(Throwable exception) {
      return access == null ? exception.getMessage() : access.get(exception);
    }

    /** A field that the sender's version lacks is null, zero or empty. */
    Object decode(JsonObject sent) {
      JsonObject fields = sent.getJsonObject(FIELDS);
      if (access == null) {
        return sent.getString(MESSAGE);
      }
      return json == null || (type.isPrimitive() && !fields.containsKey(name))
          ? nothing(type)
          : json.decode(fields.getValue(name), Peer.PROXY);
    }
  }

  private static final Part TEXT = new Part(MESSAGE, String.class, false, null, null);

  /** The final fields, the message, and the other fields. */
  private final List<Part> parts = new ArrayList<>(List.of(TEXT));

  private final List<Constructor<?>> constructors;

  ExceptionConverter(Class<?> type, TypedValues values) {
    addFields(type, type, values);
    parts.sort(Comparator.comparing(part -> !part.isFinal()));
    this.constructors =
        Stream.concat(
                ExceptionAccess.constructors(type).stream()
                    .sorted(Comparator.comparingInt(maker -> -maker.getParameterCount())),
                ExceptionAccess.bareConstructor(type).stream())
            .toList();
  }

  private void addFields(Class<?> type, Class<?> owner, TypedValues values) {
    if (owner == Throwable.class) {
      return;
    }
    addFields(type, owner.getSuperclass(), values);
    for (Field field : owner.getDeclaredFields()) {
      String name = field.getName();
      // Kotlin keeps a cause that it overrides in a field.
      boolean isCause = name.equals("cause") && Throwable.class.isAssignableFrom(field.getType());
      if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic() && !isCause) {
        boolean hides =
            parts.stream().anyMatch(one -> one.access() != null && one.name().equals(name));
        String key = hides ? owner.getName() + "." + name : name;
        TypedValues.Converter json = values.converter(type, field).orElse(null);
        boolean isFinal = json != null && Modifier.isFinal(field.getModifiers());
        parts.add(new Part(key, field.getType(), isFinal, ExceptionAccess.open(field), json));
      }
    }
  }

  /**
   * Masks the credentials in its fields too, because a constructor may put those into the message.
   */
  String encode(Throwable exception, Secrets secrets) {
    JsonObject fields = new JsonObject();
    for (Part part : parts) {
      if (part.json() != null) {
        fields.put(part.name(), masked(part.json().encode(part.of(exception)).parse(), secrets));
      }
    }
    String message = exception.getMessage();
    return JsonObject.of(MESSAGE, message == null ? null : secrets.mask(message), FIELDS, fields)
        .encode();
  }

  private static Object masked(Object json, Secrets secrets) {
    if (json instanceof JsonObject object) {
      JsonObject copy = new JsonObject();
      object.forEach(field -> copy.put(field.getKey(), masked(field.getValue(), secrets)));
      return copy;
    } else if (json instanceof JsonArray array) {
      return new JsonArray(array.stream().map(item -> masked(item, secrets)).toList());
    }
    return json instanceof String text ? secrets.maskCredentials(text) : json;
  }

  /** Rebuilds an exception, with the stack and the cause of its substitute. */
  Throwable decode(String text, RemoteFailure substitute) {
    JsonObject json = new JsonObject(text);
    requireNoRenaming(json.getJsonObject(FIELDS).fieldNames());
    List<Object> values = parts.stream().map(part -> part.decode(json)).toList();
    Throwable cause = substitute.getCause();
    String message = json.getString(MESSAGE);
    List<Throwable> built =
        constructors.stream().flatMap(maker -> rebuild(maker, values, cause).stream()).toList();
    Throwable rebuilt =
        built.stream()
            .filter(one -> Objects.equals(one.getMessage(), message))
            .findFirst()
            // The message may show the time or an excluded field, or have another wording here.
            .or(() -> built.stream().filter(one -> !wraps(one, message)).findFirst())
            .orElseThrow(
                () -> new IllegalArgumentException("no constructor sets its final fields"));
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

  private void requireNoRenaming(Set<String> sent) {
    List<String> unknown = new ArrayList<>(sent);
    parts.forEach(part -> unknown.remove(part.name()));
    for (Part part : parts) {
      if (!unknown.isEmpty()
          && part.json() != null
          && part.type().isPrimitive()
          && !sent.contains(part.name())) {
        throw new IllegalArgumentException(RenamedFields.describe(unknown.get(0), part.name()));
      }
    }
  }

  /**
   * A class file need not name the parameters. If the first exception shows that arguments of one
   * type have ended in other fields, a second one gets them in that order.
   */
  private Optional<Throwable> rebuild(Constructor<?> maker, List<Object> values, Throwable cause) {
    Object[] arguments = argumentsOf(maker.getParameters(), values, cause);
    try {
      Throwable built = (Throwable) maker.newInstance(arguments);
      Object[] sorted = arguments.clone();
      List<Object> unseen = new ArrayList<>(Arrays.asList(arguments));
      for (int part = 0; part < parts.size(); part++) {
        Object found = parts.get(part).of(built);
        int parameter = found == null && !parts.get(part).isFinal() ? -1 : unseen.indexOf(found);
        if (parameter >= 0) {
          unseen.set(parameter, TEXT);
          sorted[parameter] = values.get(part);
        }
      }
      return Optional.of(
              Arrays.equals(sorted, arguments) ? built : (Throwable) maker.newInstance(sorted))
          .filter(one -> IntStream.range(0, parts.size()).allMatch(at -> assign(one, at, values)));
    } catch (ReflectiveOperationException | IllegalArgumentException unsuitable) {
      return Optional.empty();
    }
  }

  private Object[] argumentsOf(Parameter[] parameters, List<Object> values, Throwable cause) {
    List<String> names = Arrays.stream(parameters).map(Parameter::getName).toList();
    List<Part> unused = new ArrayList<>(parts);
    Object[] arguments = new Object[parameters.length];
    for (int index = 0; index < parameters.length; index++) {
      String name = names.get(index);
      Class<?> type = parameters[index].getType();
      Optional<Part> source =
          unused.stream()
              .filter(part -> ValueClasses.isRelated(type, part.type()))
              .filter(part -> part.name().equals(name) || !names.contains(part.name()))
              .max(Comparator.comparing(part -> part.name().equals(name)));
      source.ifPresent(unused::remove);
      boolean takesCause = Throwable.class.isAssignableFrom(type) && type.isInstance(cause);
      Object other = takesCause ? cause : nothing(type);
      arguments[index] = source.isPresent() ? values.get(parts.indexOf(source.get())) : other;
    }
    return arguments;
  }

  /** Whether a constructor has taken the finished message for a part of it. */
  private static boolean wraps(Throwable built, String message) {
    return message != null && String.valueOf(built.getMessage()).contains(message);
  }

  private static Object nothing(Class<?> type) {
    return type.isPrimitive() ? ClassUtil.defaultValue(type) : null;
  }

  /** Sets a field unless it is final, and returns whether it now has its value. */
  private boolean assign(Throwable built, int index, List<Object> values) {
    Part part = parts.get(index);
    if (part.json() != null && !part.isFinal()) {
      part.access().set(built, values.get(index));
    }
    return !part.isFinal() || Objects.deepEquals(part.of(built), values.get(index));
  }
}
