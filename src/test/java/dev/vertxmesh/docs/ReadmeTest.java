package dev.vertxmesh.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.docs.MarkdownPage.Block;
import io.vertx.core.Deployable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("README.md and the docs match the code")
class ReadmeTest {

  private static final Path EXAMPLES = Path.of("src", "test", "java", "examples");
  private static final Path VERBS = Path.of("src", "main", "java", "dev", "vertxmesh", "cli");
  private static final Path INDEX = Path.of("docs", "README.md");
  private static final Path CONTROLLERS = Path.of("docs/hosts/controllers.md");
  private static final Path TESTS = Path.of("src/test/README.md");
  private static final Pattern REGION =
      Pattern.compile("^ *// tag::([\\w-]+)\\[]\\n(.*?)^ *// end::\\1\\[]", allLines());
  private static final Pattern VERB = Pattern.compile("name = \"([a-z]+)\"");
  private static final Pattern CALL = Pattern.compile("launcher/mesh ([a-z]+)");
  private static final Pattern ROUTE = Pattern.compile("(api|health)/");
  private static final Pattern RANKS = Pattern.compile("[a-z]+/[0-9-]+");
  private static final Pattern FILE =
      Pattern.compile("(?<![\\w:/.{\"-])(?:\\./)?((?:[\\w.-]+/)+[\\w.-]+)");
  private static final Pattern LINK = Pattern.compile("]\\((?!http)([^)#]*)(?:#([\\w-]+))?\\)");
  private static final Pattern CLASS = Pattern.compile("\\b(?:[a-z]+\\.)+[A-Z]\\w+");
  private static final Pattern PAGE = Pattern.compile("docs/[\\w/-]+\\.md");
  private static final Pattern TYPE = Pattern.compile("`([A-Z][a-z]\\w+)[`.]");
  private static final Pattern GUARANTEE = Pattern.compile("(?m)^\\| \\*\\*(.*?)\\*\\* \\|");
  private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))\\.(\\w+)`");
  private static final Pattern FIGURE = Pattern.compile("\\| \\d[^|]*");
  private static final Pattern SHORT_NAME = Pattern.compile("mesh:[a-z]+");

  private static int allLines() {
    return Pattern.MULTILINE | Pattern.DOTALL;
  }

  @Test
  @DisplayName("each Java or Kotlin block is a region of an example, and each region is shown")
  void javaBlocks() {
    List<String> shown =
        pages().stream()
            .flatMap(page -> page.blocks().stream())
            .filter(block -> Set.of("java", "kotlin").contains(block.language()))
            .filter(block -> !block.info().equals("build.gradle.kts"))
            .map(Block::text)
            .toList();
    assertThat(shown).containsExactlyInAnyOrderElementsOf(regions().values());
  }

  @Test
  @DisplayName("the first Java block of each page for applications has its imports")
  void imports() {
    assertThat(pages())
        .filteredOn(page -> page.file().startsWith(Path.of("docs", "application")))
        .flatMap(page -> page.blocks("java").stream().limit(1).toList())
        .isNotEmpty()
        .allSatisfy(block -> assertThat(block.text()).startsWith("import "));
  }

  @Test
  @DisplayName("each verb that a shell block calls exists")
  void verbs() {
    Set<String> known = new TreeSet<>();
    sources(VERBS).forEach(source -> known.addAll(found(VERB, source)));
    assertThat(known).contains("demo", "up");
    assertThat(shell()).isNotEmpty().flatMap(text -> found(CALL, text)).isSubsetOf(known);
  }

  @Test
  @DisplayName("each file that a shell block or a link names exists, or is built")
  void files() {
    List<String> files = new ArrayList<>();
    shell().forEach(text -> files.addAll(found(FILE, text)));
    assertThat(files).contains("launcher/mesh", "cluster-config/loopback.xml");
    assertThat(files)
        .filteredOn(
            file -> !file.equals("target/vertx-mesh.jar") && !ROUTE.matcher(file).lookingAt())
        .filteredOn(file -> !RANKS.matcher(file).matches())
        .filteredOn(file -> !Files.exists(Path.of("docs", "sample", file)))
        .allSatisfy(file -> assertThat(Path.of(file)).exists());
  }

  @Test
  @DisplayName("each link leads to a file, and to a heading of it")
  void links() {
    for (Path page : pageFiles()) {
      Matcher link = LINK.matcher(read(page));
      while (link.find()) {
        Path folder = page.toAbsolutePath().getParent();
        Path target = link.group(1).isEmpty() ? page : folder.resolve(link.group(1));
        assertThat(target).as("%s: %s", page, link.group()).exists();
        assertThat(target.toAbsolutePath().normalize().startsWith(Path.of("src").toAbsolutePath()))
            .as("%s: %s leads into src, which the binary archive lacks", page, link.group())
            .isFalse();
        if (link.group(2) != null) {
          assertThat(headings(target)).as("%s: %s", page, link.group()).contains(link.group(2));
        }
      }
    }
  }

  @Test
  @DisplayName("each figure of the README is one of the performance page")
  void figures() {
    assertThat(read(Path.of("docs/reference/performance.md")))
        .contains(found(FIGURE, read(Path.of("README.md"))));
  }

  @Test
  @DisplayName("the index links to every page")
  void index() {
    List<Path> linked = found(LINK, read(INDEX)).stream().map(INDEX::resolveSibling).toList();
    assertThat(pageFiles())
        .filteredOn(page -> page.startsWith("docs") && !page.equals(INDEX))
        .isSubsetOf(linked);
  }

  @Test
  @DisplayName("each page that the sources or the archive refer to exists")
  void referencedPages() {
    List<String> texts = new ArrayList<>(sources(Path.of("src", "main", "java")));
    texts.add(read(Path.of("src", "dist", "mesh.properties")));
    texts.add(read(Path.of("src", "dist", "vertx-mesh.service")));
    assertThat(texts)
        .flatMap(text -> found(PAGE, text))
        .isNotEmpty()
        .allSatisfy(page -> assertThat(Path.of(page)).exists());
  }

  @Test
  @DisplayName("each type that the architecture page or src/test/README.md names exists")
  void architecture() {
    Pattern declaration = Pattern.compile("(?:class|interface|record|enum) ([A-Z]\\w+)");
    Set<String> declared = new TreeSet<>();
    sources(Path.of("src")).forEach(source -> declared.addAll(found(declaration, source)));
    assertThat(found(TYPE, read(Path.of("docs/internals/architecture.md")) + read(TESTS)))
        .isNotEmpty()
        .filteredOn(type -> !declared.contains(type))
        .isEmpty();
  }

  @Test
  @DisplayName("src/test/README.md names tests for each guarantee, and those exist")
  void guarantees() throws IOException {
    String page = read(TESTS);
    String table = page.substring(page.indexOf("## The tests of the guarantees"));
    assertThat(table.lines().filter(row -> TEST.matcher(row).find()))
        .hasSameSizeAs(found(GUARANTEE, read(Path.of("docs/application/guarantees.md"))));
    for (MatchResult test : TEST.matcher(table).results().toList()) {
      assertThat(testSource(test.group(1)))
          .as(test.group())
          .contains(" void " + test.group(2) + "(");
    }
    assertThat(found(Pattern.compile("\\b([A-Z_]+)[,;(]"), testSource("ApplicationRuns")))
        .containsAll(found(Pattern.compile("`([A-Z_]+)`"), table));
  }

  private static String testSource(String type) throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src", "test", "java"))) {
      return files
          .filter(file -> file.endsWith(type + ".java"))
          .findAny()
          .map(ReadmeTest::read)
          .orElse("");
    }
  }

  @Test
  @DisplayName("each verticle of the product is listed in the table, and each class named exists")
  void classes() {
    Set<String> named = new TreeSet<>(found(CLASS, read(CONTROLLERS)));
    named.removeIf(name -> name.startsWith("dev.vertxmesh.cli."));
    assertThat(named).allSatisfy(name -> assertThat(classOf(name)).isNotNull());
    assertThat(named)
        .filteredOn(name -> Deployable.class.isAssignableFrom(classOf(name)))
        .contains("dev.vertxmesh.node.HostVerticle", "dev.vertxmesh.proc.ProcAgent");
  }

  @Test
  @DisplayName("each documented short verticle name is known to the verticle factory")
  void shortNames() {
    String factory = read(Path.of("src/main/java/dev/vertxmesh/node/MeshVerticles.java"));
    assertThat(found(SHORT_NAME, read(CONTROLLERS)))
        .contains("mesh:host", "mesh:home", "mesh:proc", "mesh:hosts", "mesh:procs", "mesh:actors")
        .allSatisfy(name -> assertThat(factory).contains('"' + name.substring(5) + '"'));
  }

  private static Map<String, String> regions() {
    Map<String, String> regions = new TreeMap<>();
    List<String> examples = new ArrayList<>(sources(EXAMPLES));
    examples.addAll(sources(Path.of("docs", "shop", "src")));
    examples.addAll(sources(Path.of("src", "it", "recipes")));
    for (String source : examples) {
      Matcher region = REGION.matcher(source);
      while (region.find()) {
        regions.put(region.group(1), region.group(2).stripTrailing().stripIndent() + "\n");
      }
    }
    assertThat(regions).isNotEmpty();
    return regions;
  }

  private static List<String> shell() {
    return pages().stream()
        .flatMap(page -> page.blocks("shell").stream())
        .map(Block::text)
        .toList();
  }

  private static List<MarkdownPage> pages() {
    return MarkdownPage.all();
  }

  private static List<Path> pageFiles() {
    return pages().stream().map(MarkdownPage::file).toList();
  }

  private static List<String> headings(Path page) {
    return read(page)
        .lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static List<String> found(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    List<String> found = new ArrayList<>();
    while (matcher.find()) {
      found.add(matcher.group(matcher.groupCount() == 0 ? 0 : 1));
    }
    return found;
  }

  private static Class<?> classOf(String name) {
    try {
      return Class.forName(name, false, ReadmeTest.class.getClassLoader());
    } catch (ClassNotFoundException missing) {
      throw new AssertionError(CONTROLLERS + " names " + name + ", which does not exist", missing);
    }
  }

  private static List<String> sources(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(file -> file.toString().matches(".*\\.(java|kt)"))
          .map(ReadmeTest::read)
          .toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static String read(Path path) {
    try {
      return Files.readString(path);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
