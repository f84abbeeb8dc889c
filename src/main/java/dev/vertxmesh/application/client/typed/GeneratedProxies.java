package dev.vertxmesh.application.client.typed;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Optional;

/** Recognizes the subclasses that frameworks generate, whose own fields are empty. */
final class GeneratedProxies {

  /**
   * @param initializer gives what a lazy proxy of Hibernate has loaded
   */
  private record Kind(boolean isGenerated, Optional<Method> initializer) {}

  /** The property that a proxy of Hibernate adds to those of its entity. */
  static final String INITIALIZER = "hibernateLazyInitializer";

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

  /** The entity that a proxy of Hibernate has loaded, or else the value itself. */
  static Object unwrap(Object value) {
    boolean isLoaded =
        KINDS.get(value.getClass()).initializer().isPresent()
            && !(Boolean) askInitializer(value, "isUninitialized");
    return isLoaded ? askInitializer(value, "getImplementation") : value;
  }

  private static Object askInitializer(Object proxy, String method) {
    Method getter = KINDS.get(proxy.getClass()).initializer().orElseThrow();
    return ValueClasses.call(
        () -> getter.getReturnType().getMethod(method).invoke(getter.invoke(proxy)));
  }

  static boolean isOfHibernate(Object collection) {
    return collection.getClass().getName().startsWith("org.hibernate.");
  }

  /** Loads a lazy entity or collection; false if its session has closed without doing so. */
  static boolean load(Object value) {
    try {
      if (KINDS.get(value.getClass()).initializer().isPresent()) {
        return askInitializer(value, "getImplementation") != null;
      }
      Collection<?> parts = isOfHibernate(value) ? Likeness.partsOf(value) : null;
      return parts == null || parts.iterator() != null;
    } catch (RuntimeException failure) {
      Throwable cause = failure.getCause() == null ? failure : failure.getCause();
      if (!cause.getClass().getName().equals("org.hibernate.LazyInitializationException")) {
        throw failure;
      }
      return false;
    }
  }
}
