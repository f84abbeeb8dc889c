package dev.vertxmesh.protocol.typed;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Optional;

/** Recognizes the subclasses that frameworks generate, whose own fields are empty. */
final class GeneratedProxies {

  /**
   * @param initializer gives what a lazy proxy of Hibernate has loaded
   */
  private record Kind(boolean isGenerated, Optional<Method> initializer) {}

  private static final ClassValue<Kind> KINDS =
      new ClassValue<>() {
        @Override
        protected Kind computeValue(Class<?> type) {
          // A compiler puts a '$' only into the name of a nested class.
          boolean isGenerated =
              type.getSuperclass() != null
                  && !ValueClasses.isOfJdk(type.getSuperclass())
                  && (type.isSynthetic()
                      || (type.getName().contains("$") && type.getEnclosingClass() == null));
          return new Kind(
              isGenerated,
              isGenerated
                  ? ValueClasses.method(type, "getHibernateLazyInitializer")
                  : Optional.empty());
        }
      };

  private GeneratedProxies() {}

  static boolean isGenerated(Class<?> type) {
    return KINDS.get(type).isGenerated();
  }

  /** The class that a value stands for. */
  static Class<?> classOf(Object value) {
    Class<?> type = unwrap(value).getClass();
    while (isGenerated(type)) {
      type = type.getSuperclass();
    }
    return type;
  }

  /**
   * The entity behind a proxy of Hibernate, or else the value itself.
   *
   * @throws IllegalArgumentException if it can no longer be loaded
   */
  static Object unwrap(Object value) {
    Optional<Method> getter = KINDS.get(value.getClass()).initializer();
    if (getter.isEmpty()) {
      return value;
    }
    Method method = getter.get();
    return ValueClasses.call(
        () -> method.getReturnType().getMethod("getImplementation").invoke(method.invoke(value)));
  }

  static boolean isOfHibernate(Object collection) {
    return collection.getClass().getName().startsWith("org.hibernate.");
  }

  /** Whether it is a lazy entity or collection that its closed session has never loaded. */
  static boolean isUnloaded(Object value) {
    try {
      Collection<?> parts = isOfHibernate(value) ? Likeness.partsOf(value) : null;
      // Both calls load it, or throw.
      return (parts == null ? unwrap(value) : parts.iterator()) == null;
    } catch (RuntimeException failure) {
      Throwable cause = failure.getCause() == null ? failure : failure.getCause();
      if (!cause.getClass().getName().equals("org.hibernate.LazyInitializationException")) {
        throw failure;
      }
      return true;
    }
  }
}
