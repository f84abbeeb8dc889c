package dev.vertxmesh.cli;

import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the command. The numbers are a contract; {@code --help} lists them. */
enum ExitCode {
  OK(0, "success"),
  FAILED(1, "the operation failed, or a watched mesh has failed"),
  USAGE(2, "invalid command line, setting or input file"),
  UNAVAILABLE(3, "no host of the cluster answers"),
  NOT_FOUND(4, "the named service, mesh, host or proc does not exist"),
  CONFLICT(5, "conflict: a name or a port is taken, or the target is in the wrong state"),
  NOTICED_LATE(6, "drill: the fault was detected later than the bound"),
  UNNOTICED(7, "drill: the fault was not detected within twice the bound"),
  INTERRUPTED(130, "interrupted");

  private final int number;
  private final String meaning;

  ExitCode(int number, String meaning) {
    this.number = number;
    this.meaning = meaning;
  }

  int number() {
    return number;
  }

  static Map<String, String> meanings() {
    Map<String, String> meanings = new LinkedHashMap<>();
    for (ExitCode code : values()) {
      meanings.put(" " + code.number, code.meaning);
    }
    return meanings;
  }
}
