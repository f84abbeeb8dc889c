package dev.vertxmesh.platform;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.Remapper;

/** Loads the library anew, on a Vert.x, Netty and Hazelcast in which one name has changed. */
final class OtherVersion extends ClassLoader {

  private static final String SUFFIX = "Renamed";
  private static final ClassLoader ORIGINAL = OtherVersion.class.getClassLoader();

  private final String version;
  private final String owner;
  private final String member;

  /**
   * Renames a member of the class {@code owner}, or the class itself if {@code member} is empty.
   */
  OtherVersion(String version, String owner, String member) {
    super(ORIGINAL);
    this.version = version;
    this.owner = owner.replace('.', '/');
    this.member = member;
  }

  /** Calls a public static method of the copy of {@code type}. */
  Object call(Class<?> type, String name, Object... arguments) throws ReflectiveOperationException {
    Thread thread = Thread.currentThread();
    thread.setContextClassLoader(this);
    try {
      Class<?>[] parameters = new Class<?>[arguments.length];
      Arrays.setAll(parameters, index -> arguments[index].getClass());
      return loadClass(type.getName()).getMethod(name, parameters).invoke(null, arguments);
    } finally {
      thread.setContextClassLoader(ORIGINAL);
    }
  }

  @Override
  public InputStream getResourceAsStream(String name) {
    return name.endsWith("vertx-version.txt")
        ? new ByteArrayInputStream(version.getBytes(StandardCharsets.UTF_8))
        : ORIGINAL.getResourceAsStream(name);
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.matches("(dev\\.vertxmesh|io\\.vertx|io\\.netty|com\\.hazelcast)\\..*")) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    String path = name.replace('.', '/');
    String file = path.equals(owner + SUFFIX) ? owner : path;
    try (InputStream in = getResourceAsStream(file + ".class")) {
      if (in == null || (member.isEmpty() && path.equals(owner))) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = name.startsWith("dev.") ? in.readAllBytes() : renamed(in.readAllBytes());
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private byte[] renamed(byte[] original) {
    String changed = member.isEmpty() ? owner : member;
    if (!new String(original, StandardCharsets.ISO_8859_1).contains(changed)) {
      return original;
    }
    ClassWriter writer = new ClassWriter(0);
    ClassReader reader = new ClassReader(original);
    reader.accept(new ClassRemapper(writer, new Renaming(reader.getClassName().equals(owner))), 0);
    return writer.toByteArray();
  }

  private final class Renaming extends Remapper {

    private final boolean inOwner;

    Renaming(boolean inOwner) {
      super(Opcodes.ASM9);
      this.inOwner = inOwner;
    }

    @Override
    public String map(String type) {
      return member.isEmpty() && type.equals(owner) ? type + SUFFIX : type;
    }

    @Override
    public String mapFieldName(String type, String name, String descriptor) {
      return name.equals(member) && load(owner).isAssignableFrom(load(type)) ? name + SUFFIX : name;
    }

    @Override
    public String mapMethodName(String type, String name, String descriptor) {
      return name.equals(member) && !isField() ? mapFieldName(type, name, descriptor) : name;
    }

    /** An atomic updater names its field in a text. */
    @Override
    public Object mapValue(Object value) {
      return inOwner && member.equals(value) && isField() ? member + SUFFIX : super.mapValue(value);
    }

    private boolean isField() {
      return Arrays.stream(load(owner).getDeclaredFields())
          .anyMatch(field -> field.getName().equals(member));
    }

    private static Class<?> load(String type) {
      try {
        return Class.forName(type.replace('/', '.'), false, ORIGINAL);
      } catch (ClassNotFoundException | LinkageError optional) {
        return Object.class;
      }
    }
  }
}
