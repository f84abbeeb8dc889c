package dev.vertxmesh.platform;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Method;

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

  static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException denied) {
      throw new LinkageError(field.toString(), denied);
    }
  }
}
