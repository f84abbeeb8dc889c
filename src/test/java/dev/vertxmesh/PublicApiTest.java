package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.arbiter.JdbcArbiter;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.http.MeshRouter;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostVerticle;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.store.SqlStore;
import dev.vertxmesh.testing.TestMesh;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * The API is the package {@code dev.vertxmesh}, the other {@link #ENTRIES}, and every type that
 * their signatures name. The file has those of the latest release.
 */
class PublicApiTest {

  private static final Path FILE = Path.of("src", "test", "resources", "golden", "api.txt");
  private static final String PRODUCT = "dev.vertxmesh.";

  /** What applications use of other packages, as the manual says. */
  private static final List<Class<?>> ENTRIES =
      List.of(
          ArbiterConfigurationException.class,
          ClientNode.class,
          ClusterOptions.class,
          ClusteredVertx.class,
          HostVerticle.class,
          JdbcArbiter.class,
          KubernetesArbiter.class,
          MeshMetrics.class,
          MeshRouter.class,
          ProcAgent.class,
          // The manual names Threading without its package, and this enum has that name too.
          SpawnActors.Threading.class,
          SqlArbiter.class,
          SqlStore.class,
          TestMesh.class);

  /** What configurations and commands name: classes with a constructor without parameters. */
  private static final List<String> BY_NAME =
      List.of(
          "cli.PiVerticle",
          "controller.MeshController",
          "controller.MeshSpawnService",
          "http.ApiServer",
          "registry.HighestTermMergePolicy");

  /** Methods that are public only for our other packages, and would pull those into the API. */
  private static final Set<String> INTERNAL =
      Set.of(
          "MeshRecord.awaited",
          "ProcAgent.forDeployments",
          "ProcAgent.forget",
          "ProcAgent.limitStop",
          "ProcAgent.moved",
          "ProcAgent.of",
          "ProcAgent.startAhead",
          "ProcAgent.stopMesh");

  @Test
  @DisplayName(
      "every released signature still exists (-Dgolden.update=true records new ones before a"
          + " release)")
  void releasedSignaturesRemain() throws Exception {
    Set<String> now = new TreeSet<>();
    types().forEach(type -> describe(type, now));
    for (String name : BY_NAME) {
      now.add(Class.forName(PRODUCT + name).getConstructor().toGenericString());
    }
    if (Boolean.getBoolean("golden.update")) {
      Files.write(FILE, now);
    }
    assertThat(now)
        .as("what programs were compiled against: keep it, or give the changelog an upgrade step")
        .containsAll(Files.readAllLines(FILE));
  }

  private static Set<Class<?>> types() throws Exception {
    Deque<Type> open = new ArrayDeque<>(ENTRIES);
    Path classes = Path.of(Mesh.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    open.addAll(rootTypes(classes.resolve(PRODUCT.replace('.', '/'))));
    Set<Class<?>> types = new LinkedHashSet<>();
    while (!open.isEmpty()) {
      Type next = open.remove();
      if (next instanceof ParameterizedType generic) {
        open.add(generic.getRawType());
        open.addAll(List.of(generic.getActualTypeArguments()));
      } else if (next instanceof WildcardType wildcard) {
        open.addAll(List.of(wildcard.getUpperBounds()));
        open.addAll(List.of(wildcard.getLowerBounds()));
      } else if (next instanceof GenericArrayType array) {
        open.add(array.getGenericComponentType());
      } else if (next instanceof Class<?> type && type.isArray()) {
        open.add(type.getComponentType());
      } else if (next instanceof Class<?> type && isApi(type) && types.add(type)) {
        open.addAll(supertypes(type).toList());
        members(type).forEach(member -> open.addAll(typesOf(member)));
        open.addAll(List.of(type.getClasses()));
      }
    }
    return types;
  }

  private static List<Class<?>> rootTypes(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".class") && !name.startsWith("package-"))
          .<Class<?>>map(name -> load(PRODUCT + name.replace(".class", "")))
          .toList();
    }
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, PublicApiTest.class.getClassLoader());
    } catch (ClassNotFoundException gone) {
      throw new IllegalStateException(gone);
    }
  }

  private static boolean isApi(Class<?> type) {
    boolean open = type.getDeclaringClass() == null || isApi(type.getDeclaringClass());
    return open && Modifier.isPublic(type.getModifiers()) && type.getName().startsWith(PRODUCT);
  }

  private static Stream<Type> supertypes(Class<?> type) {
    return Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()),
            Arrays.stream(type.getGenericInterfaces()))
        .filter(above -> above != Object.class);
  }

  private static List<Member> members(Class<?> type) {
    return Stream.<Member[]>of(
            type.getDeclaredFields(), type.getDeclaredConstructors(), type.getDeclaredMethods())
        .flatMap(Arrays::stream)
        .filter(member -> Modifier.isPublic(member.getModifiers()) && !member.isSynthetic())
        .filter(member -> !INTERNAL.contains(type.getSimpleName() + "." + member.getName()))
        .toList();
  }

  private static List<Type> typesOf(Member member) {
    if (member instanceof Field field) {
      return List.of(field.getGenericType());
    }
    List<Type> types = new ArrayList<>();
    if (member instanceof Method method) {
      types.add(method.getGenericReturnType());
    }
    types.addAll(List.of(((Executable) member).getGenericParameterTypes()));
    return types;
  }

  private static void describe(Class<?> type, Set<String> lines) {
    supertypes(type).forEach(above -> lines.add(type.getName() + " is a " + above.getTypeName()));
    for (Member member : members(type)) {
      String line =
          member instanceof Executable executable
              ? executable.toGenericString()
              : ((Field) member).toGenericString();
      lines.add(line.replaceAll("\\b(final|abstract|synchronized) ", ""));
    }
  }
}
