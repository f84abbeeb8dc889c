package dev.vertxmesh.cli;

import static dev.vertxmesh.protocol.Json.read;

import dev.vertxmesh.cli.YamlNode.Entries;
import dev.vertxmesh.cli.YamlNode.Entry;
import dev.vertxmesh.cli.YamlNode.Items;
import dev.vertxmesh.cli.YamlNode.Text;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceFiles;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Syntax;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads {@code mesh.yaml}. Its paths are relative to the file, and its errors name the line. */
final class ServiceFile {

  static final String NAME = "mesh.yaml";
  static final List<String> KEYS = List.of("version", "cluster", "services");
  static final List<String> CLUSTER_KEYS = List.of("api", "certificate", "token-file", "name");
  static final String JAR = "jar";
  static final String ENV_FILE = "env-file";
  static final List<String> SERVICE_KEYS =
      Stream.concat(Stream.of(JAR, ENV_FILE), OptionTable.all().stream().map(ServiceOption::key))
          .toList();
  static final int MAX_BYTES = 1 << 20;

  private static final int VERSION = 1;

  /** Keys that only hold anchors, as in Compose files. */
  private static final String EXTENSION = "x-";

  /** Advice for keys that belong to Docker Compose. */
  private static final Map<String, String> COMPOSE_HINTS =
      Map.of(
          "ports", "remove it, because the application opens its ports itself",
          "command",
              "give the program's arguments as 'arguments', and those of the JVM as 'jvm-options'",
          "restart", "remove it, because a replica that exits is always restarted",
          "deploy", "write 'replicas' and 'memory' directly below the service",
          "volumes", "remove it, because a replica can use the files of its host",
          "depends_on", "remove it, because services are deployed in the order of this file");

  /**
   * A service of the file: its application, and the request that lacks only the uploaded jar.
   *
   * @param hasRuntime whether the file names the runtime of that request
   */
  record Service(Path jar, JsonObject request, boolean hasRuntime) {

    String name() {
      return request.getString("service");
    }
  }

  private final Path file;
  private final Function<String, Optional<String>> shell;
  private final Map<String, Entry> top;

  /** Reads the file and checks its top-level keys; {@code shell} looks up environment variables. */
  ServiceFile(Path file, Function<String, Optional<String>> shell) {
    this.file = file;
    this.shell = shell;
    this.top =
        withFileInErrors(() -> topLevelEntries(YamlNode.parse(UserText.read(file, MAX_BYTES))));
  }

  /** The cluster that a file names. The YAML library is loaded only if the file might name one. */
  static ClusterAddress clusterOf(Path file) {
    if (!Files.isRegularFile(file)) {
      return ClusterAddress.NONE;
    }
    String text = CliException.reading(file + ": ", () -> UserText.read(file, MAX_BYTES));
    return Stream.of("cluster", "services")
            .allMatch(key -> Pattern.compile("\\b" + key + "[\"']?\\h*:").matcher(text).find())
        ? new ServiceFile(file, name -> Optional.empty()).cluster()
        : ClusterAddress.NONE;
  }

  private ClusterAddress cluster() {
    return top.containsKey("cluster")
        ? withFileInErrors(() -> cluster(top.get("cluster")))
        : ClusterAddress.NONE;
  }

  private ClusterAddress cluster(Entry cluster) {
    String expected = "keys below it, such as 'api: https://10.0.0.1:7080'";
    Map<String, Entry> given =
        requireKnownKeys(entries(cluster, expected), CLUSTER_KEYS, "the cluster");
    Function<String, Optional<Entry>> entry =
        key -> Optional.ofNullable(given.get(key)).filter(one -> !one.value().isNull());
    Function<Entry, String> path = one -> path(one, text(one)).toString();
    return new ClusterAddress(
        entry.apply("name").map(ServiceFile::text),
        entry.apply("api").map(ServiceFile::url),
        entry
            .apply("certificate")
            .map(one -> ClusterSession.isPem(text(one)) ? text(one) : path.apply(one)),
        entry.apply("token-file").map(path));
  }

  private static String url(Entry entry) {
    if (!ClusterSession.Server.URL.matcher(text(entry)).matches()) {
      throw invalidValue(entry, "a URL without a user or a path, such as https://10.0.0.1:7080");
    }
    return text(entry);
  }

  /** All services in their order, validated as far as is possible without a host. */
  List<Service> services() {
    return withFileInErrors(
        () -> {
          cluster();
          Entry services = top.get("services");
          if (services == null) {
            throw new IllegalArgumentException("it has no 'services:'");
          }
          Map<String, Entry> named =
              entries(services, "a mapping from service names to their options");
          if (named.isEmpty()) {
            throw services.problem("'services' is empty: indent each service below it");
          }
          return named.values().stream().map(this::service).toList();
        });
  }

  private <T> T withFileInErrors(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException invalid) {
      String problem = invalid.getMessage();
      throw CliException.usage(
          file
              + (problem.startsWith("line ") ? ", " : ": ")
              + problem
              + (problem.endsWith("?") ? "" : "."),
          invalid);
    }
  }

  private static Map<String, Entry> topLevelEntries(YamlNode document) {
    if (!(document instanceof Entries all)) {
      throw document.problem("expected 'services:', and below it each service by its name");
    }
    Optional.ofNullable(all.entries().get("version")).ifPresent(ServiceFile::requireVersion);
    return requireKnownKeys(all.entries(), KEYS, "the file");
  }

  private static void requireVersion(Entry version) {
    String text = text(version);
    if (!text.equals(String.valueOf(VERSION))) {
      throw version.problem(
          text.matches("[1-9]\\d{0,5}")
              ? "the file has version %s, and this mesh command reads version %s: remove the line if it comes from a Compose file, or else upgrade the command"
                  .formatted(text, VERSION)
              : "'version' is the version of the file format: write %s, or remove it"
                  .formatted(VERSION));
    }
  }

  private static Map<String, Entry> requireKnownKeys(
      Map<String, Entry> entries, List<String> keys, String owner) {
    for (Entry entry : entries.values()) {
      String name = entry.key().text();
      if (!keys.contains(name) && !name.startsWith(EXTENSION)) {
        throw entry.problem(unknownKeyMessage(name, keys, owner));
      }
    }
    return entries;
  }

  /**
   * Builds the error for an unknown key. An implausible key is not quoted, because it may be a
   * misplaced secret.
   */
  private static String unknownKeyMessage(String name, List<String> keys, String owner) {
    if (!name.matches("[A-Za-z_. -]{1,30}")) {
      return "%s has no such key; it takes %s".formatted(owner, String.join(", ", keys));
    }
    if (name.equals("token")) {
      return "the token does not belong in this file: use 'token-file' of 'cluster', or set "
          + ClusterAddress.TOKEN_VARIABLE;
    }
    if (keys.equals(SERVICE_KEYS) && COMPOSE_HINTS.containsKey(name)) {
      return "'%s' is a key of Docker Compose: %s".formatted(name, COMPOSE_HINTS.get(name));
    }
    String typed = name.toLowerCase(Locale.ROOT);
    Function<String, Integer> distance =
        key -> UserText.distance(typed, key) + UserText.distance(key, typed);
    String closest = keys.stream().min(Comparator.comparing(distance)).orElseThrow();
    boolean isClose =
        distance.apply(closest) <= 4 || typed.contains(closest) || closest.contains(typed);
    String problem = "'%s' is not a key of %s".formatted(name, owner);
    if (SERVICE_KEYS.contains(name)) {
      return problem + ": indent it below the name of its service";
    }
    return OptionTable.all().stream()
        .filter(option -> keys.contains(option.key()) && option.flags().contains("--" + typed))
        .map(ServiceOption::key)
        .findFirst()
        .or(() -> isClose ? Optional.of(closest) : Optional.empty())
        .map(key -> problem + ". Did you mean '" + key + "'?")
        .orElse(problem + "; it takes " + String.join(", ", keys));
  }

  // A service

  private Service service(Entry named) {
    String name = named.key().text();
    JsonObject request = JsonObject.of("service", name, "replace", true, "runtime", "standalone");
    check(named, request);
    Map<String, Entry> given =
        requireKnownKeys(
            entries(named, "its keys indented below it, such as 'jar: target/shop.jar'"),
            SERVICE_KEYS,
            "service " + name);
    Entry files = given.get(ENV_FILE);
    if (files != null) {
      add(request, files, OptionTable.ENV, variablesOfFiles(files));
    }
    for (ServiceOption<?> option : OptionTable.all()) {
      Entry entry = given.get(option.key());
      if (entry != null && !asksForDefault(option, entry)) {
        add(request, entry, option, value(option.type().syntax(), entry));
      }
    }
    boolean clustered = request.getString("runtime").equalsIgnoreCase("clustered");
    List<ServiceOption<?>> otherRuntimeOptions =
        clustered
            ? List.of(OptionTable.MAIN, OptionTable.ARGUMENTS, OptionTable.AGENT_MODE)
            : List.of(OptionTable.VERTICLE);
    for (ServiceOption<?> key : otherRuntimeOptions) {
      if (given.containsKey(key.key())) {
        String needed = clustered ? "standalone" : "clustered";
        throw given.get(key.key()).problem("'%s' needs 'runtime: %s'".formatted(key.key(), needed));
      }
    }
    if (given.containsKey(OptionTable.FILES.key())) {
      try {
        read(DeployService.class, request).applyTo(Optional.empty(), ServiceDefinition.NO_VERTICLE);
      } catch (RequestRejectedException conflict) {
        throw given.get(OptionTable.FILES.key()).problem(conflict.getMessage());
      }
    }
    Entry jar = given.get(JAR);
    if (jar == null) {
      throw named.problem("service " + name + " needs a 'jar', indented below it");
    }
    Path application = onlyMatch(jar, path(jar, text(jar)));
    if (!Files.isReadable(application)) {
      throw jar.problem(
          application + " is not a readable file or directory. Build the application first");
    }
    return new Service(application, request, given.containsKey(OptionTable.RUNTIME.key()));
  }

  /**
   * Resolves a * in a file name. Ignores the sources, Javadoc and test jars that a build leaves
   * beside the application.
   */
  private static Path onlyMatch(Entry jar, Path pattern) {
    String name = String.valueOf(pattern.getFileName());
    if (!name.contains("*") || Files.exists(pattern)) {
      return pattern;
    }
    String wanted =
        Stream.of(name.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
    List<String> matches =
        Stream.ofNullable(pattern.toAbsolutePath().getParent().toFile().list())
            .flatMap(Stream::of)
            .filter(one -> one.matches(wanted) && !one.matches(".*-(sources|javadoc|tests)\\.jar"))
            .sorted()
            .toList();
    if (matches.size() > 1) {
      throw jar.problem(
          "%s matches %s: narrow the pattern, or remove the old builds"
              .formatted(pattern, String.join(" and ", matches)));
    }
    return matches.isEmpty() ? pattern : pattern.resolveSibling(matches.get(0));
  }

  private static void add(JsonObject request, Entry entry, ServiceOption<?> option, Object value) {
    JsonObject field =
        JsonObject.of("service", request.getString("service"), option.field(), value);
    check(entry, field);
    request.mergeIn(field, 2);
  }

  /** Validates the request. An error names the YAML key instead of the request's field. */
  private static void check(Entry entry, JsonObject request) {
    try {
      read(DeployService.class, Json.encode(request, false));
    } catch (RequestRejectedException invalid) {
      throw entry.problem(
          invalid.getMessage().replaceFirst("^field '[\\w-]+'", "'" + entry.key().text() + "'"));
    }
  }

  /** Whether the entry is "none" where 0 would mean something else. It then counts as absent. */
  private static boolean asksForDefault(ServiceOption<?> option, Entry entry) {
    return option.isReset(ServiceOption.NO_DURATION) && text(entry).equals(ServiceOption.NONE);
  }

  private Object value(Syntax syntax, Entry entry) {
    return switch (syntax) {
      case TEXT -> text(entry);
      case NUMBER -> number(entry);
      case DURATION -> milliseconds(entry);
      case TEXTS -> new JsonArray(texts(entry));
      case WORDS -> new JsonArray(words(entry));
      case JSON -> configuration(entry);
      case VARIABLES -> variables(entry);
      case FILES -> files(entry);
    };
  }

  // Values

  private static IllegalArgumentException invalidValue(Entry entry, String expected) {
    return entry.problem("'" + entry.key().text() + "' takes " + expected);
  }

  private static Map<String, Entry> entries(Entry entry, String expected) {
    if (entry.value() instanceof Entries mapping) {
      return mapping.entries();
    }
    if (entry.value().isNull()) {
      return Map.of();
    }
    throw invalidValue(entry, expected);
  }

  private static String text(Entry entry) {
    if (entry.value() instanceof Text scalar && !scalar.isNull() && !scalar.text().isBlank()) {
      return scalar.text().strip();
    }
    throw invalidValue(entry, "one value on its line");
  }

  private static int number(Entry entry) {
    String text = text(entry);
    if (!text.matches("-?\\d{1,9}")) {
      throw invalidValue(entry, "a whole number");
    }
    return Integer.parseInt(text);
  }

  private static long milliseconds(Entry entry) {
    String text = text(entry);
    try {
      return text.equals(ServiceOption.NONE) ? 0 : DurationText.parseOrZero(text).toMillis();
    } catch (IllegalArgumentException invalid) {
      throw invalidValue(entry, "a duration: " + invalid.getMessage());
    }
  }

  private static List<String> texts(Entry entry) {
    YamlNode value = entry.value();
    if (value.isNull()) {
      return List.of();
    }
    List<YamlNode> items = value instanceof Items list ? list.items() : List.of(value);
    return items.stream()
        .map(
            item -> {
              if (item instanceof Text scalar && !item.isEmpty()) {
                return scalar.text();
              }
              throw item.problem(
                  "'%s' takes a list of strings: put an item with ': ' or ' #' in quotes"
                      .formatted(entry.key().text()));
            })
        .toList();
  }

  private static List<String> words(Entry entry) {
    if (entry.value() instanceof Text scalar) {
      if (scalar.text().matches("(?s).*\\s.*")) {
        throw invalidValue(entry, "a list with one item for each word, as in [one, two]");
      }
      if (scalar.text().equals(ServiceOption.NONE)) {
        return List.of();
      }
    }
    return texts(entry);
  }

  private Path path(Entry entry, String text) {
    try {
      return file.resolveSibling(UserText.path(text));
    } catch (IllegalArgumentException invalid) {
      throw invalidValue(entry, "a path: " + invalid.getMessage());
    }
  }

  /** Reads a file that {@code entry} names; an error names both places. */
  private <T> T parse(Entry entry, String name, Function<String, T> parser) {
    Path other = path(entry, name);
    try {
      return parser.apply(UserText.read(other, MAX_BYTES));
    } catch (IllegalArgumentException | DecodeException invalid) {
      throw entry.problem(other + ": " + invalid.getMessage());
    }
  }

  /** Reads a list of paths, or a mapping from names to paths. */
  private JsonObject files(Entry entry) {
    Map<String, String> files = new LinkedHashMap<>();
    if (entry.value() instanceof Entries named) {
      named.entries().forEach((name, one) -> addFile(files, one, Optional.of(name), text(one)));
    } else {
      texts(entry).forEach(text -> addFile(files, entry, Optional.empty(), text));
    }
    return new JsonObject(new LinkedHashMap<String, Object>(files));
  }

  private void addFile(Map<String, String> files, Entry entry, Optional<String> name, String text) {
    Path source = path(entry, text);
    try {
      ServiceFiles.add(
          files, name.orElse(ServiceFiles.defaultName(Path.of(UserText.path(text)))), source);
    } catch (IllegalArgumentException invalid) {
      throw entry.problem(invalid.getMessage());
    }
  }

  private JsonObject variablesOfFiles(Entry entry) {
    JsonObject variables = new JsonObject();
    texts(entry).forEach(name -> parse(entry, name, ServiceFile::envFile).forEach(variables::put));
    return variables;
  }

  /**
   * Parses an env file, and rejects an empty one: a failed export leaves an empty file, which would
   * remove all its variables.
   */
  private static Map<String, String> envFile(String text) {
    if (text.isBlank()) {
      throw new IllegalArgumentException(
          "it is empty; if that is intended, write a # comment in it");
    }
    return EnvFile.parse(text);
  }

  /**
   * Reads a mapping, or a list of NAME=value. A name without a value takes it from the environment.
   */
  private JsonObject variables(Entry entry) {
    JsonObject variables = new JsonObject();
    for (Entry variable : declared(entry)) {
      Text name = variable.key();
      if (!(variable.value() instanceof Text value)) {
        throw name.problem("the value of a variable must be a string: put it in quotes");
      }
      check(
          new Entry(new Text(name.line(), "env", true), value),
          JsonObject.of("service", "any", "env", JsonObject.of(name.text(), value.text())));
      variables.put(name.text(), value.isNull() ? fromShell(name) : literal(name, value));
    }
    return variables;
  }

  /** An empty variable is refused too, because that is what CI makes of a secret that it lacks. */
  private String fromShell(Text name) {
    Optional<String> value = shell.apply(name.text());
    if (value.orElse("").isEmpty()) {
      throw name.problem(
          "%s has no value, and is %s in this shell: export its value, or write \"\" for an empty one"
              .formatted(name.text(), value.isPresent() ? "empty" : "not set"));
    }
    return value.get();
  }

  private static String literal(Text name, Text value) {
    return EnvFile.unescapeReferences(value.text())
        .orElseThrow(
            () ->
                name.problem(
                    "the value of %s refers to a variable with $, which is not expanded: write '%1$s:' without a value to take %1$s from the shell, or write $$ for that $ to pass the text itself"
                        .formatted(name.text())));
  }

  private static List<Entry> declared(Entry env) {
    return env.value() instanceof Items list
        ? assignments(list)
        : List.copyOf(entries(env, "one 'NAME: value' on each line below it").values());
  }

  private static List<Entry> assignments(Items list) {
    return list.items().stream()
        .map(
            item -> {
              if (!(item instanceof Text scalar)) {
                throw item.problem("write a variable as 'NAME: value', without the dash");
              }
              String[] parts = scalar.text().split("=", 2);
              return new Entry(
                  new Text(item.line(), parts[0], true),
                  new Text(item.line(), parts.length == 2 ? parts[1] : "", parts.length < 2));
            })
        .toList();
  }

  private JsonObject configuration(Entry entry) {
    Object value =
        entry.value() instanceof Text && !entry.value().isNull()
            ? parse(entry, text(entry), Json::decode)
            : json(entry.value());
    if (value != null && !(value instanceof JsonObject)) {
      throw invalidValue(entry, "keys and values, or a file with a JSON object");
    }
    return value == null ? new JsonObject() : (JsonObject) value;
  }

  /**
   * Converts YAML to JSON. A plain scalar is a number, a boolean or null only in its usual form:
   * 01234 stays a text.
   */
  private static Object json(YamlNode node) {
    if (node instanceof Entries mapping) {
      Map<String, Object> fields = new LinkedHashMap<>();
      mapping.entries().forEach((key, entry) -> fields.put(key, json(entry.value())));
      return new JsonObject(fields);
    }
    if (node instanceof Items list) {
      return new JsonArray(list.items().stream().map(ServiceFile::json).toList());
    }
    Text scalar = (Text) node;
    if (scalar.isNull()) {
      return null;
    }
    return scalar.plain()
            && scalar
                .text()
                .matches("[Tt]rue|TRUE|[Ff]alse|FALSE|-?(0|[1-9]\\d{0,17})(\\.\\d{1,17})?")
        ? Json.decode(scalar.text().toLowerCase(Locale.ROOT))
        : scalar.text();
  }
}
