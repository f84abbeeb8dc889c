package dev.vertxmesh.protocol.typed;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import javax.tools.ToolProvider;

/** The conversion of an earlier release, compiled from the history of this repository. */
final class ReleasedValues extends URLClassLoader {

  private static final String ENTRY = "dev.vertxmesh.protocol.TypedInterface";

  private ReleasedValues(String commit, Path classes) throws IOException {
    super(commit, new URL[] {classes.toUri().toURL()}, ReleasedValues.class.getClassLoader());
  }

  static ReleasedValues of(String commit, Path folder) throws IOException {
    Path home = Files.createDirectory(folder.resolve(commit));
    Path archive = home.resolve("sources.tar");
    run("git", "archive", "--output=" + archive, commit, "src/main/java");
    run("tar", "-xf", "" + archive, "-C", "" + home);
    Path sources = home.resolve("src/main/java");
    Path classes = home.resolve("classes");
    String[] arguments = {
      "-proc:none",
      "-nowarn",
      "-Xprefer:source",
      "-sourcepath",
      "" + sources,
      "-d",
      "" + classes,
      "" + sources.resolve(ENTRY.replace('.', '/') + ".java")
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    return new ReleasedValues(commit, classes);
  }

  private static void run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).start();
    assertThat(process.onExit()).succeedsWithin(Duration.ofMinutes(1));
    assertThat(process.exitValue())
        .as("%s. If this clone is shallow, run git fetch --unshallow", String.join(" ", command))
        .isZero();
  }

  /** Prefers the classes of the release to those of this version. */
  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      return name.startsWith("dev.vertxmesh.") ? findClass(name) : super.loadClass(name, resolve);
    }
  }

  /** The body that its proxy sends for the only argument of {@code method}. */
  JsonArray encode(Method method, Object value) {
    return (JsonArray) call(operation(method), "encodeArguments", new Object[] {value});
  }

  /** What its verticle receives as that argument. */
  Object decode(Method method, Object body) {
    return ((Object[]) call(operation(method), "decodeArguments", body))[0];
  }

  private Object operation(Method method) {
    try {
      Object type =
          loadClass(ENTRY).getMethod("of", Class.class).invoke(null, method.getDeclaringClass());
      return call(type, "find", method.getName());
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError(getName() + " has no TypedInterface.of", changed);
    }
  }

  private static Object call(Object target, String name, Object argument) {
    Method method =
        Arrays.stream(target.getClass().getMethods())
            .filter(one -> one.getName().equals(name))
            .findFirst()
            .orElseThrow();
    try {
      return method.invoke(target, argument);
    } catch (InvocationTargetException refused) {
      throw new IllegalArgumentException(refused.getCause());
    } catch (IllegalAccessException hidden) {
      throw new LinkageError(method + " is not accessible", hidden);
    }
  }
}
