package dev.vertxmesh.protocol;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reads JSON without waiting for other threads. A Jackson mapper holds a lock while it builds a
 * deserializer, which would block an event loop for as long as another thread takes to do so. Each
 * read therefore uses the first mapper that is free, and adds a copy if all are in use.
 */
final class JsonReaders {

  /** The unknown content to ignore, because the sender may run a later release. */
  enum Tolerance {
    NONE,
    UNKNOWN_FIELDS,
    UNKNOWN_FIELDS_AND_VALUES
  }

  private final ObjectMapper original;
  private final Queue<Slot> slots = new ConcurrentLinkedQueue<>();

  JsonReaders(ObjectMapper original) {
    this.original = original;
    slots.add(new Slot(original));
  }

  <T> T read(Tolerance tolerance, byte[] json, Class<T> type) throws IOException {
    Slot slot = acquire();
    try {
      return slot.reader(tolerance).readValue(json, type);
    } finally {
      slot.inUse.set(false);
    }
  }

  private Slot acquire() {
    while (true) {
      for (Slot slot : slots) {
        if (slot.inUse.compareAndSet(false, true)) {
          return slot;
        }
      }
      slots.add(new Slot(original.copy()));
    }
  }

  private static final class Slot {
    private final AtomicBoolean inUse = new AtomicBoolean();
    private final ObjectReader strict;
    private final ObjectReader anyFields;
    private final ObjectReader anyValues;

    Slot(ObjectMapper mapper) {
      strict = mapper.reader();
      anyFields = strict.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
      anyValues =
          anyFields.with(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE);
    }

    ObjectReader reader(Tolerance tolerance) {
      return switch (tolerance) {
        case NONE -> strict;
        case UNKNOWN_FIELDS -> anyFields;
        case UNKNOWN_FIELDS_AND_VALUES -> anyValues;
      };
    }
  }
}
