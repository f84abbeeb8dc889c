package dev.vertxmesh.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Daily operations with one replica of the sample. The three jobs share their rounds, in each of
 * which a new host gets the sample, rests, and loses its replica. Floor: {@code java -jar}.
 */
enum OperationsJob implements Job {
  J21("deploy", "mesh deploy on a new host → the first answer"),
  J22("replica-restart", "SIGKILL of a standalone replica → it answers again"),
  J24("host-memory", "memory (PSS) of an idle host with one service");

  private static final double KIB = 1024;
  private static final List<Round> ROUNDS = new ArrayList<>();

  private final String label;
  private final String title;

  private record Round(SampleHost.Plain plain, long deployment, long hostKib, long restart) {}

  OperationsJob(String label, String title) {
    this.label = label;
    this.title = title;
  }

  @Override
  public String id() {
    return name();
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public void run(Run run) throws Exception {
    measure(run);
    run.figure(
        switch (this) {
          case J21 -> seconds(Round::deployment);
          case J22 -> seconds(Round::restart).aimedAt(Goal.J22_RESTART.target());
          case J24 ->
              Figure.of(id(), title, median(Round::hostKib) / KIB, "MiB", ROUNDS.size())
                  .over(median(round -> round.plain().kib()) / KIB)
                  .aimedAt(Goal.J24_MEMORY.target());
        });
  }

  private static synchronized void measure(Run run) throws IOException, InterruptedException {
    SampleHost.prepare(run);
    while (ROUNDS.size() < run.size(1, 5)) {
      SampleHost.Plain plain = SampleHost.plain(run);
      try (SampleHost host = new SampleHost(run)) {
        long deployment = host.create(1);
        Gauge.rest(Duration.ofSeconds(run.size(0, 20)));
        Round round = new Round(plain, deployment, Gauge.proportionalKib(host.pid()), host.kill());
        run.progress(round.toString());
        ROUNDS.add(round);
      }
    }
  }

  private Figure seconds(ToLongFunction<Round> nanos) {
    return Figure.of(id(), title, median(nanos) / Run.SECOND, "s", ROUNDS.size())
        .over(median(round -> round.plain().nanos()) / Run.SECOND);
  }

  private static long median(ToLongFunction<Round> value) {
    Samples samples = new Samples();
    ROUNDS.stream().mapToLong(value).forEach(samples::add);
    return samples.median();
  }
}
