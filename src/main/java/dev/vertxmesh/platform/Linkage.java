package dev.vertxmesh.platform;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Type;

/**
 * Resolves a class's references to private parts of Vert.x, Netty and Hazelcast. The JVM would
 * resolve each only on its first use, which may be in the middle of a failover.
 */
final class Linkage {

  private static final Pattern PRIVATE =
      Pattern.compile("(io\\.vertx|io\\.netty|com\\.hazelcast)\\.(.*\\.)?(impl|internal)\\..*");

  // The tags of the constant pool.
  private static final int CLASS = 7;
  private static final int FIELD = 9;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;

  /** The outcome for each class, because an initializer throws only once. */
  private static final Map<String, Optional<String>> PROBLEMS = new HashMap<>();

  private Linkage() {}

  /** Returns the first class or member that one of these classes of this package cannot use. */
  static synchronized Optional<String> problem(List<String> classes) {
    for (String name : classes) {
      if (!PROBLEMS.containsKey(name)) {
        PROBLEMS.put(name, check(name));
      }
      if (PROBLEMS.get(name).isPresent()) {
        return PROBLEMS.get(name);
      }
    }
    return Optional.empty();
  }

  /** Checks a class and its nested classes. Its initializer looks up its {@link PrivateMembers}. */
  private static Optional<String> check(String name) {
    try {
      Class<?> user = Class.forName(Linkage.class.getPackageName() + "." + name);
      if (Platform.isCheckedByBuild(name)) {
        return Optional.empty();
      }
      for (Class<?> checkedClass : user.getNestMembers()) {
        checkReferences(checkedClass);
        if (!Modifier.isAbstract(checkedClass.getModifiers())) {
          checkImplementations(checkedClass);
        }
        if (checkedClass.getSuperclass() != null
            && isPrivate(checkedClass.getSuperclass().getName())) {
          checkOverrides(checkedClass);
        }
      }
      return Optional.empty();
    } catch (LinkageError | ClassNotFoundException missing) {
      return Optional.of(
          Objects.requireNonNullElse(missing.getMessage(), String.valueOf(missing.getCause()))
              .replace('/', '.'));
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

  /** Checks that no supertype has gained a public abstract method, whose call would throw. */
  private static void checkImplementations(Class<?> checkedClass) {
    for (Method method : checkedClass.getMethods()) {
      if (Modifier.isAbstract(method.getModifiers())) {
        throw missing(method.getDeclaringClass(), method.getName());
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
          && !overrides(checkedClass, method.getName())) {
        throw missing(checkedClass.getSuperclass(), method.getName());
      }
    }
  }

  /** A method with generic types overrides through its bridge. */
  private static boolean overrides(Class<?> type, String name) {
    return Arrays.stream(type.getDeclaredMethods())
        .anyMatch(
            one ->
                one.getName().equals(name) && inherits(type, name, Type.getMethodDescriptor(one)));
  }

  /**
   * Loads a private class, or one of the nest of {@code checkedClass}, which may extend a private
   * one.
   */
  private static Optional<Class<?>> load(Class<?> checkedClass, String internalName)
      throws ClassNotFoundException {
    String name = internalName.replace('/', '.');
    if (!isPrivate(name) && !name.startsWith(checkedClass.getNestHost().getName())) {
      return Optional.empty();
    }
    Class<?> type = Class.forName(name, false, checkedClass.getClassLoader());
    if (!type.getModule().isExported(type.getPackageName(), checkedClass.getModule())) {
      throw new LinkageError(name);
    }
    return Optional.of(type);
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
