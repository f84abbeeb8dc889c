package dev.vertxmesh.service;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * The declarations and references of a class, read without loading it. Names are the JVM's, with
 * slashes.
 *
 * @param members its fields and methods, each as its name followed by its descriptor
 */
record ClassFile(String name, List<String> supertypes, Set<String> members, Set<Use> uses) {

  private static final int MAX_BYTES = 4 << 20;

  /** The method {@code caller} uses a field or method of {@code owner}. */
  record Use(String caller, String owner, String name, String descriptor) {}

  /** Returns nothing for a class that is missing, damaged or of a Java that is too new. Blocks. */
  static Optional<ClassFile> read(ClassLoader loader, String name) throws IOException {
    try (InputStream in = loader.getResourceAsStream(name + ".class")) {
      if (in == null) {
        return Optional.empty();
      }
      ClassReader reader = new ClassReader(in.readNBytes(MAX_BYTES));
      List<String> supertypes = new ArrayList<>(List.of(reader.getInterfaces()));
      Optional.ofNullable(reader.getSuperName()).ifPresent(supertypes::add);
      ClassFile file = new ClassFile(name, supertypes, new HashSet<>(), new LinkedHashSet<>());
      reader.accept(new Collector(file), ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
      return Optional.of(file);
    } catch (IllegalArgumentException | IndexOutOfBoundsException unreadable) {
      return Optional.empty();
    }
  }

  private static final class Collector extends ClassVisitor {

    private final ClassFile file;

    Collector(ClassFile file) {
      super(Opcodes.ASM9);
      this.file = file;
    }

    @Override
    public FieldVisitor visitField(
        int access, String name, String descriptor, String signature, Object value) {
      file.members.add(name + descriptor);
      return null;
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String caller, String descriptor, String signature, String[] exceptions) {
      file.members.add(caller + descriptor);
      return new UseCollector(file.uses, access, caller, descriptor);
    }
  }

  /**
   * Collects the fields and methods that one method uses. In Vert.x 4 a promise is also a handler,
   * so passing it as a handler counts as a use of its {@code handle(Object)}, which Vert.x 5 lacks.
   */
  private static final class UseCollector extends MethodVisitor {

    private static final Type PROMISE = Type.getObjectType("io/vertx/core/Promise");

    private final Set<Use> uses;
    private final String caller;
    private final BitSet promiseVariables = new BitSet();
    private boolean promiseOnTop;

    UseCollector(Set<Use> uses, int access, String caller, String descriptor) {
      super(Opcodes.ASM9);
      this.uses = uses;
      this.caller = caller;
      int variable = (access & Opcodes.ACC_STATIC) == 0 ? 1 : 0;
      for (Type parameter : Type.getArgumentTypes(descriptor)) {
        promiseVariables.set(variable, parameter.equals(PROMISE));
        variable += parameter.getSize();
      }
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
      if (opcode == Opcodes.ASTORE) {
        promiseVariables.set(variable, promiseOnTop);
      }
      promiseOnTop = opcode == Opcodes.ALOAD && promiseVariables.get(variable);
    }

    @Override
    public void visitInsn(int opcode) {
      promiseOnTop = false;
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String type, Handle factory, Object... constants) {
      promiseOnTop = false;
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String type) {
      uses.add(new Use(caller, owner, name, type));
      promiseOnTop = Type.getType(type).equals(PROMISE);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String type, boolean isInterface) {
      uses.add(new Use(caller, owner, name, type));
      if (promiseOnTop && type.contains("Lio/vertx/core/Handler;)")) {
        uses.add(new Use(caller, PROMISE.getInternalName(), "handle", "(Ljava/lang/Object;)V"));
      }
      promiseOnTop = Type.getReturnType(type).equals(PROMISE);
    }
  }
}
