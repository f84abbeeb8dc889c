package dev.vertxmesh.service.javaagent.port;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;

/** A write to a socket that the JDK is about to make on this thread. */
record SocketWrite(FileDescriptor socket, Memory memory) implements LastResponse.Write {

  @Override
  public long size() {
    long size = 0;
    for (int buffer = 0; buffer < memory.buffers(); buffer++) {
      size += memory.size(buffer);
    }
    return size;
  }

  @Override
  public String text(int limit) {
    return memory.text(limit);
  }

  @Override
  public void send(ByteBuffer other) throws IOException {
    try {
      int at = other.position();
      other.position(at + write(Natives.address(other) + at, other.remaining()));
    } finally {
      Reference.reachabilityFence(other);
    }
  }

  @Override
  public long sendFrom(long offset) throws IOException {
    long at = offset;
    long end = 0;
    for (int buffer = 0; buffer < memory.buffers() && at >= end; buffer++) {
      long address = memory.start(buffer) + at - end;
      end += memory.size(buffer);
      at += write(address, (int) (end - at));
    }
    return at - offset;
  }

  private int write(long address, int length) throws IOException {
    // The copied descriptor is not tracked, so this write is not intercepted again.
    return length > 0 ? Math.max(0, Natives.write(Natives.copy(socket), address, length)) : 0;
  }
}
