package dev.vertxmesh.platform;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.util.Optional;

/** Gives the library access to types that the application has passed to it. */
public final class ApplicationTypes {

  private ApplicationTypes() {}

  /**
   * Makes a method or a constructor callable.
   *
   * @param callers the modules that will call it
   * @throws IllegalArgumentException if its module does not allow that, with the remedy
   */
  public static void open(Executable member, Module... callers) {
    Class<?> type = member.getDeclaringClass();
    if (!member.trySetAccessible() || !isVisible(type, callers)) {
      throw new IllegalArgumentException(
          ("%1$s is not accessible: add \"opens %2$s;\" to module %3$s, or make the type public and"
                  + " add \"exports %2$s;\"")
              .formatted(type.getName(), type.getPackageName(), type.getModule().getName()));
    }
  }

  /** Makes a member accessible if its module allows that, and returns whether it does. */
  public static boolean tryOpen(AccessibleObject member) {
    return member.trySetAccessible();
  }

  /**
   * A constructor of {@code type} that runs only one of its superclass {@code base}. The JDK offers
   * it to serialization libraries. It is empty in a JVM without the module {@code jdk.unsupported}.
   */
  public static Optional<Constructor<?>> bareConstructor(
      Class<?> type, Class<?> base, Class<?>... parameters) {
    try {
      Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
      return Optional.of(
          (Constructor<?>)
              factory
                  .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                  .invoke(
                      factory.getMethod("getReflectionFactory").invoke(null),
                      type,
                      base.getConstructor(parameters)));
    } catch (ReflectiveOperationException absent) {
      return Optional.empty();
    }
  }

  private static boolean isVisible(Class<?> type, Module... callers) {
    for (Module caller : callers) {
      if (!type.getModule().isExported(type.getPackageName(), caller)) {
        return false;
      }
    }
    return true;
  }
}
