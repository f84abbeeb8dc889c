package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Change;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.ErrorCode;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Copies a record to its counterpart in {@link Format2}, or back. Both have the same components in
 * the same order, whatever their names, and an enum constant of the reconciler is stored as a
 * string.
 */
final class RecordMapper {

  private static final Map<Enum<?>, String> STORED_NAMES =
      Map.ofEntries(
          Map.entry(Rollout.State.RUNNING, "RUNNING"),
          Map.entry(Rollout.State.HALTED, "HALTED"),
          Map.entry(Rollout.State.COMPLETE, "COMPLETE"),
          Map.entry(Deployment.Stage.BEFORE_UPDATE, "BEFORE_UPDATE"),
          Map.entry(Deployment.Stage.UPDATING, "UPDATING"),
          Map.entry(Deployment.Stage.SCALING, "SCALING"),
          Map.entry(Deployment.Stage.COMPLETE, "COMPLETE"),
          Map.entry(Deployment.Stage.FAILED, "FAILED"),
          Map.entry(Deployment.Stage.SUPERSEDED, "SUPERSEDED"),
          Map.entry(Slot.Outcome.NONE, "NONE"),
          Map.entry(Slot.Outcome.REMOVED, "REMOVED"),
          Map.entry(Slot.Outcome.STOPPED, "STOPPED"),
          Map.entry(Slot.Outcome.FINISHED, "FINISHED"),
          Map.entry(Slot.Outcome.FAILED, "FAILED"),
          Map.entry(Slot.Outcome.GIVEN_UP, "GIVEN_UP"),
          Map.entry(Change.Reason.SPAWN, "SPAWN"),
          Map.entry(Change.Reason.SCALE, "SCALE"),
          Map.entry(Change.Reason.FAILURE, "FAILURE"),
          Map.entry(Change.Reason.REQUEST, "REQUEST"),
          Map.entry(Change.Reason.UPDATE, "UPDATE"),
          Map.entry(Change.Reason.RESTORE, "RESTORE"),
          Map.entry(Change.Reason.MIGRATE, "MIGRATE"),
          Map.entry(Change.Reason.REBALANCE, "REBALANCE"),
          Map.entry(Change.Stage.STARTING, "STARTING"),
          Map.entry(Change.Stage.MIGRATING, "MIGRATING"),
          Map.entry(Change.Stage.VERIFYING, "VERIFYING"),
          Map.entry(Change.Stage.REVERTING, "REVERTING"),
          Map.entry(Target.State.PENDING, "pending"),
          Map.entry(Target.State.READY, "ready"),
          Map.entry(Target.State.TRIAL, "trial"),
          Map.entry(Target.State.ENDED, "ended"));

  private static final ClassValue<RecordComponent[]> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
          return type.getRecordComponents();
        }
      };

  private RecordMapper() {}

  static <T> T copy(Object record, Class<T> counterpart) {
    RecordComponent[] from = COMPONENTS.get(record.getClass());
    RecordComponent[] to = COMPONENTS.get(counterpart);
    if (from.length != to.length) {
      throw new IllegalStateException(
          counterpart + " needs the components of " + record.getClass());
    }
    Class<?>[] types = new Class<?>[to.length];
    Object[] values = new Object[to.length];
    try {
      for (int index = 0; index < to.length; index++) {
        types[index] = to[index].getType();
        values[index] = value(from[index].getAccessor().invoke(record), to[index].getGenericType());
      }
      return counterpart.getDeclaredConstructor(types).newInstance(values);
    } catch (InvocationTargetException refused) {
      throw ErrorCode.BAD_REQUEST.because(
          "a stored %s is incomplete: %s"
              .formatted(counterpart.getSimpleName(), refused.getCause()));
    } catch (ReflectiveOperationException hidden) {
      throw new IllegalStateException(hidden);
    }
  }

  private static Object value(Object value, Type wanted) {
    if (value != null && wanted instanceof ParameterizedType container) {
      Type element = container.getActualTypeArguments()[0];
      return value instanceof Optional<?> optional
          ? optional.map(one -> value(one, element))
          : ((List<?>) value).stream().map(one -> value(one, element)).toList();
    }
    if (!(wanted instanceof Class<?> type)
        || value == null
        || type.isPrimitive()
        || type.isInstance(value)) {
      return value;
    }
    if (value instanceof Assignments assignments) {
      return copy(assignments.listed(), type);
    }
    if (type == Assignments.class) {
      return copy(value, Assignments.Listed.class).indexed();
    }
    if (type.isEnum()) {
      return constant(value, type);
    }
    return value instanceof Enum<?> constant ? STORED_NAMES.get(constant) : copy(value, type);
  }

  private static Object constant(Object word, Class<?> type) {
    for (Object constant : type.getEnumConstants()) {
      if (word.equals(STORED_NAMES.get(constant))) {
        return constant;
      }
    }
    if (type == Target.State.class) {
      // As in a proc listing, an unknown state means that the proc takes no actors yet.
      return Target.State.PENDING;
    }
    throw ErrorCode.BAD_REQUEST.because("the stored word '%s' is not known".formatted(word));
  }
}
