package dev.vertxmesh.service.javaagent;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.objectweb.asm.ClassReader;

/** Adapts the agent's classes to a copy of Netty that a library has moved to another package. */
final class Relocation {

  static final String NETTY = "io.netty.";

  private static final int TEXT_CONSTANT = 1;

  private Relocation() {}

  /** Replaces {@link #NETTY} by {@code root} in all names and strings of a class file. */
  static byte[] apply(byte[] file, String root) throws IOException {
    if (root.equals(NETTY)) {
      return file;
    }
    ClassReader reader = new ClassReader(file);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream relocated = new DataOutputStream(bytes);
    int copied = 0;
    for (int constant = 1; constant < reader.getItemCount(); constant++) {
      int at = reader.getItem(constant);
      if (at > 0 && file[at - 1] == TEXT_CONSTANT) {
        int length = reader.readUnsignedShort(at);
        String text =
            new String(file, at + Short.BYTES, length, StandardCharsets.ISO_8859_1)
                .replace(NETTY, root)
                .replace(NETTY.replace('.', '/'), root.replace('.', '/'));
        relocated.write(file, copied, at - copied);
        relocated.writeShort(text.length());
        relocated.writeBytes(text);
        copied = at + Short.BYTES + length;
      }
    }
    relocated.write(file, copied, file.length - copied);
    return bytes.toByteArray();
  }
}
