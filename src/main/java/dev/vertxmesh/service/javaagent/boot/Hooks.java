package dev.vertxmesh.service.javaagent.boot;

import java.io.FileDescriptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.security.ProtectionDomain;
import java.util.function.IntConsumer;

/**
 * The static methods that instrumented classes call. The agent registers its implementations here
 * before it instruments any class.
 */
public final class Hooks {

  /** Stands in for the JDK's native calls on sockets, and observes their traffic. */
  public interface Sockets {

    /** Binds a socket. {@code family} is null for the JDK's preferred one. */
    void bind(ProtocolFamily family, FileDescriptor socket, InetSocketAddress address)
        throws IOException;

    void bindDatagram(ProtocolFamily family, FileDescriptor socket, InetSocketAddress address)
        throws IOException;

    void listen(FileDescriptor socket, int backlog) throws IOException;

    InetSocketAddress localAddress(FileDescriptor socket) throws IOException;

    int accept(FileDescriptor socket, FileDescriptor accepted, InetSocketAddress[] peer)
        throws IOException;

    /** Returns the address to connect to, which is usually {@code address} itself. */
    InetSocketAddress destination(InetSocketAddress address);

    /**
     * Observes a read, and returns its result, which is usually {@code bytes}. The last three
     * arguments are those of the system call.
     */
    long onRead(FileDescriptor socket, long bytes, long address, int length, boolean vectored);

    /** Observes a write. The address is 0 for a file. */
    void onWritten(FileDescriptor socket, long bytes, long address, int length, boolean vectored);

    /**
     * May perform a write in place of the JDK, and returns its result. Usually returns 0, which
     * leaves the write to the JDK.
     */
    long write(FileDescriptor socket, long address, int length, boolean vectored)
        throws IOException;

    void onClose(FileDescriptor socket);
  }

  /** Observes the methods of libraries; never throws. */
  public interface Observer {
    void observe(Class<?> owner, int hook, Object self, Object first, Object second, int number);

    Object wrap(Class<?> owner, int hook, Object handler);

    void onExit(Class<?> owner, Throwable failure);
  }

  /** Changes the classes of libraries; never throws. */
  public interface Classes {

    /** Returns the instrumented class file, or {@code bytes} itself if it needs no change. */
    byte[] define(
        ClassLoader loader,
        String name,
        byte[] bytes,
        int offset,
        int length,
        ProtectionDomain domain);

    /** Whether a loader must define this class, and not take it from a class archive. */
    boolean mustDefine(ClassLoader loader, String name);

    /**
     * Called when a loader has found a class without defining it: it was loaded before, or
     * archived.
     */
    void onFound(Class<?> type);
  }

  private static volatile Classes classes;
  private static volatile Sockets sockets;
  private static volatile Observer observer;
  private static volatile IntConsumer haltObserver;
  private static volatile boolean draining;
  private static volatile boolean followsTraffic;

  private Hooks() {}

  public static void connect(Sockets newSockets, Observer newObserver, Classes newClasses) {
    classes = newClasses;
    sockets = newSockets;
    observer = newObserver;
  }

  /** Sets the observer of the JVM's exit status. The observer must not throw. */
  public static void observeHalt(IntConsumer newObserver) {
    haltObserver = newObserver;
  }

  public static void onHalt(int status) {
    haltObserver.accept(status);
  }

  /** Starts reporting socket reads and writes. Netty servers do not need this. */
  public static void followTraffic() {
    followsTraffic = true;
  }

  public static void beginDrain() {
    draining = true;
  }

  public static boolean isDraining() {
    return draining;
  }

  public static byte[] define(
      ClassLoader loader,
      String name,
      byte[] bytes,
      int offset,
      int length,
      ProtectionDomain domain) {
    return classes.define(loader, name, bytes, offset, length, domain);
  }

  /**
   * Returns the name that {@code findLoadedClass} should look up. An invalid name hides an archived
   * class that must be instrumented.
   */
  public static String lookUp(ClassLoader loader, String name) {
    return name != null && classes.mustDefine(loader, name) ? "/" : name;
  }

  public static void onFound(Class<?> type) {
    if (type != null) {
      classes.onFound(type);
    }
  }

  public static int offset(byte[] defined, byte[] original, int offset) {
    return defined == original ? offset : 0;
  }

  public static int length(byte[] defined, byte[] original, int length) {
    return defined == original ? length : defined.length;
  }

  public static void bind(FileDescriptor socket, InetAddress address, int port) throws IOException {
    bind(null, socket, address, port);
  }

  public static void bind(
      ProtocolFamily family, FileDescriptor socket, InetAddress address, int port)
      throws IOException {
    sockets.bind(family, socket, new InetSocketAddress(address, port));
  }

  public static void bindDatagram(
      ProtocolFamily family, FileDescriptor socket, InetAddress address, int port)
      throws IOException {
    sockets.bindDatagram(family, socket, new InetSocketAddress(address, port));
  }

  public static void listen(FileDescriptor socket, int backlog) throws IOException {
    sockets.listen(socket, backlog);
  }

  public static InetSocketAddress localAddress(FileDescriptor socket) throws IOException {
    return sockets.localAddress(socket);
  }

  public static int accept(FileDescriptor socket, FileDescriptor accepted, InetSocketAddress[] peer)
      throws IOException {
    return sockets.accept(socket, accepted, peer);
  }

  public static InetSocketAddress destination(InetAddress address, int port) {
    return sockets.destination(new InetSocketAddress(address, port));
  }

  public static long onRead(
      long bytes, FileDescriptor socket, long address, int length, boolean vectored) {
    return followsTraffic && bytes > 0
        ? sockets.onRead(socket, bytes, address, length, vectored)
        : bytes;
  }

  public static long write(FileDescriptor socket, long address, int length, boolean vectored)
      throws IOException {
    return followsTraffic ? sockets.write(socket, address, length, vectored) : 0;
  }

  public static void onWritten(
      long bytes, FileDescriptor socket, long address, int length, boolean vectored) {
    if (followsTraffic && bytes > 0) {
      sockets.onWritten(socket, bytes, address, length, vectored);
    }
  }

  public static void onFileSent(long bytes, FileDescriptor socket) {
    onWritten(bytes, socket, 0, 0, false);
  }

  public static void onClose(FileDescriptor socket) {
    sockets.onClose(socket);
  }

  /** Replaces a server's limit of requests per connection, so that a drain ends keep-alive. */
  public static int keepAliveLimit(int configured) {
    return draining ? 1 : configured;
  }

  /**
   * Called when an observed method begins, with its first two object arguments and its first {@code
   * int}, if any.
   */
  public static void onEntry(
      Object self, Object first, Object second, int number, Class<?> owner, int hook) {
    observer.observe(owner, hook, self, first, second, number);
  }

  /** Returns the handler that an observed method calls in place of {@code handler}. */
  public static Object wrap(Object handler, Class<?> owner, int hook) {
    return observer.wrap(owner, hook, handler);
  }

  /** Called when a method of a servlet container returns, or throws {@code failure}. */
  public static void onExit(Throwable failure, Class<?> owner) {
    observer.onExit(owner, failure);
  }

  public static void onReturn(Object result, Class<?> owner, int hook) {
    observer.observe(owner, hook, null, result, null, 0);
  }
}
