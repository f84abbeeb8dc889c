package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonProperty;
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
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import java.util.regex.Pattern;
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

  /**
   * Whether a field must never travel: by an annotation on it or on one of its methods, or because
   * it is transient, a lock, generated, or the cache of Kotlin's {@code by lazy}.
   */
  static boolean isExcluded(Class<?> type, Field field) {
    Pattern names = Pattern.compile("(?i)(get|is|set)?" + Pattern.quote(field.getName()));
    return Modifier.isTransient(field.getModifiers())
        || isLock(field.getType())
        || field.getName().startsWith("$")
        || field.getType().getName().equals("kotlin.Lazy")
        || field.getType().isAnnotationPresent(JsonIgnoreType.class)
        || elements(type)
            .filter(
                one -> one instanceof Member member && names.matcher(member.getName()).matches())
            .flatMap(member -> Arrays.stream(member.getAnnotations()))
            .anyMatch(ValueClasses::excludes);
  }

  private static boolean excludes(Annotation one) {
    Class<?> type = one.annotationType();
    return (one instanceof JsonIgnore ignore && ignore.value())
        || (one instanceof JsonProperty own && own.access() == JsonProperty.Access.WRITE_ONLY)
        || one instanceof JsonBackReference
        || one instanceof JacksonInject
        || type.getName().equals("java.beans.Transient")
        || (type.isAnnotationPresent(JacksonAnnotationsInside.class)
            && type.isAnnotationPresent(JsonIgnore.class));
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
