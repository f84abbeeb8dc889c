package dev.vertxmesh.host.attach;

import dev.vertxmesh.protocol.Addresses;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Requests of a proc to its host for clustered maps and counters. They go to {@link
 * Addresses#registry}; the request and the reply each have a {@link Payload} as their body.
 */
final class SharedDataMessages {

  /** The header that names the {@link Operation}. */
  static final String OPERATION = "shared-data";

  /** The header that names the map or counter. */
  static final String NAME = "name";

  /** A map is listed in this many pages, so that the host never holds a copy of all of it. */
  static final int PAGES = 16;

  /** The time to live of an entry that has none of its own. */
  static final long NO_TTL = -1;

  private SharedDataMessages() {}

  /** Unless stated, arguments and results are those of the same method of Vert.x, in order. */
  enum Operation {
    /** Replies whether the host can serve this map. */
    OPEN_MAP,
    GET,
    PUT,
    PUT_IF_ABSENT,
    REMOVE,
    REMOVE_IF_PRESENT,
    REPLACE,
    REPLACE_IF_PRESENT,
    CLEAR,
    SIZE,
    /** Takes a page number. */
    KEYS,
    /** Takes a page number. */
    VALUES,
    /** Takes a page number; replies with alternating keys and values. */
    ENTRIES,
    OPEN_COUNTER,
    GET_COUNT,
    ADD_AND_GET,
    COMPARE_AND_SET
  }

  /**
   * Arguments or results.
   *
   * @param objects keys and values as Hazelcast serializes them; the host never deserializes them
   */
  record Payload(List<Long> numbers, List<byte[]> objects) {

    static final Payload EMPTY = new Payload(List.of(), List.of());

    static Payload ofNumbers(long... numbers) {
      return new Payload(Arrays.stream(numbers).boxed().toList(), List.of());
    }

    static Payload ofBoolean(boolean value) {
      return ofNumbers(value ? 1 : 0);
    }

    /** The first number. */
    long number() {
      return numbers.get(0);
    }

    boolean isTrue() {
      return number() != 0;
    }

    /** The count of numbers, the numbers, and then each object after its length. */
    Buffer encode() {
      int objectBytes = objects.stream().mapToInt(object -> Integer.BYTES + object.length).sum();
      Buffer buffer = Buffer.buffer(1 + numbers.size() * Long.BYTES + objectBytes);
      buffer.appendByte((byte) numbers.size());
      numbers.forEach(buffer::appendLong);
      objects.forEach(object -> buffer.appendInt(object.length).appendBytes(object));
      return buffer;
    }

    /** Reads what {@link #encode} wrote; throws IndexOutOfBoundsException if it is truncated. */
    static Payload decode(Buffer buffer) {
      int position = 1;
      List<Long> numbers = new ArrayList<>();
      while (numbers.size() < buffer.getByte(0)) {
        numbers.add(buffer.getLong(position));
        position += Long.BYTES;
      }
      List<byte[]> objects = new ArrayList<>();
      while (position < buffer.length()) {
        int length = buffer.getInt(position);
        int start = Objects.checkFromIndexSize(position + Integer.BYTES, length, buffer.length());
        position = start + length;
        objects.add(buffer.getBytes(start, position));
      }
      return new Payload(numbers, objects);
    }
  }
}
