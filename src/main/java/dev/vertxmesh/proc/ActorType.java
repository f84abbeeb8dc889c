package dev.vertxmesh.proc;

import io.vertx.core.Deployable;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;

/** The class of a verticle that can be an actor. */
final class ActorType {

  private final Constructor<? extends Deployable> constructor;

  private ActorType(Constructor<? extends Deployable> constructor) {
    this.constructor = constructor;
  }

  /**
   * Loads and initializes the class of that name. Runs its static initializer, which may block.
   *
   * @throws IllegalArgumentException naming the class and what is wrong with it
   */
  static ActorType load(String name, ClassLoader loader) {
    try {
      Class<?> type = Class.forName(name, true, loader);
      if (!Deployable.class.isAssignableFrom(type)) {
        throw unfit(name, "is neither an io.vertx.core.Deployable nor an io.vertx.core.Verticle");
      }
      if (Modifier.isAbstract(type.getModifiers())) {
        throw unfit(name, "is abstract");
      }
      Constructor<? extends Deployable> constructor =
          type.asSubclass(Deployable.class).getConstructor();
      if (!Modifier.isPublic(type.getModifiers())) {
        throw unfit(name, "is not public");
      }
      return new ActorType(constructor);
    } catch (ClassNotFoundException missing) {
      throw unfit(
          name,
          "is not on the class path of this proc: a proc has the class path of the host that"
              + " started it, and the entries mesh.host.classpath.* that its spawn names");
    } catch (NoSuchMethodException missing) {
      throw unfit(name, "has no public constructor without parameters");
    } catch (LinkageError error) {
      Throwable cause = error.getCause() == null ? error : error.getCause();
      throw new IllegalArgumentException("class " + name + " fails to load: " + cause, error);
    }
  }

  private static IllegalArgumentException unfit(String name, String reason) {
    return new IllegalArgumentException("class " + name + " " + reason);
  }

  String name() {
    return constructor.getDeclaringClass().getName();
  }

  ClassLoader loader() {
    return constructor.getDeclaringClass().getClassLoader();
  }

  /** A new verticle; throws what its constructor threw. */
  Deployable create() throws Exception {
    try {
      return constructor.newInstance();
    } catch (InvocationTargetException thrown) {
      if (thrown.getCause() instanceof Error error) {
        throw error;
      }
      throw thrown.getCause() instanceof Exception failure ? failure : thrown;
    }
  }
}
