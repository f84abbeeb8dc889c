package dev.vertxmesh.application.client.typed;

import dev.vertxmesh.platform.ApplicationTypes;
import io.vertx.core.MultiMap;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/**
 * Compares two values of one field, whose class need not have an {@code equals}. Two helpers of a
 * library, such as mappers, are alike if they have the same class and describe themselves alike.
 */
final class Likeness {

  /** What a class offers for a comparison. */
  private record Means(boolean hasEquals, boolean hasText, List<Field> state) {}

  private static final ClassValue<Means> MEANS =
      new ClassValue<>() {
        @Override
        protected Means computeValue(Class<?> type) {
          return new Means(
              overrides(type, "equals", Object.class),
              overrides(type, "toString"),
              ValueClasses.allFields(type).stream()
                  .filter(
                      field -> !ValueClasses.isTransient(field) && ApplicationTypes.tryOpen(field))
                  .toList());
        }
      };

  /**
   * What {@link Object#toString} appends to the name of a class. It differs between equal helpers.
   */
  private static final Pattern IDENTITY =
      Pattern.compile("@(?<=[A-Z][\\w$/]{0,99}@)[0-9a-f]{1,8}(?![\\w.-])");

  private final Object owner;

  /** The objects whose fields have been compared. A helper may refer back to its owner. */
  private Set<Object> seen;

  private Likeness(Object owner) {
    this.owner = owner;
  }

  /** Compares what a field of {@code owner} holds with another value. */
  static boolean areAlike(Object owner, Object own, Object other) {
    return own == other || new Likeness(owner).test(own, other);
  }

  /** Whether a helper has no state that could be compared field by field. */
  static boolean isOpaque(Object owner, Object helper) {
    Class<?> type = helper.getClass();
    return ValueClasses.isOfSameProject(type, owner.getClass())
        ? !(helper instanceof Enum<?>) && MEANS.get(type).state().isEmpty()
        : !isText(helper)
            && content(helper) == helper
            && partsOf(helper) == null
            && !MEANS.get(type).hasEquals();
  }

  /** Whether it is a function of the JDK or of a library, which hides what it is composed of. */
  static boolean isFunction(Object value) {
    return value.getClass().isSynthetic() || value instanceof Comparator<?>;
  }

  private boolean test(Object one, Object other) {
    Object first = content(one);
    Object second = content(other);
    if (first == second || first == null || second == null) {
      return first == second;
    } else if (isText(first)) {
      return first.equals(second)
          || (isText(second)
              && (first instanceof Number) == (second instanceof Number)
              && first.toString().equals(second.toString()));
    }
    Iterable<?> parts = partsOf(first);
    if (parts != null) {
      return (first instanceof Map<?, ?>) == (second instanceof Map<?, ?>)
          && (haveSameOrder(parts, partsOf(second))
              || (!(isLinked(first) && isLinked(second)) && first.equals(second)));
    } else if (first instanceof Map.Entry<?, ?> entry && second instanceof Map.Entry<?, ?> twin) {
      return test(entry.getKey(), twin.getKey()) && test(entry.getValue(), twin.getValue());
    }
    return Objects.deepEquals(first, second)
        || (first.getClass() == second.getClass() && haveSameState(first, second));
  }

  private boolean haveSameOrder(Iterable<?> parts, Iterable<?> others) {
    if (others == null) {
      return false;
    }
    Iterator<?> other = others.iterator();
    for (Object part : parts) {
      if (!other.hasNext() || !test(part, other.next())) {
        return false;
      }
    }
    return !other.hasNext();
  }

  private boolean haveSameState(Object first, Object second) {
    Class<?> type = first.getClass();
    if (type.isArray() || first instanceof Enum<?>) {
      return false;
    } else if (!ValueClasses.isOfSameProject(type, owner.getClass())) {
      Means means = MEANS.get(type);
      return !means.hasEquals()
          && !isFunction(first)
          && (!means.hasText() || haveSameText(first, second));
    }
    seen = seen == null ? Collections.newSetFromMap(new IdentityHashMap<>()) : seen;
    if (first == owner || !seen.add(first)) {
      return true;
    }
    for (Field field : MEANS.get(type).state()) {
      if (!test(
          ValueClasses.call(() -> field.get(first)), ValueClasses.call(() -> field.get(second)))) {
        return false;
      }
    }
    return true;
  }

  private static boolean haveSameText(Object first, Object second) {
    return IDENTITY
        .matcher(first.toString())
        .replaceAll("")
        .equals(IDENTITY.matcher(second.toString()).replaceAll(""));
  }

  private static boolean overrides(Class<?> type, String method, Class<?>... parameters) {
    return ValueClasses.call(() -> type.getMethod(method, parameters)).getDeclaringClass()
        != Object.class;
  }

  private static boolean isText(Object value) {
    return value instanceof CharSequence
        || value instanceof Number
        || value instanceof Boolean
        || value instanceof AtomicBoolean;
  }

  private static boolean isLinked(Object value) {
    return value instanceof LinkedHashSet<?> || value instanceof LinkedHashMap<?, ?>;
  }

  private static Object content(Object value) {
    if (value instanceof Optional<?> optional) {
      return content(optional.orElse(null));
    }
    Object content = value instanceof AtomicReference<?> reference ? reference.get() : value;
    // The lazy getter of Lombok stores the reference in itself for null.
    return content == value && value instanceof AtomicReference<?> ? null : content;
  }

  /** The elements or the entries of a container; null for any other value. */
  static Collection<?> partsOf(Object value) {
    if (value instanceof Collection<?> elements) {
      return elements;
    } else if (value instanceof Map<?, ?> map) {
      return map.entrySet();
    } else if (value instanceof MultiMap headers) {
      return List.copyOf(headers.entries());
    }
    return value instanceof Object[] array ? Arrays.asList(array) : null;
  }
}
