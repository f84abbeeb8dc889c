package dev.vertxmesh.platform;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;

/**
 * Looks up members that the compiler cannot reach, or throws a LinkageError that names the missing
 * one. Keep each in a constant, so that {@link Linkage} finds the error. Where versions differ, a
 * name lists its alternatives, as in "processor|handler".
 */
final class PrivateMembers {

  private static final String OR = "\\|";

  private PrivateMembers() {}

  /** Returns a handle of a field. It cannot write a final one. */
  static VarHandle field(Class<?> owner, String names) {
    for (String name : names.split(OR, -1)) {
      try {
        return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
            .unreflectVarHandle(owner.getDeclaredField(name));
      } catch (NoSuchFieldException other) {
        // This version has one of the other names.
      } catch (IllegalAccessException closed) {
        throw new LinkageError(owner.getName() + "." + name, closed);
      }
    }
    throw new LinkageError(owner.getName() + "." + names);
  }

  static VarHandle field(String owners, String names) {
    return field(type(owners), names);
  }

  /** Returns a final field that can be set, if the JDK allows that without a warning. */
  static Field finalField(Class<?> owner, String name) {
    if (!Platform.mayWriteFinalFields()) {
      throw new LinkageError("final fields: start the JVM with --enable-final-field-mutation");
    }
    try {
      return open(owner.getDeclaredField(name));
    } catch (NoSuchFieldException missing) {
      throw new LinkageError(owner.getName() + "." + name, missing);
    }
  }

  static Method method(Class<?> owner, String names, int parameters) {
    for (String name : names.split(OR, -1)) {
      for (Method method : owner.getDeclaredMethods()) {
        if (method.getName().equals(name) && method.getParameterCount() == parameters) {
          return open(method);
        }
      }
    }
    throw new LinkageError(owner.getName() + "." + names);
  }

  static Method method(String owners, String names, int parameters) {
    return method(type(owners), names, parameters);
  }

  /** Returns the constructor whose parameters begin with the given ones. */
  static Constructor<?> constructor(String owner, Class<?>... first) {
    for (Constructor<?> constructor : type(owner).getDeclaredConstructors()) {
      Class<?>[] all = constructor.getParameterTypes();
      if (Arrays.equals(Arrays.copyOf(all, first.length), first)) {
        return open(constructor);
      }
    }
    throw new LinkageError(owner + ".<init>");
  }

  private static Class<?> type(String names) {
    for (String name : names.split(OR, -1)) {
      try {
        return Class.forName(name, false, PrivateMembers.class.getClassLoader());
      } catch (ClassNotFoundException other) {
        // This version has one of the other names.
      }
    }
    throw new LinkageError(names);
  }

  private static <M extends AccessibleObject> M open(M member) {
    if (!member.trySetAccessible()) {
      throw new LinkageError(member.toString());
    }
    return member;
  }

  /** The class that declares a field. */
  static Class<?> ownerOf(VarHandle field) {
    return field.coordinateTypes().get(0);
  }

  static Object create(Constructor<?> constructor, Object... arguments) {
    try {
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("cannot call " + constructor, failure);
    }
  }

  /** Returns null if the module of the field is closed. */
  static Object read(Field field, Object owner) {
    try {
      return field.trySetAccessible() ? field.get(owner) : null;
    } catch (IllegalAccessException denied) {
      throw new LinkageError(field.toString(), denied);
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
