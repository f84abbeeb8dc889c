package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.databind.util.ClassUtil;
import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Reflection on the classes whose values travel in typed calls. */
final class ValueClasses {

  private ValueClasses() {}

  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader == ClassLoader.getPlatformClassLoader();
  }

  /** The instance fields that a class declares or inherits, except from classes of the JDK. */
  static List<Field> fields(Class<?> type) {
    return Stream.<Class<?>>iterate(
            type, owner -> owner != null && !isOfJdk(owner), Class::getSuperclass)
        .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
        .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
        .toList();
  }

  /** The accessible constructor with these parameters. */
  static Optional<Constructor<?>> constructor(Class<?> type, Class<?>... parameters) {
    return Arrays.stream(type.getDeclaredConstructors())
        .filter(constructor -> Arrays.equals(constructor.getParameterTypes(), parameters))
        .filter(ApplicationTypes::tryOpen)
        .findFirst();
  }

  /** The accessible method with this name and these parameters, which may be inherited. */
  static Optional<Method> method(Class<?> type, String name, Class<?>... parameters) {
    return Stream.concat(Arrays.stream(type.getDeclaredMethods()), Arrays.stream(type.getMethods()))
        .filter(method -> method.getName().equals(name) && !method.isBridge())
        .filter(method -> Arrays.equals(method.getParameterTypes(), parameters))
        .filter(ApplicationTypes::tryOpen)
        .findFirst();
  }

  /** The class whose {@code equals} the instances of {@code type} use. */
  static Class<?> ownerOfEquals(Class<?> type) {
    return type.isInterface()
        ? Object.class
        : call(() -> type.getMethod("equals", Object.class)).getDeclaringClass();
  }

  static boolean hasJacksonAnnotations(Class<?> type) {
    return annotations(type)
        .anyMatch(
            annotation ->
                annotation.isAnnotationPresent(JacksonAnnotation.class)
                    || annotation.isAnnotationPresent(JacksonAnnotationsInside.class));
  }

  /** The types of the annotations on a class, on its supertypes, and on the members of both. */
  static Stream<Class<?>> annotations(Class<?> type) {
    return Stream.concat(Stream.of(type), ClassUtil.findRawSuperTypes(type, null, false).stream())
        .filter(owner -> !isOfJdk(owner))
        .flatMap(ValueClasses::elements)
        .flatMap(element -> Arrays.stream(element.getAnnotations()))
        .map(Annotation::annotationType);
  }

  private static Stream<AnnotatedElement> elements(Class<?> type) {
    Constructor<?>[] constructors = type.getDeclaredConstructors();
    return Stream.<Stream<? extends AnnotatedElement>>of(
            Stream.of(type),
            Arrays.stream(type.getDeclaredFields()),
            Arrays.stream(type.getDeclaredMethods()),
            Arrays.stream(constructors),
            Arrays.stream(constructors).flatMap(one -> Arrays.stream(one.getParameters())))
        .flatMap(elements -> elements);
  }

  /**
   * Makes a reflective call.
   *
   * @throws IllegalArgumentException if it fails, with the application's exception as the cause
   */
  static <T> T call(Callable<T> reflective) {
    try {
      return reflective.call();
    } catch (InvocationTargetException thrown) {
      throw new IllegalArgumentException(thrown.getCause().toString(), thrown.getCause());
    } catch (Exception refused) {
      throw new IllegalArgumentException(refused.toString(), refused);
    }
  }
}
