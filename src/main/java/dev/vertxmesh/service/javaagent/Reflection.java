package dev.vertxmesh.service.javaagent;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Reaches the methods and fields of libraries that the agent is not compiled against. */
public final class Reflection {

  private static final ClassValue<Map<String, Method>> GETTERS =
      new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
          return new ConcurrentHashMap<>();
        }
      };

  private Reflection() {}

  /** Finds a method that {@code type} declares or inherits, or throws a {@link LinkageError}. */
  static Method find(Class<?> type, String name, Class<?>... parameters) {
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
      try {
        Method method =
            owner.isInterface()
                ? owner.getMethod(name, parameters)
                : owner.getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
      } catch (NoSuchMethodException inherited) {
        // A superclass may declare it.
      }
    }
    throw new NoSuchMethodError(type.getName() + "." + name);
  }

  static Object call(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException(method.getName() + ": " + failure.getCause(), failure);
    }
  }

  /** Calls each getter on the result of the one before it. */
  public static Object get(Object target, String... getters) {
    Object value = target;
    for (String getter : getters) {
      Class<?> type = value.getClass();
      value = call(GETTERS.get(type).computeIfAbsent(getter, name -> find(type, name)), value);
    }
    return value;
  }

  /**
   * Returns the value of the first accessible, non-null field of that name in the class hierarchy
   * of {@code owner}, or null.
   */
  public static Object field(Object owner, String name) {
    Class<?> type = owner == null ? null : owner.getClass();
    try {
      for (; type != null; type = type.getSuperclass()) {
        for (Field field : type.getDeclaredFields()) {
          if (field.getName().equals(name)
              && field.trySetAccessible()
              && field.get(owner) != null) {
            return field.get(owner);
          }
        }
      }
    } catch (IllegalAccessException closed) {
      throw new IllegalStateException(closed);
    }
    return null;
  }
}
