package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.service.javaagent.Hook.Receiver;
import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Passes each hook to the agent's code for its library, which is linked to the application's own
 * copy of that library. A failure there becomes a warning, and never reaches the application.
 */
final class Libraries extends ClassValue<Receiver> implements Hooks.Observer {

  private static final Hook[] HOOKS = Hook.values();
  private static final String NETTY = "dev.vertxmesh.service.javaagent.netty.";
  private static final String VERTX = "dev.vertxmesh.service.javaagent.vertx.";
  private static final List<String> LINKED =
      List.of(NETTY, VERTX, "dev.vertxmesh.service.serving.netty.");

  private final Replica replica;
  private final Modules modules;
  private final Servlets servlets;
  private final Map<ClassLoader, Map<String, Linker>> linkers = new ConcurrentHashMap<>();

  Libraries(Replica replica, Modules modules) {
    this.modules = modules;
    this.replica = replica;
    this.servlets = new Servlets(replica);
  }

  @Override
  public void observe(
      Class<?> owner, int hook, Object self, Object first, Object second, int number) {
    try {
      Receiver receiver = HOOKS[hook].concernsServlets() ? servlets : get(owner);
      receiver.on(HOOKS[hook], self, first, second, number);
    } catch (RuntimeException | LinkageError failure) {
      warn(owner, failure);
    }
  }

  @Override
  public Object wrap(Class<?> owner, int hook, Object handler) {
    try {
      return handler == null ? null : get(owner).wrap(HOOKS[hook], handler);
    } catch (RuntimeException | LinkageError failure) {
      warn(owner, failure);
      return handler;
    }
  }

  @Override
  public void onExit(Class<?> owner, Throwable thrown) {
    try {
      servlets.onExit(thrown);
    } catch (RuntimeException | LinkageError failure) {
      warn(owner, failure);
    }
  }

  @Override
  protected Receiver computeValue(Class<?> owner) {
    if (owner == Thread.class) {
      return (hook, thread, failure, none, zero) ->
          replica.onThreadException((Thread) thread, (Throwable) failure);
    }
    String root = nettyRoot(owner.getName());
    boolean netty = root != null;
    ClassLoader loader = owner.getClassLoader();
    try {
      Linker linker =
          linkers
              .computeIfAbsent(loader, first -> new ConcurrentHashMap<>())
              .computeIfAbsent(netty ? root : Relocation.NETTY, name -> link(loader, name));
      // Netty 4.0 and Vert.x 3 lack these classes, so only the JDK hooks apply to them.
      linker.loadClass(
          netty ? root + "util.AsciiString" : "io.vertx.core.spi.VertxServiceProvider");
      return linker.receiver(netty ? NETTY + "NettyHooks" : VERTX + "VertxHooks", replica);
    } catch (ClassNotFoundException tooOld) {
      replica.warn(
          netty
              ? "The connections of Netty 4.0 are neither counted nor drained"
              : "Vert.x 3 reports no deployments, event-bus traffic or exceptions to the agent");
    } catch (ReflectiveOperationException | RuntimeException | LinkageError failure) {
      warn(owner, failure);
    }
    return (hook, self, first, second, number) -> {};
  }

  private Linker link(ClassLoader application, String nettyRoot) {
    Linker linker = new Linker(application, nettyRoot);
    modules.open(application, linker);
    return linker;
  }

  private static String nettyRoot(String type) {
    for (Hook hook : HOOKS) {
      if (hook.isIn(type.replace('.', '/'))) {
        return hook.nettyRoot(type);
      }
    }
    return null;
  }

  private void warn(Class<?> owner, Throwable failure) {
    replica.warn("The agent cannot observe " + owner.getName() + ": " + failure);
  }

  /** Loads the agent's library-specific classes, linked against one application class loader. */
  private static final class Linker extends ClassLoader {
    private static final ClassLoader AGENT = Linker.class.getClassLoader();

    static {
      registerAsParallelCapable();
    }

    private final Map<String, Receiver> receivers = new ConcurrentHashMap<>();
    private final String nettyRoot;

    Linker(ClassLoader application, String nettyRoot) {
      super("mesh-agent-linked", application);
      this.nettyRoot = nettyRoot;
    }

    synchronized Receiver receiver(String name, Replica replica)
        throws ReflectiveOperationException {
      if (!receivers.containsKey(name)) {
        receivers.put(
            name, (Receiver) loadClass(name).getConstructor(Replica.class).newInstance(replica));
      }
      return receivers.get(name);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith("dev.vertxmesh.")) {
        return super.loadClass(name, resolve);
      }
      if (!LINKED.contains(name.substring(0, name.lastIndexOf('.') + 1))) {
        return AGENT.loadClass(name);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> known = findLoadedClass(name);
        return known == null ? define(name) : known;
      }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
      try (InputStream file = AGENT.getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (file == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = Relocation.apply(file.readAllBytes(), nettyRoot);
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException unreadable) {
        throw new ClassNotFoundException(name, unreadable);
      }
    }
  }
}
