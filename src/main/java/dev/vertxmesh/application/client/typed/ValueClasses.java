package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.ResolvedRecursiveType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import dev.vertxmesh.platform.ApplicationTypes;
import java.io.Serializable;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/** Reflection on the classes whose values travel in typed calls. */
final class ValueClasses {

  /** The beginning of a package, such as {@code com.example} or {@code shop}. */
  private static final ClassValue<String> PROJECTS =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return type.getPackageName().replaceFirst("^((?:\\w{2,3}\\.)?\\w*).*", "$1");
        }
      };

  private ValueClasses() {}

  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader == ClassLoader.getPlatformClassLoader();
  }

  /** The instance fields that a class declares or inherits, except from classes of the JDK. */
  static List<Field> allFields(Class<?> type) {
    return hierarchy(type)
        .takeWhile(owner -> !isOfJdk(owner))
        .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
        .filter(field -> !Modifier.isStatic(field.getModifiers()))
        .toList();
  }

  /** Those of {@link #allFields} that its source declares. */
  static List<Field> fields(Class<?> type) {
    return allFields(type).stream().filter(field -> !field.isSynthetic()).toList();
  }

  static Stream<Class<?>> hierarchy(Class<?> type) {
    return Stream.iterate(type, Objects::nonNull, Class::getSuperclass);
  }

  static Class<?> jdkSuperclass(Class<?> type) {
    return hierarchy(type).filter(ValueClasses::isOfJdk).findFirst().orElse(Object.class);
  }

  /** Whether a subclass has another field of the same name. */
  static boolean isShadowed(Class<?> type, Field field) {
    return fields(type).stream()
        .takeWhile(one -> !one.equals(field))
        .anyMatch(one -> one.getName().equals(field.getName()));
  }

  static boolean overrides(Method method, Class<?> parent) {
    return !Modifier.isStatic(method.getModifiers())
        && Stream.concat(
                Arrays.stream(parent.getMethods()),
                hierarchy(parent).flatMap(owner -> Arrays.stream(owner.getDeclaredMethods())))
            .anyMatch(
                one ->
                    one.getName().equals(method.getName())
                        && Arrays.equals(one.getParameterTypes(), method.getParameterTypes()));
  }

  /** Whether both packages begin with the same domain. A fat jar does not tell libraries apart. */
  static boolean isOfSameProject(Class<?> one, Class<?> other) {
    return !isOfJdk(one) && PROJECTS.get(one).equals(PROJECTS.get(other));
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

  /** The type of the values inside containers and optionals, or else the type itself. */
  static JavaType leaf(JavaType type) {
    JavaType content = type.getContentType();
    return content == null || content instanceof ResolvedRecursiveType ? type : leaf(content);
  }

  /** Whether the values of a type arrive as plain JSON. */
  static boolean isUntyped(JavaType type) {
    Class<?> leaf = leaf(type).getRawClass();
    return leaf == Object.class || leaf == Serializable.class;
  }

  static boolean isRelated(Class<?> one, Class<?> other) {
    Class<?> first = one.isPrimitive() ? ClassUtil.wrapperType(one) : one;
    Class<?> second = other.isPrimitive() ? ClassUtil.wrapperType(other) : other;
    return first.isAssignableFrom(second) || second.isAssignableFrom(first);
  }

  static boolean isLock(Class<?> type) {
    return type.getPackageName().equals(Lock.class.getPackageName());
  }

  /** Whether a field is transient, a lock, generated, or the cache of Kotlin's {@code by lazy}. */
  static boolean isTransient(Field field) {
    return Modifier.isTransient(field.getModifiers())
        || isLock(field.getType())
        || field.getName().startsWith("$")
        || field.getType().getName().equals("kotlin.Lazy");
  }

  /** Whether the text of a key can rebuild it. The generated one of a record is final. */
  static boolean hasOwnText(Class<?> type) {
    return isOfJdk(type)
        || hasJacksonAnnotations(type)
        || method(type, "toString")
            .filter(method -> method.getDeclaringClass() != Object.class)
            .filter(method -> !(type.isRecord() && Modifier.isFinal(method.getModifiers())))
            .isPresent();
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
    return elements(type)
        .flatMap(element -> Arrays.stream(element.getAnnotations()))
        .map(Annotation::annotationType);
  }

  private static Stream<AnnotatedElement> elements(Class<?> type) {
    return Stream.concat(Stream.of(type), ClassUtil.findRawSuperTypes(type, null, false).stream())
        .filter(owner -> !isOfJdk(owner))
        .flatMap(ValueClasses::ownElements);
  }

  private static Stream<AnnotatedElement> ownElements(Class<?> type) {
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
