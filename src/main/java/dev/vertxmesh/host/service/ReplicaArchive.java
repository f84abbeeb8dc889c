package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.service.artifact.Program;
import dev.vertxmesh.service.javaagent.JavaAgent;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;

/**
 * The class archive of a standalone replica. A replica that has none lists the classes that it
 * loads, and {@code java -Xshare:dump} archives them without running any. The files are kept in the
 * folder of the upload, or where that is unpacked, and are removed with it. Methods that touch them
 * block.
 *
 * @param key a hash of the JDK, the jars and the JVM options that an archive depends on
 * @param options those options, and the class path
 */
public record ReplicaArchive(LaunchPlan plan, Path directory, String key, List<String> options) {

  static final String FOLDER = ".mesh-archives";

  private static final List<String> VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

  /** Options that concern archives, change how classes are loaded, or may hide such options. */
  private static final Pattern CONFLICTING =
      Pattern.compile(
          "^@|^-p$|-X\\S*(share:|Shared|Archive|AOT|ClassList|bootclasspath|Flags=|OptionsFile)"
              + "|-(javaagent|agentlib|agentpath):|-Xrun|--\\S*(module-path|patch-module|limit-modules)"
              + "|-D(java.system.class.loader|java.security.manager|jdk.util.jar)");

  /**
   * The options that affect object layout. Only these are passed to the JVM that writes the
   * archive, because others could write files or open ports.
   */
  private static final Pattern LAYOUT =
      Pattern.compile(
          "-Xmx\\w+|-XX:[+-]?(MaxHeapSize|MaxRAM|UseZGC|UseCompressed|UseCompactObjectHeaders"
              + "|CompactStrings|ObjectAlignmentInBytes|UnlockExperimentalVMOptions)[\\w=.]*");

  /** Keeps the JVM's messages about the archive out of the application's output. */
  private static final List<String> QUIET = List.of("-Xlog:cds*=off", "25-99:-Xlog:aot*=off");

  /**
   * The lines of a list that are archived: classes of the JVM's own loaders, and lambdas of the
   * JDK. To archive a lambda of the application, the JVM would run the static initializer of its
   * class.
   */
  private static final Pattern ARCHIVED =
      Pattern.compile("[^@\\s]+( id: \\d+)?|@lambda-form-invoker .*|@lambda-proxy java/.*");

  private static final String SUFFIX = ".jsa";
  private static final int KEPT = 3;

  /** Empty unless {@code plan} starts a standalone replica that an archive cannot disturb. */
  public static Optional<ReplicaArchive> of(LaunchPlan plan) throws IOException {
    List<String> command = plan.command();
    int program = Math.max(command.lastIndexOf("-jar"), command.lastIndexOf("-cp"));
    if (program < 0) {
      return Optional.empty();
    }
    List<String> given = jvmOptions(plan, program);
    Optional<String> agent = given.stream().filter(JavaAgent::isOption).findFirst();
    agent.ifPresent(given::remove);
    String classPath = command.get(program + 1);
    List<Path> files = new ArrayList<>();
    Stream.of(classPath.split(File.pathSeparator)).map(Path::of).forEach(files::add);
    Optional<Path> owner =
        Stream.iterate(files.get(0), Objects::nonNull, Path::getParent)
            .filter(
                path ->
                    UploadedJars.isUploaded(path)
                        || Files.exists(path.resolveSibling(Program.UNPACKED)))
            .findFirst();
    files.add(LaunchPlan.release(command.get(0)).resolveSibling("lib/server/classes.jsa"));
    if (agent.isEmpty()
        || owner.isEmpty()
        || given.stream().anyMatch(CONFLICTING.asPredicate())
        || !files.stream().allMatch(Files::isRegularFile)) {
      return Optional.empty();
    }
    Path boot = JavaAgent.bootJar(agent.get());
    files.add(boot);
    List<String> options = new ArrayList<>(given);
    options.removeIf(LAYOUT.asMatchPredicate().negate());
    options.addAll(List.of("-Xbootclasspath/a:" + boot, "-cp", classPath));
    Path directory = UserDirectory.make(owner.get().resolveSibling(FOLDER));
    return Optional.of(new ReplicaArchive(plan, directory, key(options, files), options));
  }

  private static List<String> jvmOptions(LaunchPlan plan, int end) {
    List<String> options = new ArrayList<>();
    for (String name : VARIABLES) {
      String value = plan.environment().getOrDefault(name, System.getenv().getOrDefault(name, ""));
      options.addAll(List.of(value.split("[\\s\"']+")));
    }
    options.addAll(plan.command().subList(1, end));
    return options;
  }

  private static String key(List<String> options, List<Path> files) throws IOException {
    StringBuilder text = new StringBuilder(options.toString());
    for (Path file : files) {
      text.append(file).append(Files.size(file)).append(file.toFile().lastModified());
    }
    return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8)).toString();
  }

  /**
   * Returns a plan that uses the archive, if it is intact. A damaged archive would crash the JVM.
   */
  public Optional<LaunchPlan> using() throws IOException {
    for (Path file : files()) {
      if (file.toString().endsWith(SUFFIX) && file.equals(nameOf(file))) {
        Map<String, String> environment = new HashMap<>(plan.environment());
        environment.put(JavaAgent.ARCHIVE_VARIABLE, "true");
        return Optional.of(with("-XX:SharedArchiveFile=" + file).withEnvironment(environment));
      }
    }
    return Optional.empty();
  }

  /** The plan that lists the classes for the archive. */
  public LaunchPlan listing() {
    return with("-XX:DumpLoadedClassList=" + list());
  }

  public Path list() {
    return file(plan.name() + ".list");
  }

  private LaunchPlan with(String option) {
    List<String> commandLine = new ArrayList<>(plan.command());
    commandLine.addAll(1, LaunchPlan.applicableOptions(QUIET, commandLine.get(0)));
    commandLine.add(1, option);
    return plan.running(commandLine);
  }

  /**
   * Plans the process that archives the classes listed so far. Call {@link #keep} after it exits.
   */
  public LaunchPlan writer(String name) throws IOException {
    String listed = Files.readString(list(), StandardCharsets.ISO_8859_1);

    List<String> lines =
        listed
            .substring(0, listed.lastIndexOf('\n') + 1)
            .lines()
            .filter(ARCHIVED.asMatchPredicate())
            .toList();
    Path classes = Files.write(file("classes"), lines, StandardCharsets.ISO_8859_1);
    List<String> commandLine = new ArrayList<>(List.of(plan.command().get(0), "-Xshare:dump"));
    commandLine.add("-XX:SharedClassListFile=" + classes);
    commandLine.add("-XX:SharedArchiveFile=" + file("part"));
    commandLine.add("-XX:ErrorFile=${logs}/${name}.hs_err.log");
    commandLine.addAll(options);
    return LaunchPlan.of(name, plan.logDirectory(), commandLine)
        .with(Duration.ZERO, 0)
        .withEnvironment(VARIABLES.stream().collect(Collectors.toMap(one -> one, one -> "")));
  }

  /** Puts the written archive to use, and removes its lists and the upload's oldest archives. */
  public Path keep() throws IOException {
    Path part = file("part");
    Path archive = Files.move(part, nameOf(part), StandardCopyOption.ATOMIC_MOVE);
    List<Path> outdated = new ArrayList<>(files());
    UserDirectory.latestFirst(directory).stream()
        .filter(file -> file.toString().endsWith(SUFFIX))
        .skip(KEPT)
        .forEach(outdated::add);
    outdated.removeIf(archive::equals);
    delete(outdated);
    return archive;
  }

  /** Deletes the archive and its intermediate files. */
  public Void discard() throws IOException {
    delete(files());
    return null;
  }

  private static void delete(List<Path> files) throws IOException {
    for (Path file : files) {
      Files.deleteIfExists(file);
    }
  }

  /** Returns the final path of an archive, which includes the checksum of its content. */
  private Path nameOf(Path archive) throws IOException {
    CRC32 checksum = new CRC32();
    Files.copy(archive, new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
    return file(checksum.getValue() + SUFFIX);
  }

  private Path file(String ending) {
    return directory.resolve(key + "." + ending);
  }

  private List<Path> files() throws IOException {
    return UserDirectory.list(directory).stream()
        .filter(file -> file.getFileName().toString().startsWith(key))
        .toList();
  }
}
