package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

class PlatformTest {

  @Test
  void acceptsTheLibrariesOfThisBuild() {
    assertThatNoException().isThrownBy(Platform::requireVertxAndHazelcast);
  }

  @Test
  void platformCheckCoversEveryClassThatUsesPrivateApis() throws IOException {
    Pattern use = Pattern.compile("\\.(impl|internal)\\.\\w|PrivateMembers\\.");
    List<String> users = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("src/main/java/dev/vertxmesh/platform"))) {
      for (Path file : files.toList()) {
        if (use.matcher(Files.readString(file)).find()) {
          users.add(file.getFileName().toString().replace(".java", ""));
        }
      }
    }
    assertThat(Stream.concat(Platform.VERTX_USERS.stream(), Platform.HAZELCAST_USERS.stream()))
        .as("the lists of Platform")
        .containsExactlyInAnyOrderElementsOf(users);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a called method, io.vertx.core.eventbus.impl.HandlerHolder, isLocalOnly",
    "a private field, io.vertx.core.eventbus.impl.EventBusImpl, handlerMap",
    "a field of Hazelcast, com.hazelcast.instance.impl.Node, hazelcastInstance",
    "an overridden method, com.hazelcast.internal.networking.InboundHandler, onRead"
  })
  void namesTheVersionAndTheMissingMember(String kind, String owner, String member) {
    assertThatThrownBy(() -> new NextVersion(owner, member).check())
        .as(kind)
        .cause()
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("Vert.x 5.9.0", "lacks " + owner + "." + member);
  }

  @Test
  void onlyTheVersionThatThisTestChecksIsExempt() {
    assertThat(Platform.class.getResourceAsStream("/META-INF/vertx/vertx-version.txt"))
        .hasContent(Platform.CHECKED_VERTX);
  }

  @Test
  void acceptsANewerVersionWithAllRequiredMembers() {
    assertThatNoException().isThrownBy(new NextVersion("", "")::check);
  }

  /** Loads the library on a Vert.x 5.9.0, in which one member of one class was removed. */
  private static final class NextVersion extends ClassLoader {

    private final String owner;
    private final String member;

    NextVersion(String owner, String member) {
      super(getPlatformClassLoader());
      this.owner = owner;
      this.member = member;
    }

    void check() throws ReflectiveOperationException {
      loadClass(Platform.class.getName()).getMethod("requireVertxAndHazelcast").invoke(null);
    }

    @Override
    public InputStream getResourceAsStream(String name) {
      return name.endsWith("vertx-version.txt")
          ? new ByteArrayInputStream("5.9.0".getBytes(StandardCharsets.UTF_8))
          : PlatformTest.class.getClassLoader().getResourceAsStream(name);
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = name.equals(owner) ? withoutMember(in) : in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException unreadable) {
        throw new UncheckedIOException(unreadable);
      }
    }

    private byte[] withoutMember(InputStream original) throws IOException {
      ClassWriter writer = new ClassWriter(0);
      ClassVisitor filter =
          new ClassVisitor(Opcodes.ASM9, writer) {
            @Override
            public FieldVisitor visitField(
                int access, String name, String type, String signature, Object value) {
              return name.equals(member)
                  ? null
                  : super.visitField(access, name, type, signature, value);
            }

            @Override
            public MethodVisitor visitMethod(
                int access, String name, String type, String signature, String[] thrown) {
              return name.equals(member)
                  ? null
                  : super.visitMethod(access, name, type, signature, thrown);
            }
          };
      new ClassReader(original).accept(filter, 0);
      return writer.toByteArray();
    }
  }
}
