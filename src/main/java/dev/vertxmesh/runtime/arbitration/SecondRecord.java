package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * A copy of all entries, under another name of the same arbiter. It decides nothing: an entry is
 * changed only in the {@link ArbiterRecord}, and a copy with a later ceiling serves every {@link
 * Split} that an earlier one has served.
 *
 * @param ceiling that of the record whose entries these are
 */
record SecondRecord(int format, long ceiling, Map<String, Entry> copies) {

  private static final int FORMAT = 1;

  /** Stands for a record that does not exist. */
  static final SecondRecord ABSENT = of(0, Map.of());

  SecondRecord {
    copies = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(copies)));
  }

  static SecondRecord of(long ceiling, Map<String, Entry> entries) {
    return new SecondRecord(FORMAT, ceiling, entries);
  }

  /**
   * Reads a record.
   *
   * @throws ArbiterConfigurationException if it is something else, as when an arbiter ignores the
   *     name and answers with the first record
   */
  static SecondRecord parse(String text) {
    try {
      SecondRecord record = Json.readLenient(SecondRecord.class, text);
      if (record.format == FORMAT) {
        return record;
      }
      throw unreadable("it has format " + record.format);
    } catch (RequestRejectedException invalid) {
      throw unreadable(invalid.getMessage());
    }
  }

  private static ArbiterConfigurationException unreadable(String why) {
    return new ArbiterConfigurationException(
        ("it is unreadable (%s), and is left unchanged. Check that the arbiter keeps one record for"
                + " each name, and that no newer release has written it; or else delete it")
            .formatted(why));
  }

  boolean serves(Split split) {
    return ceiling >= split.upTo();
  }
}
