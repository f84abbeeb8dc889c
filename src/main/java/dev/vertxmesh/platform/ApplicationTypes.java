package dev.vertxmesh.platform;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Executable;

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

  private static boolean isVisible(Class<?> type, Module... callers) {
    for (Module caller : callers) {
      if (!type.getModule().isExported(type.getPackageName(), caller)) {
        return false;
      }
    }
    return true;
  }
}
