package dev.vertxmesh.protocol;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Writes records as text and reads them back with the JDK alone, for the Java agent, which has no
 * JSON library. Components follow each other in their order, each value as {@code length:text}; a
 * list or an optional value begins with its size, and a nested record is one value.
 *
 * <p>A reader skips components that a later version has appended, and treats lists and optional
 * values that are missing at the end as empty.
 */
final class RecordText {

  private final String text;
  private int position;

  private RecordText(String text) {
    this.text = text;
  }

  static String write(Record record) {
    StringBuilder text = new StringBuilder();
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      try {
        write(component.getAccessor().invoke(record), text);
      } catch (ReflectiveOperationException inaccessible) {
        throw new IllegalArgumentException("Cannot read " + component, inaccessible);
      }
    }
    return text.toString();
  }

  private static void write(Object value, StringBuilder text) {
    if (value instanceof Record nested) {
      write(write(nested), text);
    } else if (value instanceof Optional<?> optional) {
      write(optional.stream().toList(), text);
    } else if (value instanceof List<?> list) {
      write(list.size(), text);
      list.forEach(element -> write(element, text));
    } else {
      // An unpaired surrogate is sent as one question mark, so the length stays correct.
      String word = value instanceof Enum<?> constant ? constant.name() : value.toString();
      text.append(word.length()).append(':').append(word);
    }
  }

  /** Throws {@link IllegalArgumentException} if {@link #write} did not make the text. */
  static <T> T read(Class<T> type, String text) {
    try {
      return type.cast(new RecordText(text).record(type));
    } catch (ReflectiveOperationException | RuntimeException malformed) {
      throw new IllegalArgumentException(
          "The text is not a valid " + type.getSimpleName(), malformed);
    }
  }

  private Object next(Type type) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType container) {
      List<Object> elements = new ArrayList<>();
      int size = position < text.length() ? Integer.parseInt(word()) : 0;
      for (int left = size; left > 0; left--) {
        elements.add(next(container.getActualTypeArguments()[0]));
      }
      return container.getRawType().equals(List.class) ? elements : elements.stream().findFirst();
    }
    Class<?> plain = (Class<?>) type;
    String word = word();
    if (plain.isRecord()) {
      return new RecordText(word).record(plain);
    }
    return switch (plain.getSimpleName()) {
      case "String" -> word;
      case "boolean", "Boolean" -> Boolean.valueOf(word);
      case "int", "Integer" -> Integer.valueOf(word);
      case "long", "Long" -> Long.valueOf(word);
      case "double", "Double" -> Double.valueOf(word);
      case "Duration" -> Duration.parse(word);
      default ->
          Arrays.stream(plain.getEnumConstants())
              .filter(constant -> ((Enum<?>) constant).name().equals(word))
              .findFirst()
              .orElseThrow();
    };
  }

  private Object record(Class<?> type) throws ReflectiveOperationException {
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    Object[] values = new Object[components.length];
    for (int index = 0; index < components.length; index++) {
      types[index] = components[index].getType();
      values[index] = next(components[index].getGenericType());
    }
    return type.getConstructor(types).newInstance(values);
  }

  private String word() {
    int start = text.indexOf(':', position) + 1;
    position = start + Integer.parseInt(text.substring(position, start - 1));
    return text.substring(start, position);
  }
}
