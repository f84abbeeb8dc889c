package dev.vertxmesh.application.client.typed;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The fields that the decoding of one value has set. They are set again at its end, because a later
 * setter or the constructor of an enclosing value may have changed them.
 */
final class Assignments {

  private record Assignment(Object bean, Slot slot, Object value, boolean isArgument) {

    void apply() {
      Object own = slot.get(bean);
      if (own != value && !keeps(own)) {
        slot.field().setValue(bean, value);
      }
    }

    /** A collection that has the same elements stays, because it may be sorted or thread-safe. */
    private boolean keeps(Object own) {
      if (slot.field().getRawType().isPrimitive() && own.equals(value)) {
        return true;
      }
      return (slot.field().getType().isContainerType() && Likeness.areAlike(bean, own, value))
          || (isArgument && !slot.isHidden() && !slot.holdsBeans() && isShown());
    }

    /** Whether the getter undoes what the setter or the constructor has done. */
    private boolean isShown() {
      try {
        return Likeness.areAlike(bean, slot.getter().getValue(bean), value);
      } catch (IllegalArgumentException incomplete) {
        return false;
      }
    }
  }

  /** Jackson passes no context to a property whose value it has buffered. */
  private static final ThreadLocal<List<Assignment>> CURRENT = new ThreadLocal<>();

  private Assignments() {}

  static Object decode(Callable<Object> decoding) throws Exception {
    List<Assignment> outer = CURRENT.get();
    List<Assignment> all = new ArrayList<>();
    CURRENT.set(all);
    try {
      Object value = decoding.call();
      // The value of a field overrules that of its property.
      apply(all, true);
      apply(all, false);
      return value;
    } finally {
      CURRENT.set(outer);
    }
  }

  private static void apply(List<Assignment> all, boolean arguments) {
    for (Assignment one : all) {
      if (one.isArgument() == arguments) {
        one.apply();
      }
    }
  }

  /**
   * Sets a field now, and at the end.
   *
   * @param isArgument whether a setter or a constructor has got the value
   */
  static void assign(Object bean, Slot slot, Object value, boolean isArgument) {
    Assignment assignment = new Assignment(bean, slot, value, isArgument);
    assignment.apply();
    CURRENT.get().add(assignment);
  }
}
