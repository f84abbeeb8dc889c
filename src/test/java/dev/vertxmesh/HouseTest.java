package dev.vertxmesh;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callMethod;
import static com.tngtech.archunit.lang.conditions.ArchConditions.never;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.vertxmesh.model.reconciler.Reconciler;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.QuorumState;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.Temporal;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Timer;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The walls of the house: which package may know which. */
@AnalyzeClasses(packages = "dev.vertxmesh", importOptions = ImportOption.DoNotIncludeTests.class)
class HouseTest {

  private static final String ROOT = "dev.vertxmesh";
  private static final String[] JDK_ONLY = {ROOT + ".model", ROOT + ".settings.."};
  private static final String RECONCILER = ROOT + ".model.reconciler..";
  private static final String DECISIONS =
      "dev\\.vertxmesh\\.((proc|host|controller|subscription)\\.[^$]*|runtime\\.(orphan\\.)?\\w*)(States|Policy|Leases|Log|Pings)(\\$.*)?";
  private static final String ENCODINGS = ROOT + ".settings.Encodings";
  private static final String TYPED = ROOT + ".application.client.typed";
  private static final String JAVA_AGENT = ROOT + ".service.javaagent";
  private static final String[] LINKED = {
    JAVA_AGENT + ".netty", JAVA_AGENT + ".vertx", ROOT + ".service.serving.netty"
  };
  private static final Path SOURCES = Path.of("src/main/java");

  /** The private members that platform looks up. Lower it whenever one goes. */
  private static final int LOOK_UPS = 67;

  private static final int ROLE_QUESTIONS = 50;

  private static final int TOP_FOLDERS = 20;

  private static final int LARGEST_CYCLE = 10;

  private static final DescribedPredicate<JavaClass> INTERNALS =
      resideInAnyPackage(
          "io.vertx.core.internal..",
          "io.vertx..impl..",
          "com.hazelcast.internal..",
          "com.hazelcast..impl..");

  /** Classes that read the messages of the JVM, of a library or of an application. */
  private static final List<String> READ_FOREIGN_TEXT =
      List.of(
          "platform/sql/LoginFailures",
          "platform/sql/SqlError",
          "arbiter/TlsCheck",
          "host/attach/MapSerializer",
          "cli/Rollout",
          "cli/YamlNode",
          "host/service/ReplicaArchive",
          "http/Guard",
          "http/SitePolicies",
          "node/ClusterStartException",
          "node/HazelcastFiles",
          "proc/intercept/Listeners",
          "runtime/process/LaunchedProcess",
          "protocol/Json",
          "service/Advice");

  /** Classes that cut their own words out of a cause for display, as it is stored as one text. */
  private static final List<String> SHORTEN_OWN_TEXT =
      List.of("model/Vocabulary", "model/verdict/Verdict");

  /** A refusal on the event bus has only a code and a text, by which this class knows one kind. */
  private static final List<String> READ_REFUSALS = List.of("protocol/ReplyFailures");

  @ArchTest
  static final ArchRule AGENTS_DO_NOT_KNOW_EACH_OTHER =
      slices()
          .matching(ROOT + ".(proc|host|controller|subscription)..")
          .should()
          .notDependOnEachOther()
          .as("proc, host, controller and subscription meet in protocol, and share runtime");

  @ArchTest
  static final ArchRule THE_CLIENT_REFERS_TO_NO_HANDLE =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".application..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(ROOT)
          .as("the handles and the specifications of the API use the client, never the reverse");

  @ArchTest
  static final ArchRule FEW_PACKAGES_KNOW_HAZELCAST =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              ROOT + ".registry..", ROOT + ".host.attach..", ROOT + ".node..", ROOT + ".platform")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.hazelcast..", "io.vertx.spi.cluster.hazelcast..")
          .as("only registry, attach, node and platform know Hazelcast");

  @ArchTest
  static final ArchRule ONLY_PROTOCOL_REGISTRY_AND_EDGES_KNOW_JACKSON =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              ROOT + ".protocol..", TYPED, ROOT + ".registry..", ROOT + ".http..", ROOT + ".cli..")
          .and()
          .doNotHaveFullyQualifiedName(ENCODINGS)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("com.fasterxml.jackson..")
          .as("only protocol, typed values, registry, and the edges http and cli know Jackson");

  @ArchTest
  static final ArchRule PROCESSES_START_IN_ONE_PACKAGE =
      noClasses()
          .that(not(resideInAPackage(ROOT + ".runtime.process..")))
          .should()
          .dependOnClassesThat(belongToAnyOf(ProcessBuilder.class))
          .as("processes start only in process");

  @ArchTest
  static final ArchRule A_JVM_ENDS_IN_FEW_PLACES =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".cli..")
          .and()
          .haveNameNotMatching(".*\\.ProcMain(\\$.*)?|.*\\.ProcessGroup(\\$.*)?")
          .should()
          .callMethod(System.class, "exit", int.class)
          .orShould()
          .callMethod(Runtime.class, "halt", int.class)
          .orShould()
          .callMethod(Runtime.class, "exit", int.class)
          .as("a JVM ends only in cli, in the main class of a proc, and with its process group");

  @ArchTest
  static final ArchRule DECISIONS_IMPORT_MODEL_AND_JDK =
      classes()
          .that()
          .haveNameMatching(DECISIONS)
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage("java..", ROOT + ".model").or(nameMatching("(\\[L)?" + DECISIONS)))
          .as("decisions import model and the JDK alone");

  @ArchTest
  static final ArchRule MODEL_AND_SETTINGS_IMPORT_THE_JDK_ONLY =
      classes()
          .that()
          .resideInAnyPackage(JDK_ONLY)
          .and()
          .doNotHaveFullyQualifiedName(ENCODINGS)
          .should()
          .onlyDependOnClassesThat(resideInAPackage("java..").or(resideInAnyPackage(JDK_ONLY)))
          .as("model and settings import the JDK only, apart from the detection of encodings");

  @ArchTest
  static final ArchRule THE_RECONCILER_IS_PURE =
      classes()
          .that()
          .resideInAPackage(RECONCILER)
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      RECONCILER,
                      "java.lang",
                      "java.lang.invoke",
                      "java.util",
                      "java.util.function",
                      "java.util.stream")
                  .or(resideInAnyPackage(JDK_ONLY))
                  .or(belongToAnyOf(Duration.class))
                  .and(
                      not(
                          belongToAnyOf(
                              System.class, Thread.class, Timer.class, Date.class, UUID.class)))
                  .and(not(assignableTo(RandomGenerator.class))))
          .andShould(never(callMethod(Math.class, "random")))
          .as("the reconciler uses model, settings and the JDK, and no clock, randomness or log");

  @ArchTest
  static final ArchRule ONLY_THE_LOOP_CALLS_THE_RECONCILER =
      noClasses()
          .that()
          .resideOutsideOfPackages(RECONCILER, ROOT + ".controller.loop")
          .should()
          .dependOnClassesThat(belongToAnyOf(Reconciler.class))
          .as("only controller.loop calls the reconciler");

  @ArchTest
  static final ArchRule THE_VERDICT_IS_PURE =
      classes()
          .that()
          .resideInAPackage(ROOT + ".model.verdict")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(ROOT + ".model.verdict", "java.lang..", "java.util..")
                  .and(not(belongToAnyOf(System.class, Thread.class, Timer.class, Date.class))))
          .as("verdict uses the JDK, and no clock");

  @ArchTest
  static final ArchRule DECISIONS_READ_NO_CLOCK =
      noClasses()
          .that(
              resideInAnyPackage(JDK_ONLY)
                  .or(nameMatching(DECISIONS + "|.*\\.notification\\.Reported.*")))
          .should()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(java.time.Instant.class, "now")
          .orShould()
          .callMethod(java.time.Clock.class, "systemUTC")
          .as("decisions take the time as a parameter");

  @ArchTest
  static final ArchRule DURATIONS_ARE_NOT_READ_FROM_THE_TIME_OF_DAY =
      noClasses()
          .should()
          .callMethod(Duration.class, "between", Temporal.class, Temporal.class)
          .as("people and NTP set the time of day: a duration comes from a clock that goes on");

  @ArchTest
  static final ArchRule THE_JAVA_AGENT_BRINGS_NO_LIBRARY =
      classes()
          .that()
          .resideInAnyPackage(JAVA_AGENT, JAVA_AGENT + ".port", ROOT + ".service.serving")
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      "java..",
                      "javax.net..",
                      "javax.management",
                      "com.sun.management",
                      "org.objectweb.asm",
                      "org.HdrHistogram",
                      ROOT + "..")
                  .and(not(resideInAnyPackage("java.util.logging", ROOT + ".logging")))
                  .and(not(belongToAnyOf(System.Logger.class)))
                  .and(not(resideInAnyPackage(LINKED))))
          .as("the Java agent uses the JDK, ASM and HdrHistogram; the application owns logging");

  @ArchTest
  static final ArchRule LINKED_CLASSES_KNOW_NETTY_AND_VERTX_ONLY =
      classes()
          .that()
          .resideInAnyPackage(LINKED)
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "java..", "io.netty..", "io.vertx..", JAVA_AGENT + "..", ROOT + ".service.serving..")
          .as("what is linked to an application's libraries needs only its Netty and Vert.x");

  @ArchTest
  static final ArchRule BOOT_CLASSES_STAND_ALONE =
      classes()
          .that()
          .resideInAPackage(JAVA_AGENT + ".boot")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage("java..", JAVA_AGENT + ".boot")
          .as("what an application can see of the Java agent uses only the JDK");

  @ArchTest
  static final ArchRule THE_JAVA_AGENT_IS_ONLY_INSTALLED =
      noClasses()
          .that()
          .resideOutsideOfPackage(JAVA_AGENT + "..")
          .should()
          .dependOnClassesThat(
              resideInAPackage(JAVA_AGENT + "..").and(not(nameMatching(".*\\.JavaAgent"))))
          .as("others know of the Java agent only how to install it");

  /** Each package is a slice of its own, also a sub-package. */
  @ArchTest
  static final ArchRule NO_PACKAGE_CYCLES =
      slices().matching("dev.(**)").should().beFreeOfCycles().as("no package cycles");

  @ArchTest
  static void topFoldersAreFewAndFormNoCycle(JavaClasses classes) throws IOException {
    try (Stream<Path> entries = Files.list(SOURCES.resolve(ROOT.replace('.', '/')))) {
      assertThat(entries.filter(Files::isDirectory)).hasSizeLessThanOrEqualTo(TOP_FOLDERS);
    }
    Graph uses = new Graph();
    dependencies(classes)
        .forEach(use -> uses.add(folderOf(use.getOriginClass()), folderOf(target(use))));
    assertThat(uses.cyclesAbove(1)).as("top folders that depend on each other").isEmpty();
  }

  @ArchTest
  static void cyclesOfClassesAreSmall(JavaClasses classes) {
    Graph uses = new Graph();
    dependencies(classes)
        .filter(use -> use.getOriginClass().getPackageName().equals(target(use).getPackageName()))
        .forEach(use -> uses.add(topLevel(use.getOriginClass()), topLevel(target(use))));
    assertThat(uses.cyclesAbove(LARGEST_CYCLE))
        .as("classes that all depend on each other: give a part an interface, not its parent")
        .isEmpty();
  }

  @ArchTest
  static void protocolAndWatchdogHaveNoCycles(JavaClasses classes) {
    Graph uses = new Graph();
    dependencies(
            classes.that(resideInAnyPackage(ROOT + ".protocol..", TYPED, ROOT + ".proc.watchdog")))
        .forEach(use -> uses.add(topLevel(use.getOriginClass()), topLevel(target(use))));
    assertThat(uses.cyclesAbove(1)).as("files that depend on each other").isEmpty();
  }

  @ArchTest
  static void packagesAreAsTheDiagramShows(JavaClasses classes) {
    Graph uses = new Graph();
    classes.forEach(one -> uses.add(packageOf(one), packageOf(one)));
    dependencies(classes)
        .forEach(use -> uses.add(packageOf(use.getOriginClass()), packageOf(target(use))));
    Path page = Path.of("docs/internals/architecture.md");
    assertThat(new PackageDiagram(read(page)).differences(uses))
        .as("the diagram of " + page)
        .isEmpty();
  }

  private static Stream<Dependency> dependencies(JavaClasses classes) {
    return classes.stream()
        .flatMap(one -> one.getDirectDependenciesFromSelf().stream())
        .filter(use -> target(use).getName().startsWith(ROOT + "."));
  }

  private static JavaClass target(Dependency use) {
    return use.getTargetClass().getBaseComponentType();
  }

  private static String topLevel(JavaClass type) {
    return type.getName().replaceFirst("\\$.*", "");
  }

  /** The name in the diagram: {@code proc.delivery}, or {@code vertxmesh} for the root. */
  private static String packageOf(JavaClass type) {
    return type.getPackageName().replaceFirst("^dev\\.(vertxmesh\\.)?", "");
  }

  private static String folderOf(JavaClass type) {
    return packageOf(type).replaceFirst("\\..*", "");
  }

  /** The classes that are named for a role are chosen where a node is assembled. */
  @ArchTest
  static final ArchRule QUORUM_AND_STORAGE_DO_NOT_ASK_FOR_THE_ROLE =
      noClasses()
          .that()
          .resideInAnyPackage(ROOT + ".runtime.quorum", ROOT + ".runtime.storage")
          .and()
          .haveNameNotMatching(".*\\.(Application\\w+|Host(Role|RegistryView))")
          .should()
          .accessTargetWhere(
              JavaAccess.Predicates.target(
                  nameMatching("offerKind|failsOver|direct|is(Offered|Diskless|Application)")))
          .as("only the classes of a role ask whether a mesh is offered, or a node has a disk");

  @ArchTest
  static final ArchRule ONLY_VOTES_SEE_THE_STATE_OF_THE_QUORUM =
      noClasses()
          .that()
          .resideOutsideOfPackages(ROOT + ".runtime.quorum", ROOT + ".application.vote")
          .should()
          .dependOnClassesThat(
              belongToAnyOf(VotingQuorum.class, QuorumState.class, FailureDetector.class))
          .as("the state of the quorum is guarded by its lock, so all others ask NodeQuorum");

  /** A further difference belongs in a collaborator, such as a Placement or a FailoverRole. */
  @Test
  void fewLinesAskWhetherAMeshIsOffered() throws IOException {
    Pattern question =
        Pattern.compile(
            "\\b(isOffered|scope(\\(\\))?\\.failsOver|direct|offerKind)\\(\\)(?! \\{|\\.orElseThrow\\(\\)(?!\\.fails))|Controller::failsOver\\b");
    assertThat(sources().values().stream().flatMap(String::lines).filter(question.asPredicate()))
        .hasSizeLessThanOrEqualTo(ROLE_QUESTIONS);
  }

  @ArchTest
  static final ArchRule ONLY_PLATFORM_USES_PRIVATE_PARTS =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".platform")
          .should()
          .dependOnClassesThat(INTERNALS)
          .as("only platform uses the private parts of Vert.x and Hazelcast");

  /** The Java agent runs on the application's own libraries, which platform cannot link against. */
  @ArchTest
  static final ArchRule ONLY_PLATFORM_AND_THE_JAVA_AGENT_OPEN_PRIVATE_MEMBERS =
      noClasses()
          .that()
          .resideOutsideOfPackages(ROOT + ".platform", JAVA_AGENT + "..")
          .should()
          .callMethodWhere(
              JavaCall.Predicates.target(nameMatching("(set|trySet)Accessible|privateLookupIn")))
          .as("only platform and the Java agent open private members by reflection");

  @ArchTest
  static void platformHasFewReflectiveLookUps(JavaClasses classes) {
    assertThat(classes.get(ROOT + ".platform.PrivateMembers").getMethodCallsToSelf())
        .filteredOn(call -> !call.getOriginOwner().equals(call.getTargetOwner()))
        .filteredOn(call -> call.getName().matches("field|finalField|method|constructor"))
        .hasSize(LOOK_UPS);
  }

  @ArchTest
  static void onlyCapabilitiesUseWhatVertxDoesNotExport(JavaClasses classes) {
    List<String> optional =
        Stream.of(Capability.values()).flatMap(one -> one.classes().stream()).toList();
    noClasses()
        .that()
        .resideOutsideOfPackage(JAVA_AGENT + "..")
        .and()
        .haveNameNotMatching(ROOT + "\\.platform\\.(" + String.join("|", optional) + ")(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("io\\.vertx\\.(core|ext)\\.(.*\\.)?impl\\..*")
        .check(classes);
  }

  /** A VarHandle cannot write a final field. Only a voter on Hazelcast uses EventBypass. */
  @ArchTest
  static final ArchRule NO_FINAL_FIELD_IS_WRITTEN =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName(ROOT + ".platform.EventBypass")
          .and()
          .resideOutsideOfPackage(JAVA_AGENT + "..")
          .should()
          .callMethodWhere(
              describe(
                  "can write a final field",
                  call ->
                      call.getTargetOwner().getName().endsWith(".misc.Unsafe")
                          || call.getName().equals("unreflectSetter")
                          || (call.getTargetOwner().isEquivalentTo(Field.class)
                              && call.getName().matches("set(?!Accessible).*"))));

  /** An arbiter has a Vert.x of its own, and a supplier of the application an isolated context. */
  @ArchTest
  static final ArchRule NO_WORKER_THREAD_OF_THE_APPLICATION =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".arbiter")
          .and()
          .haveNameNotMatching(".*\\.(Blocking|OfferCheck|Votes)")
          .should()
          .accessTargetWhere(JavaAccess.Predicates.target(nameMatching("executeBlocking")))
          .as("the application's worker threads may all be taken: use platform.Blocking");

  @ArchTest
  static final ArchRule NO_SLEEP =
      noClasses()
          .should()
          .callMethod(Thread.class, "sleep", long.class)
          .orShould()
          .callMethod(Thread.class, "sleep", Duration.class)
          .as("no thread sleeps");

  @ArchTest
  static void everythingIsImported(JavaClasses classes) {
    assertThat(classes.size()).isGreaterThan(100);
  }

  @Test
  @DisplayName("the Javadoc of each internal package marks it as internal")
  void internalPackagesAreMarked() throws IOException {
    Path root = SOURCES.resolve(ROOT.replace('.', '/'));
    List<Path> api =
        List.of(
            root,
            root.resolve("arbiter"),
            root.resolve("model"),
            root.resolve("store"),
            root.resolve("testing"));
    assertThat(sources().keySet().stream().map(Path::getParent).distinct())
        .filteredOn(folder -> !api.contains(folder))
        .allSatisfy(
            folder ->
                assertThat(folder.resolve("package-info.java"))
                    .content()
                    .containsPattern("Internal[:,.] |<b>Not API</b>"));
  }

  @Test
  @DisplayName("no suppressed warning in main code")
  void noWarningIsSuppressed() throws IOException {
    sources()
        .forEach((file, text) -> assertThat(text).as(file.toString()).doesNotContain("@Suppress"));
  }

  @Test
  @DisplayName("an unset timer id is not 0, which is a valid Vert.x timer id")
  void timersBeginAsNone() throws IOException {
    sources()
        .forEach(
            (file, text) ->
                assertThat(text)
                    .as(file.toString())
                    .doesNotContainPattern("(?m)^ +private (volatile )?long \\w*[tT]imer;"));
  }

  @Test
  @DisplayName("numbers are formatted independently of the locale, with %s or Locale.ROOT")
  void numbersAreNotTranslated() throws IOException {
    String translated = "(?<!Locale\\.ROOT,\\s{1,20})\"[^\"\n]*%[-+0-9$,.]*[dfeg](?!x?\\{)";
    sources()
        .forEach(
            (file, text) -> assertThat(text).as(file.toString()).doesNotContainPattern(translated));
  }

  @Test
  @DisplayName("no decision is based on the text of our messages")
  void nothingIsDecidedByOurOwnWording() throws IOException {
    Path root = SOURCES.resolve(ROOT.replace('.', '/'));
    assertThat(
            sources().entrySet().stream()
                .filter(source -> searchesForWords(source.getValue()))
                .map(source -> root.relativize(source.getKey()).toString().replace(".java", "")))
        .as("give the message a typed field, or list the class if it reads foreign text")
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(READ_FOREIGN_TEXT, SHORTEN_OWN_TEXT, READ_REFUSALS)
                .flatMap(List::stream)
                .toList());
  }

  /** Whether it matches text against a literal or a constant with two words in a row. */
  private static boolean searchesForWords(String source) {
    String search =
        "\\b(startsWith|endsWith|contains|indexOf|lastIndexOf|matches|replaceFirst|replaceAll|compile)\\(\\s*";
    String words = "\"[^\"\n]*[a-z]{2} `?[a-z]{2}";
    String constants =
        Pattern.compile("String ([A-Z_]+) =\\s*" + words)
            .matcher(source)
            .results()
            .map(constant -> "|" + constant.group(1) + "\\b")
            .collect(Collectors.joining());
    return Pattern.compile(search + "(" + words + constants + ")").matcher(source).find();
  }

  private static Map<Path, String> sources() throws IOException {
    try (Stream<Path> files = Files.walk(SOURCES)) {
      Map<Path, String> sources =
          files
              .filter(file -> file.toString().endsWith(".java"))
              .collect(Collectors.toMap(file -> file, HouseTest::read));
      assertThat(sources).isNotEmpty();
      return new TreeMap<>(sources);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException unreadable) {
      throw new java.io.UncheckedIOException(unreadable);
    }
  }
}
