package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;

/** Estimates the memory of a message. Decoded JSON can take many times its size on the wire. */
public final class HeapSize {

  private static final int OBJECT = 24;
  private static final int ENTRY = 48;
  private static final int CONTAINER = 96;
  private static final int MAX_DEPTH = 64;

  private HeapSize() {}

  /** The bytes of a body. An object of the application's own class counts as an empty one. */
  public static long of(Object body) {
    if (body instanceof JsonText text) {
      return (long) OBJECT + text.bytes().length;
    }
    return body instanceof Payload payload ? payload.bytes().length() : of(body, 0);
  }

  private static long of(Object value, int depth) {
    if (value instanceof String text) {
      return 2L * OBJECT + text.length();
    } else if (value instanceof Number || value instanceof Boolean || depth > MAX_DEPTH) {
      return OBJECT;
    } else if (value instanceof JsonObject object) {
      return ofMap(object.getMap(), depth);
    } else if (value instanceof JsonArray array) {
      return ofList(array.getList(), depth);
    } else if (value instanceof byte[] bytes) {
      return (long) OBJECT + bytes.length;
    } else if (value instanceof Buffer buffer) {
      return (long) CONTAINER + buffer.length();
    } else if (value instanceof Map<?, ?> map) {
      return ofMap(map, depth);
    }
    return value instanceof List<?> list ? ofList(list, depth) : OBJECT;
  }

  public static long ofHeaders(List<Map.Entry<String, String>> headers) {
    long bytes = 0;
    for (Map.Entry<String, String> header : headers) {
      bytes += ofEntry(header, 0);
    }
    return bytes;
  }

  private static long ofMap(Map<?, ?> map, int depth) {
    long bytes = CONTAINER;
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      bytes += ofEntry(entry, depth + 1);
    }
    return bytes;
  }

  private static long ofEntry(Map.Entry<?, ?> entry, int depth) {
    return ENTRY + of(entry.getKey(), depth) + of(entry.getValue(), depth);
  }

  private static long ofList(List<?> list, int depth) {
    long bytes = CONTAINER;
    for (Object item : list) {
      bytes += of(item, depth + 1);
    }
    return bytes;
  }
}
