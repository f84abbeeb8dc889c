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
   * @throws LinkageError whose message names the missing class or member
   */
  static void check(String className) throws ClassNotFoundException {
    for (Class<?> checkedClass : Class.forName(className).getNestMembers()) {
      checkReferences(checkedClass);
      if (checkedClass.getSuperclass() != null
          && isPrivate(checkedClass.getSuperclass().getName())) {
        checkOverrides(checkedClass);
      }
    }
  }

  private static void checkReferences(Class<?> checkedClass) throws ClassNotFoundException {
    ClassReader file;
    try (InputStream in =
        checkedClass.getResourceAsStream(
            "/" + checkedClass.getName().replace('.', '/') + ".class")) {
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
        load(checkedClass, file.readUTF8(item, buffer));
      } else if (tag == FIELD || tag == METHOD || tag == INTERFACE_METHOD) {
        int member = file.getItem(file.readUnsignedShort(item + 2));
        String name = file.readUTF8(member, buffer);
        String descriptor = file.readUTF8(member + 2, buffer);
        Optional<Class<?>> owner = load(checkedClass, file.readClass(item, buffer));
        if (owner.isPresent() && !hasMember(owner.get(), name, descriptor)) {
          throw missing(
              owner.get() == checkedClass ? checkedClass.getSuperclass() : owner.get(), name);
        }
      }
    }
  }

  /**
   * Checks that each public or protected method still overrides one. Otherwise it would silently
   * never be called.
   */
  private static void checkOverrides(Class<?> checkedClass) {
    for (Method method : checkedClass.getDeclaredMethods()) {
      int modifiers = method.getModifiers();
      if ((Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers))
          && !Modifier.isStatic(modifiers)
          && !method.isSynthetic()
          && !inherits(checkedClass, method.getName(), Type.getMethodDescriptor(method))) {
        throw missing(checkedClass.getSuperclass(), method.getName());
      }
    }
  }

  /**
   * Loads a private class, or one of the nest of {@code checkedClass}, which may extend a private
   * one.
   */
  private static Optional<Class<?>> load(Class<?> checkedClass, String internalName)
      throws ClassNotFoundException {
    String name = internalName.replace('/', '.');
    return isPrivate(name) || name.startsWith(checkedClass.getNestHost().getName())
        ? Optional.of(Class.forName(name, false, checkedClass.getClassLoader()))
        : Optional.empty();
  }

  private static boolean isPrivate(String className) {
    return PRIVATE.matcher(className).matches();
  }

  private static boolean hasMember(Class<?> type, String name, String descriptor) {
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
    return (parent != null && hasMember(parent, name, descriptor))
        || Arrays.stream(type.getInterfaces())
            .anyMatch(superinterface -> hasMember(superinterface, name, descriptor));
  }

  private static LinkageError missing(Class<?> owner, String member) {
    return new LinkageError(owner.getName() + "." + member);
  }
}
