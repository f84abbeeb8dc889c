package dev.vertxmesh.application.client.typed;

import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds the arguments from which a record is rebuilt. Only its constructor can set its fields, and
 * that may change what it is given.
 *
 * @param fields empty if its module hides them
 */
record RecordState(Constructor<?> canonical, List<Method> accessors, List<Field> fields) {

  /** Empty if the library may not call its constructor or its accessors. */
  static Optional<RecordState> of(Class<?> type) {
    List<Method> accessors =
        Arrays.stream(type.getRecordComponents()).map(RecordComponent::getAccessor).toList();
    List<Field> fields =
        accessors.stream()
            .map(one -> ValueClasses.call(() -> type.getDeclaredField(one.getName())))
            .filter(ApplicationTypes::tryOpen)
            .toList();
    return ValueClasses.constructor(
            type, accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new))
        .filter(canonical -> accessors.stream().allMatch(ApplicationTypes::tryOpen))
        .map(canonical -> new RecordState(canonical, accessors, fields));
  }

  /**
   * The values of its fields, or those of its accessors if they undo what the constructor does.
   *
   * @throws IllegalArgumentException if neither gives the same record
   */
  Object[] arguments(Object record) {
    try {
      Object[] state = read(record, !fields.isEmpty());
      String change = changeBy(record, state, state);
      if (change == null) {
        return state;
      }
      Object[] shown = read(record, false);
      if (changeBy(record, shown, state) == null) {
        return shown;
      }
      throw new IllegalArgumentException(
          "the constructor of %s %s, and the receiver would run it again: convert in a static factory instead"
              .formatted(record.getClass().getTypeName(), change));
    } catch (ReflectiveOperationException thrown) {
      throw new IllegalArgumentException(String.valueOf(thrown.getCause()), thrown);
    }
  }

  /** How a record of these arguments differs from {@code state}; null if it does not. */
  private String changeBy(Object record, Object[] arguments, Object[] state)
      throws ReflectiveOperationException {
    Object copy;
    try {
      copy = canonical.newInstance(arguments);
    } catch (InvocationTargetException refused) {
      return "refuses its own components with " + refused.getCause();
    }
    for (int index = 0; index < state.length; index++) {
      Object part = read(copy, index, !fields.isEmpty());
      if (part != state[index]
          && !isSamePrimitive(index, part, state[index])
          && !Likeness.areAlike(record, state[index], part)) {
        return "changes its component " + accessors.get(index).getName();
      }
    }
    return null;
  }

  private boolean isSamePrimitive(int index, Object one, Object other) {
    return accessors.get(index).getReturnType().isPrimitive() && one.equals(other);
  }

  private Object[] read(Object record, boolean byField) throws ReflectiveOperationException {
    Object[] parts = new Object[accessors.size()];
    for (int index = 0; index < parts.length; index++) {
      parts[index] = read(record, index, byField);
    }
    return parts;
  }

  private Object read(Object record, int index, boolean byField)
      throws ReflectiveOperationException {
    return byField ? fields.get(index).get(record) : accessors.get(index).invoke(record);
  }
}
