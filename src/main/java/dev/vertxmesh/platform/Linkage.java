package dev.vertxmesh.platform;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Type;

/**
 * Resolves a class's references to private parts of Vert.x and Hazelcast. The JVM would resolve
 * each only on its first use, which may be in the middle of a failover.
 */
final class Linkage {

  private static final Pattern PRIVATE =
      Pattern.compile("(io\\.vertx|com\\.hazelcast)\\.(.*\\.)?(impl|internal)\\..*");

  // The tags of the constant pool.
  private static final int CLASS = 7;
  private static final int FIELD = 9;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;

  private Linkage() {}

  /**
   * Checks a class and its nested classes. It is initialized, which looks up its {@link
   * PrivateMembers}.
   *
   * @throws LinkageError whose message is the name of what is missing
   */
  static void check(String className) throws ClassNotFoundException {
    for (Class<?> user : Class.forName(className).getNestMembers()) {
      checkReferences(user);
      if (user.getSuperclass() != null && isPrivate(user.getSuperclass().getName())) {
        checkOverrides(user);
      }
    }
  }

  private static void checkReferences(Class<?> user) throws ClassNotFoundException {
    ClassReader file;
    try (InputStream in =
        user.getResourceAsStream("/" + user.getName().replace('.', '/') + ".class")) {
      file = new ClassReader(in);
    } catch (IOException | IllegalArgumentException unreadable) {
      // The class loader hides its files, or the application has an older ASM: neither is a fault.
      return;
    }
    char[] buffer = new char[file.getMaxStringLength()];
    for (int index = 1; index < file.getItemCount(); index++) {
      int item = file.getItem(index);
      // The entry after a long or a double is unused.
      int tag = item == 0 ? 0 : file.readByte(item - 1);
      if (tag == CLASS) {
        load(user, file.readUTF8(item, buffer));
      } else if (tag == FIELD || tag == METHOD || tag == INTERFACE_METHOD) {
        int member = file.getItem(file.readUnsignedShort(item + 2));
        String name = file.readUTF8(member, buffer);
        String descriptor = file.readUTF8(member + 2, buffer);
        Optional<Class<?>> owner = load(user, file.readClass(item, buffer));
        if (owner.isPresent() && !has(owner.get(), name, descriptor)) {
          throw missing(owner.get() == user ? user.getSuperclass() : owner.get(), name);
        }
      }
    }
  }

  /**
   * Checks that each public or protected method still overrides one. Otherwise it would silently
   * never be called.
   */
  private static void checkOverrides(Class<?> user) {
    for (Method method : user.getDeclaredMethods()) {
      int modifiers = method.getModifiers();
      if ((Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers))
          && !Modifier.isStatic(modifiers)
          && !method.isSynthetic()
          && !inherits(user, method.getName(), Type.getMethodDescriptor(method))) {
        throw missing(user.getSuperclass(), method.getName());
      }
    }
  }

  /** Loads a private class, or one of the nest of {@code user}, which may extend a private one. */
  private static Optional<Class<?>> load(Class<?> user, String internalName)
      throws ClassNotFoundException {
    String name = internalName.replace('/', '.');
    return isPrivate(name) || name.startsWith(user.getNestHost().getName())
        ? Optional.of(Class.forName(name, false, user.getClassLoader()))
        : Optional.empty();
  }

  private static boolean isPrivate(String className) {
    return PRIVATE.matcher(className).matches();
  }

  private static boolean has(Class<?> type, String name, String descriptor) {
    if (name.equals("<init>")) {
      return Arrays.stream(type.getDeclaredConstructors())
          .map(Type::getConstructorDescriptor)
          .anyMatch(descriptor::equals);
    }
    Stream<String> declared =
        descriptor.startsWith("(")
            ? Arrays.stream(type.getDeclaredMethods())
                .filter(method -> method.getName().equals(name))
                .map(Type::getMethodDescriptor)
            : Arrays.stream(type.getDeclaredFields())
                .filter(field -> field.getName().equals(name))
                .map(field -> Type.getDescriptor(field.getType()));
    return declared.anyMatch(descriptor::equals) || inherits(type, name, descriptor);
  }

  private static boolean inherits(Class<?> type, String name, String descriptor) {
    Class<?> parent = type.isInterface() ? Object.class : type.getSuperclass();
    return (parent != null && has(parent, name, descriptor))
        || Arrays.stream(type.getInterfaces()).anyMatch(above -> has(above, name, descriptor));
  }

  private static LinkageError missing(Class<?> owner, String member) {
    return new LinkageError(owner.getName() + "." + member);
  }
}
