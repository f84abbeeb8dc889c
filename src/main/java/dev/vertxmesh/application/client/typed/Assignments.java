package dev.vertxmesh.application.client.typed;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The fields that the decoding of one value has set. They are set again at its end, because a later
 * setter or the constructor of an enclosing value may have changed them.
 */
final class Assignments {

  private record Assignment(Object bean, Slot slot, Object value, boolean isArgument) {

    /** Returns whether the field had the value already. */
    boolean apply() {
      Object own = slot.get(bean);
      boolean isSame =
          own == value || (slot.field().getRawType().isPrimitive() && own.equals(value));
      if (!isSame && !keeps(own)) {
        slot.field().setValue(bean, value);
      }
      return isSame;
    }

    /** A collection that has the same elements stays, because it may be sorted or thread-safe. */
    private boolean keeps(Object own) {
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

  /** The call of a setter. */
  interface Setting {
    void run() throws IOException;
  }

  /** Jackson passes no context to a property whose value it has buffered. */
  private static final ThreadLocal<Assignments> CURRENT = new ThreadLocal<>();

  private final List<Assignment> all = new ArrayList<>();
  private final List<Setting> refused = new ArrayList<>();

  private Assignments() {}

  static Object decode(Callable<Object> decoding) throws Exception {
    Assignments outer = CURRENT.get();
    Assignments own = new Assignments();
    CURRENT.set(own);
    try {
      Object value = decoding.call();
      own.applyAll();
      if (!own.refused.isEmpty()) {
        for (Setting setting : own.refused) {
          setting.run();
        }
        own.applyAll();
      }
      return value;
    } finally {
      CURRENT.set(outer);
    }
  }

  /** The value of a field overrules that of its property. */
  private void applyAll() {
    apply(true);
    apply(false);
  }

  /** Calls a setter again at the end, because it may have compared its value with a later field. */
  static void retry(Setting setting) {
    CURRENT.get().refused.add(setting);
  }

  private void apply(boolean arguments) {
    for (Assignment one : all) {
      if (one.isArgument() == arguments) {
        one.apply();
      }
    }
  }

  /**
   * Sets a field now, and at the end unless nothing can change it.
   *
   * @param isArgument whether a setter or a constructor has got the value
   */
  static void assign(Object bean, Slot slot, Object value, boolean isArgument) {
    Assignment assignment = new Assignment(bean, slot, value, isArgument);
    if (!assignment.apply() || !slot.isFinal()) {
      CURRENT.get().all.add(assignment);
    }
  }
}
