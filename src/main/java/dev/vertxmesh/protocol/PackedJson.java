package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A binary form of plain JSON objects, because a JSON parser and generator for each small body cost
 * as much as the rest of an ask. Unpacking gives the same values as parsing the text would.
 */
public final class PackedJson {

  private static final int MAX_DEPTH = 32;

  private static final byte NULL = 0;
  private static final byte FALSE = 1;
  private static final byte TRUE = 2;
  private static final byte INT = 3;
  private static final byte LONG = 4;
  private static final byte DOUBLE = 5;
  private static final byte TEXT = 6;
  private static final byte ARRAY = 7;
  private static final byte OBJECT = 8;

  /** Stands for a value that only Jackson can convert. */
  private static final Object NOT_PLAIN = new Object();

  private PackedJson() {}

  /** The packed object, or its JSON text if it holds a value that only Jackson can convert. */
  static Buffer pack(JsonObject object) {
    Buffer out = Buffer.buffer();
    return writeObject(out, object.getMap(), 0) ? out : object.toBuffer();
  }

  static JsonObject unpack(Buffer bytes) {
    return bytes.getByte(0) == OBJECT
        ? new JsonObject(readObject(ByteBuffer.wrap(bytes.getBytes()).position(1)))
        : (JsonObject) new JsonText(bytes.getBytes()).parse();
  }

  /** What packing and unpacking would give; empty if that needs Jackson. */
  public static Optional<JsonObject> copy(JsonObject object) {
    Map<String, Object> copy = new LinkedHashMap<>();
    return copyInto(copy, object.getMap(), 0)
        ? Optional.of(new JsonObject(copy))
        : Optional.empty();
  }

  /** What encoding and decoding would give; empty if that needs Jackson. */
  static Optional<JsonArray> copy(JsonArray array) {
    return copyValue(array, 0) instanceof List<?> copy
        ? Optional.of(new JsonArray(copy))
        : Optional.empty();
  }

  private static boolean copyInto(Map<String, Object> copy, Map<?, ?> map, int depth) {
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      Object value = copyValue(entry.getValue(), depth);
      if (value == NOT_PLAIN || !(entry.getKey() instanceof String key)) {
        return false;
      }
      copy.put(key, value);
    }
    return true;
  }

  private static Object copyValue(Object value, int depth) {
    if (value == null
        || value instanceof String
        || value instanceof Integer
        || value instanceof Boolean) {
      return value;
    } else if (value instanceof Long number) {
      return number == number.intValue() ? Integer.valueOf(number.intValue()) : value;
    } else if (value instanceof Double number) {
      return Double.isFinite(number) ? value : NOT_PLAIN;
    } else if (value instanceof JsonObject object) {
      return copyValue(object.getMap(), depth);
    } else if (value instanceof JsonArray array) {
      return copyValue(array.getList(), depth);
    }
    return depth < MAX_DEPTH ? copyNested(value, depth + 1) : NOT_PLAIN;
  }

  private static Object copyNested(Object value, int depth) {
    if (value instanceof List<?> list) {
      List<Object> copy = new ArrayList<>(list.size());
      for (Object item : list) {
        Object copied = copyValue(item, depth);
        if (copied == NOT_PLAIN) {
          return NOT_PLAIN;
        }
        copy.add(copied);
      }
      return copy;
    }
    Map<String, Object> copy = new LinkedHashMap<>();
    return (value instanceof Map<?, ?> map && copyInto(copy, map, depth)) ? copy : NOT_PLAIN;
  }

  private static boolean write(Buffer out, Object value, int depth) {
    if (value instanceof String text) {
      return writeText(out.appendByte(TEXT), text);
    } else if (value instanceof Integer || value instanceof Long) {
      writeWhole(out, ((Number) value).longValue());
    } else if (value instanceof Double number && Double.isFinite(number)) {
      out.appendByte(DOUBLE).appendDouble(number);
    } else if (value instanceof Boolean flag) {
      out.appendByte(flag ? TRUE : FALSE);
    } else if (value == null) {
      out.appendByte(NULL);
    } else {
      return depth < MAX_DEPTH && writeNested(out, value, depth + 1);
    }
    return true;
  }

  private static void writeWhole(Buffer out, long number) {
    if (number == (int) number) {
      out.appendByte(INT).appendInt((int) number);
    } else {
      out.appendByte(LONG).appendLong(number);
    }
  }

  private static boolean writeNested(Buffer out, Object value, int depth) {
    if (value instanceof JsonObject object) {
      return writeObject(out, object.getMap(), depth);
    }
    if (value instanceof JsonArray array) {
      return writeArray(out, array.getList(), depth);
    }
    return value instanceof Map<?, ?> map
        ? writeObject(out, map, depth)
        : value instanceof List<?> list && writeArray(out, list, depth);
  }

  private static boolean writeObject(Buffer out, Map<?, ?> map, int depth) {
    out.appendByte(OBJECT).appendInt(map.size());
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      if (!(entry.getKey() instanceof String key
          && writeText(out, key)
          && write(out, entry.getValue(), depth))) {
        return false;
      }
    }
    return true;
  }

  private static boolean writeArray(Buffer out, List<?> list, int depth) {
    out.appendByte(ARRAY).appendInt(list.size());
    return list.stream().allMatch(item -> write(out, item, depth));
  }

  /**
   * Writes a string, or returns false if it has surrogates. Those are left to JSON, which can also
   * escape an unpaired one.
   */
  private static boolean writeText(Buffer out, String text) {
    for (int index = 0; index < text.length(); index++) {
      if (Character.isSurrogate(text.charAt(index))) {
        return false;
      }
    }
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.appendInt(bytes.length).appendBytes(bytes);
    return true;
  }

  private static Object read(ByteBuffer in) {
    byte tag = in.get();
    return switch (tag) {
      case NULL -> null;
      case FALSE -> false;
      case TRUE -> true;
      case INT -> in.getInt();
      case LONG -> in.getLong();
      case DOUBLE -> in.getDouble();
      case TEXT -> readText(in);
      case ARRAY -> readArray(in);
      case OBJECT -> readObject(in);
      default -> throw new IllegalArgumentException("packed JSON has the unknown tag " + tag);
    };
  }

  private static Map<String, Object> readObject(ByteBuffer in) {
    Map<String, Object> map = new LinkedHashMap<>();
    for (int left = in.getInt(); left > 0; left--) {
      map.put(readText(in), read(in));
    }
    return map;
  }

  private static List<Object> readArray(ByteBuffer in) {
    List<Object> list = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      list.add(read(in));
    }
    return list;
  }

  private static String readText(ByteBuffer in) {
    int length = in.getInt();
    int start = in.arrayOffset() + in.position();
    in.position(in.position() + length);
    return new String(in.array(), start, length, StandardCharsets.UTF_8);
  }
}
