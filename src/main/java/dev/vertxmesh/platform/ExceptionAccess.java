package dev.vertxmesh.platform;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Gives the library access to the exceptions that the methods of an application declare. */
public final class ExceptionAccess {

  private ExceptionAccess() {}

  /**
   * Returns a handle that reads a field, and writes it unless it is final.
   *
   * @throws IllegalArgumentException if its module does not allow that
   */
  public static VarHandle open(Field field) {
    Class<?> owner = field.getDeclaringClass();
    ExceptionAccess.class.getModule().addReads(owner.getModule());
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup()).unreflectVarHandle(field);
    } catch (IllegalAccessException closed) {
      throw new IllegalArgumentException(
          "module %s does not open the package %s"
              .formatted(owner.getModule().getName(), owner.getPackageName()),
          closed);
    }
  }

  /** The constructors of a class that the library may call. */
  public static List<Constructor<?>> constructors(Class<?> type) {
    return Arrays.stream(type.getDeclaredConstructors())
        .filter(constructor -> !constructor.isSynthetic() && constructor.trySetAccessible())
        .toList();
  }

  /**
   * A constructor that creates an exception from its finished message, and runs no code of its
   * class.
   */
  public static Optional<Constructor<?>> bareConstructor(Class<?> type) {
    return ApplicationTypes.bareConstructor(type, Throwable.class, String.class);
  }
}
