package dev.vertxmesh.application.client.typed;

import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Optional;

/** Recognizes the forms of Kotlin by their bytecode, so that kotlin-reflect is not needed. */
final class KotlinClasses {

  private KotlinClasses() {}

  /** The boxed form of a {@code value class}, which wraps one value of {@code content}. */
  record ValueClass(Field content, Method unbox, Method validate, Method box) {

    Object unwrap(Object boxed) {
      return ValueClasses.call(() -> unbox.invoke(boxed));
    }

    Object wrap(Object value) {
      return ValueClasses.call(() -> box.invoke(null, validate.invoke(null, value)));
    }
  }

  static boolean isKotlin(Class<?> type) {
    return Arrays.stream(type.getAnnotations())
        .anyMatch(annotation -> annotation.annotationType().getName().equals("kotlin.Metadata"));
  }

  /** The number of properties in the primary constructor of a data class; 0 for other classes. */
  static long countComponents(Class<?> type) {
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> sourceName(method.getName()).matches("component\\d+"))
        .filter(method -> !method.isBridge())
        .count();
  }

  /**
   * The name of a method in the source. The compiler appends a hash if the signature has a value
   * class, and the name of the module if the method is internal.
   */
  static String sourceName(String method) {
    return method.replaceFirst("[-$].*", "");
  }

  /** The only instance of an {@code object}, such as {@code Unit}. */
  static Optional<Object> instance(Class<?> type) {
    return Arrays.stream(type.getDeclaredFields())
        .filter(field -> field.getName().equals("INSTANCE") && field.getType() == type)
        .filter(field -> Modifier.isStatic(field.getModifiers()) && !type.isEnum())
        .filter(field -> isKotlin(type) && ApplicationTypes.tryOpen(field))
        .findFirst()
        .map(field -> ValueClasses.call(() -> field.get(null)));
  }

  /** A value class with annotations of Jackson is left to those. */
  static Optional<ValueClass> valueClass(Class<?> type) {
    return ValueClasses.method(type, "unbox-impl")
        .filter(unbox -> !ValueClasses.hasJacksonAnnotations(unbox.getDeclaringClass()))
        .map(
            unbox ->
                new ValueClass(
                    ValueClasses.fields(type).get(0),
                    unbox,
                    generated(type, "constructor-impl", unbox),
                    generated(type, "box-impl", unbox)));
  }

  private static Method generated(Class<?> type, String name, Method unbox) {
    return ValueClasses.method(type, name, unbox.getReturnType())
        .orElseThrow(() -> new IllegalArgumentException(type + " has no accessible " + name));
  }
}
