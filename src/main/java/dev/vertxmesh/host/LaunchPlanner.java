package dev.vertxmesh.host;

import dev.vertxmesh.host.service.StandaloneLaunch;
import dev.vertxmesh.host.service.WorkingDirectories;
import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.JoinInfo;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.BeforeUpdateMessages.Start;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceDefinition.Standalone;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.service.artifact.ApplicationJar;
import dev.vertxmesh.service.artifact.ClassVersion;
import dev.vertxmesh.service.artifact.Program;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.PrefixSetting;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.File;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans the processes of a spawn, or refuses it. A spawn can only name entries of the host's own
 * configuration, and jars that users have sent.
 */
final class LaunchPlanner {

  private static final Logger LOG = LoggerFactory.getLogger(LaunchPlanner.class);
  private static final String WILDCARD = File.separator + "*";
  private static final Pattern MAY_HOLD_SECRET = Pattern.compile("-(D|javaagent|agent)|.*\\$\\{");
  private static final Pattern COLLECTOR =
      Pattern.compile("-XX:\\+Use(Serial|Parallel|G1|Z|Shenandoah)GC");
  private static final String HOST_PREFIX = "mesh.host.";
  private static final String ADMIN_PREFIX = "mesh.admin.";

  /** The settings, or prefixes of settings, that a spawn must not give. */
  private static final List<String> HOST_ONLY_SETTINGS =
      List.of(
          HOST_PREFIX,
          ADMIN_PREFIX,
          "mesh.cluster.",
          MeshSettings.PROC_NAME.name(),
          MeshSettings.SPAWN_ALLOW.name());

  private volatile HostAgentOptions options;
  private final WorkingDirectories directories;
  private final Supplier<JoinInfo> joinInfo;
  private final UnaryOperator<LaunchPlan> change;
  private final Map<String, ClassPathVersion.Hash> hashes = new ConcurrentHashMap<>();

  LaunchPlanner(
      HostAgentOptions options,
      WorkingDirectories directories,
      Supplier<JoinInfo> joinInfo,
      UnaryOperator<LaunchPlan> change) {
    this.options = options;
    this.directories = directories;
    this.joinInfo = joinInfo;
    this.change = change;
  }

  /** The host's options, with the most recently read class path and JVM option entries. */
  HostAgentOptions options() {
    return options;
  }

  /**
   * Reads the class path and JVM option entries again, because the configuration file may have
   * changed since the host started.
   */
  private void readEntries() {
    try {
      options = options.withRenewedEntries();
    } catch (IllegalArgumentException unreadable) {
      LOG.warn("host {} keeps its previous entries: {}", options.name(), unreadable.getMessage());
    }
  }

  /**
   * Returns a plan for each rank, using the current files of the requested class path entries.
   * Blocks.
   *
   * @param expectedPorts the ports on which a standalone replica is expected to listen
   * @throws IOException if they cannot be read
   */
  List<ProcPlan> plan(SpawnProcs request, List<Integer> expectedPorts) throws IOException {
    validate(request);
    if (!request.classPath().isEmpty() || !request.jvmOptions().isEmpty()) {
      readEntries();
    }
    List<Path> uploaded = new ArrayList<>();
    List<ClassPathVersion> versions = new ArrayList<>();
    for (String entry : request.classPath()) {
      if (InternalNames.isUploadedJar(entry)) {
        uploaded.add(UploadedJars.find(options, entry));
      } else {
        versions.add(ClassPathVersion.of(entry, elements(entry)));
      }
    }
    List<String> described = new ArrayList<>();
    for (Path jar : uploaded) {
      described.add(UploadedJars.describe(jar));
    }
    for (ClassPathVersion version : versions) {
      described.add(version.describe(hashes));
    }
    String version = String.join("; ", described);
    Optional<Path> workdir = request.service().flatMap(OptionTable.WORKDIR::of).map(Path::of);
    workdir.ifPresent(this::requireDirectory);
    JoinInfo cluster = joinInfo.get();
    Map<String, String> settings = settings(cluster, request.settings());
    request
        .service()
        .flatMap(OptionTable.HANG_TIMEOUT::of)
        .ifPresent(time -> settings.put(MeshSettings.HANG_TIMEOUT.name(), time.toMillis() + "ms"));
    List<String> flags = flags(request.jvmOptions(), request.service());
    if (request.isStandalone()) {
      Path upload =
          uploaded.stream()
              .findFirst()
              .orElseThrow(() -> ErrorCode.BAD_REQUEST.because("a standalone service needs a jar"));
      Path home = prepare(request, Optional.of(upload));
      StandaloneLaunch launch =
          StandaloneLaunch.prepare(
              options,
              cluster.clusterName(),
              request,
              upload,
              home,
              flags,
              expectedPorts,
              readyTimeout(request));
      Optional<Path> directory = Optional.of(workdir.orElse(home));
      Map<String, String> agent = Map.of(AgentOptions.VARIABLE, launch.agent().encode());
      return plans(
          request,
          version,
          (id, rank) ->
              launch(request, id, rank, launch.command(), agent)
                  .with(launch.arguments(), directory));
    }
    List<String> command = command(request, versions, uploaded, flags);
    Optional<Path> directory =
        request.service().flatMap(OptionTable.FILES::of).isPresent()
            ? Optional.of(prepare(request, Optional.empty()))
            : workdir;
    if (directory.isPresent()) {
      settings.computeIfPresent(
          MeshSettings.CLUSTER_CONFIG.name(),
          (key, file) -> Files.isRegularFile(Path.of(file)) ? absolute(file).get(0) : file);
    }
    return plans(
        request,
        version,
        (id, rank) ->
            launch(request, id, rank, command, bootstrap(request, id, rank, settings))
                .with(List.of(), directory));
  }

  private Path prepare(SpawnProcs request, Optional<Path> program) throws IOException {
    return directories.prepare(
        ServiceMessages.serviceOf(request.mesh()), request.service().orElseThrow(), program);
  }

  /**
   * Plans the launch of a service's program with its before-update arguments. Blocks.
   *
   * @param deadline when the process must exit, as time since the boot of this machine
   */
  LaunchPlan beforeUpdate(String mesh, String run, Start start, Duration deadline)
      throws IOException {
    ServiceDefinition service = start.service();
    Optional<Path> workdir = OptionTable.WORKDIR.of(service).map(Path::of);
    workdir.ifPresent(this::requireDirectory);
    Path upload = UploadedJars.find(options, start.jar());
    Path home = directories.prepare(ServiceMessages.serviceOf(mesh), service, Optional.of(upload));
    Program program = Program.of(upload, service.standalone().flatMap(Standalone::main), home);
    Map<String, String> environment = new HashMap<>(service.env());
    environment.put("MESH_SERVICE", ServiceMessages.serviceOf(mesh));
    environment.put(AgentOptions.VARIABLE, AgentOptions.ofTask(deadline).encode());
    List<String> command =
        StandaloneLaunch.command(options, service, program, flags("", Optional.of(service)));
    return LaunchPlan.of(run, options.logs(), command)
        .withEnvironment(environment)
        .with(Duration.ZERO, 0)
        .with(
            OptionTable.BEFORE_UPDATE.of(service).orElseThrow(), Optional.of(workdir.orElse(home)));
  }

  /** Returns the JVM options of the named entry, if any, followed by those of the service. */
  private List<String> flags(String entry, Optional<ServiceDefinition> service) {
    List<String> flags = new ArrayList<>();
    if (!entry.isEmpty()) {
      flags.addAll(require(entry, options.jvmOptions(), MeshSettings.HOST_JVM_OPTIONS));
    }
    service.flatMap(OptionTable.JVM_OPTIONS::of).ifPresent(flags::addAll);
    flags.replaceAll(
        option -> MAY_HOLD_SECRET.matcher(option).lookingAt() ? LaunchPlan.hidden(option) : option);
    service.flatMap(OptionTable.MEMORY::of).ifPresent(size -> flags.add("-Xmx" + size));
    flags.addAll(0, deselectedCollectors(flags, System.getenv()));
    return flags;
  }

  /**
   * Returns the options that turn off the collector which a proc inherits from the environment, if
   * its own {@code flags} select one. A JVM refuses to start with two.
   */
  static List<String> deselectedCollectors(List<String> flags, Map<String, String> environment) {
    return flags.stream().noneMatch(COLLECTOR.asMatchPredicate())
        ? List.of()
        : Stream.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS")
            .flatMap(name -> COLLECTOR.matcher(environment.getOrDefault(name, "")).results())
            .map(option -> option.group().replace('+', '-'))
            .toList();
  }

  private List<String> command(
      SpawnProcs request, List<ClassPathVersion> entries, List<Path> uploaded, List<String> flags)
      throws IOException {
    List<ApplicationJar> jars = new ArrayList<>();
    for (Path file : uploaded) {
      jars.add(ApplicationJar.open(file));
    }
    String java = options.settings().get(MeshSettings.HOST_JAVA);
    List<String> all = new ArrayList<>();
    if (request.service().isPresent()) {
      ServiceDefinition service = request.service().get();
      List<Path> own = jars.stream().flatMap(jar -> jar.classPath().stream()).toList();
      java = options.javaFor(service, ClassVersion.of(List.of(service.verticle()), own));
      all.add(LaunchPlan.OWN_TEMPORARY);
      for (ApplicationJar jar : jars) {
        all.addAll(jar.jvmOptions());
      }
    }
    all.addAll(0, LaunchPlan.standardOptions(java));
    all.addAll(flags);
    List<String> classPath = classPath(entries, jars, request.service());
    return LaunchPlan.java(java, all, classPath, ProcBootstrap.MAIN_CLASS);
  }

  private void requireDirectory(Path workdir) {
    if (!Files.isDirectory(workdir)) {
      throw ErrorCode.BAD_REQUEST.because(
          onHost()
              + "the working directory "
              + workdir
              + " does not exist: create it, or change --workdir");
    }
  }

  /** Whether the class path that procs inherit from this host has that class. Blocks. */
  static boolean isInherited(String className) {
    return ClassLoader.getSystemResource(className.replace('.', '/') + ".class") != null;
  }

  private List<String> classPath(
      List<ClassPathVersion> entries,
      List<ApplicationJar> jars,
      Optional<ServiceDefinition> service)
      throws IOException {
    List<String> host = absolute(System.getProperty("java.class.path"));
    List<String> classPath = new ArrayList<>(host);
    for (ClassPathVersion entry : entries) {
      classPath.addAll(entry.elements());
      warnOfOtherVertx(entry);
    }
    requirePaths(entries, classPath);
    for (ApplicationJar jar : jars) {
      jar.withoutLibraries().checkVertx().ifPresent(LOG::warn);
      service.map(ServiceDefinition::verticle).ifPresent(jar::require);
      classPath = jar.addTo(classPath, host);
    }
    return classPath;
  }

  /**
   * Warns if a class path entry contains a different Vert.x. That is not an error, because earlier
   * releases accept such an entry, and it may work.
   */
  private static void warnOfOtherVertx(ClassPathVersion entry) throws IOException {
    try {
      ApplicationJar.checkVertx(
              "class path entry '" + entry.entry() + "'",
              entry.elements().stream().map(Path::of).toList())
          .ifPresent(LOG::warn);
    } catch (IllegalArgumentException unsupported) {
      LOG.warn(unsupported.getMessage());
    }
  }

  /** Plans a trial launch, in which the procs' Java prints its version and exits. */
  LaunchPlan trial() {
    String java = LaunchPlan.program(options.settings().get(MeshSettings.HOST_JAVA));
    return LaunchPlan.of("java-version", options.logs(), List.of(java, "-version"));
  }

  /**
   * Returns the settings of a proc: the host's explicit settings that apply to procs, overridden by
   * the spawn's. Per-JVM settings are explicitly reset to their defaults, because procs inherit the
   * host's environment.
   */
  private Map<String, String> settings(JoinInfo cluster, Map<String, String> requested) {
    refuseForbidden(requested);
    Map<String, String> texts = new TreeMap<>(options.settings().explicit());
    texts.keySet().removeIf(key -> key.startsWith(HOST_PREFIX) || key.startsWith(ADMIN_PREFIX));
    texts.remove(MeshSettings.CLUSTER_MEMBERS.name());
    for (Setting<?> one :
        List.of(
            MeshSettings.CLUSTER_PORT, MeshSettings.CLUSTER_ENCODED_KEYS, MeshSettings.PROC_NAME)) {
      texts.replace(one.name(), one.defaultText());
    }
    cluster.settings().forEach(texts::putIfAbsent);
    texts.putAll(requested);
    return texts;
  }

  private static void refuseForbidden(Map<String, String> requested) {
    for (String key : requested.keySet()) {
      if (HOST_ONLY_SETTINGS.stream().anyMatch(key::startsWith)) {
        throw ErrorCode.FORBIDDEN.because("a spawn must not set " + key + ": the host sets it");
      }
    }
    try {
      Settings.of(SettingsLayer.verticle(requested));
    } catch (IllegalArgumentException bad) {
      throw ErrorCode.BAD_REQUEST.because("settings of the procs: " + bad.getMessage());
    }
  }

  /** Checks that the paths that a spawn needs exist, and have the main class of procs. */
  private void requirePaths(List<ClassPathVersion> versions, List<String> classPath)
      throws IOException {
    for (String entry : versions.stream().map(ClassPathVersion::entry).toList()) {
      for (String element : elements(entry)) {
        String path = element.replaceFirst("/\\*$", "");
        requirePath(MeshSettings.HOST_CLASSPATH.key(entry), Path.of(path));
      }
    }
    String java = options.settings().get(MeshSettings.HOST_JAVA);
    if (java.contains(File.separator)) {
      requirePath(MeshSettings.HOST_JAVA.name(), Path.of(java));
    }
    requireLibrary(classPath);
  }

  /**
   * Checks that the class path contains vertx-mesh, because some launchers hide the application's
   * class path. A path with a wildcard is assumed to contain it.
   */
  private void requireLibrary(List<String> classPath) throws IOException {
    if (classPath.stream().anyMatch(element -> element.endsWith(WILDCARD))) {
      return;
    }
    try (URLClassLoader procs = Program.loader(classPath.stream().map(Path::of).toList())) {
      if (procs.findResource(ProcBootstrap.MAIN_CLASS.replace('.', '/') + ".class") == null) {
        throw ErrorCode.BAD_REQUEST.because(
            onHost()
                + "its class path lacks vertx-mesh, so no proc can start. Run the application by"
                + " `java -cp` or as a flat jar, not by `mvn exec:java`, as a Spring Boot jar or"
                + " on the module path; or configure its class path as "
                + MeshSettings.HOST_CLASSPATH
                + ", and name that entry in the spawn");
      }
    }
  }

  private void requirePath(String key, Path path) {
    if (!Files.exists(path)) {
      throw ErrorCode.BAD_REQUEST.because(
          onHost() + "the path " + path + " does not exist (configured in " + key + ")");
    }
  }

  private void validate(SpawnProcs request) {
    InternalNames.requireMesh(request.mesh());
    int size = request.extent().ranks();
    OptionalInt outside = request.ranks().stream().filter(rank -> rank >= size).findFirst();
    if (outside.isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(
          "rank %s is not in a mesh of %s, which has %s ranks"
              .formatted(outside.getAsInt(), request.extent(), size));
    }
    if (request.incarnation() < 1) {
      throw ErrorCode.BAD_REQUEST.because(
          "field 'incarnation' is " + request.incarnation() + ": incarnations count from 1");
    }
    if (request.lease().isNegative()) {
      throw ErrorCode.BAD_REQUEST.because("field 'lease-ms' is negative: give 0 for no lease");
    }
  }

  private List<ProcPlan> plans(
      SpawnProcs request, String version, BiFunction<String, Integer, LaunchPlan> launches) {
    List<ProcPlan> plans = new ArrayList<>();
    for (int rank : request.ranks().stream().toArray()) {
      String id = NameRules.require("the proc's id", request.procId(rank));
      plans.add(new ProcPlan(id, request, rank, version, change.apply(launches.apply(id, rank))));
    }
    return plans;
  }

  private Map<String, String> bootstrap(
      SpawnProcs request, String id, int rank, Map<String, String> settings) {
    ProcBootstrap bootstrap =
        new ProcBootstrap(
            id,
            options.name(),
            request.mesh(),
            rank,
            request.incarnation(),
            request.extent(),
            request.epoch(),
            request.controller(),
            request.lease(),
            settings,
            request.service().map(ServiceDefinition::withoutEnv),
            request.fastFailover());
    return Map.of(ProcBootstrap.VARIABLE, Json.toText(bootstrap));
  }

  private LaunchPlan launch(
      SpawnProcs request,
      String id,
      int rank,
      List<String> command,
      Map<String, String> variables) {
    Map<String, String> environment =
        new HashMap<>(request.service().map(ServiceDefinition::env).orElse(Map.of()));
    environment.putAll(variables);
    if (request.service().isPresent()) {
      environment.put("MESH_SERVICE", ServiceMessages.serviceOf(request.mesh()));
      environment.put("MESH_REPLICA", String.valueOf(rank));
      request.version().ifPresent(number -> environment.put("MESH_VERSION", number.toString()));
    }
    // A replica enforces the start timeout of its service itself.
    boolean hasStartTimeout =
        request.isStandalone()
            && OptionTable.START_TIMEOUT.of(request.service().orElseThrow()).isPresent();
    return LaunchPlan.of(id, options.logs(), command)
        .withEnvironment(environment)
        .with(
            hasStartTimeout ? Duration.ZERO : readyTimeout(request),
            options.settings().get(MeshSettings.HOST_TAIL_LINES));
  }

  /** Returns how long a proc may take to become ready. A spawn may shorten the host's timeout. */
  private Duration readyTimeout(SpawnProcs request) {
    Duration own = options.settings().get(MeshSettings.HOST_SPAWN_READY_TIMEOUT);
    if (!request.settings().containsKey(MeshSettings.PROC_SPAWN_MAX_IDLE.name())) {
      return own;
    }
    Duration requested =
        Settings.of(SettingsLayer.verticle(request.settings()))
            .get(MeshSettings.PROC_SPAWN_MAX_IDLE);
    return own.isZero() || requested.compareTo(own) < 0 ? requested : own;
  }

  private List<String> elements(String entry) {
    Settings settings = options.settings();
    return absolute(
        require(entry, settings.entries(MeshSettings.HOST_CLASSPATH), MeshSettings.HOST_CLASSPATH));
  }

  private <T> T require(String entry, Map<String, T> entries, PrefixSetting family) {
    T found = entries.get(entry);
    if (found == null) {
      String available =
          entries.isEmpty()
              ? "there are none"
              : "there are " + String.join(", ", entries.keySet().stream().sorted().toList());
      throw ErrorCode.BAD_REQUEST.because(
          onHost() + "no entry '" + entry + "' is configured as " + family + "; " + available);
    }
    return found;
  }

  private String onHost() {
    return "on host " + options.name() + ": ";
  }

  private static List<String> absolute(String classPath) {
    return Arrays.stream(classPath.split(File.pathSeparator))
        .map(element -> Path.of(element).toAbsolutePath().toString())
        .toList();
  }
}
