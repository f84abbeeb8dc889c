package dev.vertxmesh.protocol.typed;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once for each class whose fields stay behind, although nobody has excluded them. */
final class LostFields {

  private static final Logger LOG = LoggerFactory.getLogger(LostFields.class);
  private static final Set<Class<?>> WARNED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private LostFields() {}

  static void warn(Class<?> owner, String fields) {
    if (WARNED.add(owner)) {
      LOG.warn(
          "typed calls leave these fields of {} behind: {}. Make a helper or a cache transient."
              + " Data needs a type that can travel, no cycle, and a package that is open",
          owner.getTypeName(),
          fields);
    }
  }
}
