package dev.vertxmesh.application.client.typed;

import java.io.Serializable;
import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.sql.Timestamp;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Currency;
import java.util.Date;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.w3c.dom.Node;

/** The classes of the JDK that always travel, and the test for the values of all others. */
final class JdkValues {

  private static final Set<Class<?>> LISTED =
      Set.of(
          Object.class,
          Serializable.class,
          Number.class,
          BigInteger.class,
          BigDecimal.class,
          AtomicBoolean.class,
          AtomicInteger.class,
          AtomicLong.class,
          OptionalInt.class,
          OptionalLong.class,
          OptionalDouble.class,
          UUID.class,
          Date.class,
          Timestamp.class,
          URI.class,
          URL.class,
          Currency.class,
          Charset.class,
          ByteBuffer.class,
          StackTraceElement.class);

  private JdkValues() {}

  static boolean isListed(Class<?> type) {
    return LISTED.contains(type)
        || MethodType.methodType(type).unwrap().returnType().isPrimitive()
        || CharSequence.class.isAssignableFrom(type)
        || Node.class.isAssignableFrom(type)
        || TypedModule.TIME_TYPES.containsKey(type);
  }

  /** An {@code equals} may ignore what the text shows, such as the zone of a time. */
  static boolean isIntact(Object value, Object copy) {
    if (copy == null || copy.getClass() != value.getClass()) {
      return false;
    } else if (value instanceof Pattern pattern) {
      return pattern.flags() == ((Pattern) copy).flags();
    } else if (value instanceof Calendar) {
      // Its text shows its caches.
      return value.equals(copy);
    }
    return (value instanceof Throwable thrown ? !hidesState(thrown) : value.equals(copy))
        && value.toString().equals(copy.toString());
  }

  /**
   * Whether an exception has suppressed others, or has a field of the JDK, as {@code SQLException}
   * has for its code.
   */
  private static boolean hidesState(Throwable exception) {
    return exception.getSuppressed().length > 0
        || ValueClasses.hierarchy(ValueClasses.jdkSuperclass(exception.getClass()))
            .takeWhile(type -> type != Throwable.class)
            .flatMap(type -> Arrays.stream(type.getDeclaredFields()))
            .anyMatch(field -> !Modifier.isStatic(field.getModifiers()));
  }
}
