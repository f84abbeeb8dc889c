package dev.vertxmesh.runtime.keys;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Copies and compares the values of keys, which hold whatever a driver has put into them. */
final class KeyValues {

  /** The text of {@link Object#toString}, which differs for each instance. */
  private static final Pattern IDENTITY =
      Pattern.compile("(?:\\[+L)?([a-z]\\w*\\.[\\w.$]+);?@[0-9a-f]{1,8}");

  static final int MAX_DEPTH = 100;

  private static final int PUNCTUATION = 1;

  private KeyValues() {}

  /** A deep copy, in which beans are replaced by their JSON. */
  static JsonObject copy(JsonObject value) {
    return value.copy(KeyValues::asJson);
  }

  private static Object asJson(Object bean) {
    return Json.decodeValue(Json.encode(bean));
  }

  /**
   * Whether a value has at most about {@code limit} characters as JSON, and {@link #MAX_DEPTH}
   * levels. Reads no more of it than that.
   */
  static boolean fits(JsonObject value, long limit) {
    return roomAfter(value, limit, 0) >= 0;
  }

  private static long roomAfter(Object part, long room, int depth) {
    if (part instanceof JsonObject object) {
      return roomAfter(object.getMap(), room, depth);
    } else if (part instanceof JsonArray array) {
      return roomAfter(array.getList(), room, depth);
    } else if (part instanceof Map<?, ?> map) {
      return roomAfter(map.entrySet(), room, depth);
    } else if (part instanceof Map.Entry<?, ?> field) {
      return roomAfter(field.getValue(), roomAfter(field.getKey(), room, depth), depth);
    } else if (part instanceof Collection<?> items) {
      long left = depth < MAX_DEPTH ? room - PUNCTUATION : -1;
      for (Iterator<?> next = items.iterator(); left >= 0 && next.hasNext(); ) {
        left = roomAfter(next.next(), left, depth + 1);
      }
      return left;
    }
    return room - PUNCTUATION - length(part);
  }

  private static long length(Object leaf) {
    if (leaf instanceof byte[] bytes) {
      return bytes.length;
    } else if (leaf instanceof Buffer buffer) {
      return buffer.length();
    }
    return (leaf == null || isJson(leaf) ? String.valueOf(leaf) : Json.encode(leaf)).length();
  }

  /** Compares two values as JSON, and numbers exactly. */
  static boolean areSame(Object one, Object other) {
    if (one == null || other == null) {
      return one == other;
    }
    if (!isJson(one) || !isJson(other)) {
      return areSame(isJson(one) ? one : asJson(one), isJson(other) ? other : asJson(other));
    }
    if (one instanceof JsonObject first && other instanceof JsonObject second) {
      return first.fieldNames().equals(second.fieldNames())
          && first.fieldNames().stream()
              .allMatch(field -> areSame(first.getValue(field), second.getValue(field)));
    }
    if (one instanceof JsonArray first && other instanceof JsonArray second) {
      return first.size() == second.size()
          && IntStream.range(0, first.size())
              .allMatch(index -> areSame(first.getValue(index), second.getValue(index)));
    }
    return one.equals(other)
        || (one instanceof Number
            && other instanceof Number
            && areSameNumber(one.toString(), other.toString()));
  }

  private static boolean isJson(Object part) {
    return part instanceof String
        || part instanceof Number
        || part instanceof Boolean
        || part instanceof JsonObject
        || part instanceof JsonArray;
  }

  private static boolean areSameNumber(String one, String other) {
    try {
      return new BigDecimal(one).compareTo(new BigDecimal(other)) == 0;
    } catch (NumberFormatException notFinite) {
      return one.equals(other);
    }
  }

  /** The first field that has only the identity of an object, as {@code Row.toJson} can give it. */
  static Optional<String> fieldWithoutValue(JsonObject value) {
    return value.fieldNames().stream()
        .filter(field -> hasIdentity(value.getValue(field)))
        .findFirst();
  }

  private static boolean hasIdentity(Object part) {
    if (part instanceof JsonObject object) {
      return fieldWithoutValue(object).isPresent();
    }
    return part instanceof JsonArray array
        ? array.stream().anyMatch(KeyValues::hasIdentity)
        : isIdentity(part);
  }

  /** A password may look like an identity too, so the class must exist. */
  private static boolean isIdentity(Object part) {
    if (!(part instanceof String text) || text.indexOf('@') < 0) {
      return false;
    }
    ClassLoader loader =
        Objects.requireNonNullElse(
            Thread.currentThread().getContextClassLoader(), KeyValues.class.getClassLoader());
    Matcher identity = IDENTITY.matcher(text);
    return identity.matches()
        && loader.getResource(identity.group(1).replace('.', '/') + ".class") != null;
  }
}
