package dev.vertxmesh.protocol.typed;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the type variables for which the receiver of a value expects a class that we do not know.
 */
final class TypeVariables {

  private TypeVariables() {}

  /**
   * The first such variable of a method of {@code type}. A variable of the method itself counts
   * only in the result and without a bound, because the method accepts any value for it.
   */
  static Optional<TypeVariable<?>> findUnknown(Class<?> type, Method method) {
    return Stream.concat(
            variablesIn(method.getGenericReturnType())
                .filter(
                    variable -> isOfInterface(variable) || variable.getBounds()[0] == Object.class),
            Arrays.stream(method.getGenericParameterTypes())
                .flatMap(TypeVariables::variablesIn)
                .filter(TypeVariables::isOfInterface))
        .filter(variable -> !isBound(variable, type))
        .findFirst();
  }

  private static boolean isOfInterface(TypeVariable<?> variable) {
    return variable.getGenericDeclaration() instanceof Class<?>;
  }

  private static Stream<TypeVariable<?>> variablesIn(Type type) {
    if (type instanceof ParameterizedType generic) {
      return Arrays.stream(generic.getActualTypeArguments()).flatMap(TypeVariables::variablesIn);
    } else if (type instanceof WildcardType wildcard) {
      return variablesIn(wildcard.getUpperBounds()[0]);
    } else if (type instanceof GenericArrayType array) {
      return variablesIn(array.getGenericComponentType());
    }
    return type instanceof TypeVariable<?> variable ? Stream.of(variable) : Stream.empty();
  }

  /** Whether {@code type} gives a concrete type to a variable of an interface that it extends. */
  private static boolean isBound(TypeVariable<?> variable, Class<?> type) {
    return supertypes(type)
        .anyMatch(
            parent ->
                parent instanceof ParameterizedType generic
                    && generic.getRawType() == variable.getGenericDeclaration()
                    && variablesIn(argumentFor(variable, generic))
                        .allMatch(next -> isBound(next, type)));
  }

  private static Stream<Type> supertypes(Class<?> type) {
    return Stream.concat(
        Arrays.stream(type.getGenericInterfaces()),
        Arrays.stream(type.getInterfaces()).flatMap(TypeVariables::supertypes));
  }

  private static Type argumentFor(TypeVariable<?> variable, ParameterizedType generic) {
    int index = List.of(variable.getGenericDeclaration().getTypeParameters()).indexOf(variable);
    return generic.getActualTypeArguments()[index];
  }
}
