package dev.vertxmesh.service.javaagent.boot;

import java.io.File;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.net.URL;
import java.net.URLClassLoader;

/** The entry point of the Java agent: starts it in a class loader of its own. */
public final class Premain {

  private Premain() {}

  /**
   * Starts the agent. {@code arguments} are the agent's jar and the host's temporary directory,
   * with a tab between.
   */
  public static void premain(String arguments, Instrumentation instrumentation)
      throws IOException, ReflectiveOperationException {
    String[] paths = arguments.split("\t", 2);
    URL[] jar = {new File(paths[0]).toURI().toURL()};
    new URLClassLoader("mesh-agent", jar, ClassLoader.getPlatformClassLoader())
        .loadClass("dev.vertxmesh.service.javaagent.Agent")
        .getMethod("start", Instrumentation.class, String.class)
        .invoke(null, instrumentation, paths[1]);
  }
}
