package dev.vertxmesh.bench;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code mesh bench}: runs benchmarks in order, prints their figures, and writes a report. */
public final class Bench {

  /** Where reports and logs go; {@code target/bench} of the working directory if not set. */
  private static final String DIRECTORY = "bench.directory";

  /** The table of jobs, in order. */
  static final List<Job> JOBS =
      List.of(
          new ThrowJob(),
          new KillJob(),
          new FanJob(),
          new SpawnJob(),
          new StartJob(),
          new QuietJob(),
          new LossJob(),
          new RankStatesJob(),
          new CastJob(),
          new StopJob(),
          new HealJob(),
          new AskJob());

  /** Those that run only when they are named. */
  static final List<Job> MORE =
      List.of(
          new HttpJob(),
          OperationsJob.J21,
          OperationsJob.J22,
          new UpdateJob(),
          OperationsJob.J24,
          new HandoverJob(),
          new FailoverJob(),
          new CrashJob(),
          new ArbiterJob(),
          new ArbiterLoadJob(),
          new ShardingJob(),
          new SuperviseJob(),
          new BadInputJob(),
          new LocalAskJob(),
          new OverheadJob(),
          new AdoptionJob(),
          new PerKeyJob(),
          new EntitiesJob(),
          new EntityInterfacesJob(),
          new ValuesJob(),
          EntityLimitsJob.UPDATE,
          EntityLimitsJob.MILLION,
          EntityLimitsJob.CHURN,
          new DurableJob(),
          new DurableStoresJob(),
          new RemindersJob(),
          new OutageJob(),
          new KeyRestartJob(),
          new VersionsJob(),
          new ScaleJob(),
          new NamesJob(),
          new TomcatJob(),
          new LimitsJob(),
          new KeysJob(),
          new PeersJob());

  /** Of two jobs at a time one mostly waits; then figures say nothing of speed. */
  private static final int QUICK_LANES = 2;

  private static final int END_SECONDS = 30;

  /**
   * The figures of a job, and its failure if it had one.
   *
   * @param load the machine's load average over the minute before the job
   */
  record Outcome(Job job, double load, List<Figure> figures, Optional<Throwable> failure) {}

  private Bench() {}

  private static String help() {
    return """
      Usage: mesh bench [--quick] [--json] [<name>...]
      Measures vertx-mesh beside a floor: what plain Vert.x, the JVM or Apache Pekko takes in the
      same run. A missed target is shown, and fails nothing. The report is written to target/bench.

        --quick  only checks that the benchmarks run
        --json   prints one JSON object for each figure

      Without names, these run, which takes half an hour:
      %s
      These run only when they are named:
      %s
      """
        .formatted(list(JOBS), list(MORE));
  }

  /** Exits with code 0 if every job has completed, whatever its figures are. */
  public static void main(String[] arguments) {
    List<String> ids = new ArrayList<>(List.of(arguments));
    ids.remove("bench");
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    if (ids.contains("--help")) {
      out.println(help().stripTrailing());
      return;
    }
    boolean quick = ids.remove("--quick");
    boolean json = ids.remove("--json");
    List<Job> chosen;
    try {
      chosen = ids.isEmpty() ? JOBS : ids.stream().map(Bench::job).toList();
    } catch (IllegalArgumentException unknown) {
      System.err.println("mesh: " + unknown.getMessage());
      System.exit(1);
      return;
    }
    Thread main = Thread.currentThread();
    Thread stop = new Thread(() -> interrupt(main), "bench-stop");
    Runtime.getRuntime().addShutdownHook(stop);
    boolean complete = run(chosen, quick, json, out);
    try {
      Runtime.getRuntime().removeShutdownHook(stop);
    } catch (IllegalStateException interrupted) {
      return;
    }
    System.exit(complete ? 0 : 1);
  }

  /** Its jobs end their clusters before the JVM goes. */
  private static void interrupt(Thread main) {
    main.interrupt();
    try {
      main.join(Duration.ofSeconds(END_SECONDS).toMillis());
    } catch (InterruptedException again) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs jobs until its thread is interrupted; one that fails keeps no other from running. */
  private static boolean run(List<Job> chosen, boolean quick, boolean json, PrintWriter out) {
    Path directory = Path.of(System.getProperty(DIRECTORY, "target/bench")).toAbsolutePath();
    Report report = new Report(quick);
    ExecutorService lanes = Executors.newFixedThreadPool(quick ? QUICK_LANES : 1);
    try {
      List<Future<Outcome>> outcomes =
          chosen.stream()
              .map(job -> lanes.submit(() -> run(job, quick, json, directory, out)))
              .toList();
      for (Future<Outcome> pending : outcomes) {
        Outcome outcome = pending.get();
        report.add(outcome);
        Report single = new Report(quick);
        single.add(outcome);
        single.write(directory.resolve(outcome.job().label()));
      }
      report.write(directory);
    } catch (InterruptedException stopped) {
      end(lanes);
      return false;
    } catch (ExecutionException | IOException failure) {
      throw new IllegalStateException("no report in " + directory, failure);
    } finally {
      lanes.shutdownNow();
    }
    System.err.println("# the report is in " + directory);
    return report.isComplete();
  }

  /** Jobs that are stopped end their clusters first. */
  private static void end(ExecutorService lanes) {
    lanes.shutdownNow();
    try {
      if (!lanes.awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
        System.err.println("# a job does not end");
      }
    } catch (InterruptedException again) {
      Thread.currentThread().interrupt();
    }
  }

  static Stream<Job> all() {
    return Stream.concat(JOBS.stream(), MORE.stream());
  }

  private static String list(List<Job> jobs) {
    return jobs.stream()
        .map(job -> "  %-16s %s%n".formatted(job.label(), job.title()))
        .collect(Collectors.joining());
  }

  /** Returns the job with this label or id. */
  static Job job(String name) {
    return all()
        .filter(job -> job.label().equalsIgnoreCase(name) || job.id().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "there is no benchmark '%s'; choose from %s."
                        .formatted(name, all().map(Job::label).collect(Collectors.joining(", ")))));
  }

  private static Outcome run(
      Job job, boolean quick, boolean json, Path directory, PrintWriter out) {
    List<Figure> figures = new ArrayList<>();
    Run run =
        new Run(
            job,
            quick,
            directory.resolve(job.label()),
            figure -> {
              figures.add(figure);
              print(
                  json
                      ? figure.json().put("name", job.label())
                      : job.label() + "  " + figure.line(),
                  out);
            });
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    run.progress("%s (load average %s)".formatted(job.title(), Numbers.plain(load)));
    long begin = System.nanoTime();
    try {
      Files.createDirectories(run.directory());
      try {
        job.run(run);
      } finally {
        run.close();
      }
      run.progress("took %d s".formatted(Duration.ofNanos(System.nanoTime() - begin).toSeconds()));
      return new Outcome(job, load, figures, Optional.empty());
    } catch (Exception | AssertionError failure) {
      run.progress("failed: " + failure);
      failure.printStackTrace();
      if (json) {
        print(new JsonObject().put("job", job.id()).put("failure", failure.toString()), out);
      }
      return new Outcome(job, load, figures, Optional.of(failure));
    }
  }

  private static void print(Object line, PrintWriter out) {
    out.println(line);
    out.flush();
  }
}
