package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The constructor by which Jackson creates a class that has none without parameters. It decides no
 * state: {@link StateReaders} sets the fields afterwards, and {@link JsonCallers} refuses what a
 * parameter of another name would convert.
 *
 * @param fields the field whose value each parameter gets
 */
record PrimaryConstructor(Constructor<?> constructor, List<Field> fields) {

  /** The annotations by which Jackson finds a constructor. The last is in an optional module. */
  private static final Set<String> CREATORS =
      Set.of("JsonCreator", "JsonValue", "ConstructorProperties");

  /**
   * That of a data class of Kotlin, or the longest suitable constructor of a class that Jackson
   * could not create otherwise.
   */
  static Optional<PrimaryConstructor> of(Class<?> type) {
    boolean isKotlin = KotlinClasses.isKotlin(type);
    long components = isKotlin ? KotlinClasses.countComponents(type) : 0;
    if (components == 0 && !needsOne(type)) {
      return Optional.empty();
    }
    List<Field> fields = ValueClasses.fields(type);
    return Arrays.stream(type.getDeclaredConstructors())
        .filter(constructor -> !constructor.isSynthetic() && constructor.getParameterCount() > 0)
        .filter(constructor -> components == 0 || constructor.getParameterCount() == components)
        .map(
            constructor ->
                new PrimaryConstructor(
                    constructor,
                    isKotlin ? matchInOrder(constructor, fields) : match(constructor, fields)))
        .filter(PrimaryConstructor::isComplete)
        .max(Comparator.comparingInt(primary -> primary.fields().size()));
  }

  List<String> names() {
    return fields.stream().map(Field::getName).toList();
  }

  boolean hasParameter(String name) {
    return Arrays.stream(constructor.getParameters()).anyMatch(one -> one.getName().equals(name));
  }

  private boolean isComplete() {
    return Arrays.equals(
        constructor.getParameterTypes(), fields.stream().distinct().map(Field::getType).toArray());
  }

  private static boolean needsOne(Class<?> type) {
    return !(ValueClasses.isOfJdk(type)
        || type.isRecord()
        || Modifier.isAbstract(type.getModifiers())
        || Stream.of(Enum.class, Collection.class, Map.class)
            .anyMatch(special -> special.isAssignableFrom(type))
        || Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(constructor -> constructor.getParameterCount() == 0)
        || hasAnnotatedCreator(type));
  }

  private static boolean hasAnnotatedCreator(Class<?> type) {
    return ValueClasses.annotations(type).map(Class::getSimpleName).anyMatch(CREATORS::contains)
        || type.isAnnotationPresent(JsonDeserialize.class)
        || type.isAnnotationPresent(JsonSerialize.class)
        || Arrays.stream(type.getDeclaredConstructors())
            .flatMap(constructor -> Arrays.stream(constructor.getParameters()))
            .anyMatch(parameter -> parameter.isAnnotationPresent(JsonProperty.class));
  }

  /** Kotlin declares the properties of the primary constructor first, and in its order. */
  private static List<Field> matchInOrder(Constructor<?> constructor, List<Field> fields) {
    return fields.stream().limit(constructor.getParameterCount()).toList();
  }

  private static List<Field> match(Constructor<?> constructor, List<Field> fields) {
    return Arrays.stream(constructor.getParameters())
        .flatMap(parameter -> fieldOf(parameter, fields).stream())
        .toList();
  }

  /** The field of that name, or else the only one of that type. */
  private static Optional<Field> fieldOf(Parameter parameter, List<Field> fields) {
    List<Field> typed =
        fields.stream().filter(one -> one.getType() == parameter.getType()).toList();
    List<Field> sent =
        typed.stream().filter(one -> !Modifier.isTransient(one.getModifiers())).toList();
    Optional<Field> named =
        typed.stream().filter(field -> field.getName().equals(parameter.getName())).findFirst();
    List<Field> candidates = sent.isEmpty() ? typed : sent;
    return named.isPresent() || sent.size() > 1 ? named : candidates.stream().findFirst();
  }
}
