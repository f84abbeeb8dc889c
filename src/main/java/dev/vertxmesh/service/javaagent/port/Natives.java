package dev.vertxmesh.service.javaagent.port;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;

/**
 * The system calls on sockets, through the JDK's internals, which the agent has opened to itself.
 */
final class Natives {

  private static final Class<?> FD = FileDescriptor.class;
  private static final Method BIND = find("Net", "bind", FD, InetAddress.class, int.class);
  private static final Method BIND_IN_FAMILY =
      find("Net", "bind", ProtocolFamily.class, FD, InetAddress.class, int.class);
  private static final Method LISTEN = find("Net", "listen", FD, int.class);
  private static final Method ACCEPT = find("Net", "accept", FD, FD, InetSocketAddress[].class);
  private static final Method LOCAL_ADDRESS = find("Net", "localAddress", FD);
  private static final Method SHUTDOWN = find("Net", "shutdown", FD, int.class);
  private static final Method SET_OPTION =
      find("Net", "setSocketOption", FD, SocketOption.class, Object.class);
  private static final Method GET_OPTION = find("Net", "getSocketOption", FD, SocketOption.class);
  private static final Method DUP2 = find("InheritedChannel", "dup2", int.class, int.class);
  private static final Method NUMBER = find("IOUtil", "fdVal", FD);
  private static final Method DESCRIPTOR = find("IOUtil", "newFD", int.class);
  private static final Method OF_CHANNEL = find("SelChImpl", "getFD");
  private static final Method AVAILABLE = find("Net", "available", FD);
  private static final Method ADDRESS = find("DirectBuffer", "address");
  private static final Method WRITE = find("SocketDispatcher", "write", FD, long.class, int.class);
  private static final int SHUT_RD = 0;
  private static final int SHUT_WR = 1;
  private static final int SHUT_RDWR = 2;

  private Natives() {}

  /** Throws a {@link LinkageError} on a JDK that lacks one of the calls. */
  static void require() {}

  private static Method find(String type, String name, Class<?>... parameters) {
    try {
      Method method =
          Class.forName("sun.nio.ch." + type, false, null).getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return method;
    } catch (ReflectiveOperationException missing) {
      throw new LinkageError("This JDK lacks " + type + "." + name, missing);
    }
  }

  /**
   * Creates a JDK dispatcher on demand. Creating it in advance would read the network properties
   * before {@code main} runs.
   */
  private static Object create(Class<?> type) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor();
      constructor.setAccessible(true);
      return constructor.newInstance();
    } catch (ReflectiveOperationException missing) {
      throw new LinkageError("Cannot create a " + type.getName(), missing);
    }
  }

  /** Binds a socket. {@code family} is null for the JDK's preferred one. */
  static void bind(ProtocolFamily family, FileDescriptor socket, InetSocketAddress address)
      throws IOException {
    if (family == null) {
      call(BIND, null, socket, address.getAddress(), address.getPort());
    } else {
      call(BIND_IN_FAMILY, null, family, socket, address.getAddress(), address.getPort());
    }
  }

  static void listen(FileDescriptor socket, int backlog) throws IOException {
    call(LISTEN, null, socket, backlog);
  }

  static int accept(FileDescriptor socket, FileDescriptor accepted, InetSocketAddress[] peer)
      throws IOException {
    return (Integer) call(ACCEPT, null, socket, accepted, peer);
  }

  static InetSocketAddress localAddress(FileDescriptor socket) throws IOException {
    return (InetSocketAddress) call(LOCAL_ADDRESS, null, socket);
  }

  /**
   * Stops a socket from listening without closing it. On Linux this also releases an ephemeral
   * port.
   */
  static void stopListening(FileDescriptor socket) throws IOException {
    call(SHUTDOWN, null, socket, SHUT_RD);
  }

  /** Signals the end of the output to the client, after all that has been written. */
  static void shutDownOutput(FileDescriptor socket) throws IOException {
    call(SHUTDOWN, null, socket, SHUT_WR);
  }

  /** Shuts a connection down in both directions. The server still has to close the descriptor. */
  static void shutDown(FileDescriptor socket) throws IOException {
    call(SHUTDOWN, null, socket, SHUT_RDWR);
  }

  static int available(FileDescriptor socket) throws IOException {
    return (Integer) call(AVAILABLE, null, socket);
  }

  /** Writes to a socket. Returns a negative number if its send buffer is full. */
  static int write(FileDescriptor socket, long address, int length) throws IOException {
    return (Integer) call(WRITE, create(WRITE.getDeclaringClass()), socket, address, length);
  }

  static long address(ByteBuffer direct) throws IOException {
    return (Long) call(ADDRESS, direct);
  }

  /** Another object for the same descriptor. */
  static FileDescriptor copy(FileDescriptor socket) throws IOException {
    return descriptor((Integer) call(NUMBER, null, socket));
  }

  static void reusePort(FileDescriptor socket) throws IOException {
    call(SET_OPTION, null, socket, StandardSocketOptions.SO_REUSEPORT, true);
  }

  static boolean reusesPort(FileDescriptor socket) throws IOException {
    return (Boolean) call(GET_OPTION, null, socket, StandardSocketOptions.SO_REUSEPORT);
  }

  /** Closes {@code socket}, and makes its descriptor refer to {@code other} instead. */
  static void replace(FileDescriptor socket, FileDescriptor other) throws IOException {
    call(DUP2, null, call(NUMBER, null, other), call(NUMBER, null, socket));
  }

  static FileDescriptor descriptor(int number) throws IOException {
    return (FileDescriptor) call(DESCRIPTOR, null, number);
  }

  static FileDescriptor descriptor(Channel channel) throws IOException {
    return (FileDescriptor) call(OF_CHANNEL, channel);
  }

  private static Object call(Method method, Object target, Object... arguments) throws IOException {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException failed) {
      if (failed.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (failed.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw (Error) failed.getCause();
    } catch (IllegalAccessException closed) {
      throw new LinkageError("Cannot call " + method, closed);
    }
  }
}
