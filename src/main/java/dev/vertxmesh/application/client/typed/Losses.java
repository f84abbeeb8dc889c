package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import dev.vertxmesh.platform.ApplicationTypes;
import java.io.IOException;
import java.io.Serializable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.datatype.XMLGregorianCalendar;
import org.w3c.dom.Node;

/**
 * Refuses a value that has more than its declared type can carry: a subclass, an order, or the
 * fields of a collection. The checks throw an IllegalArgumentException with the remedy.
 *
 * @param copier gives what the receiver would get for a value of a type
 */
record Losses(Layouts layouts, BiFunction<JavaType, Object, Object> copier) {

  /** The check of a type that cannot lose anything in these ways. */
  static final Consumer<Object> NONE = value -> {};

  private static final Method COMPARE =
      ValueClasses.method(Comparator.class, "compare", Object.class, Object.class).orElseThrow();

  /** The classes of the JDK that need no trial, beside those of text, numbers and time. */
  private static final Set<Class<?>> LISTED =
      Set.of(
          Object.class,
          Serializable.class,
          Void.class,
          Boolean.class,
          Character.class,
          AtomicBoolean.class,
          OptionalInt.class,
          OptionalLong.class,
          OptionalDouble.class,
          UUID.class,
          Date.class,
          Timestamp.class,
          URI.class,
          URL.class,
          ByteBuffer.class,
          StackTraceElement.class);

  /** The check of the values of a type, which ends at the properties of beans. */
  Consumer<Object> checkOf(JavaType type) {
    return isSorted(type)
        ? both(Losses::requireNaturalOrder, checkWithoutOrder(type))
        : checkWithoutOrder(type);
  }

  Consumer<Object> checkWithoutOrder(JavaType type) {
    JavaType content =
        type.hasRawClass(Iterable.class)
                || (type.isTypeOrSubTypeOf(Map.Entry.class)
                    && ValueClasses.isOfJdk(type.getRawClass()))
            ? type.containedTypeOrUnknown(Math.max(0, type.containedTypeCount() - 1))
            : type.getContentType();
    if (type instanceof ResolvedRecursiveType || type.isEnumType()) {
      return NONE;
    } else if (content == null) {
      return ValueClasses.isOfJdk(type.getRawClass())
          ? copyCheck(type)
          : both(subclassCheck(type), type.isThrowable() ? copyCheck(type) : NONE);
    }
    Consumer<Object> each = checkOf(content);
    Consumer<Object> all =
        each == NONE ? NONE : value -> contentOf(value).filter(one -> one != null).forEach(each);
    return both(
        all, both(type.isMapLikeType() ? keyCheck(type.getKeyType()) : NONE, fieldCheck(type)));
  }

  private static Consumer<Object> both(Consumer<Object> first, Consumer<Object> second) {
    return first == NONE ? second : second == NONE ? first : first.andThen(second);
  }

  static Stream<?> contentOf(Object container) {
    if (container instanceof Optional<?> optional) {
      return optional.stream();
    } else if (container instanceof AtomicReference<?> reference) {
      return Stream.ofNullable(reference.get());
    } else if (container instanceof Map.Entry<?, ?> entry) {
      return Stream.ofNullable(entry.getValue());
    }
    Collection<?> parts =
        container instanceof Map<?, ?> map ? map.values() : Likeness.partsOf(container);
    return parts == null ? Stream.empty() : parts.stream();
  }

  /** The state of the JDK's classes cannot be inspected, so only a copy shows what is lost. */
  private Consumer<Object> copyCheck(JavaType type) {
    if (isListed(type.getRawClass())
        || ValueClasses.hasJacksonAnnotations(type.getRawClass())
        || layouts.losesAllState(type)) {
      return NONE;
    }
    return value -> {
      if (!isIntact(value, copier.apply(type, value))) {
        throw new IllegalArgumentException(
            "this %s would arrive changed: send its text, a type of java.time, or its data in a record"
                .formatted(value.getClass().getTypeName()));
      }
    };
  }

  private static boolean isListed(Class<?> type) {
    return type.isPrimitive()
        || LISTED.contains(type)
        || TypedModule.TIME_TYPES.containsKey(type)
        || (ValueClasses.isOfJdk(type)
            && Stream.of(CharSequence.class, Number.class, Node.class)
                .anyMatch(base -> base.isAssignableFrom(type)));
  }

  /** Patterns and exceptions have no {@code equals}, and that of JAXB's time ignores its zone. */
  private static boolean isIntact(Object value, Object copy) {
    if (copy == null || copy.getClass() != value.getClass()) {
      return false;
    } else if (value instanceof Pattern pattern) {
      return pattern.flags() == ((Pattern) copy).flags();
    } else if (value instanceof Throwable thrown) {
      return !hidesState(thrown) && value.toString().equals(copy.toString());
    }
    return value.equals(copy)
        && (!(value instanceof XMLGregorianCalendar time)
            || time.getTimezone() == ((XMLGregorianCalendar) copy).getTimezone());
  }

  /** Whether it has suppressed others, or has a field of the JDK, as {@code SQLException} has. */
  private static boolean hidesState(Throwable exception) {
    return exception.getSuppressed().length > 0
        || ValueClasses.hierarchy(ValueClasses.jdkSuperclass(exception.getClass()))
            .takeWhile(type -> type != Throwable.class)
            .flatMap(type -> Arrays.stream(type.getDeclaredFields()))
            .anyMatch(field -> !Modifier.isStatic(field.getModifiers()));
  }

  private Consumer<Object> subclassCheck(JavaType type) {
    Class<?> declared = type.getRawClass();
    boolean isSealed = ImplicitAnnotations.isSealed(declared);
    if (type.isFinal() || (type.isAbstract() && !isSealed)) {
      return NONE;
    }
    BeanDescription bean = layouts.describe(type);
    if (ImplicitAnnotations.hasOwnConversion(bean.getClassInfo())
        || bean.getClassAnnotations().has(JsonTypeInfo.class)
        || bean.findJsonValueAccessor() != null) {
      return NONE;
    }
    Set<Class<?>> accepted = ConcurrentHashMap.newKeySet();
    if (isSealed) {
      ImplicitAnnotations.permitted(declared).forEach(accepted::add);
    }
    return value -> {
      Class<?> actual = value.getClass() == declared ? declared : GeneratedProxies.classOf(value);
      if (actual != declared && !accepted.contains(actual)) {
        if (!(value instanceof Enum<?>) && (isSealed || addsTo(type, actual))) {
          throw new IllegalArgumentException(
              "%s is a subclass that cannot travel as %s: declare a sealed type that permits it, or declare the subclass itself"
                  .formatted(actual.getTypeName(), declared.getTypeName()));
        }
        accepted.add(actual);
      }
    };
  }

  /** Whether a subclass has state of its own, or overrides more than {@code toString()}. */
  private boolean addsTo(JavaType declared, Class<?> subclass) {
    JavaType type = layouts.resolve(declared, subclass);
    return ValueClasses.fields(subclass).stream()
            .anyMatch(
                field ->
                    !field.getDeclaringClass().isAssignableFrom(declared.getRawClass())
                        && !layouts.isExcluded(type, field))
        || ValueClasses.hierarchy(subclass)
            .takeWhile(one -> one != declared.getRawClass())
            .flatMap(one -> Arrays.stream(one.getDeclaredMethods()))
            .filter(
                method -> !(method.getName().equals("toString") && method.getParameterCount() == 0))
            .anyMatch(method -> ValueClasses.overrides(method, declared.getRawClass()));
  }

  /** A key travels as its {@code toString()}, from which its own code rebuilds it. */
  private Consumer<Object> keyCheck(JavaType key) {
    Class<?> raw = key.getRawClass();
    if ((raw.isInterface() && ValueClasses.isOfJdk(raw))
        || isListed(raw)
        || raw.isEnum()
        || ValueClasses.hasJacksonAnnotations(raw)
        || !ValueClasses.hasOwnText(raw)) {
      return NONE;
    }
    return map -> {
      DeserializationContext reading = layouts.newReading();
      for (Object one : ((Map<?, ?>) map).keySet()) {
        Object copy = ValueClasses.call(() -> rebuild(reading, key, one));
        if (!Likeness.areAlike(List.of(), one, copy)
            || !String.valueOf(one).equals(String.valueOf(copy))) {
          throw new IllegalArgumentException(
              raw.getTypeName()
                  + " cannot be the key of a map, because its toString() does not rebuild it: use a String");
        }
      }
    };
  }

  private static Object rebuild(DeserializationContext reading, JavaType type, Object key)
      throws IOException {
    KeyDeserializer reader = reading.findKeyDeserializer(type, null);
    return reader == null ? null : reader.deserializeKey(String.valueOf(key), reading);
  }

  /** The fields that a class adds to a list or a map of the JDK have no place in its JSON. */
  private Consumer<Object> fieldCheck(JavaType type) {
    Class<?> raw = type.getRawClass();
    if (type.isArrayType()
        || type.isAbstract()
        || ValueClasses.isOfJdk(raw)
        || ValueClasses.hasJacksonAnnotations(raw)) {
      return NONE;
    }
    Class<?> base = ValueClasses.jdkSuperclass(raw);
    List<AnnotatedField> added =
        layouts.fieldsOf(type).stream()
            .filter(
                field ->
                    !layouts.isExcluded(type, field.getAnnotated())
                        && ApplicationTypes.tryOpen(field.getAnnotated()))
            .toList();
    if (added.isEmpty() || base == Object.class || Modifier.isAbstract(base.getModifiers())) {
      return NONE;
    }
    return value -> {
      Object copy = copier.apply(type, value);
      for (AnnotatedField field : added) {
        if (!Likeness.areAlike(value, field.getValue(value), field.getValue(copy))) {
          throw new IllegalArgumentException(
              "the field %s of %s would stay behind, because only the elements of a collection travel: send both in a record, or make the field transient"
                  .formatted(field.getName(), raw.getTypeName()));
        }
      }
    };
  }

  static boolean isSorted(JavaType type) {
    return Stream.of(
            SortedSet.class, SortedMap.class, PriorityQueue.class, PriorityBlockingQueue.class)
        .anyMatch(type::isTypeOrSubTypeOf);
  }

  /** Null for the natural order, and for what is not sorted. */
  static Comparator<?> comparatorOf(Object value) {
    if (value instanceof SortedSet<?> set) {
      return set.comparator();
    } else if (value instanceof SortedMap<?, ?> map) {
      return map.comparator();
    } else if (value instanceof PriorityQueue<?> queue) {
      return queue.comparator();
    }
    return value instanceof PriorityBlockingQueue<?> queue ? queue.comparator() : null;
  }

  private static void requireNaturalOrder(Object sorted) {
    if (!keepsOrder(sorted, null)) {
      throw new IllegalArgumentException(
          "a comparator cannot travel, so this %s would arrive in another order: declare a List, a Set or a Map, or keep it in a final field that its class fills"
              .formatted(sorted.getClass().getSimpleName()));
    }
  }

  /**
   * Whether a sorted collection keeps its order in {@code receiver}, or by nature if that is null.
   */
  static boolean keepsOrder(Object sorted, Object receiver) {
    Comparator<?> own = comparatorOf(sorted);
    Comparator<?> other = comparatorOf(receiver);
    if (own == other || GeneratedProxies.isOfHibernate(sorted)) {
      return true;
    }
    List<Object> elements =
        new ArrayList<>(sorted instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) sorted);
    try {
      elements.sort((one, next) -> compare(own, one, next));
      for (int index = 0; index < elements.size(); index++) {
        Object before = elements.get(Math.max(0, index - 1));
        if (compare(own, before, elements.get(index))
            != compare(other, before, elements.get(index))) {
          return false;
        }
      }
      return true;
    } catch (IllegalArgumentException incomparable) {
      return false;
    }
  }

  /** The type of the elements is only known at run time. */
  private static int compare(Comparator<?> order, Object one, Object other) {
    Object comparator = order == null ? Comparator.naturalOrder() : order;
    return Integer.signum(
        (Integer) ValueClasses.call(() -> COMPARE.invoke(comparator, one, other)));
  }
}
