package dev.vertxmesh.bench;

import static java.util.stream.Collectors.joining;

import dev.vertxmesh.bench.MeasuredRuns.Measured;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The Markdown tables of docs/reference/performance.md, made from stored reports. */
final class PublishedTables {

  /**
   * One metric of a benchmark, with its description in the manual.
   *
   * @param compared false if the floor of the report measures something else
   */
  private record Row(String what, String job, String metric, boolean compared) {

    Row(String what, String job, String metric) {
      this(what, job, metric, true);
    }
  }

  private static final String NOT_MEASURED = "not measured yet";

  private static final List<Row> SINGLETON =
      List.of(
          new Row("SIGTERM", "handover", HandoverJob.GAP),
          new Row("Failed in three such handovers", "handover", HandoverJob.FAILED),
          new Row(
              "Failed plain requests in three more", "handover", HandoverJob.FAILED_PLAIN, false),
          new Row("Power loss, timeouts of 15 s", "failover", FailoverJob.DEFAULTS),
          new Row("Power loss, shortest timeouts", "failover", FailoverJob.TUNED));

  private static final List<Row> ADOPTION =
      List.of(
          new Row("Start of the JVM, until the first answer", "adoption", HttpJob.START),
          new Row("Private memory", "adoption", HttpJob.MEMORY),
          new Row("Threads", "adoption", AdoptionJob.THREADS),
          new Row("HTTP requests on 32 connections", "adoption", AdoptionJob.LOAD + ", rate"));

  private static final List<Row> OVERHEAD =
      List.of(
          new Row("Start of a JVM, until its calls have completed", "overhead", OverheadJob.START),
          new Row(
              "Private memory, after a full garbage collection", "overhead", OverheadJob.MEMORY),
          new Row("CPU when idle, without the JIT compiler", "overhead", OverheadJob.CPU),
          new Row("Restart of a verticle, until it answers", "supervise", SuperviseJob.RESTART));

  private static final List<Row> PER_KEY =
      Stream.of(
              PerKeyJob.FEW + PerKeyJob.START,
              PerKeyJob.FEW + PerKeyJob.AGAIN,
              PerKeyJob.MANY + PerKeyJob.START,
              PerKeyJob.MANY + PerKeyJob.AGAIN,
              PerKeyJob.MANY + PerKeyJob.CPU)
          .map(metric -> new Row(metric, "per-key", metric))
          .toList();

  private static final List<Row> ENTITIES =
      List.of(
          new Row("Calls to active entities", "entities", EntitiesJob.ACTIVE + ", rate"),
          new Row("The same with 16 kB", "entities", EntitiesJob.ACTIVE_LARGE + ", rate"),
          new Row("Calls to new ids", "entities", EntitiesJob.NEW + ", rate"),
          new Row("The first call to an id, one at a time", "entities", EntitiesJob.FIRST),
          new Row(
              "Heap for each, beside Pekko's plus a plain verticle", "entities", EntitiesJob.HEAP),
          new Row(
              "Failed in a rolling update with 100,000 active",
              "entity-update",
              EntityLimitsJob.FAILED),
          new Row("The longest call meanwhile", "entity-update", EntityLimitsJob.LONGEST));

  private static final List<Row> ENTITY_LIMITS =
      List.of(
          new Row("`mesh ask`, until its exit", "entity-calls", EntityInterfacesJob.COMMAND),
          new Row("Until 1,000,000 are active", "entity-million", "until all are active"),
          new Row("The heap of all JVMs then", "entity-million", "heap of all JVMs"),
          new Row(
              "Their heap after 10,000,000 ids, with `atMost(10_000)`",
              "entity-churn",
              "heap of all JVMs"));

  private static final List<Row> KEY_RESTART =
      List.of(
          new Row("An exception, until the successor starts", "key-restart", KeyRestartJob.RESTART),
          new Row(KeyRestartJob.CPU, "key-restart", KeyRestartJob.CPU));

  private static final List<Row> SCALE =
      ScaleJob.COMPARED.stream()
          .map(step -> new Row(step.text(), "scale", ScaleJob.growth(step)))
          .toList();

  private static final List<Row> NAMES =
      List.of(
          new Row("Largest share of a JVM", "names", NamesJob.SHARE),
          new Row(
              "CPU of the busiest JVM when idle, without the JIT compiler", "names", NamesJob.CPU),
          new Row("SIGTERM until the exit, the longest of three", "names", NamesJob.EXIT),
          new Row("Failed during the rolling update", "names", "failed"));

  private static final List<Row> FAILURES =
      List.of(
          new Row(
              "Uncaught exception in a verticle → a subscriber in another JVM",
              "exception",
              "controller-here, back to back, p50"),
          new Row("Uncaught exception in a verticle → it answers again", "restart", "throw, p50"),
          new Row(
              "SIGKILL of a proc → a subscriber in another JVM",
              "kill",
              "subscriber of actors, p50 (floor: onExit)"),
          new Row("SIGKILL of a proc → its verticle answers again", "restart", "kill, p50"));

  private static final List<Row> PROCS =
      List.of(
          new Row("Start of a proc until it accepts actors", "proc-start", "p50"),
          new Row("Private memory of an idle proc", "proc-start", "memory of its own"),
          new Row(
              "Memory of an actor, above that of a plain verticle",
              "spawn",
              "heap of each of 100000, no config, above a bare one"),
          new Row(
              "An ask to 10,000 actors in two procs, until all have answered",
              "broadcast",
              "ask to 10000, p50 (floor: 2 requests and local sends)"));

  private static final List<Row> OPERATIONS =
      List.of(
          new Row(
              "`mesh deploy` on a host that has just started → the first answer",
              "deploy",
              OperationsJob.J21.title()),
          new Row(
              "SIGKILL of a standalone replica → it answers again",
              "replica-restart",
              OperationsJob.J22.title()),
          new Row(
              "Update of 8 replicas, under 200 requests a second",
              "update",
              "update of 8 replicas"),
          new Row("Failed during that update", "update", "failed"),
          new Row(
              "Memory (PSS) of an idle host with one service",
              "host-memory",
              OperationsJob.J24.title()));

  private final MeasuredRuns runs;

  PublishedTables(MeasuredRuns runs) {
    this.runs = runs;
  }

  /** Returns the table that follows {@code <!-- figures of NAME -->}. */
  String named(String name) {
    return switch (name) {
      case "singleton" -> comparison("vertx-mesh", "Pekko", SINGLETON);
      case "ha" ->
          comparison(
              "vertx-mesh",
              "Vert.x `-ha`",
              List.of(
                  new Row("SIGKILL, by vote", "crash", CrashJob.VOTE),
                  new Row("SIGKILL, with PostgreSQL", "crash", CrashJob.SQL)));
      case "arbiter" ->
          comparison(
              "vertx-mesh",
              "fabric8",
              ArbiterJob.metrics().map(metric -> new Row(metric, name, metric)).toList());
      case "arbiter-load" ->
          values(
              runs.of(name).stream()
                  .filter(one -> !one.unit().equals("MB")) // The manual has those of real stores.
                  .map(one -> new Row(one.metric(), name, one.metric()))
                  .toList());
      case "sharding" -> throughput(name, "Pekko's ask");
      case "entities" -> comparison("vertx-mesh", "Pekko", ENTITIES);
      case "durable" ->
          comparison(
              "vertx-mesh",
              "Pekko",
              DurableJob.BESIDE_PEKKO.stream()
                  .map(one -> new Row(one, name, one + ", rate"))
                  .toList());
      case "durable-turns" ->
          comparison(
              "with state",
              "without",
              List.of(new Row(DurableJob.READS, "durable", DurableJob.READS + ", rate")));
      case "durable-stores" -> stores();
      case "stored-calls" ->
          values(
              Stream.concat(
                      Stream.of(new Row(DurableJob.DELAY, "durable", DurableJob.DELAY)),
                      RemindersJob.METRICS.stream().map(one -> new Row(one, "reminders", one)))
                  .toList());
      case "entity-calls" -> throughput(name, EntitiesMain.PROXY);
      case "entity-limits" -> values(ENTITY_LIMITS);
      case "supervise" -> throughput(name, "plain");
      case "local-ask" -> throughput(name, "local request");
      case "adoption" -> comparison("`mesh.deployVerticle`", "`vertx.deployVerticle`", ADOPTION);
      case "overhead" -> comparison("vertx-mesh", "plain Vert.x", OVERHEAD);
      case "per-key" -> comparison("vertx-mesh", "Pekko", PER_KEY);
      case "versions" ->
          comparison(
              "vertx-mesh",
              "Pekko",
              VersionsJob.metrics().map(metric -> new Row(metric, name, metric)).toList());
      case "outage" -> outage();
      case "bad-input" ->
          comparison(
              "vertx-mesh",
              "plain redeployments",
              Stream.of(BadInputJob.CASTS, BadInputJob.PLAIN)
                  .map(way -> new Row(way, name, way + BadInputJob.ANSWERED))
                  .toList());
      case "key-restart" -> comparison("20,000 keys", "10 keys", KEY_RESTART);
      case "scale" -> comparison("1,000,000 actors", "100,000 actors", SCALE);
      case "names" -> values(NAMES);
      case "failures" -> values(FAILURES);
      case "procs" -> values(PROCS);
      case "ask" -> throughput(name, "`eventBus().request`");
      case "overload" ->
          comparison(
              "asks",
              "plain requests",
              List.of(
                  new Row(
                      "p99 of a poll, with 20,000 messages in flight",
                      "ask",
                      "poll under overload, p99")));
      case "http" -> throughput(name, "`java -jar`");
      case "tomcat" -> throughput(name, "`java -jar`").replace("Tomcat", HttpJob.STANDALONE);
      case "replica" ->
          comparison(
              "standalone replica",
              "`java -jar`",
              List.of(
                  new Row("First start, until the first answer", "http", HttpJob.START),
                  new Row("Private memory, 3 s later", "http", HttpJob.MEMORY)));
      case "operations" -> comparison("vertx-mesh", "`java -jar`", OPERATIONS);
      case "pekko" ->
          table(
              "| median | Pekko | ratio |",
              "| --- | ---: | ---: |",
              runs.of(name).stream().map(PublishedTables::ratioToPekko));
      case "members" -> MemberLimit.of(runs).table();
      default -> throw new IllegalArgumentException("no table is called " + name);
    };
  }

  private String values(List<Row> rows) {
    return table(
        line(commands(rows), "median"),
        "| --- | ---: |",
        rows.stream().map(row -> line(row.what(), value(row))));
  }

  private String comparison(String ours, String other, List<Row> rows) {
    return table(
        line(commands(rows), ours, other),
        "| --- | ---: | ---: |",
        rows.stream().map(row -> line(row.what(), value(row), floor(row))));
  }

  private String stores() {
    String job = "durable-stores";
    List<String> loads = DurableStoresJob.LOADS;
    return table(
        line("`mesh bench " + job + "`", String.join(" | ", loads)),
        "| --- |" + " ---: |".repeat(loads.size()),
        DurableStoresJob.STORES.stream()
            .map(
                store ->
                    line(
                        store,
                        loads.stream()
                            .map(load -> value(new Row(store, job, store + ", " + load)))
                            .collect(joining(" | ")))));
  }

  private String outage() {
    Stream<String> metrics =
        Stream.of(OutageJob.FEW, OutageJob.MANY)
            .flatMap(size -> Stream.of(OutageJob.Metric.values()).map(metric -> metric.of(size)));
    return table(
        line("`mesh bench outage`", "vertx-mesh", "plain Vert.x", "Pekko"),
        "| --- | ---: | ---: | ---: |",
        metrics.map(
            metric -> {
              Row row = new Row(metric, "outage", metric);
              Row pekko = new Row(metric, "outage", metric + OutageJob.BESIDE_PEKKO);
              return line(metric, value(row), floor(row), floor(pekko));
            }));
  }

  private String value(Row row) {
    return cell(row, figure -> text(figure.value(), figure.unit()));
  }

  private String floor(Row row) {
    return cell(
        row,
        figure -> row.compared() && figure.hasFloor() ? text(figure.floor(), figure.unit()) : "");
  }

  private String cell(Row row, Function<Measured, String> content) {
    return runs.of(row.job()).isEmpty()
        ? NOT_MEASURED
        : content.apply(runs.of(row.job(), row.metric()));
  }

  private static String commands(List<Row> rows) {
    return rows.stream()
        .map(row -> "`mesh bench " + row.job() + "`")
        .distinct()
        .collect(joining(", "));
  }

  /** A row for each contender that {@link Throughput} has reported, below one for its floor. */
  private String throughput(String job, String floor) {
    Stream.Builder<String> lines = Stream.builder();
    List<Measured> figures = runs.of(job);
    if (figures.isEmpty()) {
      return "\nNot measured yet.\n\n";
    }
    String load = "";
    for (int first = 0; first < figures.size(); first++) {
      String metric = figures.get(first).metric();
      if (metric.endsWith(", rate")) {
        List<Measured> contender = figures.subList(first, first + 3);
        String[] names = metric.split(": |, rate", -1);
        if (!load.equals(names[0])) {
          load = names[0];
          lines.add(throughputLine(load, floor, contender, Measured::floor));
        }
        lines.add(throughputLine("", names[1], contender, Measured::value));
      }
    }
    return table(
        "| load | by | per second | ratio | p99 | CPU time each |",
        "| --- | --- | ---: | ---: | ---: | ---: |",
        lines.build());
  }

  /** The figures are the rate, the p99 and the CPU time. */
  private static String throughputLine(
      String load, String way, List<Measured> figures, ToDoubleFunction<Measured> side) {
    double rate = side.applyAsDouble(figures.get(0));
    return line(
        load,
        way,
        String.format(Locale.ROOT, "%,.0f", rate),
        String.format(Locale.ROOT, "%.2f", rate / figures.get(0).floor()),
        text(side.applyAsDouble(figures.get(1)), "µs"),
        text(side.applyAsDouble(figures.get(2)), "µs"));
  }

  /** Other tables have our own times, so this one shows only their ratio. */
  private static String ratioToPekko(Measured figure) {
    return line(
        figure.metric().replace(PeersJob.BESIDE, ""),
        text(figure.floor(), figure.unit()),
        new BigDecimal(figure.value() / figure.floor(), new MathContext(2)).toPlainString());
  }

  private static String table(String head, String alignment, Stream<String> lines) {
    return Stream.concat(Stream.of(head, alignment), lines).collect(joining("\n", "\n", "\n\n"));
  }

  private static String line(String... cells) {
    return "| " + String.join(" | ", cells) + " |";
  }

  private static String text(double value, String unit) {
    if (value >= 1000 && (unit.equals("µs") || unit.equals("ms"))) {
      return text(value / 1000, unit.equals("µs") ? "ms" : "s");
    }
    if (value > 0 && value < 1 && (unit.equals("s") || unit.equals("ms"))) {
      return text(value * 1000, unit.equals("s") ? "ms" : "µs");
    }
    String name = value == 1 && unit.equals("starts") ? "start" : unit.replace("1/s", "a second");
    return Numbers.published(value) + " " + name;
  }
}
