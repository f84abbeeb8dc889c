package dev.vertxmesh.cli;

import dev.vertxmesh.settings.UserText;
import java.util.List;

/** The keys of a service in {@code mesh.yaml}, with their options of {@code mesh deploy}. */
enum ServiceKey {
  JAR(Kind.PATH, "<jar>"),
  RUNTIME(Kind.TEXT, "--standalone", "--clustered"),
  MAIN(Kind.TEXT),
  ARGUMENTS(Kind.WORDS, "--"),
  VERTICLE(Kind.TEXT),
  REPLICAS(Kind.NUMBER),
  INSTANCES(Kind.NUMBER),
  CONF(Kind.JSON),
  ENV_FILE(Kind.PATHS),
  ENV(Kind.VARIABLES),
  MEMORY(Kind.TEXT),
  JVM_OPTIONS(Kind.WORDS, "--jvm-option"),
  WORKDIR(Kind.TEXT),
  HEALTH(Kind.TEXT),
  BEFORE_UPDATE(Kind.WORDS),
  BEFORE_UPDATE_TIMEOUT(Kind.DURATION),
  UPDATE_ORDER(Kind.TEXT),
  START_TIMEOUT(Kind.DURATION),
  STOP_TIMEOUT(Kind.DURATION),
  MIN_HEALTHY(Kind.DURATION),
  ACCEPT(Kind.TEXTS),
  WATCH(Kind.DURATION);

  /** How a value is written. Where a list is expected, one item may stand alone. */
  enum Kind {
    TEXT,
    NUMBER,
    DURATION,
    PATH,
    PATHS,
    TEXTS,
    /** As {@link #TEXTS}, but a lone text with blanks might be meant as several. */
    WORDS,
    /** Keys and values, or the path of a JSON file. */
    JSON,
    VARIABLES
  }

  private final Kind kind;
  private final String options;

  /** Without {@code options}, the option has the name of the key. */
  ServiceKey(Kind kind, String... options) {
    this.kind = kind;
    this.options = options.length == 0 ? "--" + UserText.of(this) : String.join(" ", options);
  }

  Kind kind() {
    return kind;
  }

  String key() {
    return UserText.of(this);
  }

  List<String> options() {
    return List.of(options.split(" "));
  }

  /** The field of the request that takes its value. */
  String field() {
    return switch (kind) {
      case DURATION -> key() + "-ms";
      case JSON -> "config";
      case PATHS -> ENV.key();
      default -> key();
    };
  }
}
