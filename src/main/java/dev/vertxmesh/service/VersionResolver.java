package dev.vertxmesh.service;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.SpawnPermission;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.service.artifact.ApplicationJar;
import dev.vertxmesh.service.artifact.ClassVersion;
import dev.vertxmesh.service.artifact.Program;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Inspects an uploaded application, and decides what the replicas of its service run. A service
 * keeps its runtime until a request names the other runtime. A new service is standalone if its jar
 * can run by itself, because clustered services receive each other's messages.
 */
public final class VersionResolver {

  private static final String TRY_STANDALONE = "; --standalone runs it as `java -jar` does";

  private static final List<String> WRITE_ARCHIVE =
      List.of(
          "-XX:+AutoCreateSharedArchive", "-XX:ArchiveClassesAtExit", "-XX:+RecordDynamicDumpInfo");

  /** The verticle of a jar that was not inspected. */
  static final String UNKNOWN = "(as the jar says)";

  /** A definition that has passed the checks of its jar. */
  public record Resolved(ServiceDefinition definition, List<String> warnings) {}

  private final DeployService request;
  private final Path file;
  private final Optional<ServiceDefinition> current;
  private final Settings settings;

  private VersionResolver(
      DeployService request, Path file, Optional<ServiceDefinition> current, Settings settings) {
    this.request = request;
    this.file = file;
    this.current = current;
    this.settings = settings;
  }

  /**
   * Returns the definition that a deployment asks for. Blocks.
   *
   * @param file the uploaded application
   * @param previous the application that the service runs now, if this host has it
   * @param current the definition that the service runs now
   * @param settings the settings of this host
   */
  public static Resolved resolve(
      DeployService request,
      Path file,
      Optional<Path> previous,
      Optional<ServiceDefinition> current,
      Settings settings)
      throws IOException {
    VersionResolver resolver = new VersionResolver(request, file, current, settings);
    Optional<Boolean> chosen =
        OptionTable.RUNTIME
            .of(request)
            .map(runtime -> runtime == ServiceRuntime.STANDALONE)
            .or(() -> current.map(definition -> definition.standalone().isPresent()));
    return (chosen.isPresent() ? chosen.get() : resolver.runsByItself())
        ? resolver.standalone()
        : resolver.requireProgram(resolver.clustered(previous));
  }

  /**
   * Refuses a before-update if the jar has no main class to run, which the jar of a clustered
   * service may lack.
   */
  private Resolved requireProgram(Resolved resolved) throws IOException {
    ServiceDefinition definition = resolved.definition();
    if (OptionTable.BEFORE_UPDATE.of(definition).isPresent()
        && definition.standalone().isEmpty()
        && ApplicationJar.attribute(file, "Main-Class").isEmpty()) {
      throw ErrorCode.BAD_REQUEST.because(
          "before-update runs the jar as `java -jar` does, and %s has no Main-Class in its manifest"
              .formatted(file.getFileName()));
    }
    return resolved;
  }

  /**
   * Resolves a dry run without inspecting the new jar, whose manifest may still select another
   * verticle.
   */
  static Resolved withoutJar(DeployService request, Optional<ServiceDefinition> running) {
    Optional<String> verticle =
        OptionTable.VERTICLE.of(request).or(() -> running.map(ServiceDefinition::verticle));
    String type;
    if (OptionTable.RUNTIME.of(request).isEmpty()) {
      boolean hasProgram =
          OptionTable.ARGUMENTS.of(request).isPresent() || OptionTable.MAIN.of(request).isPresent();
      type =
          verticle.orElse(
              hasProgram || limitsAgent(request) ? ServiceDefinition.NO_VERTICLE : UNKNOWN);
    } else if (OptionTable.RUNTIME.of(request).get() == ServiceRuntime.STANDALONE) {
      type = ServiceDefinition.NO_VERTICLE;
    } else {
      type = verticle.filter(name -> !name.equals(ServiceDefinition.NO_VERTICLE)).orElse(UNKNOWN);
    }
    ServiceDefinition definition =
        request.applyTo(request.replaces() ? Optional.empty() : running, type);
    return new Resolved(requireAgentAllowed(definition), List.of());
  }

  /**
   * Refuses options that write a class archive for a standalone service. With a Java agent, such a
   * JVM exits at once.
   */
  private static ServiceDefinition requireAgentAllowed(ServiceDefinition definition) {
    List<String> options = OptionTable.JVM_OPTIONS.of(definition).orElse(List.of());
    Optional<String> conflict =
        options.stream()
            .map(option -> option.split("=", 2)[0])
            .filter(WRITE_ARCHIVE::contains)
            .findFirst();
    if (conflict.isPresent()
        && definition.standalone().isPresent()
        && !options.contains("-XX:+AllowArchivingWithJavaAgent")) {
      throw ErrorCode.BAD_REQUEST.because(
          conflict.get()
              + " writes a class archive, which the JVM refuses beside the Java agent of a standalone replica: remove the option");
    }
    return definition;
  }

  /** Whether a service that has no runtime yet is standalone. */
  private boolean runsByItself() throws IOException {
    if (OptionTable.VERTICLE.of(request).isPresent()) {
      return false;
    }
    if (hasCommandLine() || limitsAgent(request) || Program.isArchive(file)) {
      return true;
    }
    return ApplicationJar.attribute(file, "Main-Verticle").isPresent()
        ? Program.isComplete(file)
        : ApplicationJar.attribute(file, "Main-Class").isPresent();
  }

  private boolean hasCommandLine() {
    return OptionTable.MAIN.of(request).filter(main -> !main.equals(ServiceOption.NONE)).isPresent()
        || OptionTable.ARGUMENTS.of(request).filter(arguments -> !arguments.isEmpty()).isPresent();
  }

  private static boolean limitsAgent(DeployService request) {
    return OptionTable.AGENT_MODE
        .of(request)
        .filter(mode -> !mode.equals(ServiceOption.NONE))
        .isPresent();
  }

  // Clustered

  /**
   * Resolves a clustered service. If its verticle came from the previous jar's manifest, the new
   * manifest decides; a verticle that the user has chosen is kept.
   */
  private Resolved clustered(Optional<Path> previous) throws IOException {
    if (hasCommandLine()) {
      throw ErrorCode.BAD_REQUEST.because(
          "--main and program arguments need --standalone: a clustered service runs a verticle, which takes --conf");
    }
    if (limitsAgent(request)) {
      throw ErrorCode.BAD_REQUEST.because(
          "--agent-mode needs --standalone: a clustered replica has no Java agent");
    }
    ApplicationJar jar = ApplicationJar.open(file);
    Optional<String> running =
        current.filter(one -> one.standalone().isEmpty()).map(ServiceDefinition::verticle);
    boolean followsManifest =
        running.isEmpty()
            || (previous.isPresent()
                && ApplicationJar.attribute(previous.get(), "Main-Verticle").equals(running));
    Optional<String> declared = followsManifest ? jar.mainVerticle() : Optional.empty();
    Optional<String> verticle =
        OptionTable.VERTICLE.of(request).or(() -> declared).or(() -> running);
    if (verticle.isEmpty()) {
      throw ErrorCode.BAD_REQUEST.because(
          file.getFileName()
              + " has no Main-Verticle in its manifest: name the class with --verticle,"
              + " or run a main class with --standalone and --main");
    }
    return clustered(jar, verticle.get(), ClusteredFit.of(file, jar, verticle.get()));
  }

  /**
   * Checks that the jar can run clustered. A broken module may be unused, so it causes a refusal
   * only if the request names the runtime.
   */
  private Resolved clustered(ApplicationJar jar, String verticle, ClusteredFit fit)
      throws IOException {
    Optional<String> refusal =
        fit.unsupported()
            .or(
                () ->
                    OptionTable.RUNTIME.of(request).isPresent()
                        ? fit.brokenModule()
                        : Optional.empty());
    if (refusal.isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(refusal.get() + TRY_STANDALONE);
    }
    jar.require(verticle);
    List<String> warnings = new ArrayList<>(fit.warnings());
    fit.brokenModule().ifPresent(why -> warnings.add(why + TRY_STANDALONE));
    fit.localCodec()
        .ifPresent(
            why ->
                warnings.add(why + ", so requests fail while two replicas run" + TRY_STANDALONE));
    int java = ClassVersion.of(List.of(verticle), jar.classPath());
    return new Resolved(compiledFor(java, request.applyTo(current, verticle)), warnings);
  }

  // Standalone

  private Resolved standalone() throws IOException {
    if (OptionTable.VERTICLE.of(request).isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(
          "--verticle needs --clustered: a standalone service runs its main class, to which arguments after -- can name a verticle");
    }
    ServiceDefinition definition =
        requireAgentAllowed(request.applyTo(current, ServiceDefinition.NO_VERTICLE));
    Program program =
        Program.of(
            file,
            definition.standalone().orElseThrow().main(),
            file.resolveSibling(file.getFileName() + ".contents"));
    SpawnPermission.require(program.mainClass(), settings.get(MeshSettings.SPAWN_ALLOW), false);
    if (!program.hasVertxLauncher()
        && (!definition.config().isEmpty() || definition.instances() > 1)) {
      throw ErrorCode.BAD_REQUEST.because(
          ("--conf and --instances apply only to Vert.x launchers, and %s is not one:"
                  + " pass arguments after --, or variables with --env; --conf '{}' --instances"
                  + " 1 removes them, and --clustered deploys its Main-Verticle instead")
              .formatted(program.mainClass()));
    }
    return new Resolved(compiledFor(ClassVersion.of(program), definition), List.of());
  }

  private ServiceDefinition compiledFor(int java, ServiceDefinition definition) {
    int chosen = OptionTable.JAVA.of(definition).orElse(java);
    if (chosen < java) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s is compiled for Java %s, and the service asks for Java %s: raise or remove its option java"
              .formatted(file.getFileName(), java, chosen));
    }
    return definition.compiledFor(java);
  }
}
