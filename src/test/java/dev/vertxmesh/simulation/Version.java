package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A version of the user's code: a class path entry of procs, or the type or config of actors. */
record Version(int number, Defect defect) {

  static final int HIGHEST = 15;

  /** The key under which the config of an actor overrides the version of its type. */
  static final String CONFIG_KEY = "version";

  private static final String JAR = ".jar@0123456789abcdef";

  private static final Map<String, Version> BY_NAME =
      IntStream.rangeClosed(1, HIGHEST)
          .boxed()
          .flatMap(number -> Stream.of(Defect.values()).map(flaw -> new Version(number, flaw)))
          .collect(Collectors.toMap(Version::name, version -> version));

  static final List<String> NAMES = BY_NAME.keySet().stream().sorted().toList();

  /** What is wrong with a version. A proc passes the defects of actors on to those that it runs. */
  enum Defect {
    NONE,
    FAILS_AT_START,
    /** An actor throws two seconds after its start. */
    THROWS,
    FAILS_REQUESTS,
    /** An actor fails at start on a machine that lacks the variable. */
    NEEDS_VARIABLE,
    PROC_FAILS_AT_START,
    /** A proc exits two seconds after its start. */
    PROC_CRASHES
  }

  static Version good(int number) {
    return new Version(number, Defect.NONE);
  }

  static Version named(String name) {
    Version version = BY_NAME.get(name.endsWith(JAR) ? name.substring(0, name.indexOf(JAR)) : name);
    if (version == null) {
      throw ErrorCode.BAD_REQUEST.because("there is no class " + name);
    }
    return version;
  }

  String name() {
    return "v" + number + (defect == Defect.NONE ? "" : "_" + defect);
  }

  /** Its name as an uploaded jar. */
  String jar() {
    return name() + JAR;
  }

  @Override
  public String toString() {
    return name();
  }
}
