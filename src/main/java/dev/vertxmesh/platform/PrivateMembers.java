package dev.vertxmesh.platform;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;

/** Reflective access to members that the compiler cannot reach. Keep each in a constant. */
final class PrivateMembers {

  private PrivateMembers() {}

  /** Returns an accessible field, or throws a LinkageError that names it. */
  static Field field(Class<?> owner, String name) {
    try {
      Field field = owner.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException missing) {
      throw new LinkageError(owner.getName() + "." + name, missing);
    }
  }

  /** As {@link #field}, for a field with a generic type, or one that is written. */
  static VarHandle handle(Class<?> owner, String name) {
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .unreflectVarHandle(field(owner, name));
    } catch (IllegalAccessException denied) {
      throw new LinkageError(owner.getName() + "." + name, denied);
    }
  }

  /** Returns an accessible method, or throws a LinkageError that names it. */
  static Method method(Class<?> owner, String name, Class<?>... parameters) {
    try {
      Method method = owner.getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return method;
    } catch (NoSuchMethodException missing) {
      throw new LinkageError(missing.getMessage(), missing);
    }
  }

  /** Returns an accessible constructor, or throws a LinkageError that names it. */
  static Constructor<?> constructor(String owner, Class<?>... parameters) {
    try {
      Constructor<?> constructor = Class.forName(owner).getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
      return constructor;
    } catch (ClassNotFoundException | NoSuchMethodException missing) {
      throw new LinkageError(missing.getMessage(), missing);
    }
  }

  static Object create(Constructor<?> constructor, Object... arguments) {
    try {
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("cannot call " + constructor, failure);
    }
  }

  static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException denied) {
      throw new LinkageError(field.toString(), denied);
    }
  }

  /** Sets a field, even a final one. */
  static void write(Field field, Object owner, Object value) {
    try {
      field.set(owner, value);
    } catch (IllegalAccessException denied) {
      throw new LinkageError(field.toString(), denied);
    }
  }

  /** Returns a public method that only some versions have. */
  static Optional<Method> optionalMethod(Class<?> owner, String name) {
    return Arrays.stream(owner.getMethods())
        .filter(method -> method.getName().equals(name))
        .findAny();
  }

  /** Returns a class, or throws a LinkageError that names it. */
  static Class<?> type(String name) {
    return type(name, name);
  }

  /** Returns the first class that exists, or throws a LinkageError that names the first. */
  static Class<?> type(String name, String inOlderVersions) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException missing) {
      try {
        return Class.forName(inOlderVersions);
      } catch (ClassNotFoundException alsoMissing) {
        throw new LinkageError(name, alsoMissing);
      }
    }
  }

  /** Calls a method that declares no exception. */
  static Object call(Method method, Object owner, Object... arguments) {
    try {
      return method.invoke(owner, arguments);
    } catch (ReflectiveOperationException failure) {
      throw failure.getCause() instanceof RuntimeException thrown
          ? thrown
          : new IllegalStateException("cannot call " + method, failure);
    }
  }
}
