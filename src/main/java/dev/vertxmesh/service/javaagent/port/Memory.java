package dev.vertxmesh.service.javaagent.port;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Reads the native buffers of a system call that the JDK is making on this thread. They are given
 * as an address and a length, or, for {@code readv} and {@code writev}, as an array of such pairs.
 */
record Memory(long address, int length, boolean vectored) {

  private static final MethodHandle BYTE = find("getByte", byte.class, long.class);
  private static final MethodHandle WORD =
      find("getLongUnaligned", long.class, Object.class, long.class, boolean.class);
  private static final MethodHandle POINTER = find("getAddress", long.class, long.class);
  private static final int POINTER_BYTES = Integer.getInteger("sun.arch.data.model", 64) / 8;

  private static MethodHandle find(String name, Class<?> result, Class<?>... parameters) {
    try {
      Class<?> unsafe = Class.forName("jdk.internal.misc.Unsafe");
      return MethodHandles.lookup()
          .findVirtual(unsafe, name, MethodType.methodType(result, parameters))
          .bindTo(unsafe.getMethod("getUnsafe").invoke(null));
    } catch (ReflectiveOperationException missing) {
      throw new LinkageError("This JDK lacks Unsafe." + name, missing);
    }
  }

  int buffers() {
    return vectored ? length : 1;
  }

  long start(int buffer) {
    return vectored ? pointerAt(address + 2L * buffer * POINTER_BYTES) : address;
  }

  int size(int buffer) {
    return vectored ? (int) pointerAt(address + (2L * buffer + 1) * POINTER_BYTES) : length;
  }

  /** Returns up to {@code limit} leading bytes as ISO-8859-1 text. */
  String text(int limit) {
    StringBuilder text = new StringBuilder();
    for (int buffer = 0; buffer < buffers(); buffer++) {
      long start = start(buffer);
      int count = Math.min(size(buffer), limit - text.length());
      for (int at = 0; at < count; at++) {
        text.append((char) Byte.toUnsignedInt(byteAt(start + at)));
      }
    }
    return text.toString();
  }

  static byte byteAt(long address) {
    try {
      return (byte) BYTE.invokeExact(address);
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Reads eight bytes in little-endian order. */
  static long wordAt(long address) {
    try {
      return (long) WORD.invokeExact((Object) null, address, false);
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }

  private static long pointerAt(long address) {
    try {
      return (long) POINTER.invokeExact(address);
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }
}
