package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Inserts the calls of {@link Hooks}. It adds no field or method to any class.
 *
 * <p>The classes of the JDK are redefined once, and those of libraries are changed on their way
 * through {@link ClassLoader}. A transformer would get a copy of every class that the JVM loads.
 *
 * <p>This runs while classes are being loaded, so it uses no lambda and loads as little as it can.
 */
final class Instrumenter implements Hooks.Classes {

  private static final String HOOKS = Type.getInternalName(Hooks.class);
  private static final String NET = "sun/nio/ch/Net";
  private static final String CONNECT =
      "(Ljava/net/ProtocolFamily;Ljava/io/FileDescriptor;Ljava/net/InetAddress;I)I";
  private static final String LOADER = "java/lang/ClassLoader";
  private static final String DEFINE = "Ljava/lang/String;[BIILjava/security/ProtectionDomain;)";
  private static final String SHUTDOWN = "java/lang/Shutdown";
  private static final String DATAGRAMS = "sun/nio/ch/DatagramChannelImpl";

  private static final String FILES = "sun/nio/ch/FileChannelImpl";

  /** The methods that call {@code sendfile}, in earlier and in later JDKs. */
  private static final Set<String> FILE_TRANSFERS =
      Set.of("transferToDirectlyInternal", "transferToFileDescriptor");

  private static final String TOMCAT = "org/apache/tomcat/util/net/AbstractEndpoint";
  private static final Set<String> SERVER_SOCKETS =
      Set.of(
          "sun/nio/ch/ServerSocketChannelImpl",
          "sun/nio/ch/NioSocketImpl",
          "sun/nio/ch/AsynchronousServerSocketChannelImpl",
          "sun/nio/ch/UnixAsynchronousServerSocketChannelImpl");

  /**
   * The JDK classes that read, write and close sockets. In later JDKs, UnixDispatcher closes them.
   */
  private static final Set<String> DISPATCHERS =
      Set.of("sun/nio/ch/SocketDispatcher", "sun/nio/ch/UnixDispatcher");

  private static final Set<String> SERVER_CALLS =
      Set.of("bind", "listen", "localAddress", "accept");

  /** The position of the low byte of the major version in a class file. */
  private static final int VERSION = 7;

  /**
   * Whether this JVM uses a class archive of the application. Archived classes reach the
   * application's loader by {@code findLoadedClass} without being defined.
   */
  private static final boolean HAS_ARCHIVE = System.getenv(JavaAgent.ARCHIVE_VARIABLE) != null;

  private final ClassLoader application = ClassLoader.getSystemClassLoader();
  private final Set<String> definedTargets = ConcurrentHashMap.newKeySet();
  private final Set<Class<?>> foundAtStart = ConcurrentHashMap.newKeySet();
  private final Replica replica;
  private final Modules modules;
  private final List<Hook> hooks = new ArrayList<>();

  /** The names, without their packages, of the classes that may have a hook. */
  private final Set<String> targets = new HashSet<>();

  Instrumenter(Replica replica, Modules modules) {
    this.modules = modules;
    this.replica = replica;
    if (!replica.isMinimal()) {
      targets.add(TOMCAT.substring(TOMCAT.lastIndexOf('/') + 1));
    }
    for (Hook hook : Hook.values()) {
      if (hook.isEssential() || !replica.isMinimal()) {
        hooks.add(hook);
        targets.add(hook.owner.substring(hook.owner.lastIndexOf('/') + 1));
      }
    }
  }

  void changeJdk(Instrumentation instrumentation)
      throws IOException, ClassNotFoundException, UnmodifiableClassException {
    List<String> names = new ArrayList<>(SERVER_SOCKETS);
    names.addAll(DISPATCHERS);
    names.addAll(List.of(NET, DATAGRAMS, FILES, LOADER, SHUTDOWN, Hook.THREAD_EXCEPTION.owner));
    List<ClassDefinition> changed = new ArrayList<>();
    for (String name : names) {
      try (InputStream file = Object.class.getModule().getResourceAsStream(name.concat(".class"))) {
        if (file != null) {
          Class<?> type = Class.forName(name.replace('/', '.'), false, null);
          changed.add(new ClassDefinition(type, instrument(name, file.readAllBytes())));
        }
      }
    }
    instrumentation.redefineClasses(changed.toArray(new ClassDefinition[0]));
  }

  @Override
  public byte[] define(
      ClassLoader loader,
      String name,
      byte[] bytes,
      int offset,
      int length,
      ProtectionDomain domain) {
    if (isApplicationCode(loader, domain)) {
      replica.onStartActivity();
    }
    if (name == null || !isTarget(name)) {
      return bytes;
    }
    if (application.equals(loader)) {
      definedTargets.add(name);
    }
    try {
      // A class whose loader cannot see the hooks would fail at the first call.
      if (Class.forName(Hooks.class.getName(), false, loader) != Hooks.class) {
        return bytes;
      }
      modules.letCallHooks(loader, name);
      return instrument(name.replace('.', '/'), Arrays.copyOfRange(bytes, offset, offset + length));
    } catch (ClassNotFoundException | RuntimeException | LinkageError failure) {
      replica.warn("The agent cannot observe " + name + ": " + failure);
      return bytes;
    }
  }

  /**
   * Whether a class with a hook must be loaded from its jar instead of the class archive. The JVM
   * then also ignores its archived subclasses.
   */
  @Override
  public boolean mustDefine(ClassLoader loader, String name) {
    return application.equals(loader) && isTarget(name) && !definedTargets.contains(name);
  }

  @Override
  public void onFound(Class<?> type) {
    if (replica.isStarting()
        && application.equals(type.getClassLoader())
        && foundAtStart.add(type)) {
      replica.onStartActivity();
    }
  }

  private boolean isTarget(String name) {
    if (!targets.contains(name.substring(name.lastIndexOf('.') + 1))) {
      return false;
    }
    String type = name.replace('.', '/');
    boolean found = type.equals(TOMCAT);
    for (Hook hook : hooks) {
      found |= hook.isIn(type);
    }
    return found;
  }

  /**
   * Whether a class belongs to the application. Generated classes, which have no location, do not
   * count, because a program may generate them indefinitely.
   */
  private static boolean isApplicationCode(ClassLoader loader, ProtectionDomain domain) {
    return loader != null
        && loader != Instrumenter.class.getClassLoader()
        && domain != null
        && domain.getCodeSource() != null
        && domain.getCodeSource().getLocation() != null;
  }

  /** Returns the class file with its hooks inserted. May modify {@code classFile}. */
  private byte[] instrument(String type, byte[] classFile) {
    // ASM refuses the classes of a JDK that is newer than itself, although it could copy them.
    byte version = classFile[VERSION];
    if (version < Opcodes.V1_6) {
      // A class older than Java 6, such as those of Servlet API 2, cannot hold stack map frames.
      return classFile;
    }
    classFile[VERSION] = (byte) Math.min(version, Opcodes.V17);
    ClassReader reader = new ClassReader(classFile);
    ClassWriter writer = new ClassWriter(reader, 0);
    reader.accept(
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            boolean isInstanceMethod = (access & (Opcodes.ACC_STATIC | Opcodes.ACC_BRIDGE)) == 0;
            if (SERVER_SOCKETS.contains(type)
                || (type.equals(DATAGRAMS) && name.startsWith("bind"))) {
              return new NativeCalls(next, type.equals(DATAGRAMS));
            }
            if (type.equals(LOADER)
                && name.equals("defineClass")
                && descriptor.startsWith(DEFINE, 1)) {
              return new Definition(next);
            }
            if (HAS_ARCHIVE && type.equals(LOADER) && name.equals("findLoadedClass")) {
              return new Lookup(next);
            }
            if (type.equals(NET) && name.equals("connect") && descriptor.equals(CONNECT)) {
              return new Destination(next);
            }
            if (type.equals(SHUTDOWN) && name.equals("halt")) {
              return new Halt(next);
            }
            return isInstanceMethod ? observing(next, type, name, descriptor) : next;
          }
        },
        0);
    byte[] changed = writer.toByteArray();
    changed[VERSION] = version;
    return changed;
  }

  private MethodVisitor observing(MethodVisitor next, String type, String name, String descriptor) {
    if (DISPATCHERS.contains(type) && descriptor.startsWith("(Ljava/io/FileDescriptor;")) {
      return replica.isMinimal() && !name.equals("close")
          ? next
          : new SocketTraffic(next, name, descriptor);
    }
    if (type.equals(FILES)
        && !replica.isMinimal()
        && FILE_TRANSFERS.contains(name)
        && descriptor.endsWith("Ljava/io/FileDescriptor;)J")) {
      return new FileTransfer(next, descriptor);
    }
    if (type.equals(TOMCAT) && name.equals("getMaxKeepAliveRequests")) {
      return new KeepAliveLimit(next);
    }
    MethodVisitor chain = next;
    for (Hook hook : hooks) {
      if (hook.matches(type, name, descriptor)) {
        chain = new Observed(chain, type, hook, descriptor);
        chain = hook.observesExit() ? new Exit(chain, type) : chain;
      }
    }
    return chain;
  }

  private static class Caller extends MethodVisitor {

    /** The maximum number of stack slots for the arguments of a hook. */
    private static final int EXTRA_STACK = 7;

    Caller(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public void visitMaxs(int stack, int locals) {
      super.visitMaxs(stack + EXTRA_STACK, locals);
    }

    void call(String hook, String descriptor) {
      mv.visitMethodInsn(Opcodes.INVOKESTATIC, HOOKS, hook, descriptor, false);
    }
  }

  /** Redirects the native calls of a server socket to the hooks of the same name. */
  private static final class NativeCalls extends Caller {
    private final boolean datagrams;

    NativeCalls(MethodVisitor next, boolean datagrams) {
      super(next);
      this.datagrams = datagrams;
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      if (owner.equals(NET) && (datagrams ? name.equals("bind") : SERVER_CALLS.contains(name))) {
        call(datagrams ? "bindDatagram" : name, descriptor);
      } else {
        super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
      }
    }
  }

  /** Replaces the last two arguments of {@link #CONNECT}, an address and a port. */
  private static final class Destination extends Caller {
    private static final String RESULT = "java/net/InetSocketAddress";

    Destination(MethodVisitor next) {
      super(next);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      mv.visitVarInsn(Opcodes.ALOAD, 2);
      mv.visitVarInsn(Opcodes.ILOAD, 3);
      call("destination", "(Ljava/net/InetAddress;I)L" + RESULT + ";");
      mv.visitInsn(Opcodes.DUP);
      mv.visitMethodInsn(
          Opcodes.INVOKEVIRTUAL, RESULT, "getAddress", "()Ljava/net/InetAddress;", false);
      mv.visitVarInsn(Opcodes.ASTORE, 2);
      mv.visitMethodInsn(Opcodes.INVOKEVIRTUAL, RESULT, "getPort", "()I", false);
      mv.visitVarInsn(Opcodes.ISTORE, 3);
    }
  }

  /** Replaces the bytes of {@link #DEFINE}, their offset and their length. */
  private static final class Definition extends Caller {
    private static final int BYTES = 2;
    private static final int OFFSET = 3;
    private static final int LENGTH = 4;
    private static final int DOMAIN = 5;

    Definition(MethodVisitor next) {
      super(next);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      for (int slot = 0; slot <= DOMAIN; slot++) {
        mv.visitVarInsn(slot == OFFSET || slot == LENGTH ? Opcodes.ILOAD : Opcodes.ALOAD, slot);
      }
      call("define", "(L" + LOADER + ";" + DEFINE + "[B");
      adjust(OFFSET, "offset");
      adjust(LENGTH, "length");
      mv.visitVarInsn(Opcodes.ASTORE, BYTES);
    }

    private void adjust(int slot, String hook) {
      mv.visitInsn(Opcodes.DUP);
      mv.visitVarInsn(Opcodes.ALOAD, BYTES);
      mv.visitVarInsn(Opcodes.ILOAD, slot);
      call(hook, "([B[BI)I");
      mv.visitVarInsn(Opcodes.ISTORE, slot);
    }
  }

  /** Replaces the argument of {@code findLoadedClass}, and passes on its result. */
  private static final class Lookup extends Caller {
    Lookup(MethodVisitor next) {
      super(next);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      mv.visitVarInsn(Opcodes.ALOAD, 0);
      mv.visitVarInsn(Opcodes.ALOAD, 1);
      call("lookUp", "(L" + LOADER + ";Ljava/lang/String;)Ljava/lang/String;");
      mv.visitVarInsn(Opcodes.ASTORE, 1);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.ARETURN) {
        mv.visitInsn(Opcodes.DUP);
        call("onFound", "(Ljava/lang/Class;)V");
      }
      super.visitInsn(opcode);
    }
  }

  /** Reports the JVM's exit status to the hooks. */
  private static final class Halt extends Caller {

    Halt(MethodVisitor next) {
      super(next);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      mv.visitVarInsn(Opcodes.ILOAD, 0);
      call("onHalt", "(I)V");
    }
  }

  /**
   * Reports socket reads and writes to the hooks, which may shorten a read or take over a write.
   */
  private static final class SocketTraffic extends Caller {
    private static final String BUFFERS = "Ljava/io/FileDescriptor;JIZ)";

    private final String method;
    private final boolean vectored;
    private final boolean reads;
    private final boolean writes;

    SocketTraffic(MethodVisitor next, String method, String descriptor) {
      super(next);
      this.method = method;
      this.vectored = method.endsWith("v");
      boolean known = descriptor.endsWith(vectored ? "Descriptor;JI)J" : "Descriptor;JI)I");
      this.reads = known && method.startsWith("read");
      this.writes = known && method.startsWith("write");
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (method.equals("close")) {
        mv.visitVarInsn(Opcodes.ALOAD, 1);
        call("onClose", "(Ljava/io/FileDescriptor;)V");
      } else if (writes) {
        Label unwritten = new Label();
        callWithBuffers("write", "(" + BUFFERS + "J");
        mv.visitInsn(Opcodes.DUP2);
        mv.visitInsn(Opcodes.LCONST_0);
        mv.visitInsn(Opcodes.LCMP);
        mv.visitJumpInsn(Opcodes.IFEQ, unwritten);
        mv.visitInsn(vectored ? Opcodes.NOP : Opcodes.L2I);
        mv.visitInsn(vectored ? Opcodes.LRETURN : Opcodes.IRETURN);
        mv.visitLabel(unwritten);
        mv.visitFrame(Opcodes.F_SAME1, 0, null, 1, new Object[] {Opcodes.LONG});
        mv.visitInsn(Opcodes.POP2);
      }
    }

    @Override
    public void visitInsn(int opcode) {
      boolean returns = opcode == Opcodes.IRETURN || opcode == Opcodes.LRETURN;
      if (reads && returns) {
        mv.visitInsn(vectored ? Opcodes.NOP : Opcodes.I2L);
        callWithBuffers("onRead", "(J" + BUFFERS + "J");
        mv.visitInsn(vectored ? Opcodes.NOP : Opcodes.L2I);
      } else if (writes && returns) {
        mv.visitInsn(vectored ? Opcodes.DUP2 : Opcodes.DUP);
        mv.visitInsn(vectored ? Opcodes.NOP : Opcodes.I2L);
        callWithBuffers("onWritten", "(J" + BUFFERS + "V");
      }
      super.visitInsn(opcode);
    }

    private void callWithBuffers(String hook, String descriptor) {
      mv.visitVarInsn(Opcodes.ALOAD, 1);
      mv.visitVarInsn(Opcodes.LLOAD, 2);
      mv.visitVarInsn(Opcodes.ILOAD, 4);
      mv.visitInsn(vectored ? Opcodes.ICONST_1 : Opcodes.ICONST_0);
      call(hook, descriptor);
    }
  }

  /** Reports the number of file bytes sent to the target descriptor, the method's last argument. */
  private static final class FileTransfer extends Caller {
    private final int target;

    FileTransfer(MethodVisitor next, String descriptor) {
      super(next);
      this.target = (Type.getArgumentsAndReturnSizes(descriptor) >> 2) - 1;
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.LRETURN) {
        mv.visitInsn(Opcodes.DUP2);
        mv.visitVarInsn(Opcodes.ALOAD, target);
        call("onFileSent", "(JLjava/io/FileDescriptor;)V");
      }
      super.visitInsn(opcode);
    }
  }

  /** Reports the exit from a void method, whether it returns or throws. */
  private static final class Exit extends Caller {
    private final String type;
    private final Label start = new Label();

    Exit(MethodVisitor next, String type) {
      super(next);
      this.type = type;
    }

    @Override
    public void visitCode() {
      super.visitCode();
      mv.visitLabel(start);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.RETURN) {
        report(Opcodes.ACONST_NULL);
      }
      super.visitInsn(opcode);
    }

    /**
     * Declares the hook's exception handler last, so that the method's own handlers take
     * precedence.
     */
    @Override
    public void visitMaxs(int stack, int locals) {
      Label handler = new Label();
      mv.visitTryCatchBlock(start, handler, handler, null);
      mv.visitLabel(handler);
      mv.visitFrame(Opcodes.F_FULL, 0, new Object[0], 1, new Object[] {"java/lang/Throwable"});
      report(Opcodes.DUP);
      mv.visitInsn(Opcodes.ATHROW);
      super.visitMaxs(stack, locals);
    }

    private void report(int loadFailure) {
      mv.visitInsn(loadFailure);
      mv.visitLdcInsn(Type.getObjectType(type));
      call("onExit", "(Ljava/lang/Throwable;Ljava/lang/Class;)V");
    }
  }

  private static final class KeepAliveLimit extends Caller {

    KeepAliveLimit(MethodVisitor next) {
      super(next);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.IRETURN) {
        call("keepAliveLimit", "(I)I");
      }
      super.visitInsn(opcode);
    }
  }

  private static final class Observed extends Caller {
    private static final int HANDLER_SLOT = 3;

    private final String type;
    private final Hook hook;
    private final Type[] arguments;

    Observed(MethodVisitor next, String type, Hook hook, String descriptor) {
      super(next);
      this.type = type;
      this.hook = hook;
      this.arguments = Type.getArgumentTypes(descriptor);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (hook.wrapsHandler()) {
        mv.visitVarInsn(Opcodes.ALOAD, HANDLER_SLOT);
        report("wrap", "(Ljava/lang/Object;Ljava/lang/Class;I)Ljava/lang/Object;");
        mv.visitTypeInsn(Opcodes.CHECKCAST, arguments[HANDLER_SLOT - 1].getInternalName());
        mv.visitVarInsn(Opcodes.ASTORE, HANDLER_SLOT);
      } else if (!hook.observesResult()) {
        mv.visitVarInsn(Opcodes.ALOAD, 0);
        load(Type.OBJECT, hook.skippedArguments(), Opcodes.ACONST_NULL);
        load(Type.OBJECT, hook.skippedArguments() + 1, Opcodes.ACONST_NULL);
        load(Type.INT, 0, Opcodes.ICONST_0);
        report(
            "onEntry",
            "(Ljava/lang/Object;Ljava/lang/Object;Ljava/lang/Object;ILjava/lang/Class;I)V");
      }
    }

    @Override
    public void visitInsn(int opcode) {
      if (hook.observesResult() && opcode == Opcodes.ARETURN) {
        mv.visitInsn(Opcodes.DUP);
        report("onReturn", "(Ljava/lang/Object;Ljava/lang/Class;I)V");
      }
      super.visitInsn(opcode);
    }

    /**
     * Loads the argument of the given sort after skipping {@code skip} of them, or a constant if
     * there is none.
     */
    private void load(int sort, int skip, int otherwise) {
      int slot = 1;
      int seen = 0;
      for (Type argument : arguments) {
        if (argument.getSort() == sort && seen++ == skip) {
          mv.visitVarInsn(argument.getOpcode(Opcodes.ILOAD), slot);
          return;
        }
        slot += argument.getSize();
      }
      mv.visitInsn(otherwise);
    }

    private void report(String method, String descriptor) {
      mv.visitLdcInsn(Type.getObjectType(type));
      mv.visitIntInsn(Opcodes.BIPUSH, List.of(Hook.values()).indexOf(hook));
      call(method, descriptor);
    }
  }
}
